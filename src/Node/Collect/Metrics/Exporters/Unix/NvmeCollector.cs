using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects information about NVMe devices from <c>/sys/class/nvme</c>.</summary>
internal sealed class NvmeCollector(HostPaths host) : ICollector
{
    private static readonly Family Info = Family.Gauge(
        "node_nvme_info", "Non-numeric data from /sys/class/nvme/<device>, value is always 1.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var devices = HostFiles.List($"{host.Sys}/class/nvme");
        foreach (var device in devices)
        {
            page.Add(Info, 1,
                ("device", device), ("firmware_revision", Read(files, device, "firmware_rev")),
                ("model", Read(files, device, "model")), ("serial", Read(files, device, "serial")),
                ("state", Read(files, device, "state")), ("cntlid", Read(files, device, "cntlid")));
        }

        return devices.Count > 0;
    }

    private string Read(HostFiles files, string device, string name) =>
        files.TryReadText($"{host.Sys}/class/nvme/{device}/{name}", out var text) ? text : "";
}
