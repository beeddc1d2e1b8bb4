using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the load averages from <c>/proc/loadavg</c>.</summary>
internal sealed class LoadavgCollector(HostPaths host) : ICollector
{
    private static readonly Family Load1 = Family.Gauge("node_load1", "1m load average.");
    private static readonly Family Load5 = Family.Gauge("node_load5", "5m load average.");
    private static readonly Family Load15 = Family.Gauge("node_load15", "15m load average.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/loadavg", out var load)) return false;
        page.Add(Load1, load.TakeNumber());
        page.Add(Load5, load.TakeNumber());
        page.Add(Load15, load.TakeNumber());
        return true;
    }
}
