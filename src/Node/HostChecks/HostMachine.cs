using Weir.Node.Metrics.Exporters.Containers;
using Weir.Node.Metrics.Exporters.Unix;
using Weir.Node.Spool;

namespace Weir.Node.HostChecks;

/// <summary>Where the checks find the host.</summary>
/// <param name="Proc">The <c>/proc</c> of this process.</param>
/// <param name="HostProc">That of the host. It differs in a container that has the host's root mounted.</param>
/// <param name="Root">Where that root is mounted; "" if it is not.</param>
internal sealed record HostMachine(string Proc, string HostProc, string Root, MountStates.Reader ReadFileSystem)
{
    /// <summary>The file of <see cref="PoolSizes"/>.</summary>
    public string? PoolSizesPath { get; init; }

    /// <summary>Where the platforms keep their records.</summary>
    public string? RecordFolder { get; init; }

    /// <summary>No node has run on this storage before.</summary>
    public bool HasNewStorage { get; init; }

    /// <param name="folder">Where the checks keep their state: the spool, before it is opened.</param>
    public static HostMachine Find(string folder)
    {
        var host = HostFolders.Find();
        return new HostMachine("/proc", host.Proc, host.Root.TrimEnd('/'), LinuxHost.ReadFileSystem)
        {
            PoolSizesPath = Path.Combine(folder, PoolSizes.FileName),
            RecordFolder = folder,
            HasNewStorage = !StoppedSpool.Exists(folder),
        };
    }
}
