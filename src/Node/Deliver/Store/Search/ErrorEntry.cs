using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>The current entry of one source, joined from its stored lines. Time, stream and metadata are those of its
/// first line. The object is reused for the next entry, so a visitor must not keep it.</summary>
internal sealed class ErrorEntry
{
    /// <summary>The limit on metadata fields that are shown with an entry.</summary>
    private const int FieldsMax = 200;

    // The entry's metadata, followed by its lines.
    private byte[] _bytes = [];
    private int _metadataLength;
    private int _firstLineLength;
    private int _length;
    private int _index;
    private long _writtenAt;

    /// <summary>The entry's stream, including its service label.</summary>
    public LabelSet Stream { get; private set; } = null!;

    public LineOrigin Origin { get; private set; }

    public long Timestamp { get; private set; }

    /// <summary>The kind of error, if the entry was loaded from a block's summary and not from its lines; otherwise
    /// null. Such an entry has no text, and no metadata except its pod.</summary>
    public SummarizedKind? Summary { get; private set; }

    /// <summary>The number of entries that this object represents, from <see cref="First"/> to
    /// <see cref="Timestamp"/>.</summary>
    public long Count { get; private set; }

    public long First { get; private set; }

    public LineLevel Level { get; set; }

    /// <summary>The identity of the error. Like the service, it is set once the entry has ended.</summary>
    public ErrorIdentity Identity { get; set; }

    public string Service { get; set; } = "";

    public ReadOnlySpan<byte> Metadata => _bytes.AsSpan(0, _metadataLength);

    /// <summary>Its lines, joined with line feeds.</summary>
    public ReadOnlySpan<byte> Text => _bytes.AsSpan(_metadataLength.._length);

    /// <param name="index">The position of the line in its push.</param>
    public void Begin(
        LabelSet stream, in LineOrigin origin, int index, long timestamp, ReadOnlySpan<byte> metadata,
        ReadOnlySpan<byte> line)
    {
        Stream = stream;
        Origin = origin;
        Timestamp = timestamp;
        First = timestamp;
        Count = 1;
        Summary = null;
        _index = index;
        _metadataLength = metadata.Length;
        _firstLineLength = line.Length;
        _length = 0;
        Append(metadata);
        Append(line);
    }

    public void Load(SummarizedKind kind, ErrorTotal total)
    {
        if (kind != Summary)
        {
            Begin(kind.Stream, new LineOrigin(kind.Tenant, 0), 0, total.Last, kind.Metadata, []);
            Summary = kind;
            Level = kind.Level;
            Identity = kind.Identity;
            Service = kind.GetService();
        }

        Count = total.Count;
        First = total.First;
        Timestamp = total.Last;
        _writtenAt = total.WrittenAt;
    }

    public string GetTitle() => Summary?.Title ?? ErrorFingerprint.GetTitle(Text, Metadata);

    public ulong GetFormerKind() => Summary?.FormerKind ?? ErrorFingerprint.GetFormerKind(Text, Metadata);

    /// <returns>If the entry was read from a file long after it was written, the time in its text, in ns since the
    /// epoch. Otherwise 0.</returns>
    public long FindWrittenAt()
    {
        if (Summary is not null) return _writtenAt;
        return Stream.TryGet("filename", out _) ? WrittenTime.FindIfOld(Text, Math.Max(0, Timestamp)) : 0;
    }

    public void Continue(ReadOnlySpan<byte> line)
    {
        Append("\n"u8);
        Append(line);
    }

    public void AddTo(LineCounts counts) => counts.Add(Stream, Level, Timestamp, pod: PodLabels.GetPod(Metadata));

    /// <summary>Returns the entry's first line as a search result.</summary>
    public FoundLine ToFoundLine() => ToFoundLine(Text[.._firstLineLength]);

    /// <summary>Returns all the entry's lines as one search result.</summary>
    public FoundLine ToWholeLine() => ToFoundLine(Text);

    private FoundLine ToFoundLine(ReadOnlySpan<byte> text)
    {
        var fields = new List<Label>();
        for (var pairs = new MetadataReader(Metadata); fields.Count < FieldsMax && pairs.Read();)
            fields.Add(new Label(Encoding.UTF8.GetString(pairs.Name), Encoding.UTF8.GetString(pairs.Value)));
        var kept = text[..Math.Min(text.Length, NearestLines.LineBytesMax)];
        return new FoundLine(Timestamp, Stream, Encoding.UTF8.GetString(kept), Level, Origin, _index)
        {
            Fields = fields, CutBytes = text.Length - kept.Length,
        };
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_length + bytes.Length > _bytes.Length)
            Array.Resize(ref _bytes, Math.Max(_length + bytes.Length, 2 * _bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }
}
