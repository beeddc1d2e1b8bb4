using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The data of a label or annotation template.</summary>
internal sealed record AlertData(IReadOnlyDictionary<string, string> Labels, double Value, string ExternalUrl);

/// <summary>A label or annotation of a rule, with the variables and functions of Prometheus' templates.</summary>
internal sealed partial class AlertTemplate
{
    private const string Variables = "{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}"
        + "{{$externalURL := .ExternalURL}}{{$value := .Value}}";

    private static readonly string[] TimeFunctions =
        [.. TemplateTimeFunctions.All.Select(function => function.Name).Where(name => name != "now")];

    private readonly GoTemplate? _template;

    private AlertTemplate(string text, GoTemplate? template) => (Text, _template) = (text, template);

    public string Text { get; }

    public bool IsLiteral => _template is null;

    /// <summary>Whether the template calls <c>query</c>, which fails when it is executed.</summary>
    public bool UsesQuery { get; private init; }

    public static AlertTemplate CreateLiteral(string text) => new(text, null);

    /// <summary>Creates a template that prints the given text literally. Any <c>{{</c> is escaped, so the output stays
    /// the same when the template's <see cref="Text"/> is stored and compiled again.</summary>
    public static AlertTemplate Quote(string text) =>
        Compile(text.Replace("{{", "{{\"{{\"}}", StringComparison.Ordinal), out _) ?? CreateLiteral("");

    /// <returns>Null if the template is invalid.</returns>
    public static AlertTemplate? Compile(string text, out string error)
    {
        var (called, nowIsTime) = (new HashSet<string>(), false);
        if (!GoTemplate.TryCompile(Variables + text, Find, out var template, out error)) return null;
        // Prometheus' now is a number and Sprig's is a time, which only its methods and Sprig's functions can use.
        nowIsTime = called.Contains("now") && (called.Overlaps(TimeFunctions) || MethodOfNow().IsMatch(text));
        if (nowIsTime && !GoTemplate.TryCompile(Variables + text, Find, out template, out error)) return null;
        return new(text, text.Contains("{{", StringComparison.Ordinal) ? template : null)
        {
            UsesQuery = called.Contains("query"),
        };

        TemplateFunction Find(string name)
        {
            called.Add(name);
            return name == "now" && nowIsTime ? TemplateFunctions.Find(name) : PrometheusFunctions.Find(name);
        }
    }

    /// <summary>Executes the template. As in Prometheus, an error becomes the resulting text, and the alert still
    /// fires.</summary>
    public string Expand(AlertData data, long nowMs)
    {
        if (_template is null) return FaultText.Cut(Text, AlertLimits.TextLengthMax);
        var written = new ArrayBufferWriter<byte>();
        var surroundings = new TemplateSurroundings(
            nowMs * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc,
            name => name == PrometheusFunctions.ExternalUrlVariable ? data.ExternalUrl : null, new(new Random(0)));
        var root = new TemplateRoot(new(StringComparer.Ordinal)
        {
            ["Labels"] = new TemplateLabels(data.Labels), ["ExternalLabels"] = new TemplateLabels([]),
            ["ExternalURL"] = data.ExternalUrl, ["Value"] = data.Value,
        });
        var text = _template.TryExecute(root, surroundings, written, out var error)
            ? Encoding.UTF8.GetString(written.WrittenSpan) : $"<error expanding template: {error}>";
        return FaultText.Cut(text, AlertLimits.TextLengthMax);
    }

    [GeneratedRegex(@"\bnow\)?\.[A-Z]")]
    private static partial Regex MethodOfNow();
}

/// <summary>The root value (<c>.</c>) of a template.</summary>
internal sealed class TemplateRoot(SortedDictionary<string, object?> values) : ITemplateData
{
    public bool TryGet(string name, out object? value) => values.TryGetValue(name, out value);

    public SortedDictionary<string, object?> All() => values;
}
