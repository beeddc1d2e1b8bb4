using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>Parses the <c>since</c> parameter of the routes that count by the hour. It is a duration or a
/// time.</summary>
internal static class SinceParameter
{
    private static readonly TimeSpan Default = TimeSpan.FromHours(24);

    public static ApiParameter[] DescribePeriod() =>
    [
        ApiParameter.Text("since", "A time, or a duration before now, rounded down to the hour. Default: 24h."),
        ApiParameter.Text("until", "A time, or a duration before now, rounded up to the hour. Default: now."),
    ];

    /// <param name="text">The parameter's value. Empty means the last 24 hours.</param>
    /// <param name="since">The parsed time, rounded down to the hour.</param>
    public static bool TryRead(string text, DateTimeOffset now, out DateTimeOffset since)
    {
        since = now - Default;
        if (text.Length > 0 && !TryParse(text, now, out since)) return false;
        since = HourOf(since);
        return true;
    }

    /// <summary>Parses a time, or a duration before now. Times before the Unix epoch become the epoch.</summary>
    public static bool TryParse(string text, DateTimeOffset now, out DateTimeOffset time)
    {
        var epoch = DateTimeOffset.UnixEpoch;
        if (DurationFlag.TryParse(text, out var ago, out _))
        {
            time = now - TimeSpan.FromTicks(Math.Clamp(ago.Ticks, 0, (now - epoch).Ticks));
            return ago >= TimeSpan.Zero;
        }

        var isTime = DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
        if (time < epoch) time = epoch;
        return isTime;
    }

    /// <summary>The beginning of the hour.</summary>
    public static DateTimeOffset HourOf(DateTimeOffset time)
    {
        time = time.ToUniversalTime();
        return new DateTimeOffset(time.Year, time.Month, time.Day, time.Hour, 0, 0, TimeSpan.Zero);
    }
}
