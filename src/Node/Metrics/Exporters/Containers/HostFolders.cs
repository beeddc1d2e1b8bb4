namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>Where the host is seen from here.</summary>
/// <param name="Root">The host's root: <c>/rootfs</c> where a container has it mounted there, as cAdvisor asks
/// for.</param>
/// <param name="Cgroups">Where cgroups are mounted.</param>
internal sealed record HostFolders(string Root, string Cgroups)
{
    private const string Mounted = "/rootfs";

    public string Proc => Path.Combine(Root, "proc");

    public static HostFolders Find() =>
        new(Directory.Exists(Mounted + "/proc/1") ? Mounted : "/", "/sys/fs/cgroup");
}
