using System.Globalization;
using System.Text.RegularExpressions;
using Calendar = Weir.Protocol.Time.Calendar;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>The first date and time in a log line, in any common format.</summary>
/// <param name="Seconds">Since the epoch. A time without a zone is counted as if it were UTC.</param>
internal readonly partial record struct LineTime(long Seconds, bool HasZone)
{
    private const int Minute = 60;
    private const int Hour = 60 * Minute;
    private const int Day = 24 * Hour;

    /// <summary>How far a line's timestamp may be from the file's write time. This allows for buffered writes, and for
    /// the clock of another host.</summary>
    private const int ToleranceSeconds = 5 * Minute;

    private const string Months = "JanFebMarAprMayJunJulAugSepOctNovDec";

    /// <summary>The offsets from UTC that are in use, in minutes.</summary>
    private static readonly int[] Zones =
    [
        .. Enumerable.Range(-12, 27).Select(hours => hours * 60),
        -570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765, 825,
    ];

    /// <param name="near">A reference time, which resolves a missing year, and whether <c>03/04/2026</c> is in March or
    /// April.</param>
    /// <returns>Null unless the line has a date and a time with seconds.</returns>
    public static LineTime? Find(string line, DateTimeOffset near)
    {
        var match = Pattern().Match(line);
        if (!match.Success) return null;
        var parts = match.Groups;
        if (parts["epoch"].Success) return new LineTime(ReadNumber(parts["epoch"]), HasZone: true);
        var nearDay = near.ToUnixTimeSeconds() / Day;
        var days = ListDays(parts, near.Year);
        if (days.Count == 0) return null;

        var hour = ReadNumber(parts["hour"]);
        if (parts["half"].Success) hour = (hour % 12) + (parts["half"].Value == "P" ? 12 : 0);
        var clock = (hour * Hour) + (ReadNumber(parts["minute"]) * Minute) + ReadNumber(parts["second"]);
        var offset = (ReadNumber(parts["zoneHour"]) * Hour) + (ReadNumber(parts["zoneMinute"]) * Minute);
        if (parts["zone"].Value == "-") offset = -offset;
        var midnight = days.MinBy(day => Math.Abs(day - nearDay)) * Day;
        return new LineTime(midnight + clock - offset, parts["zone"].Success);
    }

    /// <summary>Whether this time is within minutes of <paramref name="moment"/>. A time without a zone is tried in
    /// every zone.</summary>
    public bool IsNear(DateTimeOffset moment)
    {
        var ahead = Seconds - moment.ToUnixTimeSeconds();
        if (HasZone) return Math.Abs(ahead) <= ToleranceSeconds;
        return Array.Exists(Zones, zone => Math.Abs(ahead - (zone * Minute)) <= ToleranceSeconds);
    }

    public bool IsWithinDay(DateTimeOffset moment) => Math.Abs(Seconds - moment.ToUnixTimeSeconds()) <= Day;

    /// <summary>Lists the valid interpretations of a date, in days since the epoch.</summary>
    private static List<long> ListDays(GroupCollection parts, int nearYear)
    {
        var days = new List<long>();
        if (parts["first"].Success)
        {
            var first = (int)ReadNumber(parts["first"]);
            var middle = (int)ReadNumber(parts["middle"]);
            var last = (int)ReadNumber(parts["last"]);
            Add(first, middle, last);
            Add(last, middle, first);
            Add(last, first, middle);
            return days;
        }

        var monthNumber = parts["name"].Success
            ? (Months.IndexOf(parts["name"].Value, StringComparison.Ordinal) / 3) + 1 : (int)ReadNumber(parts["month"]);
        int[] years = parts["year"].Success ? [(int)ReadNumber(parts["year"])] : [nearYear - 1, nearYear, nearYear + 1];
        foreach (var candidate in years) Add(candidate, monthNumber, (int)ReadNumber(parts["day"]));
        return days;

        void Add(int year, int month, int day)
        {
            if (year < 100) year += 2000;
            if (month is >= 1 and <= 12 && day >= 1 && day <= Calendar.DaysIn(year, month))
                days.Add(Calendar.DaysFromEpoch(year, month, day));
        }
    }

    private static long ReadNumber(Group digits) =>
        digits.Success ? long.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;

    /// <summary>Matches a date and time in the common log formats. Every repetition is bounded, so a search takes
    /// linear time.</summary>
    [GeneratedRegex(
        """
        (?<![0-9])
        ( (?<first>[0-9]{1,4}) [-/.] (?<middle>[0-9]{1,2}) [-/.] (?<last>[0-9]{1,4})
        | (?<first>(20)?[0-9]{2}) (?<middle>[01][0-9]) (?<last>[0-3][0-9])
        | (?<day>[0-9]{1,2}) [-/\ ] (?<name>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) [-/\ ] (?<year>[0-9]{4})
        | (?<name>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \ {1,2} (?<day>[0-9]{1,2}) (,?\ (?<year>[0-9]{4}))?
        | ^[IWEF] (?<month>[0-9]{2}) (?<day>[0-9]{2}) )
        [-T:_,\ \t]{1,3} (?<hour>[01]?[0-9]|2[0-3]) : (?<minute>[0-5][0-9]) : (?<second>[0-5][0-9]) ([.,][0-9]{1,9})?
        (\ (?<half>[AP])M\b)?
        (\ ?((GMT|UTC)?(?<zone>[+-]) (?<zoneHour>[01][0-9]) :? (?<zoneMinute>00|30|45) | (?<zone>Z|UTC|GMT)) \b)?
        (\ (?<year>20[0-9]{2}) [\]:\ ])?
        | (^\[? | audit\( | \b(ts|time|timestamp)"?[:=]\ ?"?) (?<epoch>[12][0-9]{9}) ([0-9]{3}){0,3} \b
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Pattern();
}
