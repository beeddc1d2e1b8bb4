using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the state and mitigation of each CPU vulnerability.</summary>
internal sealed class CpuVulnerabilitiesCollector(HostPaths host) : ICollector
{
    private static readonly Family Info = Family.Gauge("node_cpu_vulnerabilities_info",
        "Details of each CPU vulnerability reported by sysfs. The value of the series is an int encoded state of the "
        + "vulnerability. The same state is stored as a string in the label");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var folder = $"{host.Sys}/devices/system/cpu/vulnerabilities";
        var names = HostFiles.List(folder);
        foreach (var name in names)
        {
            // The text looks like "Not affected", "Vulnerable: no microcode" or "Mitigation: PTI".
            if (!files.TryReadText($"{folder}/{name}", out var text)) continue;
            var parts = text.ToLowerInvariant().Split(": ", 2);
            var mitigation = parts is ["mitigation", var what] ? what : "";
            page.Add(Info, 1, ("codename", name), ("state", parts[0]), ("mitigation", mitigation));
        }

        return names.Count > 0;
    }
}
