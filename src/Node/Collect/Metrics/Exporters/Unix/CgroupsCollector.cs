using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many control groups there are, from <c>/proc/cgroups</c>.</summary>
internal sealed class CgroupsCollector(HostPaths host) : ICollector
{
    private static readonly Family Groups = Family.Gauge(
        "node_cgroups_cgroups", "Current cgroup number of the subsystem.");

    private static readonly Family Enabled = Family.Gauge(
        "node_cgroups_enabled", "Current cgroup number of the subsystem.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/cgroups", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            if (name.StartsWith("#"u8)) continue;
            var subsystem = files.ToText(name);
            line.Skip(1);
            page.Add(Groups, line.TakeNumber(), ("subsys_name", subsystem));
            page.Add(Enabled, line.TakeNumber(), ("subsys_name", subsystem));
        }

        return true;
    }
}
