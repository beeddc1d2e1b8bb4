namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>The rule for a crash loop, which all platforms share. A platform only reports which exits were crashes.
/// Times are milliseconds since the epoch.</summary>
internal static class CrashLoop
{
    public const int CrashesMin = 3;

    /// <summary>A crash fails <c>weir services --check</c> for this long, because an instance in a crash loop is
    /// running part of the time.</summary>
    public const long RecentMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>A worker that runs at least this long and exits with 0 has done its work, and has not
    /// crashed.</summary>
    public const long WorkMsMin = TimeSpan.MillisecondsPerMinute;

    public static long WindowMs => (long)HostCheckLimits.CrashWindow.TotalMilliseconds;

    /// <summary>Whether a crash is within the window, in either direction: it lies in the future if the clock was set
    /// back.</summary>
    public static bool IsInWindow(long crashAt, long now) => Math.Abs(now - crashAt) < WindowMs;

    public static int Count(IEnumerable<long> crashes, long now) => crashes.Count(at => IsInWindow(at, now));

    /// <summary>Whether there is a crash loop. It begins when the crashes in the window reach the threshold, and lasts
    /// until the window has no crash.</summary>
    /// <param name="crashes">The number of crashes within the window.</param>
    public static bool Holds(long crashes, bool hasBegun = false, long threshold = CrashesMin) =>
        crashes >= (hasBegun ? 1 : threshold);
}
