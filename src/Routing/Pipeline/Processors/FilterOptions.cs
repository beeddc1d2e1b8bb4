using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>How to handle a statement or condition that fails for a record. In every mode the record is forwarded
/// unchanged, because an error must not lose data.</summary>
[AnyCase]
public enum ErrorMode
{
    Ignore,

    /// <summary>The error is counted, but not logged.</summary>
    Silent,
    Propagate,
}

/// <summary><c>otelcol.processor.filter</c> drops records that meet one of its conditions.</summary>
[Component("otelcol.processor.filter", Exports = typeof(TelemetryExports))]
public sealed record FilterOptions : IProcessorOptions, IValidated
{
    /// <summary>
    /// A condition that fails to evaluate is treated as false. The error is counted, and logged once unless this is
    /// <c>silent</c>.
    /// </summary>
    [Argument("error_mode")]
    public ErrorMode ErrorMode { get; init; }

    [Block("traces")]
    public SpanConditionOptions Traces { get; init; } = new();

    [Block("metrics")]
    public MetricConditionOptions Metrics { get; init; } = new();

    [Block("logs")]
    public LogConditionOptions Logs { get; init; } = new();

    [Block("trace_conditions")]
    public IReadOnlyList<ConditionOptions> TraceConditions { get; init; } = [];

    [Block("metric_conditions")]
    public IReadOnlyList<ConditionOptions> MetricConditions { get; init; } = [];

    [Block("log_conditions")]
    public IReadOnlyList<ConditionOptions> LogConditions { get; init; } = [];

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep CreateStep() => new FilterStep(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var (block, signal, context, text, _) in All)
            if (OttlProblems.Fits(problems, block, signal, context)) OttlProblems.Check(problems, block, text, context);
    }

    /// <summary>All conditions, each with its signal and context.</summary>
    internal IEnumerable<FilterCondition> All =>
    [
        .. Of("traces", OtlpSignal.Traces, OttlContext.Span, Traces.Spans),
        .. Of("traces", OtlpSignal.Traces, OttlContext.SpanEvent, Traces.Events),
        .. Of("metrics", OtlpSignal.Metrics, OttlContext.Metric, Metrics.Metrics),
        .. Of("metrics", OtlpSignal.Metrics, OttlContext.DataPoint, Metrics.Points),
        .. Of("logs", OtlpSignal.Logs, OttlContext.Log, Logs.Records),
        .. TraceConditions.SelectMany(one => one.Of("trace_conditions", OtlpSignal.Traces, OttlContext.Span)),
        .. MetricConditions.SelectMany(one => one.Of("metric_conditions", OtlpSignal.Metrics, OttlContext.Metric)),
        .. LogConditions.SelectMany(one => one.Of("log_conditions", OtlpSignal.Logs, OttlContext.Log)),
    ];

    private static IEnumerable<FilterCondition> Of(
        string block, OtlpSignal signal, OttlContext context, IReadOnlyList<string> conditions) =>
        conditions.Select(text => new FilterCondition(block, signal, context, text, IsSilent: false));
}

/// <summary>A condition of a filter, and the block that has it.</summary>
internal sealed record FilterCondition(
    string Block, OtlpSignal Signal, OttlContext Context, string Text, bool IsSilent);

/// <summary>Block <c>traces</c>.</summary>
public sealed record SpanConditionOptions
{
    /// <summary>Conditions that drop spans.</summary>
    [Argument("span")]
    public IReadOnlyList<string> Spans { get; init; } = [];

    /// <summary>Conditions that drop events of spans.</summary>
    [Argument("spanevent")]
    public IReadOnlyList<string> Events { get; init; } = [];
}

/// <summary>Block <c>metrics</c>.</summary>
public sealed record MetricConditionOptions
{
    /// <summary>Conditions that drop metrics, with all their points.</summary>
    [Argument("metric")]
    public IReadOnlyList<string> Metrics { get; init; } = [];

    /// <summary>Conditions that drop points. A metric is dropped with its last point.</summary>
    [Argument("datapoint")]
    public IReadOnlyList<string> Points { get; init; } = [];
}

/// <summary>Block <c>logs</c>.</summary>
public sealed record LogConditionOptions
{
    /// <summary>Conditions that drop log records.</summary>
    [Argument("log_record")]
    public IReadOnlyList<string> Records { get; init; } = [];
}

/// <summary>Blocks <c>trace_conditions</c>, <c>metric_conditions</c> and <c>log_conditions</c>.</summary>
public sealed record ConditionOptions
{
    /// <summary>The kind of item to drop. By default, the innermost context in each condition's paths.</summary>
    [EmptyIsDefault]
    [Argument("context")]
    public OttlContext? Context { get; init; }

    /// <summary>An item is dropped if any condition is true.</summary>
    [Argument("conditions", Required = true)]
    public IReadOnlyList<string> Conditions { get; init; } = [];

    /// <summary>
    /// <c>silent</c> keeps the errors of these conditions out of the log. Otherwise the component's setting applies.
    /// </summary>
    [Argument("error_mode")]
    public ErrorMode ErrorMode { get; init; }

    /// <param name="records">The context of the signal's records: log records, spans or metrics.</param>
    internal IEnumerable<FilterCondition> Of(string block, OtlpSignal signal, OttlContext records)
    {
        var ofBarePaths = Conditions.Select(text => OttlContexts.Infer(text, signal, records)).Append(records).Max();
        return Conditions.Select(text => new FilterCondition(block, signal,
            Context ?? OttlContexts.Infer(text, signal, ofBarePaths), text, ErrorMode == ErrorMode.Silent));
    }
}
