using Weir.Node.Store.Parts;

namespace Weir.Node.Store;

/// <summary>Tells the streams that fill the store from the small ones, by their share of recent input. Not
/// thread-safe.</summary>
internal sealed class StreamWeights(long bytesMax)
{
    /// <summary>A service is small below this fraction of the typical one, and so is a stream within a heavy service.
    /// Among equals none is small, and eviction costs nothing extra.</summary>
    private const double SmallShare = 1.0 / 8;

    /// <summary>How often streams are classified while the store turns over once.</summary>
    private const int Rounds = 64;

    /// <summary>In turnovers. A storm then outweighs any other service before it reaches the last quarter of their
    /// history.</summary>
    private const double HalfLife = 0.25;

    private readonly Dictionary<StreamRow, Weight> _streams = [];
    private long _roundBytes;

    /// <summary>The stream with the most input, of the service with the most; null before the first round.</summary>
    public StreamRow? Heaviest { get; private set; }

    public bool IsHeavy(StreamRow stream) => _streams.TryGetValue(stream, out var weight) && weight.IsHeavy;

    public void Add(StreamRow stream, long bytes)
    {
        if (!_streams.TryGetValue(stream, out var weight)) _streams[stream] = weight = new Weight(stream);
        weight.Bytes += bytes;
        _roundBytes += bytes;
    }

    public bool IsRoundOver => _roundBytes >= bytesMax / Rounds;

    /// <param name="stored">Other streams are forgotten.</param>
    public void Classify(HashSet<StreamRow> stored)
    {
        foreach (var stream in _streams.Keys.Where(stream => !stored.Contains(stream))) _streams.Remove(stream);
        if (_streams.Count == 0) return;
        var services = _streams.Values.GroupBy(one => one.Stream.ServiceKey, StringComparer.Ordinal).ToList();
        var serviceMin = SmallShare * FindTypical(services.Select(Sum));
        foreach (var service in services)
        {
            var isHeavy = Sum(service) >= serviceMin;
            var streamMin = SmallShare * FindTypical(service.Select(one => one.Bytes));
            foreach (var one in service)
            {
                one.Peak = Math.Max(one.Peak, one.Bytes);
                one.IsHeavy = isHeavy && one.Peak >= streamMin;
            }
        }

        Heaviest = services.MaxBy(Sum)!.MaxBy(one => one.Bytes)!.Stream;
        var turnovers = (double)_roundBytes / bytesMax;
        _roundBytes = 0;
        foreach (var one in _streams.Values)
        {
            one.Bytes *= Math.Pow(0.5, turnovers / HalfLife);
            one.Peak *= Math.Pow(0.5, turnovers);
        }
    }

    private static double Sum(IEnumerable<Weight> streams) => streams.Sum(one => one.Bytes);

    /// <summary>Half of all bytes are in sizes of at least this one.</summary>
    private static double FindTypical(IEnumerable<double> sizes)
    {
        double[] sorted = [.. sizes.OrderDescending()];
        var at = 0;
        for (var left = sorted.Sum() / 2; left > sorted[at]; at++) left -= sorted[at];
        return sorted[at];
    }

    private sealed class Weight(StreamRow stream)
    {
        public StreamRow Stream => stream;

        public double Bytes { get; set; }

        /// <summary>Decays more slowly, so that a replaced pod of a heavy service does not count as small.</summary>
        public double Peak { get; set; }

        public bool IsHeavy { get; set; }
    }
}
