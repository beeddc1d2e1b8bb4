using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary><c>otelcol.connector.spanmetrics</c> counts spans and their durations, by service, name, kind, status and
/// attributes.</summary>
[Component("otelcol.connector.spanmetrics", Exports = typeof(TelemetryExports))]
public sealed record SpanMetricsOptions : ITraceMetricsOptions<SpanMetricsOptions>, IValidated
{
    private const string DimensionBlock = "dimension";
    private const string CallsDimensionBlock = "calls_dimension";

    /// <summary><c>CUMULATIVE</c> reports totals since the start, and <c>DELTA</c> since the last report.</summary>
    [Argument("aggregation_temporality")]
    public SpanMetricsTemporality Temporality { get; init; } = SpanMetricsTemporality.Cumulative;

    /// <summary>Maximum series per metric and resource. Further series are aggregated into one with the attribute
    /// <c>otel.metric.overflow</c>. With 0, only the component's overall limit of 100,000 series applies.</summary>
    [Argument("aggregation_cardinality_limit")]
    [Range(Min = "0")]
    public int SeriesMax { get; init; }

    /// <summary>Default dimensions to exclude.</summary>
    [Argument("exclude_dimensions")]
    public IReadOnlyList<string> ExcludedDimensions { get; init; } = [];

    /// <summary>Time between two reports.</summary>
    [Argument("metrics_flush_interval")]
    [Wait]
    [Range(Min = "1ms")]
    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Time without spans after which a resource is no longer reported; 0 for never.</summary>
    [Argument("metrics_expiration")]
    [Range(Min = "0s")]
    public TimeSpan ResourceExpiration { get; init; }

    /// <summary>Time without spans after which a series is no longer reported; 0 for never.</summary>
    [Argument("series_expiration")]
    [Range(Min = "0s")]
    public TimeSpan SeriesExpiration { get; init; }

    /// <summary>Prefix of the metric names.</summary>
    [Argument("namespace")]
    public string Namespace { get; init; } = "traces.span.metrics";

    /// <summary>Maximum resources cached between reports. The least recently used are evicted first.</summary>
    [Argument("resource_metrics_cache_size")]
    [Range(Min = "1")]
    public int ResourcesMax { get; init; } = 1000;

    /// <summary>Attributes that identify a resource. When it is empty, all attributes are used.</summary>
    [Argument("resource_metrics_key_attributes")]
    public IReadOnlyList<string> ResourceKeys { get; init; } = [];

    /// <summary>With <c>DELTA</c>: maximum number of cached timestamps, for all metrics together. Each is the end of a
    /// series' last data point, and becomes the start of its next one.</summary>
    [Argument("metric_timestamp_cache_size")]
    [Range(Min = "1"), Clamped]
    public int TimestampsMax { get; init; } = 1000;

    /// <summary>Scopes whose name and version become attributes.</summary>
    [Argument("include_instrumentation_scope")]
    public IReadOnlyList<string> IncludedScopes { get; init; } = [];

    /// <summary>
    /// Whether to add the attribute <c>collector.instance.id</c>, which distinguishes this component's series from
    /// others. It changes with each restart.
    /// </summary>
    [Argument("include_collector_instance_id")]
    public bool IncludesInstance { get; init; }

    /// <summary>Has no effect: metrics always keep the attributes of their resource.</summary>
    [Argument("add_resource_attributes")]
    public bool AddsResourceAttributes { get; init; }

    /// <summary>Has no effect: use <c>aggregation_cardinality_limit</c>.</summary>
    [Argument("dimensions_cache_size")]
    public int DimensionsCacheSize { get; init; }

    /// <summary>An attribute to add as a dimension to all metrics.</summary>
    [Block(DimensionBlock)]
    public IReadOnlyList<SpanDimensionOptions> Dimensions { get; init; } = [];

    /// <summary>An attribute to add as a dimension to the calls metric only.</summary>
    [Block(CallsDimensionBlock)]
    public IReadOnlyList<SpanDimensionOptions> CallsDimensions { get; init; } = [];

    [Block("histogram", Required = true)]
    public SpanHistogramOptions Histogram { get; init; } = new();

    [Block("exemplars")]
    public SpanExemplarsOptions Exemplars { get; init; } = new();

    [Block("events")]
    public SpanEventsOptions Events { get; init; } = new();

    /// <summary>Receivers of the metrics.</summary>
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public bool CountAs(SpanMetricsOptions others) =>
        OptionEquality.AreEqual(this with { Output = others.Output, FlushInterval = others.FlushInterval }, others);

    public ITraceMetrics Create() => new SpanMetrics(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var names = new HashSet<string>(SpanDimensions.Defaults, StringComparer.Ordinal);
        CheckNames(DimensionBlock, Dimensions);
        CheckNames(CallsDimensionBlock, CallsDimensions);

        void CheckNames(string block, IReadOnlyList<SpanDimensionOptions> dimensions)
        {
            foreach (var dimension in dimensions.Where(one => one.Name.Length > 0))
                if (!names.Add(dimension.Name)) problems.Warn(block, $"the duplicate {dimension.Name} is ignored");
        }
    }
}

/// <summary>Whether the metrics count from the start or from the previous report.</summary>
public enum SpanMetricsTemporality
{
    [Spelling("CUMULATIVE")] Cumulative,
    [Spelling("DELTA")] Delta,
}

/// <summary>The unit of durations.</summary>
public enum SpanDurationUnit
{
    [Spelling("ms")] Milliseconds,
    [Spelling("s")] Seconds,
}

/// <summary><c>dimension</c> selects a span attribute, falling back to the resource attribute of that name.</summary>
public sealed record SpanDimensionOptions : IValidated
{
    /// <summary>Name of the attribute.</summary>
    [Argument("name")]
    public string Name { get; init; } = "";

    /// <summary>Instead of <c>name</c>, selects up to 128 attributes. <c>*</c> matches within one dot-separated
    /// part of a name, and <c>**</c> across parts.</summary>
    [Argument("glob")]
    public string Glob { get; init; } = "";

    /// <summary>Value for spans without the attribute. When it is not set, the dimension is omitted.</summary>
    [Argument("default")]
    public string? Default { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var hasGlob = Glob.Length > 0;
        if (hasGlob == (Name.Length > 0)) problems.AddToBlock("requires exactly one of name and glob");
        if (hasGlob && Default is not null) problems.Add("default", "does not apply to a glob", "remove it");
        if (hasGlob && CompileGlob() is null) problems.Add("glob", "is invalid", "check its brackets and braces");
    }

    /// <returns>Null without a valid glob.</returns>
    internal GoRegex? CompileGlob() =>
        Glob.Length > 0 && GoRegex.TryCompileAnchored(OttlGlob.ToRegex(Glob, stopsAtDots: true), out var regex, out _)
            ? regex : null;
}

/// <summary>
/// <c>histogram</c> configures the duration histogram, with an <c>explicit</c> or <c>exponential</c> block.
/// </summary>
public sealed record SpanHistogramOptions : IValidated
{
    /// <summary>Whether the histogram is disabled.</summary>
    [Argument("disable")]
    public bool IsDisabled { get; init; }

    /// <summary>Unit of durations: <c>ms</c> or <c>s</c>.</summary>
    [Argument("unit")]
    public SpanDurationUnit Unit { get; init; }

    /// <summary>Buckets with given bounds.</summary>
    [Block("explicit")]
    public ExplicitBucketsOptions? Explicit { get; init; }

    /// <summary>Exponential buckets, whose width adapts to the durations.</summary>
    [Block("exponential")]
    public ExponentialBucketsOptions? Exponential { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Explicit is null == Exponential is null)
            problems.AddToBlock("requires exactly one of the blocks explicit and exponential");
    }
}

/// <summary><c>explicit</c> gives the bounds of buckets.</summary>
public sealed record ExplicitBucketsOptions
{
    internal static readonly IReadOnlyList<TimeSpan> Defaults =
    [
        .. new[] { 2, 4, 6, 8, 10, 50, 100, 200, 400, 800, 1000, 1400, 2000, 5000, 10_000, 15_000 }
            .Select(milliseconds => TimeSpan.FromMilliseconds(milliseconds)),
    ];

    /// <summary>Upper bounds of the buckets.</summary>
    [Argument("buckets")]
    public IReadOnlyList<TimeSpan> Buckets { get; init; } = Defaults;
}

/// <summary><c>exponential</c> lets buckets grow by a factor. Prometheus stores them as a native histogram.</summary>
public sealed record ExponentialBucketsOptions
{
    /// <summary>Maximum number of buckets. More buckets give a higher resolution.</summary>
    [Argument("max_size")]
    [Range(Min = "1")]
    public int SizeMax { get; init; } = 160;
}

/// <summary><c>exemplars</c> attaches example spans to data points.</summary>
public sealed record SpanExemplarsOptions
{
    /// <summary>Whether to attach exemplars.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; }

    /// <summary>Maximum exemplars per data point.</summary>
    [Argument("max_per_data_point")]
    [Range(Min = "0")]
    public int CountMax { get; init; } = 5;
}

/// <summary><c>events</c> counts the events of spans, too.</summary>
public sealed record SpanEventsOptions : IValidated
{
    /// <summary>Whether to count span events.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; }

    /// <summary>An event attribute to add as a dimension, in addition to the span's dimensions.</summary>
    [Block("dimension")]
    public IReadOnlyList<SpanDimensionOptions> Dimensions { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (IsEnabled && Dimensions.Count == 0) problems.AddToBlock("requires a dimension block");
    }
}
