using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary><c>prometheus.exporter.process</c>: exports the resource usage of groups of processes.</summary>
internal sealed class ProcessExporterComponent(IComponentHost host, ExporterPages pages)
    : ExporterComponent<ProcessExporterOptions>(host, pages, "integrations/process")
{
    private readonly Lock _reporting = new();
    private IReadOnlyList<Fault> _faults = [];
    private ProcessTracker? _tracker;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(ProcessExporterOptions options)
    {
        var tracker = new ProcessTracker(options, Time);
        // The first scan sets the baseline, so that only usage from now on is counted.
        tracker.Scan();
        lock (_reporting) (_tracker, _faults) = (tracker, FindFaults(options, tracker));
        return new ProcessExporter(tracker, options, () =>
        {
            lock (_reporting)
            {
                if (_tracker != tracker) return; // ignore a scrape that began before a reload
                _faults = FindFaults(options, tracker);
                Report();
            }
        });
    }

    /// <inheritdoc/>
    protected override void Report()
    {
        lock (_reporting) Host.Report(_faults);
    }

    private static IReadOnlyList<Fault> FindFaults(ProcessExporterOptions options, ProcessTracker tracker)
    {
        if (!File.Exists(Path.Combine(options.ProcPath, "stat")))
            return [ExporterFaults.ProcfsMissing.Create(options.ProcPath)];
        if (options.Matchers.Count == 0) return [ExporterFaults.NoMatcher.Create()];
        return tracker.Groups.Where(group => group.DeniedCount > 0).MaxBy(group => group.IsNamed) switch
        {
            null => [],
            { IsNamed: true } named => [DeniedAccess.ToProcesses(named.Name)],
            _ => [DeniedAccess.ToProcesses() with { Level = FaultLevel.Note }],
        };
    }
}
