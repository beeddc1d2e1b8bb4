namespace Weir.Routing.Foundation.Loops;

/// <summary>Aligns the timers of periodic loops so that they wake together. On an idle host, the wakeups cost more than
/// the work that is done in them.</summary>
public static class CommonPeriod
{
    // The shortest wait is the period divided by this, so that a timer that fired a little early does not fire again at
    // once.
    private const int LeastPart = 4;

    /// <returns>The time until the next multiple of the period on the monotonic clock. If that is less than a quarter
    /// of the period, the time until the multiple after it.</returns>
    public static TimeSpan Rest(TimeSpan period, TimeProvider time)
    {
        if (period <= TimeSpan.Zero) return period;
        var rest = period - TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks % period.Ticks);
        return rest >= period / LeastPart ? rest : rest + period;
    }
}
