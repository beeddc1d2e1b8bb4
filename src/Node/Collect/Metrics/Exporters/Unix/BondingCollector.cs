using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Counts the configured and active slaves of each bonding interface.</summary>
internal sealed class BondingCollector(HostPaths host) : ICollector
{
    private static readonly Family Slaves = Family.Gauge(
        "node_bonding_slaves", "Number of configured slaves per bonding interface.");

    private static readonly Family Active = Family.Gauge(
        "node_bonding_active", "Number of active slaves per bonding interface.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadText($"{host.Sys}/class/net/bonding_masters", out var masters)) return false;
        foreach (var master in masters.Split(' '))
        {
            var folder = $"{host.Sys}/class/net/{master}";
            var slaves = files.TryReadText($"{folder}/bonding/slaves", out var names) ? names.Split(' ') : [];
            page.Add(Slaves, slaves.Length, ("master", master));
            page.Add(Active, slaves.Count(slave => IsUp(files, folder, slave)), ("master", master));
        }

        return true;
    }

    // Links to slaves were called slave_… before Linux 3.13.
    private static bool IsUp(HostFiles files, string folder, string slave) =>
        (files.TryReadText($"{folder}/lower_{slave}/bonding_slave/mii_status", out var state)
            || files.TryReadText($"{folder}/slave_{slave}/bonding_slave/mii_status", out state)) && state == "up";
}
