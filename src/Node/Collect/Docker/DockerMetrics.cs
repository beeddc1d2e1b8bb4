using Weir.Node.Collect.ContainerLogs;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Docker;

/// <summary>The metrics of one <c>loki.source.docker</c>. They have Alloy's names where Alloy has the same
/// metric.</summary>
public sealed class DockerMetrics
{
    private const string Component = "component_id";
    private const string Relabel = "relabel";
    private const string Empty = "empty";

    private readonly LedgerNotes _ledger;
    private readonly string _component;
    private readonly Metric _entries;
    private readonly Metric _unreadable;
    private readonly Metric _empty;
    private readonly Metric _unwanted;
    private readonly Metric _split;
    private readonly Metric _skipped;

    public DockerMetrics(NodeEvents events, string component)
    {
        var metrics = events.Metrics;
        (_ledger, _component) = (events.Ledger, component);
        _entries = metrics.Counter("loki_source_docker_target_entries_total",
            "Total number of successful entries sent to the Docker target.", Component).With(component);
        _unreadable = metrics.Counter("loki_source_docker_target_parsing_errors_total",
            "Total number of parsing errors while receiving Docker messages.", Component).With(component);
        var dropped = metrics.Counter("weir_source_docker_dropped_lines_total",
            "Lines dropped intentionally, by reason.", Component, "reason");
        _empty = dropped.With(component, Empty);
        _unwanted = dropped.With(component, Relabel);
        _split = metrics.Counter("weir_source_docker_split_lines_total",
            "Parts of lines longer than 256 KiB, each delivered as a separate line.", Component).With(component);
        _skipped = metrics.Counter("weir_source_docker_known_lines_total",
            "Duplicate lines skipped after a reconnection.", Component).With(component);
        Reconnections = metrics.Counter("weir_source_docker_reconnections_total",
            "Log streams that were reopened after a failure.", Component).With(component);
        LegacyPositions = metrics.Counter("weir_source_docker_legacy_positions_total",
            "Positions imported from a Promtail or Alloy positions file.", Component).With(component);
        Containers = metrics.Gauge("weir_source_docker_containers",
            "Containers whose logs are being tailed or waited for.", Component).With(component);
    }

    public Metric Reconnections { get; }

    public Metric LegacyPositions { get; }

    public Metric Containers { get; }

    public void Add(in LineOutcomes counts)
    {
        _entries.Add(counts.Entries);
        _unreadable.Add(counts.Unreadable);
        _empty.Add(counts.Empty);
        _ledger.DroppedBySource(_component, Empty, counts.Empty);
        _unwanted.Add(counts.Unwanted);
        _ledger.DroppedBySource(_component, Relabel, counts.Unwanted);
        _split.Add(counts.Split);
        _skipped.Add(counts.Skipped);
    }
}
