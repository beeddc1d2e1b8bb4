using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The metrics for samples before they reach the spool. Their names are those that Alloy's dashboards
/// query.</summary>
internal sealed class SampleMetrics(MetricRegistry metrics, string component)
{
    public Metric Came { get; } = metrics.Counter(
        "prometheus_remote_write_wal_samples_appended_total", "Samples received.", "component_id").With(component);

    public Metric Series { get; } = metrics.Gauge(
        "prometheus_remote_write_wal_storage_active_series",
        "Recently active series, counted separately for each endpoint that has its own rules.",
        "component_id").With(component);

    /// <summary>The timestamp of the newest sample, in seconds since the Unix epoch.</summary>
    public Metric Newest { get; } = metrics.Gauge(
        "prometheus_remote_storage_highest_timestamp_in_seconds", "Timestamp of the newest sample received.",
        "component_id").With(component);
}
