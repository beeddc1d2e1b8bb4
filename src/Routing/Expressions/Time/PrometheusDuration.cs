using System.Globalization;
using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Time;

/// <summary>Durations as Prometheus writes them, which may have days, weeks and years: <c>1d12h</c>.</summary>
internal static partial class PrometheusDuration
{
    // As in Prometheus, a year has 365 days and a week has 7.
    private const long HoursOfYear = 365 * 24;
    private const long HoursOfWeek = 7 * 24;
    private const long HoursOfDay = 24;

    /// <summary>Converts days, weeks and years to hours, so that <see cref="GoDuration"/> can parse them. Other text is
    /// unchanged.</summary>
    public static string ToGo(string text)
    {
        if (text.AsSpan().IndexOfAny('d', 'w', 'y') < 0) return text;
        var match = DaysPattern().Match(text);
        if (!match.Success) return text;
        long Part(int group) => long.TryParse(match.Groups[group].Value, NumberStyles.None,
            CultureInfo.InvariantCulture, out var value) ? Math.Min(value, int.MaxValue) : 0;
        var hours = Part(1) * HoursOfYear + Part(2) * HoursOfWeek + Part(3) * HoursOfDay + Part(4);
        return hours.ToString(CultureInfo.InvariantCulture) + "h" + match.Groups[5].Value;
    }

    [GeneratedRegex("^(?:([0-9]+)y)?(?:([0-9]+)w)?(?:([0-9]+)d)?(?:([0-9]+)h)?"
        + "((?:[0-9]+m)?(?:[0-9]+s)?(?:[0-9]+ms)?)$", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex DaysPattern();
}
