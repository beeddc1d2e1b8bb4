using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How Btrfs file systems use their devices, from <c>/sys/fs/btrfs</c>.</summary>
internal sealed class BtrfsCollector(HostPaths host) : ICollector
{
    private const double Sector = 512;
    private const double Millisecond = 0.001;

    private static readonly string[] Groups = ["data", "metadata", "system"];

    private static readonly Family Info = Family.Gauge("node_btrfs_info", "Filesystem information");

    private static readonly FileValue[] OfFileSystem =
    [
        new("allocation/global_rsv_size", Family.Gauge(
            "node_btrfs_global_rsv_size_bytes", "Size of global reserve.")),
    ];

    private static readonly FileValue[] OfDevice =
    [
        new("size", Family.Gauge(
            "node_btrfs_device_size_bytes", "Size of a device that is part of the filesystem."), Sector),
    ];

    private static readonly FileValue[] OfGroup =
    [
        new("bytes_reserved", Family.Gauge(
            "node_btrfs_reserved_bytes", "Amount of space reserved for a data type")),
    ];

    private static readonly FileValue[] OfLayout =
    [
        new("used_bytes", Family.Gauge("node_btrfs_used_bytes", "Amount of used space by a layout/data type")),
        new("total_bytes", Family.Gauge(
            "node_btrfs_size_bytes", "Amount of space allocated for a layout/data type")),
    ];

    private static readonly Family Ratio = Family.Gauge(
        "node_btrfs_allocation_ratio", "Data allocation ratio for a layout/data type");

    private static readonly NamedFamilies Commits = new(line => line switch
    {
        "commits" => Family.Counter("node_btrfs_commits_total", "The total number of commits that have occurred."),
        "last_commit_ms" => Family.Gauge(
            "node_btrfs_last_commit_seconds", "Duration of the most recent commit, in seconds."),
        "max_commit_ms" => Family.Gauge(
            "node_btrfs_max_commit_seconds", "Duration of the slowest commit, in seconds."),
        "total_commit_ms" => Family.Counter(
            "node_btrfs_commit_seconds_total", "Sum of the duration of all commits, in seconds."),
        _ => null,
    });

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var name in HostFiles.List($"{host.Sys}/fs/btrfs"))
        {
            // File systems are named by their UUID. The other entry is the "features" folder.
            if (!name.Contains('-', StringComparison.Ordinal)) continue;
            var folder = $"{host.Sys}/fs/btrfs/{name}";
            if (!files.TryReadText($"{folder}/metadata_uuid", out var uuid)) uuid = name;
            files.TryReadText($"{folder}/label", out var label);
            page.Add(Info, 1, ("uuid", uuid), ("label", label ?? ""));
            FileValue.AddAll(OfFileSystem, folder, files, page, ("uuid", uuid));
            AddCommits(folder, uuid, files, page);
            var devices = HostFiles.List($"{folder}/devices");
            foreach (var device in devices)
            {
                FileValue.AddAll(
                    OfDevice, $"{folder}/devices/{device}", files, page, ("uuid", uuid), ("device", device));
            }

            foreach (var group in Groups)
                AddGroup($"{folder}/allocation/{group}", uuid, group, devices.Count, files, page);
        }

        return true;
    }

    private static void AddCommits(string folder, string uuid, HostFiles files, FamilyPage page)
    {
        // This file exists since Linux 6.0.
        if (!files.TryReadLines($"{folder}/commit_stats", out var lines)) return;
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            if (Commits.Of(name) is { } family)
                page.Add(family, line.TakeNumber() * (name.EndsWith("_ms"u8) ? Millisecond : 1), ("uuid", uuid));
        }
    }

    private static void AddGroup(
        string folder, string uuid, string group, int devices, HostFiles files, FamilyPage page)
    {
        FileValue.AddAll(OfGroup, folder, files, page, ("uuid", uuid), ("block_group_type", group));
        foreach (var layout in HostFiles.List(folder))
        {
            if (!Directory.Exists($"{folder}/{layout}")) continue;
            ReadOnlySpan<(string, string)> labels = [("uuid", uuid), ("block_group_type", group), ("mode", layout)];
            FileValue.AddAll(OfLayout, $"{folder}/{layout}", files, page, labels);
            page.Add(Ratio, RatioOf(layout, devices), labels);
        }
    }

    /// <summary>Returns how many bytes of disk space a RAID layout uses to store one byte of data, or 0 for an unknown
    /// layout.</summary>
    private static double RatioOf(string layout, double devices) => layout switch
    {
        "single" or "raid0" => 1,
        "dup" or "raid1" or "raid10" => 2,
        "raid1c3" => 3,
        "raid1c4" => 4,
        "raid5" => devices / (devices - 1),
        "raid6" => devices / (devices - 2),
        _ => 0,
    };
}
