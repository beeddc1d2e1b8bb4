using Weir.Node.Platform.Linux;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary><c>prometheus.exporter.unix</c>: the metrics of this host, as node_exporter names them.</summary>
internal sealed class UnixExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<UnixOptions>(host, pages, "integrations/unix")
{
    private readonly Lock _reporting = new();
    private UnixExporter? _exporter;
    private UnixOptions _options = new();

    /// <summary>What was left out of the last page, and why.</summary>
    public override object? Status => _exporter is { } exporter ? new UnixStatus(exporter.Problems) : null;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(UnixOptions options)
    {
        var exporter = CollectorCatalog.Open(options, Time);
        exporter.FailuresChanged = Report;
        lock (_reporting) (_exporter, _options) = (exporter, options);
        return exporter;
    }

    /// <inheritdoc/>
    protected override void Report()
    {
        lock (_reporting)
        {
            var (state, message) = Judge(_options, _exporter!.Failures);
            Host.Report(state, message);
        }
    }

    /// <summary>A collector that only runs by default does not degrade the component.</summary>
    private static (HealthState, string) Judge(
        UnixOptions options, IReadOnlyDictionary<string, CollectorFailure> failures)
    {
        if (!File.Exists(Path.Combine(options.ProcfsPath, "stat")))
        {
            return (HealthState.Unhealthy,
                $"procfs_path: {options.ProcfsPath} does not exist; mount the host's /proc there");
        }

        if (failures.FirstOrDefault(one => CollectorCatalog.IsNamed(one.Key, options)) is ({ } named, var failure))
        {
            return (HealthState.Degraded, failure.IsDenied
                ? $"collector {named} may not read its files; {DropIns.Describe("read-all")}"
                : $"collector {named}: {failure.Reason}; fix that, or remove the collector");
        }

        var missing = CollectorCatalog.NamesOf(options).Where(name => !CollectorCatalog.IsBuilt(name)).ToList();
        if (missing.Count > 0)
        {
            return (HealthState.Degraded, $"these collectors are not supported: {string.Join(", ", missing)}; "
                + "the other collectors are running");
        }

        return (HealthState.Healthy,
            failures.Count == 0 ? "" : $"default collectors that cannot run here: {string.Join(", ", failures.Keys)}");
    }
}

/// <param name="Failed">Collectors that failed at the last page, by name, with the reason.</param>
internal sealed record UnixStatus(IReadOnlyDictionary<string, string> Failed);
