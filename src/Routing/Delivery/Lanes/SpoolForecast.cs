using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Estimates when the spool will be full, from its recent growth. Thread-safe.</summary>
internal sealed class SpoolForecast(TimeProvider time, HeldSources sources)
{
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan WindowMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SampleGapMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Horizon = TimeSpan.FromDays(365);

    private readonly List<(long At, long Used)> _samples = [];

    /// <summary>Records the current usage, and estimates the time until the spool is full.</summary>
    /// <param name="hasBacklog">Whether a lane is stalled. If none is, growth predicts nothing.</param>
    /// <returns>Null when the spool does not grow, or is full.</returns>
    public TimeSpan? Estimate(SpoolRoom room, bool hasBacklog)
    {
        TimeSpan elapsed;
        long growth;
        lock (_samples)
        {
            _samples.RemoveAll(sample => !hasBacklog || time.GetElapsedTime(sample.At) > Window);
            if (_samples.Count == 0 || time.GetElapsedTime(_samples[^1].At) >= SampleGapMin)
                _samples.Add((time.GetTimestamp(), room.Used));
            (elapsed, growth) = (time.GetElapsedTime(_samples[0].At), room.Used - _samples[0].Used);
        }

        // The first sources are blocked when only the share is left, and the others when that is used up too.
        var share = (room with { HasUnpausable = sources.HasUnpausable }).Share;
        var free = room.Free > share ? room.Free - share : room.Free;
        if (elapsed < WindowMin || growth <= 0 || free <= 0) return null;
        var seconds = elapsed.TotalSeconds * free / growth;
        return seconds > Horizon.TotalSeconds ? null : TimeSpan.FromSeconds(Math.Ceiling(seconds));
    }
}
