using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Encodes native histograms for remote write, from buckets with integer counts.</summary>
/// <remarks>An instance reuses its buffers, and is not thread-safe.</remarks>
public sealed class HistogramWriter
{
    /// <summary>The schema number of native histograms with custom bucket bounds.</summary>
    internal const int CustomBucketsSchema = -53;

    internal const int NegativeSpans = 8;
    internal const int PositiveSpans = 11;

    private const int HistogramsField = 4; // the field of a TimeSeries that holds native histograms

    private readonly FieldBuffer _message = new();
    private readonly FieldBuffer _part = new();
    private readonly FieldBuffer _field = new();

    /// <summary>Encodes a histogram as field 4 of a <c>TimeSeries</c>. The result is valid until the next
    /// call.</summary>
    /// <param name="schema">-4 to 8: each bound is 2^(2^-schema) times the one before.</param>
    /// <param name="positive">Index and count of buckets, ascending; bucket 0 ends at 1.</param>
    /// <param name="negative">The buckets for values below zero, in the same form.</param>
    /// <param name="timestamp">Milliseconds since the Unix epoch.</param>
    public ReadOnlySpan<byte> Write(
        ulong count, double sum, int schema, double zeroThreshold, ulong zeroCount,
        IReadOnlyList<(int Index, long Count)> positive, IReadOnlyList<(int Index, long Count)> negative,
        long timestamp)
    {
        _message.Clear();
        _message.Number(1, count);
        _message.Double(3, sum);
        _message.Number(4, Varint.ZigZag(schema));
        _message.Double(5, zeroThreshold);
        _message.Number(6, zeroCount);
        Write(negative, NegativeSpans);
        Write(positive, PositiveSpans);
        _message.Number(15, (ulong)timestamp);
        _field.Clear();
        _field.Bytes(HistogramsField, _message.Written);
        return _field.Written;
    }

    /// <summary>Writes the bucket spans. Each run of consecutive bucket indexes is one span.</summary>
    /// <param name="part">A scratch buffer for one span.</param>
    /// <param name="field">The field number of the spans.</param>
    internal static void WriteSpans<TCount>(
        FieldBuffer message, FieldBuffer part, IReadOnlyList<(int Index, TCount Count)> buckets, int field)
    {
        var next = 0;
        for (var start = 0; start < buckets.Count;)
        {
            var end = start + 1;
            while (end < buckets.Count && buckets[end].Index == buckets[end - 1].Index + 1) end++;
            part.Clear();
            part.Number(1, Varint.ZigZag(buckets[start].Index - next));
            part.Number(2, (ulong)(end - start));
            message.Bytes(field, part.Written);
            next = buckets[end - 1].Index + 1;
            start = end;
        }
    }

    /// <summary>Writes the bucket spans, and then each count as a delta from the previous one.</summary>
    private void Write(IReadOnlyList<(int Index, long Count)> buckets, int spans)
    {
        if (buckets.Count == 0) return;
        WriteSpans(_message, _part, buckets, spans);
        _part.Clear();
        var before = 0L;
        foreach (var (_, count) in buckets)
        {
            _part.Varint(Varint.ZigZag(count - before));
            before = count;
        }

        _message.Bytes(spans + 1, _part.Written);
    }
}
