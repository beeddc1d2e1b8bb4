using Weir.Protocol.Time;
using Weir.Routing.Expressions.Time;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The functions of times and durations.</summary>
internal static class OttlTimeFunctions
{
    private const long Microsecond = 1000; // these units are in nanoseconds
    private const long Millisecond = UnixNanoseconds.PerMillisecond;
    private const long Second = UnixNanoseconds.PerSecond;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;
    private const long SecondsBeforeEpoch = 62_135_596_800; // seconds from the start of the year 1 to the Unix epoch

    public static OttlTable Converters => new()
    {
        ["Now"] = OfRecord([], (record, _) =>
            new OttlTime(UnixNanoseconds.Of(record.Time.GetUtcNow()), record.Time.LocalTimeZone)),
        ["Time"] = OfRecord(
            [
                Text("time|target"), Text("format", OttlTimeFormat.Compile), Text("location", FindLocation).Or(""),
                Text("locale", OttlLocale.Find).OrNone(),
            ], (record, values) => ((OttlTimeFormat)values[1]!).Parse(
                (string)values[0]!, record.Time, values[2], (OttlLocale?)values[3])),
        ["Unix"] = OfRecord([Whole("seconds"), Whole("nanoseconds").Or(0L)], (record, values) =>
            new OttlTime((long)values[1]!, record.Time.LocalTimeZone).Add((Int128)(long)values[0]! * Second)),
        ["FormatTime"] = Of<OttlTime, OttlTimeFormat>(
            Time("time"), Text("format", OttlTimeFormat.Compile), (time, format) => format.Format(time)),
        ["TruncateTime"] = Of<OttlTime, OttlDuration>(Time("time"), Duration("duration"), Truncate),
        ["Year"] = Part(time => time.Year),
        ["Month"] = Part(time => time.Month),
        ["Day"] = Part(time => time.Day),
        ["Weekday"] = Part(time => time.Weekday),
        ["Hour"] = Part(time => time.Hour),
        ["Minute"] = Part(time => time.Minute),
        ["Second"] = Part(time => time.Second),
        ["Nanosecond"] = Part(time => time.Nanosecond),
        ["UnixSeconds"] = Since(Second),
        ["UnixMilli"] = Since(Millisecond),
        ["UnixMicro"] = Since(Microsecond),
        ["UnixNano"] = Since(1),
        ["Duration"] = Of<string>(Text("duration"), text => GoDuration.ParseNanoseconds(text) is { } nanoseconds
            ? new OttlDuration(nanoseconds) : new OttlFault("the text is not a duration such as \"1m30s\"")),
        ["Hours"] = Fraction(Hour),
        ["Minutes"] = Fraction(Minute),
        ["Seconds"] = Fraction(Second),
        ["Milliseconds"] = Count(Millisecond),
        ["Microseconds"] = Count(Microsecond),
        ["Nanoseconds"] = Count(1),
    };

    private static OttlFunction Part(Func<GoTimeFields, long> part) =>
        Of<OttlTime>(Time("time"), time => part(time.Fields));

    private static OttlFunction Since(long unit) => Of<OttlTime>(Time("time"), time => time.Since(unit));

    private static OttlFunction Count(long unit) =>
        Of<OttlDuration>(Duration("duration"), duration => duration.Nanoseconds / unit);

    /// <summary>Creates a converter from a duration to fractional units. Whole units and the remainder are divided
    /// separately, because a float cannot hold all digits of the nanoseconds.</summary>
    private static OttlFunction Fraction(long unit) => Of<OttlDuration>(
        Duration("duration"), duration => duration.Nanoseconds / unit + (double)(duration.Nanoseconds % unit) / unit);

    /// <summary>Rounds a time down to a multiple of the step. Steps count from the year 1, so a week begins on
    /// Monday.</summary>
    private static object Truncate(OttlTime time, OttlDuration step) => step.Nanoseconds <= 0 ? time
        : time.Add(-((time.UnixNanoseconds + (Int128)SecondsBeforeEpoch * Second) % step.Nanoseconds));

    /// <returns>A time zone or a fault. For "" and <c>Local</c>, the name itself.</returns>
    private static object FindLocation(string name)
    {
        if (name is "" or OttlTimeFormat.Local) return name;
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var location) ? location
            : new OttlFault("the location is unknown: use an IANA name such as \"Europe/Berlin\", or install tzdata");
    }
}
