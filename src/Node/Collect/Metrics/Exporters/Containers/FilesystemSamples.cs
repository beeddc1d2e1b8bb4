using System.Text;
using Weir.Node.OperatingSystem.Linux;
using static Weir.Node.Collect.Metrics.Exporters.Family;
using Kinds = Weir.Node.Collect.Metrics.Exporters.Containers.ContainerMetricKinds;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Writes the metrics of file systems on block devices. The host's file systems belong to the root
/// cgroup.</summary>
internal sealed class FilesystemSamples(FamilyPage page, Kinds kinds, HostFolders host)
{
    private const int SectorBytes = 512;
    private const double Thousand = 1000;

    private static readonly Family Limit = Gauge("container_fs_limit_bytes", "The size of the file system.");
    private static readonly Family Used = Gauge("container_fs_usage_bytes", "What is used of the file system.");
    private static readonly Family Files = Gauge("container_fs_inodes_total", "Files that it can have.");
    private static readonly Family FreeFiles = Gauge("container_fs_inodes_free", "Files that can still be made.");
    private static readonly Family MergedReads = Counter(
        "container_fs_reads_merged_total", "Reads that were joined with others.");
    private static readonly Family ReadSectors = Counter("container_fs_sector_reads_total", "Sectors read.");
    private static readonly Family ReadSeconds = Counter(
        "container_fs_read_seconds_total", "The time of all reads added up.");
    private static readonly Family MergedWrites = Counter(
        "container_fs_writes_merged_total", "Writes that were joined with others.");
    private static readonly Family WrittenSectors = Counter("container_fs_sector_writes_total", "Sectors written.");
    private static readonly Family WriteSeconds = Counter(
        "container_fs_write_seconds_total", "The time of all writes added up.");
    private static readonly Family Running = Gauge("container_fs_io_current", "Requests that are not done yet.");
    private static readonly Family BusySeconds = Counter(
        "container_fs_io_time_seconds_total", "How long the device was busy.");
    private static readonly Family WeightedSeconds = Counter(
        "container_fs_io_time_weighted_seconds_total", "The time of all requests added up.");

    private readonly List<MountedDevice> _mounts = [];
    private byte[] _text = new byte[16 * 1024];

    /// <summary>A mount point whose sizes were omitted from the current scrape for lack of permission, or null if there
    /// is none.</summary>
    public string? DeniedPath { get; private set; }

    /// <summary>Reads the mount table. Called once per scrape.</summary>
    public void Refresh(BlockDevices devices)
    {
        _mounts.Clear();
        DeniedPath = null;
        if ((kinds & (Kinds.DiskUse | Kinds.DiskTraffic)) == 0) return;
        if (!KernelFolder.TryOpen(host.Proc, out var proc)) return;
        using (proc)
        {
            if (!proc.TryRead("1/mountinfo"u8, ref _text, out var text)) return;
            foreach (var range in text.Split((byte)'\n'))
            {
                if (!text[range].IsEmpty) _mounts.Add(ParseMount(text[range], devices));
            }
        }
    }

    /// <summary>Writes the metrics of the host's file systems, once for each device even if it is mounted several
    /// times.</summary>
    public void AddHost(SampleLabels labels)
    {
        var devices = _mounts.Select(mount => mount.Device).OfType<BlockDevice>();
        foreach (var device in devices.DistinctBy(device => device.Name)) Add(labels, device);
    }

    /// <summary>Writes the size of a container's writable layer, for the file system that holds it. Writes nothing if
    /// that file system has no block device, as with ZFS.</summary>
    /// <param name="folder">The engine's data folder, which holds all containers.</param>
    public void AddLayer(SampleLabels labels, string folder, long bytes)
    {
        // The folder is on the mount with the longest matching mount point. If several mounts have the same mount
        // point, the last one hides the others.
        var holders = _mounts.Where(mount => Contains(mount.Point, folder)).OrderBy(mount => mount.Point.Length);
        var device = holders.LastOrDefault()?.Device;
        if (device is null) return;
        page.Add(Used, bytes, labels.With(("device", device.Name)));
        if (ReadCapacity(device) is { } capacity) page.Add(Limit, capacity.Bytes, labels.With(("device", device.Name)));
    }

    /// <param name="line">Such as <c>27 1 8:1 / /data rw,relatime shared:1 - ext4 /dev/sda1 rw</c>.</param>
    private static MountedDevice ParseMount(ReadOnlySpan<byte> line, BlockDevices devices)
    {
        var fields = new KernelFields(line);
        fields.Skip(2);
        var numbers = Encoding.ASCII.GetString(fields.Next());
        fields.Skip(1);
        var point = MountTable.Unescape(Encoding.UTF8.GetString(fields.Next()));

        var afterSeparator = new KernelFields(line[Math.Max(line.IndexOf(" - "u8), 0)..]);
        afterSeparator.Skip(2);
        var source = Encoding.UTF8.GetString(afterSeparator.Next());
        if (!source.StartsWith("/dev/", StringComparison.Ordinal)) return new MountedDevice(null, point);

        // Find the device by its major and minor numbers, or else by the mount source. Btrfs mounts have virtual
        // numbers.
        return new MountedDevice(devices.Find(numbers) ?? devices.FindByName(source), point);
    }

    private static bool Contains(string point, string folder) =>
        (folder + "/").StartsWith(point.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>Reads the size and free space of a device's file system, through the first of its mount points that can
    /// be opened. Returns null on failure.</summary>
    private FileSystemCapacity? ReadCapacity(BlockDevice device)
    {
        string? denied = null;
        foreach (var (_, point) in _mounts.Where(mount => mount.Device?.Name == device.Name))
        {
            if (KernelFolder.TryOpen(host.Root + point, out var folder))
            {
                using (folder) return folder.TryReadCapacity(out var capacity) ? capacity : null;
            }

            if (AccessErrors.WasDenied) denied ??= point;
        }

        DeniedPath ??= denied;
        return null;
    }

    private void Add(SampleLabels labels, BlockDevice device)
    {
        var name = ("device", device.Name);
        if (kinds.HasFlag(Kinds.DiskUse) && ReadCapacity(device) is { } capacity)
        {
            page.Add(Limit, capacity.Bytes, labels.With(name));
            page.Add(Used, capacity.Bytes - capacity.FreeBytes, labels.With(name));
            page.Add(Files, capacity.Files, labels.With(name));
            page.Add(FreeFiles, capacity.FreeFiles, labels.With(name));
        }

        if (!kinds.HasFlag(Kinds.DiskTraffic)) return;
        page.Add(ContainerFamilies.Reads, device.Reads, labels.With(name));
        page.Add(ContainerFamilies.ReadBytes, device.ReadSectors * SectorBytes, labels.With(name));
        page.Add(ReadSectors, device.ReadSectors, labels.With(name));
        page.Add(MergedReads, device.MergedReads, labels.With(name));
        page.Add(ReadSeconds, device.ReadMilliseconds / Thousand, labels.With(name));
        page.Add(ContainerFamilies.Writes, device.Writes, labels.With(name));
        page.Add(ContainerFamilies.WrittenBytes, device.WrittenSectors * SectorBytes, labels.With(name));
        page.Add(WrittenSectors, device.WrittenSectors, labels.With(name));
        page.Add(MergedWrites, device.MergedWrites, labels.With(name));
        page.Add(WriteSeconds, device.WriteMilliseconds / Thousand, labels.With(name));
        page.Add(Running, device.Running, labels.With(name));
        page.Add(BusySeconds, device.BusyMilliseconds / Thousand, labels.With(name));
        page.Add(WeightedSeconds, device.WeightedMilliseconds / Thousand, labels.With(name));
    }

    /// <param name="Device">Null if the file system is not on a block device that the host lists.</param>
    private sealed record MountedDevice(BlockDevice? Device, string Point);
}
