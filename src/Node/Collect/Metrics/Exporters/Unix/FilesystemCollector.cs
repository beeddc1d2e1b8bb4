using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How full the mounted file systems are.</summary>
/// <param name="read">Reads the statistics of one file system.</param>
internal sealed class FilesystemCollector(
    HostPaths host, FilesystemOptions options, MountStates.Reader read, TimeProvider time) : ICollector
{
    private static readonly Family Size = Create("size_bytes", "Filesystem size in bytes.");
    private static readonly Family Free = Create("free_bytes", "Filesystem free space in bytes.");

    private static readonly Family Available = Create(
        "avail_bytes", "Filesystem space available to non-root users in bytes.");

    private static readonly Family Files = Create("files", "Filesystem total file nodes.");
    private static readonly Family FilesFree = Create("files_free", "Filesystem total free file nodes.");
    private static readonly Family ReadOnly = Create("readonly", "Filesystem read-only status.");

    private static readonly Family DeviceError = Create(
        "device_error", "Whether an error occurred while getting statistics for the given device.");

    private static readonly Family MountInfo = Create("mount_info", "Filesystem mount information.");

    private readonly NameFilter _types = new("", options.FsTypesExclude);
    private readonly NameFilter _points = new("", options.MountPointsExclude);
    private readonly MountStates _states = new(read, options.MountTimeout, time);
    private readonly HostFiles _files = new();
    private readonly List<Mount> _mounts = [];
    private readonly HashSet<(string, string, string)> _seen = [];
    private MountAnswer[] _answers = [];

    public async ValueTask PrepareAsync(CancellationToken cancel)
    {
        _mounts.Clear();
        _seen.Clear();
        FindMounts();
        _answers = _mounts.Count == 0 ? [] : await _states.ReadAsync(
            [.. _mounts.Select(mount => $"{host.Root}{mount.MountPoint}")], cancel);
    }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        for (var i = 0; i < _mounts.Count; i++)
        {
            var mount = _mounts[i];
            var (problem, state) = _answers[i];
            ReadOnlySpan<(string, string)> labels =
            [
                ("device", mount.Device), ("mountpoint", mount.MountPoint), ("fstype", mount.Type),
                ("device_error", problem),
            ];
            page.Add(DeviceError, problem.Length > 0 ? 1 : 0, labels);
            page.Add(ReadOnly, mount.IsReadOnly ? 1 : 0, labels);
            if (problem.Length > 0) continue;
            page.Add(Size, (double)state.Blocks * state.BlockSize, labels);
            page.Add(Free, (double)state.FreeBlocks * state.BlockSize, labels);
            page.Add(Available, (double)state.AvailableBlocks * state.BlockSize, labels);
            page.Add(Files, state.Files, labels);
            page.Add(FilesFree, state.FreeFiles, labels);
            page.Add(MountInfo, 1,
                ("device", mount.Device), ("major", mount.Major), ("minor", mount.Minor),
                ("mountpoint", mount.MountPoint));
        }

        return _mounts.Count > 0;
    }

    private static Family Create(string name, string help) => Family.Gauge($"node_filesystem_{name}", help);

    private void FindMounts()
    {
        // PID 1 sees the host's mounts, even from a container that shares the host's PID namespace.
        if (!_files.TryReadLines($"{host.Proc}/1/mountinfo", out var lines)
            && !_files.TryReadLines($"{host.Proc}/self/mountinfo", out lines)) return;
        while (lines.TryTakeLine(out var line))
        {
            var mount = Mount.Parse(line, _files);
            // In a container, the host's mounts are below rootfs_path, which is removed from the label.
            var point = mount.MountPoint;
            if (point == host.Root) point = "/";
            else if (host.Root.Length > 0 && point.StartsWith($"{host.Root}/", StringComparison.Ordinal))
                point = point[host.Root.Length..];
            if (!_points.Takes(point) || !_types.Takes(mount.Type)) continue;
            // If a file system is mounted twice on one point, only the top mount can be queried.
            if (_seen.Add((mount.Device, point, mount.Type))) _mounts.Add(mount with { MountPoint = point });
        }
    }
}
