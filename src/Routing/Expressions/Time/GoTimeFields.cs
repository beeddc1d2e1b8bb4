using Weir.Protocol.Time;

namespace Weir.Routing.Expressions.Time;

/// <summary>The calendar and clock fields of a time.</summary>
internal struct GoTimeFields
{
    /// <summary>The value of a field that the parsed text did not specify.</summary>
    public const int Unsaid = int.MinValue;

    private const long SecondsPerDay = 86_400;
    private const long SecondsPerEra = 146_097 * SecondsPerDay;
    private const long RuntimeSecondsMin = -62_135_596_800;

    // A margin for UTC offsets, which can be a little over a day. With the offset added, a time must still be within
    // the calendar's range.
    private const long OffsetsSeconds = 2 * SecondsPerDay;

    /// <summary>The earliest supported second: the start of year 0, which is used for times without a year.</summary>
    public const long SecondsMin = RuntimeSecondsMin - 366 * SecondsPerDay;

    /// <summary>The latest supported second: two days before the end of year 9999.</summary>
    public const long SecondsMax = 253_402_300_799 - OffsetsSeconds;

    public GoTimeFields()
    {
    }

    public int Year = Unsaid;
    public int Month = Unsaid;
    public int Day = Unsaid;
    public int YearDay = Unsaid;
    public int Hour;
    public int Minute;
    public int Second;
    public int Nanosecond;
    public bool IsAfternoon;
    public bool IsMorning;

    /// <summary>Seconds east of UTC.</summary>
    public int Offset = Unsaid;

    /// <summary>The time zone's abbreviation, packed by <see cref="ZoneAbbreviations.Key"/>; 0 if the text has
    /// none.</summary>
    public ulong Zone;

    public static GoTimeFields Of(long nanoseconds, TimeZoneInfo? location)
    {
        var seconds = Math.DivRem(nanoseconds, UnixNanoseconds.PerSecond, out var rest);
        if (rest < 0)
        {
            rest += UnixNanoseconds.PerSecond;
            seconds--;
        }

        return Of(seconds, (int)rest, location == null ? 0 : OffsetOf(location, seconds));
    }

    /// <param name="seconds">Since the epoch, within <see cref="SecondsMin"/> and <see cref="SecondsMax"/>.</param>
    /// <param name="nanosecond">The nanoseconds within the second.</param>
    /// <param name="offset">Seconds east of UTC, as <see cref="GoTimeReader"/> reads them.</param>
    public static GoTimeFields Of(long seconds, int nanosecond, int offset)
    {
        // DateTimeOffset cannot represent year 0, so shift such a date by 400 years, after which the calendar repeats.
        var shift = seconds < RuntimeSecondsMin + OffsetsSeconds ? SecondsPerEra : 0;
        var date = DateTimeOffset.FromUnixTimeSeconds(seconds + shift + offset);
        return new GoTimeFields
        {
            Year = date.Year - (shift > 0 ? 400 : 0), Month = date.Month, Day = date.Day, YearDay = date.DayOfYear,
            Hour = date.Hour, Minute = date.Minute, Second = date.Second, Nanosecond = nanosecond, Offset = offset,
        };
    }

    /// <param name="location">The time zone.</param>
    /// <param name="seconds">The instant, in seconds since the epoch.</param>
    /// <returns>Seconds east of UTC.</returns>
    public static int OffsetOf(TimeZoneInfo location, long seconds) => (int)location.GetUtcOffset(
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, RuntimeSecondsMin, SecondsMax))).TotalSeconds;

    /// <summary>The day of the week, where Sunday is 0.</summary>
    public readonly int Weekday => (int)((Calendar.DaysFromEpoch(Year, Month, Day) % 7 + 11) % 7);

    /// <summary>Fills in the fields that the text did not specify, and checks that the day exists, as Go
    /// does.</summary>
    public bool TryComplete()
    {
        if (IsAfternoon && Hour < 12) Hour += 12;
        else if (IsMorning && Hour == 12) Hour = 0;
        // An unspecified year counts as a leap year until the year is known.
        var year = Year == Unsaid ? 0 : Year;
        if (YearDay != Unsaid && !TryTakeYearDay(year)) return false;
        if (Month == Unsaid) Month = 1;
        if (Day == Unsaid) Day = 1;
        return Day >= 1 && Day <= Calendar.DaysIn(year, Month);
    }

    /// <param name="hasYear">If false, the current year is used. A December date read in January gets the previous
    /// year, and a January date read in December gets the next.</param>
    /// <param name="now">Nanoseconds since the epoch.</param>
    /// <param name="location">The time zone of a time without an offset; null means UTC.</param>
    /// <param name="abbreviations">Resolves the abbreviations of time zones.</param>
    /// <param name="nanoseconds">Since the epoch.</param>
    public readonly bool TryToNanoseconds(
        bool hasYear, long now, TimeZoneInfo? location, ZoneAbbreviations abbreviations, out long nanoseconds)
    {
        var seconds = SecondsIn(hasYear ? Year : YearNear(now), location, abbreviations);
        var exact = (Int128)seconds * UnixNanoseconds.PerSecond + Nanosecond;
        nanoseconds = 0;
        if (exact < long.MinValue || exact > long.MaxValue) return false;
        nanoseconds = (long)exact;
        return true;
    }

    private readonly int YearNear(long now)
    {
        var today = DateTimeOffset.FromUnixTimeSeconds(now / UnixNanoseconds.PerSecond);
        return (Month, today.Month) switch
        {
            (12, 1) => today.Year - 1,
            (1, 12) => today.Year + 1,
            _ => today.Year,
        };
    }

    private bool TryTakeYearDay(int year)
    {
        var month = 1;
        var day = YearDay;
        if (day < 1) return false;
        while (month <= 12 && day > Calendar.DaysIn(year, month)) day -= Calendar.DaysIn(year, month++);
        if (month > 12 || (Month != Unsaid && Month != month) || (Day != Unsaid && Day != day)) return false;
        (Month, Day) = (month, day);
        return true;
    }

    /// <summary>Returns the time in seconds since the epoch, assuming the given year.</summary>
    /// <param name="year">The year to assume.</param>
    /// <param name="location">The time zone of a time without an offset; null means UTC.</param>
    /// <param name="abbreviations">Resolves the abbreviations of time zones. An unknown abbreviation means UTC.</param>
    public readonly long SecondsIn(int year, TimeZoneInfo? location, ZoneAbbreviations abbreviations)
    {
        var seconds = Calendar.DaysFromEpoch(year, Month, Day) * SecondsPerDay + Hour * 3600 + Minute * 60 + Second;
        if (Offset != Unsaid) return seconds - Offset;
        if (Zone != 0) return seconds - (abbreviations.TryGetOffset(Zone, seconds, out var known) ? known : 0);
        return location != null && year is >= 1 and <= 9998 ? seconds - OffsetAt(location, seconds) : seconds;
    }

    /// <summary>Finds the UTC offset of a wall-clock time as Go does. It looks up the offset as if the wall time
    /// were UTC, subtracts that estimate, and returns the offset at the resulting instant.</summary>
    /// <remarks>So a wall time that occurs twice resolves to its first occurrence west of Greenwich, and to its second
    /// elsewhere.</remarks>
    private static long OffsetAt(TimeZoneInfo location, long wallSeconds) =>
        OffsetOf(location, wallSeconds - OffsetOf(location, wallSeconds));
}
