using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operator <c>time_parser</c>, and <c>timestamp</c> of other parsers.</summary>
internal static class TimeParser
{
    public static RecordStep Create(OperatorSettings settings, TimeProvider time)
    {
        var (from, layout) = (settings.GetField("parse_from"), settings.GetText("layout"));
        var location = ReadLocation(settings);
        var parse = settings.GetWord("layout_type", "strptime", "gotime", "epoch") switch
        {
            "epoch" => CreateEpoch(settings),
            "gotime" => CreateText(OttlTimeFormat.OfLayout(layout), location, time),
            _ => OttlTimeFormat.Compile(layout) switch
            {
                OttlFault fault => throw settings.Refuse($"layout: {fault.Text}"),
                var format => CreateText((OttlTimeFormat)format, location, time),
            },
        };
        var mismatch = $"{from} does not match the time layout {layout}";
        return record =>
        {
            if (!from.TryGet(record, out var value)) return from.Missing;
            // Treat a time before 1970 as a mismatch, because OTLP cannot represent it.
            if (value is not (string or long or double)) return mismatch;
            if (parse(OttlText.Of(value), record.Evidence) is not (>= 0 and { } parsed)) return mismatch;
            record.Time = parsed;
            return null;
        };
    }

    /// <returns>The location argument for <see cref="OttlTimeFormat.Parse"/>: a name or a time zone.</returns>
    private static object ReadLocation(OperatorSettings settings)
    {
        var name = settings.GetText("location", "");
        if (name is "" or OttlTimeFormat.Local) return name;
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone : throw settings.Refuse(
            $"location \"{name}\" is unknown", "write an IANA name such as \"Europe/Berlin\", or install tzdata");
    }

    private static Func<string, TimeEvidence, long?> CreateText(
        OttlTimeFormat format, object location, TimeProvider time) => (text, evidence) =>
        format.Parse(text, time, location, locale: null, evidence) is OttlTime parsed ? parsed.UnixNanoseconds : null;

    private static Func<string, TimeEvidence, long?> CreateEpoch(OperatorSettings settings)
    {
        var unit = settings.GetWord("layout", "s", "ms", "us", "ns", "s.ms", "s.us", "s.ns") switch
        {
            "ms" => UnixNanoseconds.PerMillisecond,
            "us" => 1000,
            "ns" => 1,
            _ => UnixNanoseconds.PerSecond,
        };
        return (text, _) =>
            decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var n)
            && n < long.MaxValue / unit ? (long)(n * unit) : null;
    }
}
