using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary><c>otelcol.processor.transform</c> changes telemetry with OTTL statements.</summary>
[Component("otelcol.processor.transform", Exports = typeof(TelemetryExports))]
public sealed record TransformOptions : IProcessorOptions, IValidated
{
    /// <summary>
    /// A statement that fails changes nothing. The error is counted, and logged once unless this is <c>silent</c>. The
    /// next statement always runs.
    /// </summary>
    [Argument("error_mode")]
    public ErrorMode ErrorMode { get; init; }

    [Block("trace_statements")]
    public IReadOnlyList<StatementOptions> TraceStatements { get; init; } = [];

    [Block("metric_statements")]
    public IReadOnlyList<StatementOptions> MetricStatements { get; init; } = [];

    [Block("log_statements")]
    public IReadOnlyList<StatementOptions> LogStatements { get; init; } = [];

    /// <summary>Statements whose context is inferred from their paths.</summary>
    [Block("statements")]
    public InferredStatementOptions Inferred { get; init; } = new();

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep CreateStep() => new TransformStep(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var group in All)
        {
            if (!OttlProblems.Fits(problems, group.Block, group.Signal, group.Context)) continue;
            foreach (var condition in group.Conditions)
                OttlProblems.Check(problems, group.Block, condition, group.Context);
            foreach (var (text, context) in group.Statements)
                OttlProblems.CheckStatement(problems, group.Block, text, context);
        }
    }

    /// <summary>Groups of statements in their order.</summary>
    internal IEnumerable<StatementGroup> All =>
    [
        .. TraceStatements.Select(one => Of("trace_statements", OtlpSignal.Traces, one)),
        .. MetricStatements.Select(one => Of("metric_statements", OtlpSignal.Metrics, one)),
        .. LogStatements.Select(one => Of("log_statements", OtlpSignal.Logs, one)),
        .. Infer(OtlpSignal.Traces, Inferred.Traces),
        .. Infer(OtlpSignal.Metrics, Inferred.Metrics),
        .. Infer(OtlpSignal.Logs, Inferred.Logs),
    ];

    private StatementGroup Of(string block, OtlpSignal signal, StatementOptions options) => new(
        block, signal, options.Context, options.Conditions,
        [.. options.Statements.Select(text => (text, options.Context))], options.ErrorMode ?? ErrorMode);

    /// <summary>Puts all statements of a signal into one group, so that they share the cache. The group runs in the
    /// innermost context that any of them needs.</summary>
    private StatementGroup[] Infer(OtlpSignal signal, IReadOnlyList<string> texts)
    {
        (string Text, OttlContext Context)[] all =
            [.. texts.Select(text => (text, OttlContexts.Infer(text, signal, OttlContext.Resource)))];
        return all.Length == 0 ? [] : [new("statements", signal, all.Max(one => one.Context), [], all, ErrorMode)];
    }
}

/// <summary>Statements that run one after the other for each record of a context.</summary>
/// <param name="Statements">The statements, each with the context in which it is parsed: that of the group, or an
/// enclosing one.</param>
internal sealed record StatementGroup(
    string Block, OtlpSignal Signal, OttlContext Context, IReadOnlyList<string> Conditions,
    IReadOnlyList<(string Text, OttlContext Context)> Statements, ErrorMode ErrorMode);

/// <summary>Blocks <c>trace_statements</c>, <c>metric_statements</c> and <c>log_statements</c>.</summary>
public sealed record StatementOptions
{
    /// <summary>OTTL context in which the statements run. It must be valid for the signal.</summary>
    [Argument("context", Required = true)]
    public OttlContext Context { get; init; }

    /// <summary>OTTL statements. They run in order and share <c>cache</c>.</summary>
    [Argument("statements", Required = true)]
    public IReadOnlyList<string> Statements { get; init; } = [];

    /// <summary>When set, the statements run only if at least one condition is true.</summary>
    [Argument("conditions")]
    public IReadOnlyList<string> Conditions { get; init; } = [];

    /// <summary>Defaults to the component's setting.</summary>
    [Argument("error_mode")]
    public ErrorMode? ErrorMode { get; init; }
}

/// <summary>Block <c>statements</c>.</summary>
public sealed record InferredStatementOptions
{
    /// <summary>Statements for spans. They run together, in the innermost context that they refer to.</summary>
    [Argument("trace")]
    public IReadOnlyList<string> Traces { get; init; } = [];

    /// <summary>Statements for metrics. They run together, in the innermost context that they refer to.</summary>
    [Argument("metric")]
    public IReadOnlyList<string> Metrics { get; init; } = [];

    /// <summary>Statements for logs. They run together, in the innermost context that they refer to.</summary>
    [Argument("log")]
    public IReadOnlyList<string> Logs { get; init; } = [];
}
