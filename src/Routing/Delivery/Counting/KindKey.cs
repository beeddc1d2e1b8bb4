using System.Globalization;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The group of a series that reports a kind of error.</summary>
/// <param name="Version">Of the fingerprint function on the reporting node.</param>
/// <param name="Fingerprint">Null if the series only says that the service writes lines.</param>
internal readonly record struct KindKey(int Version, ulong? Fingerprint, string Service)
{
    public string Format() => string.Create(CultureInfo.InvariantCulture, $"{Version} {Fingerprint:x16} {Service}");

    /// <returns>Null for any other group, such as that of a node of 0.4.0, which only counts the lines.</returns>
    public static KindKey? Parse(string group)
    {
        var parts = group.Split(' ', 3);
        if (parts.Length < 3 || parts[2].Length > CountLimits.LabelLengthMax) return null;
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var version)) return null;
        if (parts[1].Length == 0) return new KindKey(version, null, parts[2]);
        return ulong.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash)
            ? new KindKey(version, hash, parts[2]) : null;
    }
}

/// <summary>A kind of error, or a service, that a node has to report.</summary>
/// <param name="ReadAtMs">When the entry's first line was read.</param>
internal sealed record KindSighting(LineCounter Counter, string Destination, string Tenant, KindKey Key, long ReadAtMs)
{
    /// <summary>From <see cref="KindExample"/>; "" if the rule keeps none.</summary>
    public string Example { get; init; } = "";

    /// <summary>Its service has reported many kinds in this period, and must leave room for the others.</summary>
    public bool IsFlood { get; init; }
}
