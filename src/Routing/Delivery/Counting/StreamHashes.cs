using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Identifies streams in a report by hashes, so that the evaluator can detect that a stream has moved to
/// another tenant.</summary>
internal static class StreamHashes
{
    private const ulong FnvBasis = 0xcbf29ce484222325, FnvPrime = 0x100000001b3;

    /// <summary>Adds two hashes of a stream to a series: one of all labels, and one without labels whose value is the
    /// tenant. The second stays the same when a label is added to carry the tenant.</summary>
    public static void Add(CountSeries series, LabelSet stream)
    {
        if (series.Streams.Count >= 2 * CountLimits.StreamsMax) return;
        var (all, withoutTenant) = (0UL, 0UL);
        foreach (var (name, value) in stream.Labels)
        {
            var hash = Hash(value, Hash(name) * FnvPrime);
            all += hash;
            if (value != series.Tenant) withoutTenant += hash;
        }

        for (var i = 0; i < series.Streams.Count; i += 2)
            if (series.Streams[i] == all) return;
        series.Streams.Add(all);
        series.Streams.Add(withoutTenant);
    }

    /// <summary>FNV-1a over UTF-16 code units.</summary>
    public static ulong Hash(string text, ulong hash = FnvBasis)
    {
        foreach (var letter in text) hash = (hash ^ letter) * FnvPrime;
        return hash;
    }
}
