using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts exponential OTLP histograms to Prometheus native histograms, encoded as field 4 of a remote write
/// <c>TimeSeries</c>.</summary>
internal sealed class NativeSamples
{
    private const int SchemaMin = -4;
    private const int SchemaMax = 8;
    private const int IndexBits = 31; // merging neighbouring buckets more often than this changes no 32-bit index

    /// <summary>The zero threshold that Alloy and Prometheus use for a point without one.</summary>
    private const double DefaultZeroThreshold = 1e-128;

    private readonly HistogramWriter _writer = new();

    /// <returns>Null if the point's buckets are wider than Prometheus supports.</returns>
    public byte[]? Convert(OtlpMessage point, bool isStale)
    {
        var scale = Varint.FromZigZag(point.Number(6));
        if (scale < SchemaMin) return null;
        var schema = (int)Math.Min(scale, SchemaMax);
        var threshold = point.Double(14) > 0 ? point.Double(14) : DefaultZeroThreshold;
        if (isStale)
            return _writer.Write(0, SampleNumber.Stale, schema, threshold, 0, [], [], GetTime(point)).ToArray();

        var narrower = (int)Math.Clamp(scale - SchemaMax, 0, IndexBits);
        return _writer.Write(
            point.Number(4), point.Double(5), schema, threshold, point.Number(7),
            BucketsOf(point.Message(8), narrower), BucketsOf(point.Message(9), narrower), GetTime(point)).ToArray();
    }

    private static long GetTime(OtlpMessage point) => (long)point.Number(3) / UnixNanoseconds.PerMillisecond;

    /// <summary>Converts OTLP buckets to native ones. Prometheus numbers a bucket by its upper bound, and OpenTelemetry
    /// by its lower bound.</summary>
    /// <param name="narrower">How many times neighbouring buckets are merged in pairs.</param>
    private static List<(int Index, long Count)> BucketsOf(OtlpMessage? buckets, int narrower)
    {
        var all = new List<(int Index, long Count)>();
        if (buckets is null) return all;
        var index = (int)Varint.FromZigZag(buckets.Number(1));
        foreach (var count in buckets.Numbers(2, WireType.Varint))
        {
            var merged = (index++ >> narrower) + 1;
            if (count == 0) continue;
            if (all.Count > 0 && all[^1].Index == merged) all[^1] = (merged, all[^1].Count + (long)count);
            else all.Add((merged, (long)count));
        }

        return all;
    }
}
