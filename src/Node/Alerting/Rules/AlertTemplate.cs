using System.Buffers;
using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Rules;

/// <summary>The data of a label or annotation template.</summary>
internal sealed record AlertData(IReadOnlyDictionary<string, string> Labels, double Value, string ExternalUrl);

/// <summary>A label or annotation of a rule, with the variables and functions of Prometheus' templates.</summary>
internal sealed class AlertTemplate
{
    private const string Variables = "{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}"
        + "{{$externalURL := .ExternalURL}}{{$value := .Value}}";

    private static readonly Dictionary<string, TemplateFunction> Functions = new TemplateFunction[]
    {
        new("humanize", 1, 1, call => Humanize(call.Real(0))),
        new("humanize1024", 1, 1, call => Scale(call.Real(0), 1024, ["", "ki", "Mi", "Gi", "Ti", "Pi", "Ei"])),
        new("humanizePercentage", 1, 1, call => Round(call.Real(0) * 100) + "%"),
        new("humanizeDuration", 1, 1, call => HumanizeDuration(call.Real(0))),
        new("humanizeTimestamp", 1, 1, call => ToTime(call).ToString()),
        new("toTime", 1, 1, ToTime),
        new("toUpper", 1, 1, TemplateFunctions.Find("upper").Body),
        new("toLower", 1, 1, TemplateFunctions.Find("lower").Body),
        new("urlQueryEscape", 1, 1, TemplateFunctions.Find("urlquery").Body),
        new("safeHtml", 1, 1, call => call.Text(0)),
        new("match", 2, 2, call => call.Pattern(0).IsMatch(call.AnyText(1))),
        new("reReplaceAll", 3, 3, call => call.Pattern(0).ReplaceAll(call.AnyText(2), new GoReplacement(call.Text(1)))),
        new("stripPort", 1, 1, call => call.Run.Patterns.Get(@"^(?:\[(.*)\]|([^:]*)):\d+$")
            .ReplaceAll(call.AnyText(0), new GoReplacement("$1$2"))),
        new("externalURL", 0, 0, call => call.Run.Surroundings.Variable(nameof(AlertData.ExternalUrl))),
    }.ToDictionary(function => function.Name, StringComparer.Ordinal);

    private readonly GoTemplate? _template;

    private AlertTemplate(string text, GoTemplate? template) => (Text, _template) = (text, template);

    public string Text { get; }

    public static AlertTemplate CreateLiteral(string text) => new(text, null);

    /// <returns>Null if it is invalid.</returns>
    public static AlertTemplate? Compile(string text, out string error) => GoTemplate.TryCompile(
        Variables + text, name => Functions.GetValueOrDefault(name) ?? TemplateFunctions.Find(name),
        out var template, out error)
        ? new(text, text.Contains("{{", StringComparison.Ordinal) ? template : null) : null;

    /// <summary>As in Prometheus, a failure becomes the text, and the alert still fires.</summary>
    public string Expand(AlertData data, long nowMs)
    {
        if (_template is null) return FaultText.Cut(Text, AlertLimits.TextLengthMax);
        var written = new ArrayBufferWriter<byte>();
        var surroundings = new TemplateSurroundings(
            nowMs * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc,
            name => name == nameof(AlertData.ExternalUrl) ? data.ExternalUrl : null, new(new Random(0)));
        var text = _template.TryExecute(new Root(data, Text), surroundings, written, out var error)
            ? Encoding.UTF8.GetString(written.WrittenSpan) : $"<error expanding template: {error}>";
        return FaultText.Cut(text, AlertLimits.TextLengthMax);
    }

    private static TemplateTime ToTime(TemplateCall call) =>
        TemplateTime.OfNanoseconds((long)(call.Real(0) * 1000) * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc);

    private static string Round(double value) => TemplateFormat.Format("%.4g", [value], null);

    private static string Humanize(double value) => Math.Abs(value) is > 0 and < 1
        ? Scale(value * 1e12, 1000, ["p", "n", "u", "m"])
        : Scale(value, 1000, ["", "k", "M", "G", "T", "P", "E"]);

    private static string Scale(double value, int step, string[] prefixes)
    {
        var power = 0;
        for (; double.IsFinite(value) && Math.Abs(value) >= step && power < prefixes.Length - 1; power++) value /= step;
        return Round(value) + prefixes[power];
    }

    private static string HumanizeDuration(double seconds) => (long)seconds switch
    {
        _ when !double.IsFinite(seconds) => Round(seconds),
        < 0 => "-" + HumanizeDuration(-seconds),
        < 60 => Humanize(seconds) + "s",
        < 3600 and var s => $"{s / 60}m {s % 60}s",
        < 86_400 and var s => $"{s / 3600}h {s / 60 % 60}m {s % 60}s",
        var s => $"{s / 86_400}d {s / 3600 % 24}h {s / 60 % 60}m {s % 60}s",
    };

    private sealed class Root(AlertData data, string text) : ITemplateData
    {
        public bool TryGet(string name, out object? value) => All().TryGetValue(name, out value);

        public SortedDictionary<string, object?> All() => new(StringComparer.Ordinal)
        {
            ["Labels"] = CreateMap(data.Labels), ["ExternalLabels"] = CreateMap([]),
            ["ExternalURL"] = data.ExternalUrl, ["Value"] = data.Value,
        };

        /// <summary>A label that the template names and the alert lacks is "", as with Go's missingkey=zero.</summary>
        private SortedDictionary<string, object?> CreateMap(IEnumerable<KeyValuePair<string, string>> labels)
        {
            var map = new SortedDictionary<string, object?>(StringComparer.Ordinal);
            foreach (var rest in text.Split(["labels.", "Labels.", "labels \""], StringSplitOptions.None).Skip(1))
                map[string.Concat(rest.TakeWhile(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_'))] = "";
            foreach (var (name, value) in labels) map[name] = value;
            return map;
        }
    }
}
