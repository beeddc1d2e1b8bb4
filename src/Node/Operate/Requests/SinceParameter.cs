using System.Globalization;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>Parses the <c>since</c> parameter of the routes that count by the hour. It is a duration or a
/// time.</summary>
internal static class SinceParameter
{
    private static readonly TimeSpan Default = TimeSpan.FromHours(24);

    /// <param name="text">The parameter's value. Empty means the last 24 hours.</param>
    /// <param name="since">The parsed time, rounded down to the hour.</param>
    public static bool TryRead(string text, DateTimeOffset now, out DateTimeOffset since)
    {
        var ago = Default;
        since = now;
        if (text.Length > 0 && !DurationFlag.TryParse(text, out ago, out _) && !DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out since)) return false;
        if (since == now) since = ago >= TimeSpan.Zero && ago < now - DateTimeOffset.UnixEpoch ? now - ago : now;
        since = HourOf(since);
        return true;
    }

    /// <summary>The beginning of the hour.</summary>
    public static DateTimeOffset HourOf(DateTimeOffset time)
    {
        time = time.ToUniversalTime();
        return new DateTimeOffset(time.Year, time.Month, time.Day, time.Hour, 0, 0, TimeSpan.Zero);
    }

    public static string ProblemOf(string text) =>
        $"since={text} is neither a duration such as 24h nor a time such as 2026-01-31T08:00:00Z";
}
