using Weir.Protocol.Time;

namespace Weir.Routing.Expressions.Time;

/// <summary>What is known about a line besides its local time. Times are Unix nanoseconds.</summary>
/// <param name="ReadAt">When the line was read.</param>
/// <param name="IsBacklog">Whether the line may have waited long before it was read.</param>
/// <param name="Previous">The time of the stream's previous line; null if there is none.</param>
internal readonly record struct TimeEvidence(long ReadAt, bool IsBacklog, long? Previous);

/// <summary>Resolves the local times that occur twice when the clocks go back.</summary>
internal static class RepeatedTimes
{
    /// <summary>A time this close to the time of reading is the present.</summary>
    public const long NearMax = 5 * 60 * UnixNanoseconds.PerSecond;

    public const long Hour = HourSeconds * UnixNanoseconds.PerSecond;

    private const long HourSeconds = 3600;

    /// <summary>The most by which a zone's clocks go back. Some Antarctic zones have used three hours.</summary>
    private const long ShiftSecondsMax = 3 * HourSeconds;

    /// <summary>Whether the clocks go back so close to a time that it, or another within an hour of it, may be
    /// ambiguous.</summary>
    public static bool IsNearChange(TimeZoneInfo zone, long time)
    {
        const long Reach = ShiftSecondsMax + HourSeconds;
        var seconds = time / UnixNanoseconds.PerSecond;
        return GoTimeFields.OffsetOf(zone, seconds - Reach) > GoTimeFields.OffsetOf(zone, seconds + Reach);
    }

    /// <summary>Chooses between the two instants that have the same local time.</summary>
    /// <param name="parsed">Go's choice. It is returned if the local time occurs once, or if nothing decides.</param>
    public static long Resolve(TimeZoneInfo zone, long parsed, in TimeEvidence evidence)
    {
        if (!TryFindBoth(zone, parsed, out var first, out var second)) return parsed;

        var readAt = evidence.ReadAt;
        var isSecondAhead = second > readAt + NearMax;
        if (isSecondAhead) return first <= readAt + NearMax ? first : parsed;
        if (!evidence.IsBacklog && second >= readAt - NearMax) return second;
        if (evidence.Previous is not long previous) return parsed;

        // Several writers of one stream step back a little, so only a step of over half the shift begins the second
        // occurrence. Once it has begun, only a line from just before the change belongs to the first.
        var stepMax = (second - first) / 2;
        var hasChanged = GetOffset(zone, previous) == GetOffset(zone, second);
        if (first >= previous - (hasChanged ? NearMax : stepMax)) return first;
        return second >= previous - stepMax ? second : parsed;
    }

    private static int GetOffset(TimeZoneInfo zone, long time) =>
        GoTimeFields.OffsetOf(zone, time / UnixNanoseconds.PerSecond);

    private static bool TryFindBoth(TimeZoneInfo zone, long time, out long first, out long second)
    {
        var seconds = time / UnixNanoseconds.PerSecond;
        var before = GoTimeFields.OffsetOf(zone, seconds - ShiftSecondsMax);
        var after = GoTimeFields.OffsetOf(zone, seconds + ShiftSecondsMax);
        var own = GoTimeFields.OffsetOf(zone, seconds);
        first = time + (own - before) * UnixNanoseconds.PerSecond;
        second = time + (own - after) * UnixNanoseconds.PerSecond;
        return before > after
            && GoTimeFields.OffsetOf(zone, seconds + own - before) == before
            && GoTimeFields.OffsetOf(zone, seconds + own - after) == after;
    }
}
