namespace Weir.Protocol.Time;

/// <summary>Converts the timestamps of entries, which are nanoseconds since 1970 in UTC.</summary>
/// <remarks>.NET's clocks have a resolution of 100 ns.</remarks>
public static class UnixNanoseconds
{
    public const long PerSecond = 1_000_000_000;
    public const long PerMillisecond = 1_000_000;

    public static long Of(DateTimeOffset time) =>
        Of(time - DateTimeOffset.UnixEpoch);

    /// <summary>Converts a duration to nanoseconds, for adding to a timestamp.</summary>
    public static long Of(TimeSpan span) => span.Ticks * TimeSpan.NanosecondsPerTick;

    public static DateTimeOffset ToTime(long nanoseconds) =>
        DateTimeOffset.UnixEpoch.AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
}
