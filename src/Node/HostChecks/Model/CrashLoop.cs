namespace Weir.Node.HostChecks.Model;

/// <summary>The rule for a crash loop, on every platform. A platform only says which exits were crashes. Times are
/// milliseconds since the epoch.</summary>
internal static class CrashLoop
{
    public const int CrashesMin = 3;

    /// <summary>An instance in a crash loop runs part of the time, so a crash fails a check for this long.</summary>
    public const long RecentMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>A worker that exits with 0 after this time has done its work.</summary>
    public const long WorkMsMin = TimeSpan.MillisecondsPerMinute;

    public static long WindowMs => (long)HostCheckLimits.CrashWindow.TotalMilliseconds;

    /// <summary>A crash lies in the future if the clock was set back.</summary>
    public static bool IsInWindow(long crashAt, long now) => Math.Abs(now - crashAt) < WindowMs;

    public static int Count(IEnumerable<long> crashes, long now) => crashes.Count(at => IsInWindow(at, now));

    /// <summary>A loop begins at the threshold, and lasts until the window has no crash.</summary>
    /// <param name="crashes">The number within the window.</param>
    public static bool Holds(long crashes, bool hasBegun = false, long threshold = CrashesMin) =>
        crashes >= (hasBegun ? 1 : threshold);
}
