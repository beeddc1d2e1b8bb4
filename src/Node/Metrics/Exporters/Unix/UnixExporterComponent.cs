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
                $"procfs_path: there is no {options.ProcfsPath} here; mount the host's /proc there");
            return;
        }

        var missing = CollectorCatalog.NamesOf(options).Where(name => !CollectorCatalog.IsBuilt(name)).ToList();
        if (missing.Count == 0) return;
        Host.Report(HealthState.Degraded, $"Weir does not have these collectors: {string.Join(", ", missing)}; "
            + "all others run");
    }
}

/// <param name="Failed">Collectors that failed at the last page, by name, with the reason.</param>
internal sealed record UnixStatus(IReadOnlyDictionary<string, string> Failed);
