using Weir.Node.Platform.Linux;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary><c>prometheus.exporter.process</c>: what groups of processes use.</summary>
internal sealed class ProcessExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<ProcessExporterOptions>(host, pages, "integrations/process")
{
    private readonly Lock _reporting = new();
    private (HealthState State, string Message) _health;
    private ProcessTracker? _tracker;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(ProcessExporterOptions options)
    {
        var tracker = new ProcessTracker(options, Time);
        // What processes have used until now is not counted; what they use from now on is.
        tracker.Scan();
        lock (_reporting) (_tracker, _health) = (tracker, Judge(options, tracker));
        return new ProcessExporter(tracker, options, () =>
        {
            lock (_reporting)
            {
                if (_tracker != tracker) return; // a scrape that began before a reload
                _health = Judge(options, tracker);
                Report();
            }
        });
    }

    /// <inheritdoc/>
    protected override void Report()
    {
        lock (_reporting) Host.Report(_health.State, _health.Message);
    }

    private static (HealthState, string) Judge(ProcessExporterOptions options, ProcessTracker tracker)
    {
        if (!File.Exists(Path.Combine(options.ProcPath, "stat")))
        {
            return (HealthState.Unhealthy,
                $"procfs_path: {options.ProcPath} does not exist; mount the host's /proc there");
        }

        if (options.Matchers.Count == 0)
        {
            return (HealthState.Degraded, "no processes are tracked, because there is no matcher block: "
                + "matcher { cmdline = [\".+\"] } tracks all processes");
        }

        return tracker.Groups.FirstOrDefault(group => group is { IsNamed: true, DeniedCount: > 0 }) is { } denied
            ? (HealthState.Degraded,
                $"reading group {denied.Name} needs CAP_SYS_PTRACE; {DropIns.Describe("processes")}")
            : (HealthState.Healthy, tracker.Groups.Any(group => group.DeniedCount > 0)
                ? "I/O and open files of some processes cannot be read, and are omitted" : "");
    }
}
