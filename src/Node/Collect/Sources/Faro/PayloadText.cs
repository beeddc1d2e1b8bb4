using System.Globalization;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Converts the timestamps of a request to Go's format.</summary>
internal static class PayloadText
{
    private const int SecondsLength = 19; // the length of "2024-01-02T03:04:05"
    private const int FractionDigitsMax = 9;

    /// <summary>Writes a time of RFC 3339 as Go prints it: <c>2021-09-30 10:46:17.68 +0000 UTC</c>.</summary>
    /// <returns>Null if the text is not an RFC 3339 timestamp.</returns>
    public static string? ToGoTime(string time)
    {
        var zoneLength = time.EndsWith('Z') ? 1 : "+00:00".Length;
        if (time.Length < SecondsLength + zoneLength || !DateTime.TryParseExact(time.AsSpan(0, SecondsLength),
            "yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture, DateTimeStyles.None, out _)) return null;
        var (fraction, zone) = (time[SecondsLength..^zoneLength], time[^zoneLength..]);
        if (fraction is not ("" or ['.', _, ..]) || !fraction.Skip(1).All(char.IsAsciiDigit)) return null;
        if (zone != "Z" && (zone[0] is not ('+' or '-') || !TimeOnly.TryParseExact(
            zone.AsSpan(1), "HH:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out _))) return null;

        fraction = fraction[..Math.Min(fraction.Length, FractionDigitsMax + 1)].TrimEnd('0').TrimEnd('.');
        var offset = zone.Replace(":", "", StringComparison.Ordinal);
        return $"{time[..SecondsLength].Replace('T', ' ')}{fraction} "
            + (offset is "Z" or "+0000" or "-0000" ? "+0000 UTC" : $"{offset} {offset}");
    }
}
