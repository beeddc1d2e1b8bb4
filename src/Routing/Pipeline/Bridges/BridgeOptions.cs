using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary><c>otelcol.exporter.loki</c> converts OTLP log records to lines for Loki components.</summary>
[Component("otelcol.exporter.loki", Exports = typeof(TelemetryExports))]
public sealed record LokiExporterOptions
{
    /// <summary>Receivers of the converted lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];
}

/// <summary><c>otelcol.exporter.prometheus</c> converts OTLP metrics to samples for Prometheus components.</summary>
[Component("otelcol.exporter.prometheus", Exports = typeof(TelemetryExports))]
public sealed record PrometheusExporterOptions
{
    /// <summary>Receivers of the converted samples.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Whether to emit a <c>target_info</c> series for each resource, with the resource's attributes as
    /// labels.</summary>
    [Argument("include_target_info")]
    public bool IncludesTargetInfo { get; init; } = true;

    /// <summary>Whether to emit an <c>otel_scope_info</c> series for each scope.</summary>
    [Argument("include_scope_info")]
    public bool IncludesScopeInfo { get; init; }

    /// <summary>Whether to add scope labels to each series.</summary>
    [Argument("include_scope_labels")]
    public bool IncludesScopeLabels { get; init; } = true;

    /// <summary>Whether to add unit and type suffixes to metric names.</summary>
    [Argument("add_metric_suffixes")]
    public bool AddsSuffixes { get; init; } = true;

    /// <summary>Whether attributes of resources become labels of every series.</summary>
    [Argument("resource_to_telemetry_conversion")]
    public bool ConvertsResources { get; init; }

    /// <summary>
    /// Whether <c>target_info</c> keeps the attributes from which <c>job</c> and <c>instance</c> are derived.
    /// </summary>
    [Argument("keep_identifying_resource_attributes")]
    public bool KeepsIdentifying { get; init; }

    /// <summary>Has no effect: no state is kept between requests.</summary>
    [Argument("gc_frequency")]
    public TimeSpan CollectionInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Has no effect: type, unit and help are always sent with the samples.</summary>
    [Argument("honor_metadata")]
    public bool HonorsMetadata { get; init; }

    /// <summary>Has no effect: buckets remain separate series.</summary>
    [Argument("convert_classic_histograms_to_nhcb")]
    public bool ConvertsHistograms { get; init; }

    /// <summary>Has no effect: start times do not produce samples.</summary>
    [Argument("start_timestamp_zero_ingestion")]
    public bool IngestsStartTimes { get; init; }
}

/// <summary><c>otelcol.receiver.loki</c> converts lines to OTLP log records.</summary>
[Component("otelcol.receiver.loki", Exports = typeof(LokiReceiverExports))]
public sealed record LokiReceiverOptions
{
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }
}

/// <summary>Exports of <c>otelcol.receiver.loki</c>.</summary>
public sealed record LokiReceiverExports
{
    /// <summary>Receiver for the lines to convert.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}

/// <summary><c>otelcol.receiver.prometheus</c> converts samples to OTLP metrics.</summary>
[Component("otelcol.receiver.prometheus", Exports = typeof(PrometheusReceiverExports))]
public sealed record PrometheusReceiverOptions
{
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }
}

/// <summary>Exports of <c>otelcol.receiver.prometheus</c>.</summary>
public sealed record PrometheusReceiverExports
{
    /// <summary>Receiver for the samples to convert.</summary>
    [Export("receiver")]
    public required ISamplesReceiver Receiver { get; init; }
}
