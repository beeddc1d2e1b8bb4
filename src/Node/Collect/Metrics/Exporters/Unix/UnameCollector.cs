using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the host and kernel names from uname(2).</summary>
internal sealed class UnameCollector : ICollector
{
    private static readonly Family Info = Family.Gauge(
        "node_uname_info", "Labeled system information as provided by the uname system call.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var names = LinuxHost.ReadNames();
        page.Add(Info, 1,
            ("sysname", names[0]), ("release", names[2]), ("version", names[3]), ("machine", names[4]),
            ("nodename", names[1]), ("domainname", names[5]));
        return true;
    }
}
