using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources;

/// <summary>Timestamps for lines that have none. They are unique, because Loki drops an identical line with an
/// identical timestamp.</summary>
internal static class ArrivalTime
{
    /// <summary>If the clock is set back by at most this much, timestamps keep increasing, so lines stay in order.
    /// After a larger step, timestamps follow the clock, because Loki rejects lines that are ten minutes in the
    /// future.</summary>
    private const long AheadMax = 60 * UnixNanoseconds.PerSecond;

    /// <param name="previous">The timestamp of the previous line. All values are Unix nanoseconds.</param>
    public static long GetNext(long previous, long now) =>
        previous >= now && previous - now <= AheadMax ? previous + 1 : now;
}
