using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Merges neighbouring buckets of a native histogram that has too many or too narrow buckets, as Prometheus
/// does.</summary>
internal sealed class HistogramBuckets
{
    /// <summary>The schema with the widest buckets: each bound is 65,536 times the previous one.</summary>
    private const int SchemaMin = -4;

    private readonly List<(int Index, double Count)> _negative = [];
    private readonly List<(int Index, double Count)> _positive = [];
    private readonly FieldBuffer _part = new();
    private int _schema;
    private bool _hasFloats;

    /// <summary>Reads a target's histogram and merges its buckets until they are within the limits.</summary>
    /// <param name="isReduced">Whether any buckets were merged. If so, <see cref="Write"/> writes the new
    /// buckets.</param>
    /// <returns>False if there are too many buckets even at the lowest resolution.</returns>
    public bool TryReduce(ReadOnlySpan<byte> histogram, in PageOptions options, out bool isReduced)
    {
        isReduced = false;
        Read(histogram);
        if (_schema < SchemaMin) return true; // custom bounds cannot be merged
        var before = _schema;
        if (options.HistogramFactorMin > 1)
        {
            var schema = Math.Floor(-Math.Log2(Math.Log2(options.HistogramFactorMin)));
            while (_schema > SchemaMin && _schema > schema) Halve();
        }

        var max = options.HistogramBucketsMax;
        while (max > 0 && _negative.Count + _positive.Count > max && _schema > SchemaMin) Halve();
        isReduced = _schema != before;
        return max == 0 || _negative.Count + _positive.Count <= max;
    }

    /// <summary>Appends schema and buckets as fields of remote write's <c>Histogram</c>.</summary>
    public void Write(FieldBuffer message)
    {
        message.Number(4, Varint.ZigZag(_schema));
        Write(message, _negative, spans: 8);
        Write(message, _positive, spans: 11);
    }

    private void Read(ReadOnlySpan<byte> histogram)
    {
        _schema = 0;
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
            if (fields.Field == 5) _schema = (int)Varint.FromZigZag(fields.Number);
        Read(histogram, _negative, spans: 9, out var hasNegativeFloats);
        Read(histogram, _positive, spans: 12, out var hasPositiveFloats);
        _hasFloats = hasNegativeFloats || hasPositiveFloats;
    }

    /// <summary>Reads the buckets of one sign, from the histogram of a target or of remote write.</summary>
    /// <param name="spans">The field number of the spans. The deltas and the float counts have the next two
    /// numbers.</param>
    internal static void Read(
        ReadOnlySpan<byte> histogram, List<(int Index, double Count)> buckets, int spans, out bool hasFloats)
    {
        hasFloats = false;
        buckets.Clear();
        var counts = new List<double>();
        var count = 0.0;
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            if (fields.Field == spans + 1)
            {
                if (fields.Type == WireType.Varint) counts.Add(count += Varint.FromZigZag(fields.Number));
                else ReadPacked(fields.Bytes, counts, ref count);
            }
            else if (fields.Field == spans + 2)
            {
                hasFloats = true;
                if (fields.Type == WireType.Fixed64) counts.Add(BitConverter.UInt64BitsToDouble(fields.Number));
                for (var rest = fields.Bytes; rest.Length >= sizeof(double); rest = rest[sizeof(double)..])
                    counts.Add(BitConverter.ToDouble(rest));
            }
        }

        var (index, next) = (0L, 0);
        fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            if (fields.Field != spans) continue;
            var (offset, length) = (0L, 0UL);
            var span = new FieldReader(fields.Bytes);
            while (span.TryRead())
            {
                if (span.Field == 1) offset = Varint.FromZigZag(span.Number);
                else if (span.Field == 2) length = span.Number;
            }

            index += offset;
            // Stop at the last count, because a malformed span may declare more buckets than there are counts.
            for (; length > 0 && next < counts.Count; length--) buckets.Add(((int)index++, counts[next++]));
        }
    }

    private static void ReadPacked(ReadOnlySpan<byte> packed, List<double> counts, ref double count)
    {
        while (Varint.TryRead(packed, out var difference, out var size))
        {
            counts.Add(count += Varint.FromZigZag(difference));
            packed = packed[size..];
        }
    }

    /// <summary>Halves the resolution by merging each pair of neighbouring buckets.</summary>
    private void Halve()
    {
        _schema--;
        Halve(_negative);
        Halve(_positive);
    }

    private static void Halve(List<(int Index, double Count)> buckets)
    {
        var kept = 0;
        foreach (var (before, count) in buckets.ToArray())
        {
            var index = ((before - 1) >> 1) + 1;
            if (kept == 0 || buckets[kept - 1].Index != index) buckets[kept++] = (index, count);
            else buckets[kept - 1] = (index, buckets[kept - 1].Count + count);
        }

        buckets.RemoveRange(kept, buckets.Count - kept);
    }

    private void Write(FieldBuffer message, List<(int Index, double Count)> buckets, int spans)
    {
        HistogramWriter.WriteSpans(message, _part, buckets, spans);
        _part.Clear();
        var before = 0.0;
        foreach (var (_, count) in buckets)
        {
            if (_hasFloats) _part.Fixed64(BitConverter.DoubleToUInt64Bits(count));
            else _part.Varint(Varint.ZigZag((long)(count - before)));
            before = count;
        }

        if (buckets.Count > 0) message.Bytes(_hasFloats ? spans + 2 : spans + 1, _part.Written);
    }
}
