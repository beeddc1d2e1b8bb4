using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks;

/// <param name="Name">The file system's mount point on the host, if that is known.</param>
/// <param name="Path">The path under which this process reaches the file system.</param>
/// <param name="Device">As <c>major:minor</c>.</param>
/// <param name="TopDataset">The ZFS dataset name, if the mount represents its whole pool.</param>
internal sealed record CheckedMount(string Name, string Path, string Device, string? TopDataset = null);

/// <summary>Selects the file systems to check: each local one whose superblock is writable, once. They are named after
/// the host's mounts, and accessed through this process's mounts, which differ in a sandbox or a container.</summary>
internal sealed class MountSelection
{
    /// <summary>The limit on the depth of nested mounts. It also ends a cycle in a table that changed while it was
    /// read.</summary>
    private const int DepthMax = 64;

    private static readonly HashSet<string> PseudoTypes =
    [
        "aufs", "autofs", "binfmt_misc", "bpf", "cgroup", "cgroup2", "configfs", "debugfs", "devpts", "devtmpfs",
        "efivarfs", "erofs", "fuse.fuse-overlayfs", "fuse.gvfsd-fuse", "fuse.lxcfs", "fuse.portal", "fuse.snapfuse",
        "fuse.squashfuse", "fusectl", "hugetlbfs", "iso9660", "mqueue", "nfsd", "nsfs", "overlay", "proc", "pstore",
        "ramfs", "rootfs", "rpc_pipefs", "securityfs", "selinuxfs", "squashfs", "sysfs", "tracefs",
    ];

    private static readonly HashSet<string> RemoteTypes =
    [
        "9p", "afs", "ceph", "cifs", "fuse.ceph-fuse", "fuse.gcsfuse", "fuse.glusterfs", "fuse.rclone", "fuse.s3fs",
        "fuse.sshfs", "lustre", "nfs", "nfs4", "smb3", "vboxsf",
    ];

    /// <summary>Mounts at and below these belong to the kernel, to snaps, or to single services and containers.
    /// </summary>
    private static readonly string[] IgnoredFolders =
    [
        "/proc", "/sys", "/dev", "/run/credentials", "/run/systemd", "/run/snapd", "/run/containerd", "/run/docker",
        "/run/k3s", "/run/containers",
    ];

    /// <summary>Mounts below these folders are ignored, but the folders themselves are checked, because each can be a
    /// separate disk.</summary>
    private static readonly string[] IgnoredParents =
    [
        "/snap", "/var/lib/snapd/snap", "/var/lib/kubelet/pods", "/var/lib/kubelet/plugins",
        "/var/lib/containers/storage", "/var/lib/docker/containers", "/var/lib/docker/overlay2", "/var/lib/docker/zfs",
        "/var/lib/docker/devicemapper", "/var/lib/docker/rootfs",
    ];

    /// <param name="own">The mounts of this process.</param>
    /// <param name="host">The mounts of the host's init process; empty if they cannot be read.</param>
    /// <param name="root">As in <see cref="HostMachine"/>.</param>
    public MountSelection(IReadOnlyList<Mount> own, IReadOnlyList<Mount> host, string root)
    {
        var named = ChooseByDevice(host, "");
        var reached = ChooseByDevice(own, root);
        var tops = ListTopDatasets(reached.Values);
        var names = new HashSet<string>();
        // Devices that the host knows come first, so that a container's own /dev/shm does not take the name of the
        // host's.
        foreach (var (device, mount) in reached.OrderBy(one => !named.ContainsKey(one.Key)))
        {
            var name = named.GetValueOrDefault(device)?.MountPoint ?? Strip(mount.MountPoint, root);
            if (!names.Add(name)) continue;
            if (RemoteTypes.Contains(mount.Type)) AddGap(name, $"{mount.Type} is not a local file system");
            else Mounts.Add(new CheckedMount(name, mount.MountPoint, device, tops.Find(top => top == mount.Device)));
        }

        foreach (var mount in named.Where(one => !reached.ContainsKey(one.Key)).Select(one => one.Value))
            AddGap(mount.MountPoint, ExplainHidden(mount.MountPoint, root));
        ReadOnly.AddRange(ChooseByDevice(host, "", isReadOnly: true).Values.Select(mount => mount.MountPoint)
            .Concat(ChooseByDevice(own, root, isReadOnly: true).Values.Select(mount => Strip(mount.MountPoint, root)))
            .Except(names));
        foreach (var pool in tops.Select(GetPool))
            AddGap($"the ZFS pool {pool}", "snapshots from before Weir's first start do not count: see `zpool list`");
        if (root.Length == 0 && own.Any(mount => mount is { MountPoint: "/", Type: "overlay" }))
            AddGap("/", ExplainMissingRoot());
    }

    public List<CheckedMount> Mounts { get; } = [];

    /// <summary>The names of the file systems whose superblock is read-only.</summary>
    public List<string> ReadOnly { get; } = [];

    public List<HostGap> Gaps { get; } = [];

    private static string GetPool(string dataset) => dataset.Split('/')[0];

    /// <summary>Returns, for each ZFS pool, the dataset with the shortest mount point. It represents the pool, because
    /// it is the least likely to have a quota.</summary>
    private static List<string> ListTopDatasets(IEnumerable<Mount> mounts) =>
    [
        .. mounts.Where(mount => mount.Type == "zfs").OrderBy(mount => mount.MountPoint.Length)
            .ThenBy(mount => mount.MountPoint, StringComparer.Ordinal).Select(mount => mount.Device)
            .DistinctBy(GetPool),
    ];

    private static string ExplainMissingRoot() => OwnPod.Exists
        ? "a pod sees only its volumes: to check all disks, mount the node's root read-only at /rootfs in one pod on "
            + "each node (Helm: agents.extraVolumes and agents.extraVolumeMounts)"
        : "in a container, only its volumes are visible: mount the host's root with -v /:/rootfs:ro";

    private static string ExplainHidden(string point, string root) =>
        root.Length > 0 ? $"it is missing below {root}: restart Weir's container, or mount the root with "
            + (OwnPod.Exists ? "mountPropagation: HostToContainer" : "rslave")
        : IsBelow(point, "/tmp") || IsBelow(point, "/var/tmp")
            ? "PrivateTmp hides it from the service: the drop-in /usr/share/weir/systemd/host-tmp.conf shows it"
        : "it is not mounted in Weir's mount namespace";

    /// <summary>Chooses one mount for each device, because bind mounts and subvolumes share their device.</summary>
    private static Dictionary<string, Mount> ChooseByDevice(
        IReadOnlyList<Mount> mounts, string root, bool isReadOnly = false) =>
        ListVisible(mounts)
            .Where(mount => mount.IsSuperblockReadOnly == isReadOnly && !PseudoTypes.Contains(mount.Type)
                && !IsIgnored(Strip(mount.MountPoint, root)))
            .OrderBy(mount => Rank(mount, Strip(mount.MountPoint, root))).ThenBy(mount => mount.MountPoint.Length)
            .ThenBy(mount => mount.MountPoint, StringComparer.Ordinal)
            .GroupBy(mount => $"{mount.Major}:{mount.Minor}").ToDictionary(same => same.Key, same => same.First());

    /// <returns>A rank that is lowest for the mount point that best identifies its file system.</returns>
    private static int Rank(Mount mount, string point) =>
        point == "/" ? 0
        : mount.Root == "/" ? 1
        : point.EndsWith(mount.Root, StringComparison.Ordinal) ? 2 // a volume mounted at its host path
        : point == "/tmp" || IsBelow(point, "/etc") ? 4
        : 3;

    /// <summary>Omits the mounts that a later mount covers, because their path leads to another file system.</summary>
    private static IEnumerable<Mount> ListVisible(IReadOnlyList<Mount> mounts)
    {
        var byId = mounts.DistinctBy(mount => mount.Id).ToDictionary(mount => mount.Id);
        var places = mounts.Where(mount => mount.Id != mount.ParentId)
            .Select(mount => (mount.ParentId, mount.MountPoint)).ToHashSet();
        return mounts.Where(mount => !places.Contains((mount.Id, mount.MountPoint)) && !IsCovered(mount, DepthMax));

        bool IsCovered(Mount mount, int depth)
        {
            var point = mount.MountPoint;
            for (var end = point.LastIndexOf('/'); end > 0; end = point.LastIndexOf('/', end - 1))
                if (places.Contains((mount.ParentId, point[..end]))) return true;
            return depth > 0 && mount.Id != mount.ParentId && byId.TryGetValue(mount.ParentId, out var parent)
                && IsCovered(parent, depth - 1);
        }
    }

    private static bool IsIgnored(string point) => point != "/dev/shm"
        && (IgnoredFolders.Any(folder => point == folder || IsBelow(point, folder))
            || IgnoredParents.Any(folder => IsBelow(point, folder)));

    private static bool IsBelow(string point, string folder) =>
        point.Length > folder.Length && point[folder.Length] == '/'
        && point.StartsWith(folder, StringComparison.Ordinal);

    private static string Strip(string point, string root) =>
        point == root ? "/" : IsBelow(point, root) ? point[root.Length..] : point;

    private void AddGap(string subject, string reason) => Gaps.Add(new HostGap { Subject = subject, Reason = reason });
}
