using System.Runtime.InteropServices;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts a native histogram to an exponential one, or to an explicit one if it has custom buckets.
/// Fractions of counts are cut off, because OTLP has only whole counts.</summary>
internal sealed class NativePoint
{
    /// <summary>The most buckets of one sign, counting empty ones, which OTLP lists too. Even at the finest schema,
    /// they cover a factor of 2^256.</summary>
    internal const int BucketsMax = 65_536;

    private readonly List<(int Index, double Count)> _negative = [];
    private readonly List<(int Index, double Count)> _positive = [];
    private readonly List<double> _bounds = [];
    private ulong _count;
    private ulong _zeroCount;
    private double _zeroThreshold;
    private long _schema;

    /// <summary>The sum of the observations. For a stale histogram, this is the stale marker.</summary>
    public double Sum { get; private set; }

    public PointKind Kind =>
        _schema == HistogramWriter.CustomBucketsSchema ? PointKind.Histogram : PointKind.ExponentialHistogram;

    /// <param name="wire">Protobuf bytes that begin with the native histogram, which is field 4 of a remote write
    /// <c>TimeSeries</c>.</param>
    /// <returns>Null if there is no histogram, or if its buckets do not match its bounds or are too far
    /// apart.</returns>
    public static NativePoint? Read(ReadOnlySpan<byte> wire)
    {
        var series = new FieldReader(wire);
        if (!series.TryRead()) return null;
        var native = new NativePoint();
        native.ReadFields(series.Bytes);
        HistogramBuckets.Read(series.Bytes, native._negative, HistogramWriter.NegativeSpans, out _);
        HistogramBuckets.Read(series.Bytes, native._positive, HistogramWriter.PositiveSpans, out _);
        var isValid = native.Kind == PointKind.Histogram
            ? native._positive.TrueForAll(bucket => bucket.Index >= 0 && bucket.Index <= native._bounds.Count)
            : Measure(native._negative).Length <= BucketsMax && Measure(native._positive).Length <= BucketsMax;
        return isValid ? native : null;
    }

    /// <param name="counts">The bucket counts. There is one more count than there are bounds.</param>
    public static void WriteExplicitBuckets(OtlpMessage point, ReadOnlySpan<double> bounds, ReadOnlySpan<ulong> counts)
    {
        point.SetBytes(6, MemoryMarshal.AsBytes(counts).ToArray());
        if (!bounds.IsEmpty) point.SetBytes(7, MemoryMarshal.AsBytes(bounds).ToArray());
    }

    public void WriteTo(OtlpMessage point)
    {
        var isStale = SampleNumber.IsStale(Sum);
        if (!isStale)
        {
            point.SetFixed64(4, _count);
            point.SetDouble(5, Sum);
        }

        if (Kind == PointKind.Histogram)
        {
            WriteExplicitBuckets(point, [.. _bounds], Expand(isStale ? [] : _positive, 0, _bounds.Count + 1));
        }
        else if (!isStale)
        {
            point.SetVarint(6, Varint.ZigZag(_schema));
            point.SetFixed64(7, _zeroCount);
            point.SetDouble(14, _zeroThreshold);
            WriteExponentialBuckets(point, 8, _positive);
            WriteExponentialBuckets(point, 9, _negative);
        }
    }

    private static (int First, long Length) Measure(List<(int Index, double Count)> buckets)
    {
        if (buckets.Count == 0) return (0, 0);
        var first = buckets.Min(bucket => bucket.Index);
        return (first, (long)buckets.Max(bucket => bucket.Index) - first + 1);
    }

    private static ulong[] Expand(List<(int Index, double Count)> buckets, int first, long length)
    {
        var counts = new ulong[length];
        foreach (var (index, count) in buckets) counts[index - first] += (ulong)count;
        return counts;
    }

    private static void WriteExponentialBuckets(OtlpMessage point, int field, List<(int Index, double Count)> buckets)
    {
        if (buckets.Count == 0) return;
        var (first, length) = Measure(buckets);
        var packed = new FieldBuffer();
        foreach (var count in Expand(buckets, first, length)) packed.Varint(count);
        var message = point.Add(field);
        // Prometheus numbers a bucket by its upper bound, and OpenTelemetry by its lower bound.
        message.SetVarint(1, Varint.ZigZag(first - 1));
        message.SetBytes(2, packed.Written.ToArray());
    }

    private void ReadFields(ReadOnlySpan<byte> histogram)
    {
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            var number = BitConverter.UInt64BitsToDouble(fields.Number);
            switch (fields.Field)
            {
                case 1: _count = fields.Number; break;
                case 2: _count = (ulong)number; break;
                case 3: Sum = number; break;
                case 4: _schema = Varint.FromZigZag(fields.Number); break;
                case 5: _zeroThreshold = number; break;
                case 6: _zeroCount = fields.Number; break;
                case 7: _zeroCount = (ulong)number; break;
                case 16 when fields.Type == WireType.Fixed64: _bounds.Add(number); break;
                case 16: _bounds.AddRange(MemoryMarshal.Cast<byte, double>(fields.Bytes)); break;
            }
        }
    }
}
