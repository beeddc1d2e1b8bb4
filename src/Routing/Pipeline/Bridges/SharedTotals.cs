using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Detects when the summed delta metrics of different resources become the same Prometheus series. Prometheus
/// sees a counter reset only if the value falls, so such a series gives wrong rates. Thread-safe.</summary>
internal sealed class SharedTotals
{
    /// <summary>The size of the hash table of recent totals. A series replaces any other in its slot, because checking
    /// some of the series is enough to report the problem.</summary>
    private const int Slots = 4096;

    private const int AttributesMax = 64;

    private Total?[]? _totals;

    /// <param name="series">A hash of the series' name and labels.</param>
    /// <returns>A fault if another resource has taken over the series without its value falling, so that Prometheus
    /// misses the reset. Otherwise null.</returns>
    public Fault? Observe(int series, double value, Dictionary<string, object?> resource)
    {
        var attributes = resource.Take(AttributesMax);
        var total = new Total(series, value, [.. attributes.Select(Hash)]);
        var totals = LazyInitializer.EnsureInitialized(ref _totals, () => new Total?[Slots]);
        var before = Interlocked.Exchange(ref totals[(uint)series % Slots], total);
        if (before is null || before.Series != series || before.Value <= 0 || value < before.Value) return null;

        var changed = attributes.Where((_, index) => !before.Attributes.Contains(total.Attributes[index]))
            .Select(pair => pair.Key).ToList();
        if (changed.Count == 0) return null;
        return TelemetryFaults.DeltaSeriesShared.Create(OttlText.Of(resource.GetValueOrDefault("service.name")))
            .With("attributes", string.Join(", ", changed)).With("attribute", changed[0]);
    }

    private static int Hash(KeyValuePair<string, object?> pair) => (pair.Key, OttlText.Of(pair.Value)).GetHashCode();

    private sealed record Total(int Series, double Value, int[] Attributes);
}
