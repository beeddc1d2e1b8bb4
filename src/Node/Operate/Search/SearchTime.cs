using System.Globalization;
using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Operate.Search;

internal enum SearchTimeKind : byte
{
    Absolute,

    /// <summary>Counted back from now.</summary>
    Relative,

    /// <summary>Written without a zone, so its meaning depends on one.</summary>
    WallClock,
}

/// <summary>One end of a search's time range.</summary>
/// <param name="Nanoseconds">Since the Unix epoch.</param>
internal readonly partial record struct SearchTime(long Nanoseconds, SearchTimeKind Kind)
{
    public const string Expected = "is neither a duration such as 15m or now-1h, nor a time such as today, "
        + "2026-01-31T08:00:00Z or a Unix timestamp";

    /// <summary>Later times are clamped to this one, because Unix nanoseconds overflow in the year 2262.</summary>
    private static readonly DateTimeOffset TimeMax = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <param name="zone">Applies to a time that names none.</param>
    /// <returns>Null when the text is not a time.</returns>
    public static SearchTime? Parse(string text, DateTimeOffset now, TimeZoneInfo zone)
    {
        text = text.Trim();
        if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint, Invariant, out var number))
            return ParseEpoch(number, digits: text.Split('.')[0].Length);
        var today = TimeZoneInfo.ConvertTime(now, zone).Date;
        switch (text.ToLowerInvariant())
        {
            case "now": return Create(now, SearchTimeKind.Relative);
            case "today": return CreateInZone(today, zone);
            case "yesterday": return CreateInZone(today.AddDays(-1), zone);
        }

        if (LogQlQuantity.TryDuration(DurationFiller().Replace(text, ""), out var ago))
            return Create(now - ago, SearchTimeKind.Relative);
        const DateTimeStyles styles = DateTimeStyles.AdjustToUniversal | DateTimeStyles.NoCurrentDateDefault;
        if (DateTime.TryParse(text, Invariant, styles, out var wall) && wall.Kind == DateTimeKind.Unspecified)
        {
            var hasDate = wall.Date != DateTime.MinValue || text.Contains("0001", StringComparison.Ordinal);
            return CreateInZone(hasDate ? wall : today + wall.TimeOfDay, zone);
        }

        return DateTimeOffset.TryParse(text, Invariant, DateTimeStyles.AssumeUniversal, out var at)
            ? Create(at, SearchTimeKind.Absolute) : null;
    }

    /// <param name="name"><c>local</c>, an IANA name, or an offset such as <c>+02:00</c>.</param>
    /// <returns>Null when it is unknown.</returns>
    public static TimeZoneInfo? FindZone(string name) =>
        name.Equals("local", StringComparison.OrdinalIgnoreCase) ? HostTimeZone.Find()
        : DateTimeOffset.TryParseExact(name, "zzz", Invariant, DateTimeStyles.None, out var at)
            ? TimeZoneInfo.CreateCustomTimeZone(name, at.Offset, name, name)
        : TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone : null;

    /// <summary>Parses a Unix timestamp, and infers its unit from the number of digits. Returns null below nine digits
    /// (before 1973), because such a number is more likely a duration or a date without dashes.</summary>
    private static SearchTime? ParseEpoch(decimal number, int digits)
    {
        var unit = digits switch { <= 11 => 1_000_000_000, <= 14 => 1_000_000, <= 17 => 1000, _ => 1 };
        return digits < 9 ? null
            : new SearchTime((long)Math.Min(number * unit, UnixNanoseconds.Of(TimeMax)), SearchTimeKind.Absolute);
    }

    private static SearchTime CreateInZone(DateTime wall, TimeZoneInfo zone) => Create(
        new DateTimeOffset(Math.Clamp(wall.Ticks - zone.GetUtcOffset(wall).Ticks, 0, TimeMax.Ticks), TimeSpan.Zero),
        SearchTimeKind.WallClock);

    private static SearchTime Create(DateTimeOffset at, SearchTimeKind kind) =>
        new(at < DateTimeOffset.UnixEpoch ? 0 : UnixNanoseconds.Of(at < TimeMax ? at : TimeMax), kind);

    /// <summary>Removing its matches turns <c>now-10min</c> and <c>10 minutes ago</c> into <c>10m</c>.</summary>
    [GeneratedRegex("^(now *)?-| ago$|(?<![0-9]) | (?![0-9])"
        + "|((?<=s)ec(ond)?|(?<=m)in(ute)?|(?<=h)(ou)?r|(?<=d)ay|(?<=w)eek)s?")]
    private static partial Regex DurationFiller();
}
