using Weir.Protocol.Time;

namespace Weir.Node.Sources;

/// <summary>Timestamps for lines that have none. They are unique, because Loki drops an identical line with an
/// identical timestamp.</summary>
internal static class ArrivalTime
{
    /// <summary>Lines stay in order when the clock is set back by up to this much. After a larger step they follow the
    /// clock: Loki rejects lines that are ten minutes ahead.</summary>
    private const long AheadMax = 60 * UnixNanoseconds.PerSecond;

    /// <param name="previous">The timestamp of the previous line. All values are Unix nanoseconds.</param>
    public static long GetNext(long previous, long now) =>
        previous >= now && previous - now <= AheadMax ? previous + 1 : now;
}
