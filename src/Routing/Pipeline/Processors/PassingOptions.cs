using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>
/// <c>otelcol.processor.batch</c> forwards requests immediately. Exporters batch them, and the sender gets a response
/// once they are stored.
/// </summary>
/// <seealso href="docs/reference/opentelemetry.md"/>
[Component("otelcol.processor.batch", Exports = typeof(TelemetryExports))]
public sealed record BatchOptions : IProcessorOptions, IValidated
{
    private const long DefaultSizeMax = 3000;

    /// <summary>Has no effect: the sender waits until its request is stored, so nothing is held back.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Has no effect: exporters merge requests up to 1 MiB, and split those that an endpoint rejects as too large.
    /// </summary>
    [Argument("send_batch_size")]
    public long BatchSize { get; init; } = 2000;

    /// <summary>Has no effect: exporters merge requests up to 1 MiB, and split those that an endpoint rejects as too
    /// large.</summary>
    [Argument("send_batch_max_size")]
    public long BatchSizeMax { get; init; } = DefaultSizeMax;

    /// <summary>Request headers to propagate, for <c>from_context</c> of <c>otelcol.auth.headers</c>.</summary>
    [Argument("metadata_keys")]
    public IReadOnlyList<string> MetadataKeys { get; init; } = [];

    /// <summary>
    /// Maximum distinct combinations of header values; 0 for no limit. Requests that exceed it are rejected.
    /// </summary>
    [Argument("metadata_cardinality_limit")]
    public long MetadataCardinalityMax { get; init; } = 1000;

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep? CreateStep() => new MetadataStep(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var name in MetadataKeys.Where(RequestMetadata.IsSecret))
            problems.Warn("metadata_keys", $"{name} may hold a secret, so no receiver keeps it");
        // The default limit is exempt from this check: before Alloy 1.11 there was none, so older files may set a
        // larger send_batch_size without setting the limit.
        if (BatchSizeMax is > 0 and not DefaultSizeMax && BatchSizeMax < BatchSize)
            problems.Add("send_batch_max_size", "it must not be smaller than send_batch_size", "use 0 for no limit");
    }
}

/// <summary>
/// <c>otelcol.processor.memory_limiter</c> forwards requests unchanged. It limits nothing, because every queue in Weir
/// has a limit in bytes.
/// </summary>
/// <seealso href="docs/reference/opentelemetry.md"/>
[Component("otelcol.processor.memory_limiter", Exports = typeof(TelemetryExports))]
public sealed record MemoryLimiterOptions : IProcessorOptions, IValidated
{
    /// <summary>Has no effect: every queue has a limit in bytes, and applies backpressure when full.</summary>
    [Argument("check_interval", Required = true)]
    public TimeSpan CheckInterval { get; init; }

    /// <summary>Has no effect: every queue has a limit in bytes, and applies backpressure when full.</summary>
    [Argument("limit")]
    public ByteSize Limit { get; init; }

    /// <summary>Has no effect: every queue has a limit in bytes, and applies backpressure when full.</summary>
    [Argument("spike_limit")]
    public ByteSize SpikeLimit { get; init; }

    /// <summary>Has no effect: every queue has a limit in bytes, and applies backpressure when full.</summary>
    [Argument("limit_percentage")]
    public int LimitPercentage { get; init; }

    /// <summary>Has no effect: every queue has a limit in bytes, and applies backpressure when full.</summary>
    [Argument("spike_limit_percentage")]
    public int SpikeLimitPercentage { get; init; }

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep? CreateStep() => null;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (CheckInterval <= TimeSpan.Zero) problems.Add("check_interval", "it must be greater than 0");
        if (Limit.Bytes == 0 == (LimitPercentage == 0))
            problems.Add("limit", "exactly one of limit and limit_percentage is required");
    }
}
