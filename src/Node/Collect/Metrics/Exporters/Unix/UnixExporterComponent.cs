using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary><c>prometheus.exporter.unix</c>: the metrics of this host, as node_exporter names them.</summary>
internal sealed class UnixExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<UnixOptions>(host, pages, "integrations/unix")
{
    private readonly Lock _reporting = new();
    private UnixExporter? _exporter;
    private UnixOptions _options = new();

    /// <summary>The collectors that failed in the last scrape, with their reasons.</summary>
    public override object? Status => _exporter is { } exporter ? new UnixStatus(exporter.Problems) : null;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(UnixOptions options)
    {
        var exporter = CollectorCatalog.Open(options, Time);
        exporter.Collected = Report;
        lock (_reporting) (_exporter, _options) = (exporter, options);
        return exporter;
    }

    /// <inheritdoc/>
    protected override void Report()
    {
        lock (_reporting) Host.Report([.. FindFaults(_options, _exporter!.Failures)]);
    }

    private static IEnumerable<Fault> FindFaults(
        UnixOptions options, IReadOnlyDictionary<string, CollectorFailure> failures)
    {
        if (!File.Exists(Path.Combine(options.ProcfsPath, "stat")))
        {
            yield return ExporterFaults.ProcfsMissing.Create(options.ProcfsPath);
            yield break;
        }

        foreach (var (name, failure) in failures)
        {
            var fault = (failure.IsDenied ? DeniedAccess.ToFiles(name) : ExporterFaults.CollectorFailed.Create(name))
                .With("error", failure.Reason);
            yield return CollectorCatalog.IsNamed(name, options) ? fault : fault with { Level = FaultLevel.Note };
        }

        var missing = CollectorCatalog.NamesOf(options).Where(name => !CollectorCatalog.IsBuilt(name)).ToList();
        if (missing.Count > 0) yield return ExporterFaults.CollectorUnsupported.Create(string.Join(", ", missing));
    }
}

/// <param name="Failed">The failure reason for each collector that failed in the last scrape.</param>
internal sealed record UnixStatus(IReadOnlyDictionary<string, string> Failed);
