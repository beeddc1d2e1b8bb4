using Weir.Protocol.Time;

namespace Weir.Routing.Expressions.Time;

/// <summary>A time taken apart.</summary>
internal struct GoTimeFields
{
    /// <summary>What a text did not say.</summary>
    public const int Unsaid = int.MinValue;

    private const long SecondsPerDay = 86_400;
    private const long SecondsPerEra = 146_097 * SecondsPerDay;
    private const long RuntimeSecondsMin = -62_135_596_800;

    // A written offset may be a little more than a day: with it, a time must still be one of the calendar's.
    private const long OffsetsSeconds = 2 * SecondsPerDay;

    /// <summary>The first second that can be taken apart: of year 0, for times whose text says no year.</summary>
    public const long SecondsMin = RuntimeSecondsMin - 366 * SecondsPerDay;

    /// <summary>The last one: two days before the end of year 9999.</summary>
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

    /// <summary>The abbreviation of a zone, as <see cref="ZoneAbbreviations.Key"/> packs it; 0 where none is
    /// said.</summary>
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
    /// <param name="nanosecond">Of the second.</param>
    /// <param name="offset">Seconds east of UTC, as <see cref="GoTimeReader"/> reads them.</param>
    public static GoTimeFields Of(long seconds, int nanosecond, int offset)
    {
        // The runtime's calendar begins with year 1; years repeat after 400.
        var shift = seconds < RuntimeSecondsMin + OffsetsSeconds ? SecondsPerEra : 0;
        var date = DateTimeOffset.FromUnixTimeSeconds(seconds + shift + offset);
        return new GoTimeFields
        {
            Year = date.Year - (shift > 0 ? 400 : 0), Month = date.Month, Day = date.Day, YearDay = date.DayOfYear,
            Hour = date.Hour, Minute = date.Minute, Second = date.Second, Nanosecond = nanosecond, Offset = offset,
        };
    }

    /// <param name="location">Where.</param>
    /// <param name="seconds">When, since the epoch.</param>
    /// <returns>Seconds east of UTC.</returns>
    public static int OffsetOf(TimeZoneInfo location, long seconds) => (int)location.GetUtcOffset(
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, RuntimeSecondsMin, SecondsMax))).TotalSeconds;

    /// <summary>Sunday is 0.</summary>
    public readonly int Weekday => (int)((Calendar.DaysFromEpoch(Year, Month, Day) % 7 + 11) % 7);

    /// <summary>Works out what the text left open and checks the day, as Go does.</summary>
    public bool TryComplete()
    {
        if (IsAfternoon && Hour < 12) Hour += 12;
        else if (IsMorning && Hour == 12) Hour = 0;
        // A year left open counts as a leap year until it is known.
        var year = Year == Unsaid ? 0 : Year;
        if (YearDay != Unsaid && !TryTakeYearDay(year)) return false;
        if (Month == Unsaid) Month = 1;
        if (Day == Unsaid) Day = 1;
        return Day >= 1 && Day <= Calendar.DaysIn(year, Month);
    }

    /// <param name="hasYear">Else the year of now is meant; the one before it for a December read in January, and the
    /// one after it for a January read in December.</param>
    /// <param name="now">Nanoseconds since the epoch.</param>
    /// <param name="location">Where a time without an offset is meant; null is UTC.</param>
    /// <param name="abbreviations">What abbreviations of zones mean.</param>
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

    /// <summary>The time in a year, in seconds since the epoch.</summary>
    /// <param name="year">Its year.</param>
    /// <param name="location">Where a time without an offset is meant; null is UTC.</param>
    /// <param name="abbreviations">What abbreviations of zones mean; an unknown one is UTC.</param>
    public readonly long SecondsIn(int year, TimeZoneInfo? location, ZoneAbbreviations abbreviations)
    {
        var seconds = Calendar.DaysFromEpoch(year, Month, Day) * SecondsPerDay + Hour * 3600 + Minute * 60 + Second;
        if (Offset != Unsaid) return seconds - Offset;
        if (Zone != 0) return seconds - (abbreviations.TryGetOffset(Zone, seconds, out var known) ? known : 0);
        return location != null && year is >= 1 and <= 9998 ? seconds - OffsetAt(location, seconds) : seconds;
    }

    /// <summary>The offset of a wall time, as Go finds it: the wall time taken for UTC gives a first offset, and that
    /// gives the instant whose offset counts.</summary>
    /// <remarks>So a time that occurs twice is the first one west of Greenwich, and the second one elsewhere.</remarks>
    private static long OffsetAt(TimeZoneInfo location, long wallSeconds) =>
        OffsetOf(location, wallSeconds - OffsetOf(location, wallSeconds));
}
