using System.Collections.Concurrent;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Delivery.Tailing;

/// <summary>Which source has sent lines of which service since the node started. A stored line does not name its
/// source. Thread-safe.</summary>
internal sealed class ServiceSources
{
    /// <summary>The most pairs of source and service. Further services are not recorded, so their source is
    /// unknown.</summary>
    private const int PairsMax = 2000;

    private readonly ConcurrentDictionary<(string Source, string Service), bool> _pairs = [];
    private int _count;

    /// <summary>Records the source of a stream's service. Call it once for a new stream, not for each line.</summary>
    public void Add(string source, LabelSet stream)
    {
        if (Volatile.Read(ref _count) >= PairsMax) return;
        var pair = (source, ServiceName.Of(stream));
        if (!_pairs.ContainsKey(pair) && _pairs.TryAdd(pair, true)) Interlocked.Increment(ref _count);
    }

    /// <returns>The services of each source.</returns>
    public ILookup<string, string> List() => _pairs.Keys.ToLookup(pair => pair.Source, pair => pair.Service);
}
