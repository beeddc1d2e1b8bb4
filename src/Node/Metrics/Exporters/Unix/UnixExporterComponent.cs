using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary><c>prometheus.exporter.unix</c>: the metrics of this host, as node_exporter names them.</summary>
internal sealed class UnixExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<UnixOptions>(host, pages, "integrations/unix")
{
    private UnixExporter? _exporter;

    /// <summary>What was left out of the last page, and why.</summary>
    public override object? Status => _exporter is { } exporter ? new UnixStatus(exporter.Problems) : null;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(UnixOptions options) =>
        _exporter = CollectorCatalog.Open(options, Time);

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(UnixOptions options, CancellationToken cancel)
    {
        await base.ApplyAsync(options, cancel);
        if (!File.Exists(Path.Combine(options.ProcfsPath, "stat")))
        {
            Host.Report(HealthState.Unhealthy,
                $"procfs_path: {options.ProcfsPath} does not exist; mount the host's /proc there");
            return;
        }

        var missing = CollectorCatalog.NamesOf(options).Where(name => !CollectorCatalog.IsBuilt(name)).ToList();
        if (missing.Count == 0) return;
        Host.Report(HealthState.Degraded, $"these collectors are not supported: {string.Join(", ", missing)}; "
            + "the other collectors are running");
    }
}

/// <param name="Failed">Collectors that failed at the last page, by name, with the reason.</param>
internal sealed record UnixStatus(IReadOnlyDictionary<string, string> Failed);
