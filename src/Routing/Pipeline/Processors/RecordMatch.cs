using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Tests whether a record matches an <c>include</c> or <c>exclude</c> block.</summary>
internal sealed class RecordMatch(RecordMatchOptions options)
{
    private const string ServiceName = "service.name";

    private readonly long _severityMin = SeverityOf(options.LogSeverity?.Min ?? "") ?? 0;

    private readonly (string Key, object? Value)[] _attributes =
        [.. options.Attributes.Select(one => (one.Key, ConfiguredValue.Of(one.Value)))];

    private readonly (string Key, object? Value)[] _resources =
        [.. options.Resources.Select(one => (one.Key, ConfiguredValue.Of(one.Value)))];

    /// <returns>The severity number, or null if no severity has that name.</returns>
    public static long? SeverityOf(string name) => NumberOf("SEVERITY_NUMBER_", name);

    /// <returns>The number of the span kind, or null if no kind has that name.</returns>
    public static long? KindOf(string name) => NumberOf("SPAN_KIND_", name);

    public bool Matches(OtlpSignal signal, OttlRecord record, OtlpAttributes attributes)
    {
        var resource = new OtlpAttributes(record.Of(OttlContext.Resource), 1);
        if (!Has(options.Services, () => OttlText.Of(resource.Get(ServiceName)))) return false;
        if (!Array.TrueForAll(_attributes, one => Has(attributes, one.Key, one.Value))) return false;
        if (!Array.TrueForAll(_resources, one => Has(resource, one.Key, one.Value))) return false;
        if (options.Libraries.Count > 0 && !options.Libraries.Any(one => IsFrom(record, one))) return false;
        return signal switch
        {
            OtlpSignal.Logs => MatchesLog(record),
            OtlpSignal.Metrics => Has(options.MetricNames, () => Text(record, OttlContext.Metric, "name")),
            _ => Has(options.SpanNames, () => Text(record, OttlContext.Span, "name"))
                && (options.SpanKinds.Count == 0 || options.SpanKinds.Any(kind => IsKind(record, kind))),
        };
    }

    private bool IsFrom(OttlRecord record, MatchedLibraryOptions library) =>
        IsMeant(library.Name, Text(record, OttlContext.Scope, "name"))
        && (library.Version is null || IsMeant(library.Version, Text(record, OttlContext.Scope, "version")));

    private static string Text(OttlRecord record, OttlContext context, string field) =>
        OttlText.Of(OttlField.Find(context, field)!.Get(record, context));

    private static bool IsKind(OttlRecord record, string kind) =>
        OttlField.Find(OttlContext.Span, "kind")!.Get(record, OttlContext.Span) is long own && own == KindOf(kind);

    private static long? NumberOf(string prefix, string name)
    {
        name = name.ToUpperInvariant();
        if (!name.StartsWith(prefix, StringComparison.Ordinal)) name = prefix + name;
        return OttlConstants.All.TryGetValue(name, out var number) ? number : null;
    }

    private bool MatchesLog(OttlRecord record)
    {
        if (!Has(options.LogBodies, () => Text(record, OttlContext.Log, "body"))
            || !Has(options.LogSeverityTexts, () => Text(record, OttlContext.Log, "severity_text"))) return false;
        if (options.LogSeverity is not { } severity) return true;
        var number = OttlField.Find(OttlContext.Log, "severity_number")!.Get(record, OttlContext.Log) as long? ?? 0;
        return number == 0 ? severity.MatchesUndefined : number >= _severityMin;
    }

    /// <returns>True if the text matches any of the wanted values, or if there are none.</returns>
    private bool Has(IReadOnlyList<string> wanted, Func<string> text)
    {
        if (wanted.Count == 0) return true;
        var own = text();
        return wanted.Any(one => IsMeant(one, own));
    }

    private bool Has(OtlpAttributes attributes, string key, object? value)
    {
        if (attributes.Get(key) is not { } own) return false;
        return value switch
        {
            null => true,
            string pattern when options.Type == RecordMatchType.Regexp => IsMeant(pattern, OttlText.Of(own)),
            List<object?> => own is not string && OttlText.Of(value) == OttlText.Of(own),
            _ => value.Equals(own),
        };
    }

    private bool IsMeant(string wanted, string own) =>
        options.Type == RecordMatchType.Strict ? wanted == own : OttlPatterns.Of(wanted)?.IsMatch(own) == true;
}
