using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Watch.HostChecks;

/// <summary>The paths through which the checks reach the host, and where they keep their state.</summary>
/// <param name="Proc">The <c>/proc</c> of this process.</param>
/// <param name="HostProc">The host's <c>/proc</c>. It differs from <paramref name="Proc"/> in a container that has the
/// host's root mounted.</param>
/// <param name="Root">Where the host's root is mounted; "" if it is not.</param>
internal sealed record HostMachine(string Proc, string HostProc, string Root, MountStates.Reader ReadFileSystem)
{
    /// <summary>The path of the file in which <see cref="PoolSizes"/> stores the sizes of ZFS pools.</summary>
    public string? PoolSizesPath { get; init; }

    /// <summary>The folder in which the watches of container engines and systemd store their state across restarts;
    /// null keeps it only in memory.</summary>
    public string? RecordFolder { get; init; }

    /// <summary>The id of the container in which this process runs; "" outside of a container.</summary>
    public string OwnContainer { get; init; } = "";

    /// <param name="folder">The spool folder, where the checks keep their state.</param>
    public static HostMachine Find(string folder)
    {
        var host = HostFolders.Find();
        return new HostMachine("/proc", host.Proc, host.Root.TrimEnd('/'), LinuxHost.ReadFileSystem)
        {
            PoolSizesPath = Path.Combine(folder, PoolSizes.FileName),
            RecordFolder = folder,
            OwnContainer = OwnContainerId.Read(),
        };
    }
}
