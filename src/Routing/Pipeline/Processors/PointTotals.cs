using System.Runtime.InteropServices;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Connectors;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Adds OTLP data points with delta temporality to their running totals.</summary>
internal static class PointTotals
{
    // Field numbers, one line each for: all points, sums, both kinds of histograms, explicit histograms, and
    // exponential histograms.
    private const int Start = 2, Time = 3;
    private const int AsDouble = 4, AsInteger = 6;
    private const int Count = 4, Sum = 5;
    private const int Counts = 6, Bounds = 7;
    private const int Scale = 6, ZeroCount = 7, Positive = 8, Negative = 9, ZeroThreshold = 14;

    /// <summary>The maximum number of exponential buckets for each sign, as in the OpenTelemetry SDKs.</summary>
    private const int BucketsMax = 160;

    /// <summary>Whether the point has the flag "no recorded value", and so only marks a gap.</summary>
    public static bool HasNoValue(PointField kind, OtlpMessage point) =>
        (point.Number(kind == PointField.Sum ? 8 : 10) & 1) != 0;

    /// <summary>Whether the point is newer than the total. False for a retry of a point that the total includes, and
    /// for a point of an earlier process.</summary>
    public static bool IsAfter(OtlpMessage point, OtlpMessage total) =>
        point.Number(Time) > total.Number(Time) && point.Number(Start) >= total.Number(Start);

    /// <summary>Adds the total to a delta point, which becomes the new total. If the bucket bounds have changed, the
    /// total starts again.</summary>
    public static void Add(PointField kind, OtlpMessage point, OtlpMessage total)
    {
        switch (kind)
        {
            case PointField.Sum:
                AddNumbers(point, total);
                break;
            case PointField.Histogram:
                if (!TryAddExplicit(point, total)) return;
                AddStatistics(point, total, minField: 11, maxField: 12);
                break;
            default:
                if (!TryAddExponential(point, total)) return;
                AddStatistics(point, total, minField: 12, maxField: 13);
                break;
        }

        point.SetFixed64(Start, total.Number(Start));
    }

    /// <returns>The point without its attributes and exemplars.</returns>
    public static byte[] CopyValue(PointField kind, ReadOnlyMemory<byte> point)
    {
        var value = new OtlpMessage(point);
        value.Clear(OttlField.PointAttributesField((int)kind));
        value.Clear(kind switch { PointField.Sum => 5, PointField.Histogram => 8, _ => 11 });
        var bytes = new byte[value.Settle(out _)];
        value.Write(bytes);
        return bytes;
    }

    private static void AddNumbers(OtlpMessage point, OtlpMessage total)
    {
        if (!point.Has(AsDouble) && !total.Has(AsDouble))
        {
            point.SetFixed64(AsInteger, point.Number(AsInteger) + total.Number(AsInteger));
            return;
        }

        point.SetDouble(AsDouble, GetNumber(point) + GetNumber(total));
        point.Clear(AsInteger);
    }

    private static double GetNumber(OtlpMessage point) =>
        point.Has(AsInteger) ? (long)point.Number(AsInteger) : KeepFinite(point.Double(AsDouble));

    /// <summary>Replaces NaN and infinity with 0, because one such value would spoil all later totals.</summary>
    private static double KeepFinite(double number) => double.IsFinite(number) ? number : 0;

    private static void AddStatistics(OtlpMessage point, OtlpMessage total, int minField, int maxField)
    {
        Merge(Sum, static (left, right) => KeepFinite(left) + KeepFinite(right));
        Merge(minField, Math.Min);
        Merge(maxField, Math.Max);
        point.SetFixed64(Count, point.Number(Count) + total.Number(Count));

        // Merges an optional field (sum, min or max). The result has the field only if each side with observations has
        // it.
        void Merge(int field, Func<double, double, double> merge)
        {
            if (total.Number(Count) == 0) return;
            var isEmpty = point.Number(Count) == 0;
            if (total.Has(field) && (isEmpty || point.Has(field)))
                point.SetDouble(field, isEmpty ? total.Double(field) : merge(point.Double(field), total.Double(field)));
            else
                point.Clear(field);
        }
    }

    private static bool TryAddExplicit(OtlpMessage point, OtlpMessage total)
    {
        var counts = point.Numbers(Counts, WireType.Fixed64);
        var before = total.Numbers(Counts, WireType.Fixed64);
        if (counts.Count != before.Count
            || !point.Numbers(Bounds, WireType.Fixed64).SequenceEqual(total.Numbers(Bounds, WireType.Fixed64)))
            return false;
        for (var i = 0; i < counts.Count; i++) counts[i] += before[i];
        point.Clear(Counts);
        point.SetBytes(Counts, MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(counts)).ToArray());
        return true;
    }

    private static bool TryAddExponential(OtlpMessage point, OtlpMessage total)
    {
        if (point.Number(ZeroThreshold) != total.Number(ZeroThreshold)) return false;
        List<Bucket> positive = [.. ReadBuckets(point, Positive), .. ReadBuckets(total, Positive)];
        List<Bucket> negative = [.. ReadBuckets(point, Negative), .. ReadBuckets(total, Negative)];
        // Take the scale from the buckets, not from the points: SDKs may give a point without buckets an arbitrary
        // scale, which must not reduce the resolution of the total.
        var scale = positive.Concat(negative).Select(bucket => bucket.Scale).DefaultIfEmpty(GetScale(total)).Min();
        while (GetRange(positive, scale).Length > BucketsMax || GetRange(negative, scale).Length > BucketsMax) scale--;
        point.SetVarint(Scale, Varint.ZigZag(scale));
        point.SetFixed64(ZeroCount, point.Number(ZeroCount) + total.Number(ZeroCount));
        WriteBuckets(point, Positive, positive, scale);
        WriteBuckets(point, Negative, negative, scale);
        return true;
    }

    private static long GetScale(OtlpMessage point) => (int)Varint.FromZigZag(point.Number(Scale));

    private static IEnumerable<Bucket> ReadBuckets(OtlpMessage point, int field)
    {
        if (point.Message(field) is not { } buckets) return [];
        var scale = GetScale(point);
        long offset = (int)Varint.FromZigZag(buckets.Number(1));
        return buckets.Numbers(2, WireType.Varint).Select((count, i) => new Bucket(scale, offset + i, count))
            .Where(bucket => bucket.Observations > 0);
    }

    private static (long First, long Length) GetRange(List<Bucket> buckets, long scale)
    {
        if (buckets.Count == 0) return default;
        var first = buckets.Min(bucket => bucket.GetIndex(scale));
        return (first, buckets.Max(bucket => bucket.GetIndex(scale)) - first + 1);
    }

    private static void WriteBuckets(OtlpMessage point, int field, List<Bucket> buckets, long scale)
    {
        point.Clear(field);
        if (buckets.Count == 0) return;
        var range = GetRange(buckets, scale);
        var counts = new ulong[range.Length];
        foreach (var bucket in buckets) counts[bucket.GetIndex(scale) - range.First] += bucket.Observations;
        var packed = new FieldBuffer();
        foreach (var count in counts) packed.Varint(count);
        var written = point.Add(field);
        written.SetVarint(1, Varint.ZigZag(range.First));
        written.SetBytes(2, packed.Written.ToArray());
    }

    private readonly record struct Bucket(long Scale, long Index, ulong Observations)
    {
        /// <summary>Returns the bucket's index at a lower scale. Each step down merges two neighbouring
        /// buckets.</summary>
        public long GetIndex(long lowerScale) => Index >> (int)Math.Min(Scale - lowerScale, 63);
    }
}
