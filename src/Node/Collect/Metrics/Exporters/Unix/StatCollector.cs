using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects system-wide counters, such as context switches and forks, from <c>/proc/stat</c>.</summary>
internal sealed class StatCollector(HostPaths host) : ICollector
{
    private static readonly NamedFamilies Families = new(field => field switch
    {
        "intr" => Family.Counter("node_intr_total", "Total number of interrupts serviced."),
        "ctxt" => Family.Counter("node_context_switches_total", "Total number of context switches."),
        "processes" => Family.Counter("node_forks_total", "Total number of forks."),
        "btime" => Family.Gauge("node_boot_time_seconds", "Node boot time, in unixtime."),
        "procs_running" => Family.Gauge("node_procs_running", "Number of processes in runnable state."),
        "procs_blocked" => Family.Gauge(
            "node_procs_blocked", "Number of processes blocked waiting for I/O to complete."),
        _ => null,
    });

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/stat", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
            if (Families.Of(line.Take()) is { } family) page.Add(family, line.TakeNumber());
        return true;
    }
}
