using System.Globalization;
using Weir.Node.Platform.Logging;

namespace Weir.Node.Terminal;

/// <summary>Numbers and texts for people at a terminal.</summary>
internal static class Readable
{
    /// <summary>Stands for a number that nobody can tell now.</summary>
    public const string Unknown = "?";

    private const string Units = "KMGTP";

    /// <returns><c>850ms</c>, <c>12s</c>, <c>3m12s</c>, <c>5h3m</c>, <c>2d4h</c>; <c>-</c> for none.</returns>
    public static string Duration(double seconds)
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
    public static string Bytes(double bytes)
    {
        if (!(bytes >= 1)) return "0B";
        var power = 0;
        for (; bytes >= 1024 && power < Units.Length; power++) bytes /= 1024;
        var number = bytes.ToString(bytes < 10 && power > 0 ? "0.#" : "0", CultureInfo.InvariantCulture);
        return power == 0 ? $"{number}B" : $"{number}{Units[power - 1]}iB";
    }

    /// <returns><c>0%</c>, <c>&lt;1%</c>, <c>42%</c>.</returns>
    public static string Share(double share) => share is > 0 and < 0.01
        ? "<1%" : string.Create(CultureInfo.InvariantCulture, $"{(share > 0 ? share * 100 : 0):0}%");

    public static string Count(long count) => count.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc cref="TerminalText.Line"/>
    public static string Line(string text) => TerminalText.Line(text);
}
