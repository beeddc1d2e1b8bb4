using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The metric families for the pushes of one signal. Names and buckets are the same as Alloy's, where Alloy
/// has the metric.</summary>
internal sealed record PushFamilies(
    MetricFamily SentBytes, MetricFamily SentEntries, MetricFamily DroppedBytes, MetricFamily DroppedEntries,
    MetricFamily Retries, MetricFamily Duration, MetricFamily Size, MetricFamily Propagation)
{
    /// <summary>Counts rejected entries, for signals that count them separately from intentional drops.</summary>
    public MetricFamily? FailedEntries { get; init; }

    /// <summary>Entries of pushes that were sent again.</summary>
    public MetricFamily? RetriedEntries { get; init; }

    /// <summary>Timestamp of the newest entry that was accepted.</summary>
    public MetricFamily? NewestSent { get; init; }

    /// <summary>The number of pushes that a lane may have in flight at once.</summary>
    public MetricFamily? Shards { get; init; }

    /// <summary>Bytes of metadata, which dashboards add to those of samples.</summary>
    public MetricFamily? MetadataBytes { get; init; }

    /// <summary>Whether the families have the metric names of the OpenTelemetry Collector's exporters.</summary>
    public bool IsTelemetry { get; init; }

    private static readonly double[] Seconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    private static readonly double[] Bytes =
        [1024, 4096, 16384, 65536, 262144, 524288, 1048576, 2097152, 5242880];

    private static readonly double[] Ages = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800, 7200];

    // Creates the families for lines. As in Alloy, their histograms have a tenant label. The histograms of the other
    // signals have none, because that label makes many series.
    public static PushFamilies OfLines(MetricRegistry metrics) => new(
        metrics.Counter("loki_write_sent_bytes_total", "Compressed bytes that endpoints accepted.",
            "component_id", "host", "tenant"),
        metrics.Counter("loki_write_sent_entries_total", "Log entries that endpoints accepted.",
            "component_id", "host", "tenant"),
        metrics.Counter("loki_write_dropped_bytes_total",
            "Bytes of lines that were not delivered; dead letters are kept in the spool.",
            "component_id", "host", "tenant", "reason"),
        metrics.Counter("loki_write_dropped_entries_total",
            "Log entries that were not delivered; dead letters are kept in the spool.",
            "component_id", "host", "tenant", "reason"),
        metrics.Counter("loki_write_batch_retries_total", "Push retries.", "component_id", "host", "tenant"),
        metrics.Histogram("loki_write_request_duration_seconds",
            "Push duration. The status_code is failed if there was no response.",
            Seconds, "component_id", "status_code", "host", "tenant"),
        metrics.Histogram("loki_write_request_size_bytes", "Compressed bytes of a push.", Bytes,
            "component_id", "host", "tenant"),
        metrics.Histogram("loki_write_entry_propagation_latency_seconds",
            "Age of the newest entry of a push when it was accepted.", Ages, "component_id", "host", "tenant"));

    public static PushFamilies OfSamples(MetricRegistry metrics) => new(
        metrics.Counter("prometheus_remote_storage_bytes_total", "Compressed bytes that endpoints accepted.",
            "component_id", "url", "tenant"),
        metrics.Counter("prometheus_remote_storage_samples_total", "Samples that endpoints accepted.",
            "component_id", "url", "tenant"),
        metrics.Counter("weir_remote_write_dropped_bytes_total",
            "Bytes of samples that were not delivered; dead letters are kept in the spool.",
            "component_id", "url", "tenant", "reason"),
        metrics.Counter("prometheus_remote_storage_samples_dropped_total",
            "Samples that were dropped as configured.",
            "component_id", "url", "tenant", "reason"),
        metrics.Counter("weir_remote_write_retries_total", "Push retries.", "component_id", "url", "tenant"),
        metrics.Histogram("prometheus_remote_storage_sent_batch_duration_seconds",
            "Push duration. The status_code is failed if there was no response.",
            Seconds, "component_id", "status_code", "url"),
        metrics.Histogram("weir_remote_write_request_size_bytes", "Compressed bytes of a push.", Bytes,
            "component_id", "url"),
        metrics.Histogram("weir_remote_write_sample_age_seconds",
            "Age of the newest sample of a push when it was accepted.", Ages, "component_id", "url"))
    {
        FailedEntries = metrics.Counter("prometheus_remote_storage_samples_failed_total",
            "Samples that endpoints rejected; dead letters are kept in the spool.",
            "component_id", "url", "tenant", "reason"),
        RetriedEntries = metrics.Counter("prometheus_remote_storage_samples_retried_total",
            "Samples in retried pushes.", "component_id", "url", "tenant"),
        NewestSent = CreateNewestSent(metrics),
        Shards = metrics.Gauge("prometheus_remote_storage_shards",
            "Maximum concurrent pushes: one per lane.", "component_id", "url", "tenant"),
        MetadataBytes = metrics.Counter("prometheus_remote_storage_metadata_bytes_total",
            "Always 0: Weir sends no separate metadata requests.", "component_id", "url", "tenant"),
    };

    public static MetricFamily CreateNewestSent(MetricRegistry metrics) => metrics.Gauge(
        "prometheus_remote_storage_queue_highest_sent_timestamp_seconds",
        "Timestamp of the newest sample that an endpoint accepted.", "component_id", "url", "tenant");

    public static MetricFamily CreatePendingSamples(MetricRegistry metrics) => metrics.Gauge(
        "prometheus_remote_storage_samples_pending",
        "Samples in the backlog, including those in flight.", "component_id", "url", "tenant");

    /// <param name="records">The word for the records in Alloy's metric names: <c>log_records</c>, <c>metric_points</c>
    /// or <c>spans</c>.</param>
    public static PushFamilies OfTelemetry(MetricRegistry metrics, string records) => new(
        metrics.Counter("weir_otlp_sent_bytes_total", "Bytes of requests that endpoints accepted, as stored.",
            "component_id", "host", "tenant"),
        metrics.Counter($"otelcol_exporter_sent_{records}_total", "Records that endpoints accepted.",
            "component_id", "host", "tenant"),
        metrics.Counter("weir_otlp_dropped_bytes_total",
            "Bytes of requests that were not delivered; dead letters are kept in the spool.",
            "component_id", "host", "tenant", "reason"),
        metrics.Counter($"weir_otlp_dropped_{records}_total", "Records that were dropped as configured.",
            "component_id", "host", "tenant", "reason"),
        metrics.Counter("weir_otlp_retries_total", "Request retries.", "component_id", "host", "tenant"),
        metrics.Histogram("weir_otlp_request_duration_seconds",
            "Request duration. The status_code is failed if there was no response.",
            Seconds, "component_id", "status_code", "host"),
        metrics.Histogram("weir_otlp_request_size_bytes", "Bytes of a request, as stored.", Bytes,
            "component_id", "host"),
        metrics.Histogram("weir_otlp_record_age_seconds",
            "Age of the newest record of a request when it was accepted.", Ages, "component_id", "host"))
    {
        IsTelemetry = true,
        FailedEntries = metrics.Counter($"otelcol_exporter_send_failed_{records}_total",
            "Records that endpoints rejected; dead letters are kept in the spool.",
            "component_id", "host", "tenant", "reason"),
    };
}
