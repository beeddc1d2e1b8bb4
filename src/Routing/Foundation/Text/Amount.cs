using System.Globalization;

namespace Weir.Routing.Foundation.Text;

/// <summary>Formats numbers with their unit. The short forms are for tables, and the others for sentences.</summary>
public static class Amount
{
    private static readonly string[] Units = ["KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <returns><c>1 file</c>, <c>4,812,204 lines</c>.</returns>
    /// <param name="many">The plural, if it is not <paramref name="one"/> plus "s".</param>
    public static string Of(long count, string one, string? many = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:#,0} {(count == 1 ? one : many ?? one + "s")}");

    /// <returns><c>912 bytes</c>, <c>1.2 GiB</c>.</returns>
    public static string Bytes(double bytes) => FormatBytes(bytes, " ", "bytes");

    /// <returns><c>0 s</c>, <c>12 s</c>, <c>6 min</c>, <c>5 h</c>, <c>2 days</c>.</returns>
    public static string Time(TimeSpan time) => time.TotalSeconds switch
    {
        < 90 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} s"),
        < 90 * 60 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0} min"),
        < 36 * 3600 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours:0} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{time.TotalDays:0} days"),
    };

    /// <returns><c>850ms</c>, <c>12s</c>, <c>3m12s</c>, <c>5h3m</c>, <c>2d4h</c>; <c>-</c> for none.</returns>
    internal static string ShortTime(double seconds)
    {
        if (!(seconds > 0)) return "-";
        if (seconds < 1) return string.Create(CultureInfo.InvariantCulture, $"{seconds * 1000:0}ms");
        var whole = (long)Math.Min(seconds, int.MaxValue);
        return whole switch
        {
            < 60 => string.Create(CultureInfo.InvariantCulture, $"{whole}s"),
            < 3600 => string.Create(CultureInfo.InvariantCulture, $"{whole / 60}m{whole % 60}s"),
            < 86400 => string.Create(CultureInfo.InvariantCulture, $"{whole / 3600}h{whole % 3600 / 60}m"),
            _ => string.Create(CultureInfo.InvariantCulture, $"{whole / 86400}d{whole % 86400 / 3600}h"),
        };
    }

    /// <returns><c>0B</c>, <c>912B</c>, <c>1.5KiB</c>, <c>12MiB</c>.</returns>
    internal static string ShortBytes(double bytes) => FormatBytes(bytes >= 1 ? bytes : 0, "", "B");

    /// <returns><c>0%</c>, <c>&lt;1%</c>, <c>42%</c>.</returns>
    internal static string Share(double share) => share is > 0 and < 0.01
        ? "<1%" : string.Create(CultureInfo.InvariantCulture, $"{(share > 0 ? share * 100 : 0):0}%");

    private static string FormatBytes(double bytes, string separator, string baseUnit)
    {
        var power = 0;
        for (; bytes >= 1024 && power < Units.Length; power++) bytes /= 1024;
        var number = bytes.ToString(bytes < 10 && power > 0 ? "0.#" : "0", CultureInfo.InvariantCulture);
        return number + separator + (power == 0 ? baseUnit : Units[power - 1]);
    }
}
