using System.Buffers;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>The parts of a container's line that have been read so far.</summary>
/// <param name="Resume">The entry index from which a restart reads all parts again.</param>
/// <param name="Timestamp">The timestamp of the first part. The labels come from that part too.</param>
/// <param name="Labels">Null if a rule drops the line.</param>
internal sealed record JournalLineParts(string StreamKey, string LineKey, long Resume, long Timestamp, LabelSet? Labels)
{
    public ArrayBufferWriter<byte> Message { get; } = new();

    /// <summary>When the latest part was stored, in microseconds.</summary>
    public long LastAt { get; set; }

    /// <summary>The fields of the latest part; null unless lines are formatted as JSON.</summary>
    public JournalJson? Json { get; set; }
}

/// <summary>The long lines of containers whose last part has not been read yet. It does no I/O.</summary>
internal sealed class PartialLines
{
    /// <summary>How long a partial line waits for its next part. Parts usually follow each other within milliseconds,
    /// but the last one never comes if the container exits in the middle of a line, or if journald's rate limit drops
    /// it.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    /// <summary>Maximum number of unfinished lines. Each can hold up to
    /// <see cref="JournalLines.FieldBytesMax"/>.</summary>
    public const int LinesMax = 64;

    private readonly List<JournalLineParts> _lines = []; // in the order of their first parts

    public bool IsEmpty => _lines.Count == 0;

    /// <summary>The entry index of the oldest held part, or <see cref="long.MaxValue"/> if there is none. The stored
    /// position must not pass it.</summary>
    public long Resume => IsEmpty ? long.MaxValue : _lines[0].Resume;

    public void Add(JournalLineParts line) => _lines.Add(line);

    public JournalLineParts? Find(string streamKey) => _lines.Find(line => line.StreamKey == streamKey);

    public void Remove(JournalLineParts line) => _lines.Remove(line);

    /// <summary>Finds an unfinished line that has to be sent as it is: the oldest if there are more than
    /// <see cref="LinesMax"/>, or else one that has waited longer than <see cref="WaitMax"/> for its next
    /// part.</summary>
    /// <param name="now">The journal's time, in microseconds.</param>
    public JournalLineParts? FindOverdue(long now)
    {
        if (_lines.Count > LinesMax) return _lines[0];
        foreach (var line in _lines)
            if (now - line.LastAt > WaitMax.TotalMicroseconds) return line;
        return null;
    }
}
