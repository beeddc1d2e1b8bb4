using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>What a component that relabels counts.</summary>
/// <param name="Processed">What came.</param>
/// <param name="Written">What it sent on; the rest was dropped by its rules or left without labels.</param>
/// <param name="Size">Answers that its caches hold.</param>
internal sealed record RelabelMetrics(Metric Processed, Metric Written, Metric Hits, Metric Misses, Metric Size)
{
    /// <summary>Under the names of Alloy's <c>loki.relabel</c>.</summary>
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

    /// <summary>Under the names of Alloy's <c>prometheus.relabel</c>.</summary>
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
