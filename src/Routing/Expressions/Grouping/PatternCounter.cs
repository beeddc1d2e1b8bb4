using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Counts lines by pattern. Allocates only for a new or wider template; not thread-safe.</summary>
/// <param name="from">Start of the first bucket, ns. Earlier lines count for the preceding period.</param>
/// <param name="step">Length of a bucket, ns.</param>
/// <param name="buckets">The number of buckets. With 0, timestamps are ignored.</param>
internal sealed class PatternCounter(long from = 0, long step = 1, int buckets = 0)
{
    private readonly LineMasker _masker = new();
    private readonly TracePieces _pieces = new();
    private LabelSet? _stream;
    private string? _service;

    public PatternTable Table { get; } = new();

    /// <summary>Counts a line in its pattern. A line that continues a stack trace is counted in
    /// <see cref="PatternTable.Other"/> instead. Such a line means nothing by itself, and a user who dropped its
    /// pattern would lose parts of traces.</summary>
    public void Add(LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> line)
    {
        if (!_pieces.Add(stream, level, line)) AddLine(stream, timestamp, level, line);
        else if (buckets == 0 || timestamp >= from)
        {
            Table.Other.Lines++;
            Table.Other.Bytes += line.Length;
        }
    }

    /// <summary>Counts a line in its own pattern, even if it continues a stack trace.</summary>
    public void AddLine(LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> line)
    {
        var pattern = Table.Add(_masker.Mask(line));
        if (buckets > 0)
        {
            if (timestamp < from)
            {
                pattern.PreviousLines++;
                return;
            }

            if (pattern.Trend.Length == 0) pattern.Trend = new long[buckets];
            pattern.Trend[Math.Min((timestamp - from) / step, buckets - 1)]++;
        }

        if (!ReferenceEquals(stream, _stream)) (_stream, _service) = (stream, ServiceName.Find(stream)?.Value);
        if (pattern.Lines++ == 0) pattern.Example = line[..Math.Min(line.Length, Pattern.ExampleBytesMax)].ToArray();
        pattern.Bytes += line.Length;
        if (level >= LineLevel.Error) pattern.Errors++;
        if (level > pattern.Level) pattern.Level = level;
        if (_service is not null) pattern.AddService(_service);
    }

    /// <returns>Null if the line was counted as "other".</returns>
    public Pattern? Find(ReadOnlySpan<byte> line) => Table.Find(_masker.Mask(line));
}
