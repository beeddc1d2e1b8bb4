using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary><c>prometheus.exporter.process</c>: what groups of processes use.</summary>
internal sealed class ProcessExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<ProcessExporterOptions>(host, pages, "integrations/process")
{
    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(ProcessExporterOptions options, CancellationToken cancel)
    {
        await base.ApplyAsync(options, cancel);
        if (!File.Exists(Path.Combine(options.ProcPath, "stat")))
        {
            Host.Report(HealthState.Unhealthy,
                $"procfs_path: {options.ProcPath} does not exist; mount the host's /proc there");
        }
        else if (options.Matchers.Count == 0)
        {
            Host.Report(HealthState.Degraded, "no processes are tracked, because there is no matcher block: "
                + "matcher { cmdline = [\".+\"] } tracks all processes");
        }
    }

    /// <inheritdoc/>
    protected override IMetricsExporter Create(ProcessExporterOptions options)
    {
        var tracker = new ProcessTracker(options, Time);
        // What processes have used until now is not counted; what they use from now on is.
        tracker.Scan();
        return new ProcessExporter(tracker, options);
    }
}
