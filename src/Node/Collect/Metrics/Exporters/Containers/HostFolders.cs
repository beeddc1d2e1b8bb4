namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The paths at which this process sees the host's file systems.</summary>
/// <param name="Root">The host's root folder. It is <c>/rootfs</c> if a container has it mounted there, as cAdvisor
/// requires.</param>
/// <param name="Cgroups">Where cgroups are mounted.</param>
internal sealed record HostFolders(string Root, string Cgroups)
{
    private const string Mounted = "/rootfs";

    public string Proc => Path.Combine(Root, "proc");

    public static HostFolders Find() =>
        new(Directory.Exists(Mounted + "/proc/1") ? Mounted : "/", "/sys/fs/cgroup");
}
