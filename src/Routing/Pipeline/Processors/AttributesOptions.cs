using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary><c>otelcol.processor.attributes</c> changes attributes of log records, spans and data points.</summary>
[Component("otelcol.processor.attributes", Exports = typeof(TelemetryExports))]
public sealed record AttributesOptions : IProcessorOptions
{
    [Block("action")]
    public IReadOnlyList<AttributeActionOptions> Actions { get; init; } = [];

    /// <summary>Only matching records are changed.</summary>
    [Block("include")]
    public RecordMatchOptions? Include { get; init; }

    /// <summary>Matching records are not changed, even if they match <c>include</c>.</summary>
    [Block("exclude")]
    public RecordMatchOptions? Exclude { get; init; }

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep CreateStep() => new AttributesStep(this);
}

/// <summary>The action to apply to an attribute.</summary>
[AnyCase]
public enum AttributeAction
{
    Insert,
    Update,
    Upsert,
    Delete,
    Hash,
    Extract,
    Convert,
}

/// <summary>Block <c>action</c>.</summary>
public sealed record AttributeActionOptions : IValidated
{
    /// <summary>The attribute that the action applies to.</summary>
    [Argument("key")]
    public string Key { get; init; } = "";

    /// <summary>Action to perform. <c>hash</c> writes the SHA-256 of the value.</summary>
    [Argument("action", Required = true)]
    public AttributeAction Action { get; init; }

    /// <summary>Value that <c>insert</c>, <c>update</c> and <c>upsert</c> write: a string, number, boolean or
    /// list.</summary>
    [Argument("value")]
    public Value? Value { get; init; }

    /// <summary>Another attribute of the record to copy the value from.</summary>
    [Argument("from_attribute")]
    public string FromAttribute { get; init; } = "";

    /// <summary>Has no effect: attributes from request headers are not supported, so setting this argument is a
    /// configuration error.</summary>
    [Argument("from_context")]
    public string FromContext { get; init; } = "";

    /// <summary>
    /// Regular expression. Matches keys for <c>delete</c> and <c>hash</c>, and the value for <c>extract</c>.
    /// </summary>
    [Argument("pattern")]
    public string Pattern { get; init; } = "";

    /// <summary>Type that <c>convert</c> converts the attribute to: <c>int</c>, <c>double</c> or
    /// <c>string</c>.</summary>
    [Argument("converted_type")]
    public string ConvertedType { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var writes = Action is AttributeAction.Insert or AttributeAction.Update or AttributeAction.Upsert;
        var isByPattern = Pattern.Length > 0 && Action is AttributeAction.Delete or AttributeAction.Hash;
        if (Key.Length == 0 && !isByPattern) problems.Add("key", "it is missing");
        if (FromContext.Length > 0)
            problems.Add("from_context", "attributes from request headers are not supported", "use value");
        else if (writes && Value is null or NullValue && FromAttribute.Length == 0)
            problems.Add("value", "value or from_attribute is required");
        if (Action == AttributeAction.Extract && Pattern.Length == 0) problems.Add("pattern", "it is missing");
        if (Pattern.Length > 0 && !GoRegex.TryCompile(Pattern, out _, out var error)) problems.Add("pattern", error);
        if (Action == AttributeAction.Convert && ConvertedType is not ("int" or "double" or "string"))
            problems.Add("converted_type", "it must be int, double or string");
    }
}

/// <summary>Whether the values of a match are exact strings or regular expressions.</summary>
public enum RecordMatchType
{
    Strict,
    Regexp,
}

/// <summary>
/// Blocks <c>include</c> and <c>exclude</c>: every specified property must match. In a list, one match is enough.
/// </summary>
public sealed record RecordMatchOptions : IValidated
{
    /// <summary>Whether values are compared exactly or as regular expressions.</summary>
    [Argument("match_type", Required = true)]
    public RecordMatchType Type { get; init; }

    /// <summary>Values of the resource attribute <c>service.name</c> to match.</summary>
    [Argument("services")]
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>Span names to match.</summary>
    [Argument("span_names")]
    public IReadOnlyList<string> SpanNames { get; init; } = [];

    /// <summary>Span kinds to match, such as <c>SPAN_KIND_SERVER</c>.</summary>
    [Argument("span_kinds")]
    public IReadOnlyList<string> SpanKinds { get; init; } = [];

    /// <summary>Log record bodies to match.</summary>
    [Argument("log_bodies")]
    public IReadOnlyList<string> LogBodies { get; init; } = [];

    /// <summary>Severity texts of log records to match.</summary>
    [Argument("log_severity_texts")]
    public IReadOnlyList<string> LogSeverityTexts { get; init; } = [];

    /// <summary>Metric names to match.</summary>
    [Argument("metric_names")]
    public IReadOnlyList<string> MetricNames { get; init; } = [];

    [Block("attribute")]
    public IReadOnlyList<MatchedAttributeOptions> Attributes { get; init; } = [];

    [Block("resource")]
    public IReadOnlyList<MatchedAttributeOptions> Resources { get; init; } = [];

    [Block("library")]
    public IReadOnlyList<MatchedLibraryOptions> Libraries { get; init; } = [];

    [Block("log_severity")]
    public MatchedSeverityOptions? LogSeverity { get; init; }

    [Block("regexp")]
    public RegexpCacheOptions? Cache { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var kind in SpanKinds.Where(kind => RecordMatch.KindOf(kind) is null))
            problems.Add("span_kinds", $"\"{kind}\" is not a span kind", "use SPAN_KIND_SERVER, for example");
        if (Type != RecordMatchType.Regexp) return;
        string[] patterns =
        [
            .. Services, .. SpanNames, .. LogBodies, .. LogSeverityTexts, .. MetricNames,
            .. Libraries.Select(one => one.Name), .. Libraries.Select(one => one.Version ?? ""),
            .. Attributes.Concat(Resources).Select(one => one.Value).OfType<StringValue>().Select(one => one.Text),
        ];
        foreach (var pattern in patterns)
            if (!GoRegex.TryCompile(pattern, out _, out var error)) problems.AddToBlock(error);
    }
}

/// <summary>An attribute that a record or its resource must have. If no value is set, any value matches.</summary>
public sealed record MatchedAttributeOptions
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>The value to match.</summary>
    [Argument("value")]
    public Value? Value { get; init; }
}

/// <summary><c>library</c> matches the instrumentation scope of a record.</summary>
public sealed record MatchedLibraryOptions
{
    /// <summary>Name of the instrumentation scope.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>When it is not set, any version matches.</summary>
    [Argument("version")]
    public string? Version { get; init; }
}

/// <summary>The block has no effect: Weir keeps its own compiled patterns.</summary>
public sealed record RegexpCacheOptions
{
    [Argument("cache_enabled")]
    public bool IsEnabled { get; init; }

    [Argument("cache_max_num_entries")]
    public long EntriesMax { get; init; }
}

/// <summary>Block <c>log_severity</c>.</summary>
public sealed record MatchedSeverityOptions : IValidated
{
    /// <summary>Lowest severity that matches, such as <c>INFO</c> or <c>WARN2</c>.</summary>
    [Argument("min", Required = true)]
    public string Min { get; init; } = "";

    /// <summary>Whether records without a severity match.</summary>
    [Argument("match_undefined")]
    public bool MatchesUndefined { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (RecordMatch.SeverityOf(Min) is null)
            problems.Add("min", $"\"{Min}\" is not a severity", "use TRACE, DEBUG, INFO, WARN, ERROR or FATAL");
    }
}
