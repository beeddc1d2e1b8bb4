using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>The metrics of a relabeling component.</summary>
/// <param name="Processed">The entries or samples that were received.</param>
/// <param name="Written">The entries or samples that were forwarded. The rest were dropped by a rule or left without
/// labels.</param>
/// <param name="Size">The number of label sets in the component's caches.</param>
internal sealed record RelabelMetrics(Metric Processed, Metric Written, Metric Hits, Metric Misses, Metric Size)
{
    /// <summary>Creates the metrics under the names that Alloy's <c>loki.relabel</c> uses.</summary>
    public static RelabelMetrics OfLines(MetricRegistry metrics, string component)
    {
        return new RelabelMetrics(
            Of("entries_processed", "Total number of log entries processed."),
            Of("entries_written", "Total number of log entries forwarded."),
            Of("cache_hits", "Total number of cache hits."),
            Of("cache_misses", "Total number of cache misses."),
            metrics.Gauge("loki_relabel_cache_size", "Total size of the relabel cache.", "component_id")
                .With(component));

        Metric Of(string name, string help) =>
            metrics.Counter($"loki_relabel_{name}", help, "component_id").With(component);
    }

    /// <summary>Creates the metrics under the names that Alloy's <c>prometheus.relabel</c> uses.</summary>
    public static RelabelMetrics OfSamples(MetricRegistry metrics, string component)
    {
        return new RelabelMetrics(
            Of("metrics_processed", "Total number of metrics processed"),
            Of("metrics_written", "Total number of metrics written"),
            Of("cache_hits", "Total number of cache hits"),
            Of("cache_misses", "Total number of cache misses"),
            metrics.Gauge("prometheus_relabel_cache_size", "Total size of relabel cache", "component_id")
                .With(component));

        Metric Of(string name, string help) =>
            metrics.Untyped($"prometheus_relabel_{name}", help, "component_id").With(component);
    }
}
