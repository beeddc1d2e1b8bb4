using Weir.Node.Collect.ContainerLogs;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>The metrics of a component that reads pod logs.</summary>
internal sealed class PodMetrics(NodeEvents events, string component)
{
    private const string Id = "component_id";

    private readonly Metric _lines = events.Metrics.Counter(
        "weir_source_kubernetes_entries_total", "Lines read.", Id).With(component);

    private readonly Metric _known = events.Metrics.Counter("weir_source_kubernetes_known_lines_total",
        "Duplicate lines skipped after a reconnection.", Id).With(component);

    private readonly Metric _unreadable = events.Metrics.Counter("weir_source_kubernetes_unreadable_lines_total",
        "Data from the cluster that could not be parsed as log lines.", Id).With(component);

    public Metric Reconnections { get; } = events.Metrics.Counter("weir_source_kubernetes_reconnections_total",
        "Log streams that failed or could not be opened.", Id).With(component);

    public Metric Containers { get; } = events.Metrics.Gauge("weir_source_kubernetes_containers",
        "Containers whose logs are being tailed or waited for.", Id).With(component);

    public void Add(in LineOutcomes counts)
    {
        _lines.Add((long)counts.Entries);
        _known.Add((long)counts.Skipped);
        _unreadable.Add((long)counts.Unreadable);
    }
}
