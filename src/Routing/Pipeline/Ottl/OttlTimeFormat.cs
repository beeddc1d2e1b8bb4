using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A time format with strptime directives such as <c>%Y-%m-%d</c>, which is translated to a Go
/// layout.</summary>
internal sealed class OttlTimeFormat
{
    /// <summary>The location name for the local time zone of the process.</summary>
    public const string Local = "Local";

    public static readonly OttlTimeFormat Rfc3339 = new("2006-01-02T15:04:05.999999999Z07:00", isUtc: false);

    /// <summary>A time without a year is assigned to last year if it would otherwise be more than this many days in the
    /// future.</summary>
    private const int DaysAheadMax = 7;

    private readonly GoTimePart[] _parts;
    private readonly byte[][] _texts;
    private readonly bool _isUtc;

    private OttlTimeFormat(string layout, bool isUtc)
    {
        _parts = GoTimePart.Cut(layout);
        _texts = Array.ConvertAll(_parts, part => Encoding.UTF8.GetBytes(part.Text));
        _isUtc = isUtc;
    }

    private bool IsStrptime { get; init; }

    /// <returns>A format, or a fault.</returns>
    public static object Compile(string format)
    {
        if (format.Length == 0) return new OttlFault("the format is empty");
        var layout = new StringBuilder();
        for (var at = 0; at < format.Length; at++)
        {
            if (format[at] != '%' || at + 1 == format.Length) layout.Append(format[at]);
            else if (LayoutOf(format[++at]) is { } part) layout.Append(part);
            else return new OttlFault($"unknown directive %{format[at]} in the time format");
        }

        return new OttlTimeFormat(layout.ToString(), isUtc: format.EndsWith('Z')) { IsStrptime = true };
    }

    /// <summary>Creates a format from a Go layout.</summary>
    public static OttlTimeFormat OfLayout(string layout) => new(layout, isUtc: layout.EndsWith('Z'));

    public string Format(OttlTime time)
    {
        var text = new ArrayBufferWriter<byte>();
        GoTimeWriter.Write(_parts, time.Fields, text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    /// <param name="location">The zone for a time without one: a <see cref="TimeZoneInfo"/>, <see cref="Local"/> or "".
    /// The empty string means local time, or UTC if the format ends in <c>Z</c>.</param>
    /// <param name="evidence">Decides a local time that occurs twice. If it is null, only the clock does.</param>
    /// <returns>A time, or a fault.</returns>
    public object Parse(
        string text, TimeProvider clock, object? location, OttlLocale? locale, TimeEvidence? evidence = null)
    {
        var reader = new GoTimeReader(Encoding.UTF8.GetBytes(locale?.ToEnglish(text, _parts) ?? text))
        {
            IsStrptime = IsStrptime,
        };
        if (text.Length == 0 || !reader.TryRead(_parts, _texts, out _))
            return new OttlFault("the time does not match the format");
        var fields = reader.Fields;
        var zone = location as TimeZoneInfo ?? (location is "" && _isUtc ? TimeZoneInfo.Utc : clock.LocalTimeZone);
        var abbreviations = ZoneAbbreviations.None;
        if (fields is { Offset: GoTimeFields.Unsaid, Zone: not 0 }
            && !TryFindAbbreviation(fields.Zone, ref zone, out abbreviations))
            return new OttlFault("the time zone abbreviation does not match the location: set the location");

        var year = fields.Year;
        if (year <= 0) // the time has no year, or the year 0000
        {
            var now = TimeZoneInfo.ConvertTime(clock.GetUtcNow(), clock.LocalTimeZone);
            year = now.Year;
            if (fields.SecondsIn(year, zone, abbreviations) > now.AddDays(DaysAheadMax).ToUnixTimeSeconds()) year--;
        }

        var start = fields.Offset == GoTimeFields.Unsaid
            ? new OttlTime(fields.Nanosecond, zone) : new OttlTime(fields.Nanosecond, Offset: fields.Offset);
        var parsed = start.Add((Int128)fields.SecondsIn(year, zone, abbreviations) * UnixNanoseconds.PerSecond);
        var namesZone = fields.Offset != GoTimeFields.Unsaid || fields.Zone != 0;
        if (namesZone || parsed is not OttlTime time) return parsed;

        evidence ??= new TimeEvidence(UnixNanoseconds.Of(clock.GetUtcNow()), IsBacklog: false, Previous: null);
        return time with { UnixNanoseconds = RepeatedTimes.Resolve(zone, time.UnixNanoseconds, evidence.Value) };
    }

    /// <summary>Resolves a zone abbreviation. If the location does not use it, it may be the name of a zone itself,
    /// such as <c>CET</c> or <c>EST</c>.</summary>
    private static bool TryFindAbbreviation(ulong key, ref TimeZoneInfo zone, out ZoneAbbreviations abbreviations)
    {
        abbreviations = ZoneAbbreviations.Of(zone);
        if (abbreviations.TryGetOffset(key, 0, out _)) return true;
        Span<byte> name = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(name, key);
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(Encoding.ASCII.GetString(name.TrimStart((byte)0)), out var own))
            return false;
        (zone, abbreviations) = (own, ZoneAbbreviations.Of(own));
        return true;
    }

    private static string? LayoutOf(char directive) => directive switch
    {
        'Y' => "2006", 'y' => "06", 'm' => "01", 'o' => "_1", 'q' => "1", 'b' or 'h' => "Jan", 'B' => "January",
        'd' => "02", 'e' => "_2", 'g' => "2", 'a' => "Mon", 'A' => "Monday", 'H' => "15", 'I' => "03",
        'l' => "3", 'p' => "PM", 'P' => "pm", 'M' => "04", 'S' => "05", 'L' => "999", 'f' => "999999",
        's' => "999999999", 'z' => "Z0700", 'Z' => "MST", 'i' => "-07", 'j' => "-07:00", 'k' => "-07:00:00",
        'w' => "-070000", 'T' or 'X' => "15:04:05", 'r' => "03:04:05 pm", 'R' => "15:04", 'F' => "2006-01-02",
        'D' or 'x' => "01/02/2006", 'c' => "Mon Jan 02 15:04:05 2006", 'n' => "\n", 't' => "\t", '%' => "%",
        _ => null,
    };
}
