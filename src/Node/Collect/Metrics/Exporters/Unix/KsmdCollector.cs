using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects kernel samepage merging (KSM) statistics from <c>/sys/kernel/mm/ksm</c>.</summary>
internal sealed class KsmdCollector(HostPaths host) : ICollector
{
    private static readonly FileValue[] Values =
    [
        new("full_scans", Family.Counter("node_ksmd_full_scans_total", Help("full_scans"))),
        new("sleep_millisecs", Family.Gauge("node_ksmd_sleep_seconds", Help("sleep_millisecs")), 0.001),
        .. new[]
        {
            "merge_across_nodes", "pages_shared", "pages_sharing", "pages_to_scan", "pages_unshared", "pages_volatile",
            "run",
        }.Select(file => new FileValue(file, Family.Gauge($"node_ksmd_{file}", Help(file)))),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        FileValue.AddAll(Values, $"{host.Sys}/kernel/mm/ksm", files, page);
        return page.Count > 0;
    }

    private static string Help(string file) => $"ksmd '{file}' file.";
}
