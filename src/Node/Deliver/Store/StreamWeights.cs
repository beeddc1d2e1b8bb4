using Weir.Node.Deliver.Store.Parts;

namespace Weir.Node.Deliver.Store;

/// <summary>Distinguishes the heavy streams that fill the store from the small ones, by their share of recent input.
/// Not thread-safe.</summary>
/// <param name="countMax">The limit on streams, and separately on services. Beyond it, those that have been without
/// input for the longest time are forgotten.</param>
internal sealed class StreamWeights(long bytesMax, int countMax)
{
    /// <summary>A service is small if its weight is below this fraction of the typical service's weight. Within a heavy
    /// service, a stream is compared with the typical stream in the same way. If all weights are equal, none is small,
    /// so eviction can delete whole blocks without rewriting them.</summary>
    private const double SmallShare = 1.0 / 8;

    /// <summary>How many times the streams are classified during one turnover, that is, while the store receives as
    /// many bytes as it can hold.</summary>
    private const int Rounds = 64;

    /// <summary>The half-life of a weight, in turnovers. In one turnover, the store receives as many bytes as it can
    /// hold. With this value, a log storm outweighs any other service before eviction reaches the last quarter of that
    /// service's history.</summary>
    private const double HalfLife = 0.25;

    private readonly Dictionary<ulong, Weight> _streams = [];
    private readonly Dictionary<StoredService, Weight> _services = [];
    private long _roundBytes;
    private long _additions;

    /// <summary>The service with the most input; null before the first call of <see cref="Classify"/>.</summary>
    public StoredService? Heaviest { get; private set; }

    public bool IsRoundOver => _roundBytes >= bytesMax / Rounds;

    public bool Has(StreamRow stream) => _streams.ContainsKey(stream.Key);

    /// <summary>Whether a stream is heavy. A forgotten stream has its service's class, and a forgotten service counts
    /// as heavy.</summary>
    public bool IsHeavy(StreamRow stream) =>
        (_streams.GetValueOrDefault(stream.Key) ?? _services.GetValueOrDefault(stream.ServiceKey))?.IsHeavy ?? true;

    public void Add(StreamRow stream, long bytes)
    {
        _additions++;
        _roundBytes += bytes;
        Add(_streams, stream.Key, stream.ServiceKey, bytes);
        Add(_services, stream.ServiceKey, stream.ServiceKey, bytes);
    }

    public void Classify()
    {
        if (_services.Count == 0) return;
        var serviceMin = SmallShare * FindTypical(_services.Values);
        foreach (var service in _services.Values) service.IsHeavy = service.Bytes >= serviceMin;
        foreach (var streams in _streams.Values.GroupBy(stream => stream.Service))
        {
            var isHeavy = _services.GetValueOrDefault(streams.Key)?.IsHeavy ?? true;
            var streamMin = SmallShare * FindTypical(streams);
            foreach (var stream in streams)
            {
                stream.Peak = Math.Max(stream.Peak, stream.Bytes);
                stream.IsHeavy = isHeavy && stream.Peak >= streamMin;
            }
        }

        Heaviest = _services.Values.MaxBy(service => service.Bytes)!.Service;
        var turnovers = (double)_roundBytes / bytesMax;
        _roundBytes = 0;
        foreach (var weight in _streams.Values.Concat(_services.Values))
        {
            weight.Bytes *= Math.Pow(0.5, turnovers / HalfLife);
            weight.Peak *= Math.Pow(0.5, turnovers);
        }
    }

    /// <summary>Returns the byte-weighted median: half of all bytes are in weights of at least this size.</summary>
    private static double FindTypical(IEnumerable<Weight> weights)
    {
        double[] sorted = [.. weights.Select(weight => weight.Bytes).OrderDescending()];
        var at = 0;
        for (var left = sorted.Sum() / 2; left > sorted[at]; at++) left -= sorted[at];
        return sorted[at];
    }

    private void Add<TKey>(Dictionary<TKey, Weight> weights, TKey key, StoredService service, long bytes)
        where TKey : notnull
    {
        if (!weights.TryGetValue(key, out var weight)) weights[key] = weight = new Weight(service);
        weight.Bytes += bytes;
        weight.LastAddition = _additions;
        if (weights.Count <= countMax) return;

        var lastForgotten = weights.Values.Select(other => other.LastAddition).Order().ElementAt(countMax / 4);
        foreach (var (otherKey, other) in weights)
            if (other.LastAddition <= lastForgotten) weights.Remove(otherKey);
    }

    private sealed class Weight(StoredService service)
    {
        public StoredService Service => service;

        public double Bytes { get; set; }

        /// <summary>The peak weight. It decays more slowly, so that a replaced pod of a heavy service does not count as
        /// small.</summary>
        public double Peak { get; set; }

        public bool IsHeavy { get; set; }

        public long LastAddition { get; set; }
    }
}
