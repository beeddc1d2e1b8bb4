using System.Text.Json.Nodes;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Collect.Metrics.Exporters.Processes;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Collect.Docker;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

/// <summary>The host, process and container exporters on the mount tables and cgroups of several kinds of host.
/// </summary>
public sealed class HostLayoutTests : IDisposable
{
    private const string Id = "1111111111222222222233333333334444444444555555555566666666667777";

    private const string Disks = """
           8       0 sda 1 2 3 4 5 6 7 8 9 10 11
           8       2 sda2 1 2 3 4 5 6 7 8 9 10 11
           8      16 sdb 1 2 3 4 5 6 7 8 9 10 11

        """;

    private static readonly Dictionary<string, Layout> Layouts = new()
    {
        ["ZFS"] = new("""
            25 1 0:24 / / rw,relatime shared:1 - zfs rpool/ROOT/pve-1 rw,xattr,posixacl
            40 25 0:38 / /var/lib/docker rw shared:20 - zfs rpool/docker rw,xattr
            41 40 0:52 / /var/lib/docker/zfs/graph/ab12 rw shared:30 - zfs rpool/docker/ab12 rw,xattr
            """, "rpool/ROOT/pve-1", LayerDevice: null),
        ["ZFS below ext4"] = new("""
            25 1 8:2 / / rw,relatime shared:1 - ext4 /dev/sda2 rw
            40 25 0:38 / /var/lib/docker rw shared:20 - zfs tank/docker rw,xattr
            """, "/dev/sda2", LayerDevice: null),
        ["btrfs"] = new("""
            25 1 0:27 /@ / rw,relatime shared:1 - btrfs /dev/sda2 rw,space_cache=v2,subvolid=256,subvol=/@
            31 25 0:27 /@var /var rw shared:5 - btrfs /dev/sda2 rw,space_cache=v2,subvolid=257,subvol=/@var
            42 31 0:27 /@var/lib/docker/btrfs /var/lib/docker/btrfs rw - btrfs /dev/sda2 rw,subvol=/@var
            """, "/dev/sda2", "/dev/sda2"),
        ["a disk for Docker"] = new("""
            25 1 8:2 / / rw,relatime shared:1 - ext4 /dev/sda2 rw
            40 25 8:16 / /var/lib/docker rw shared:20 - xfs /dev/sdb rw,prjquota
            """, "/dev/sda2", "/dev/sdb"),
        ["overlay"] = new("""
            25 1 0:22 / / rw,relatime shared:1 - overlay overlay rw,lowerdir=/ro,upperdir=/rw/up,workdir=/rw/work
            26 25 0:23 / /run rw,nosuid shared:2 - tmpfs tmpfs rw,mode=755
            """, RootDevice: null, LayerDevice: null) { IsVersion1 = true },
        ["Incus"] = new("""
            810 640 0:61 /rootfs / rw,relatime shared:300 master:280 - zfs tank/containers/web rw,xattr,posixacl
            811 810 0:70 / /dev rw,relatime shared:301 - tmpfs none rw,size=492k,mode=755,uid=1000000
            820 812 0:40 /proc/diskstats /proc/diskstats rw,nosuid shared:310 - fuse.lxcfs lxcfs rw,user_id=0
            821 811 0:5 /fuse /dev/fuse rw,nosuid shared:311 master:2 - devtmpfs udev rw,size=4000k
            830 810 8:2 /srv/share /mnt/my\040share rw shared:320 - ext4 /dev/sda2 rw
            """, "tank/containers/web", LayerDevice: null) { DiskStats = "" },
    };

    private readonly ProcTree _proc = new();

    public static TheoryData<string> Hosts => [.. Layouts.Keys];

    public void Dispose() => _proc.Dispose();

    [Theory, MemberData(nameof(Hosts))]
    public async Task Containers_have_their_metrics_and_a_layer_only_on_its_own_device(string host)
    {
        var layout = Write(host);
        await using var engine = await FakeEngine.StartAsync();
        var container = engine.Put(Id);
        container["SizeRw"] = 1234;
        container["Inspected"] = new JsonObject { ["Name"] = "/web", ["State"] = new JsonObject { ["Pid"] = 42 } };
        var faults = new List<Fault>();

        var page = await ReadWithLayerSizesAsync(engine, faults);

        var own = page.Where(line => line.Contains("name=\"web\"", StringComparison.Ordinal)).ToList();
        Assert.EndsWith(" 5000", Assert.Single(Select(own, "container_memory_usage_bytes")));
        string[] layers = layout.LayerDevice is null ? [] : [$"\"{layout.LayerDevice}\"}} 1234"];
        Assert.Equal(layers, Select(own, "container_fs_usage_bytes").Select(line => line.Split("device=")[1]));
        Assert.Empty(faults);
    }

    [Theory, MemberData(nameof(Hosts))]
    public async Task The_host_exporter_has_the_root_file_system_and_no_collector_fails(string host)
    {
        var layout = Write(host);
        var exporter = CollectorCatalog.Open(
            new UnixOptions
            {
                ProcfsPath = _proc.Folder, SysfsPath = $"{_proc.Root}/sys", RootfsPath = _proc.Root,
                SetCollectors = ["filesystem", "diskstats", "zfs", "btrfs", "xfs"],
            },
            TimeProvider.System);

        var page = Split(await Pages.ReadAsync(exporter));

        var roots = Select(page, "node_filesystem_size_bytes").Where(line => line.Contains("mountpoint=\"/\""));
        string[] expected = layout.RootDevice is null ? [] : [layout.RootDevice];
        Assert.Equal(expected, roots.Select(line => line.Split('"')[1]));
        Assert.Empty(exporter.Failures);
    }

    [Theory, MemberData(nameof(Hosts))]
    public async Task The_process_exporter_names_groups_by_their_cgroup(string host)
    {
        var layout = Write(host);
        var options = new ProcessExporterOptions
        {
            ProcPath = _proc.Folder, Matchers = [new() { Name = "{{index .Cgroups 0}}", Comm = ["web"] }],
        };
        var tracker = new ProcessTracker(options, TimeProvider.System);

        var page = await Pages.ReadAsync(new ProcessExporter(tracker, options));

        Assert.Contains($"namedprocess_namegroup_num_procs{{groupname=\"{layout.Cgroup}\"}} 1", Split(page));
    }

    [Fact]
    public async Task ZFS_datasets_whose_names_differ_after_a_space_are_different_series()
    {
        const string Head = "31 1 0x01 7 2160 5214787391 7985833\nname type data\n";
        _proc.Write("spl/kstat/zfs/arcstats", Head + "memory_available_bytes 3 -4096\n");
        _proc.Write("spl/kstat/zfs/tank/objset-0x36", Head + "dataset_name    7    tank/my films\nwrites 4 1\n");
        _proc.Write("spl/kstat/zfs/tank/objset-0x37", Head + "dataset_name    7    tank/my music\nwrites 4 2\n");
        var options = new UnixOptions { ProcfsPath = _proc.Folder, SetCollectors = ["zfs"] };

        var page = Split(await Pages.ReadAsync(CollectorCatalog.Open(options, TimeProvider.System)));

        Assert.Contains("node_zfs_zpool_dataset_writes{zpool=\"tank\",dataset=\"tank/my films\"} 1", page);
        Assert.Contains("node_zfs_zpool_dataset_writes{zpool=\"tank\",dataset=\"tank/my music\"} 2", page);
        Assert.Contains("node_zfs_arc_memory_available_bytes -4096", page);
    }

    /// <summary>Also checks that no series occurs twice, which would raise a fault in the scrape.</summary>
    private static List<string> Split(string page)
    {
        var samples = page.Split('\n').Where(line => line.Length > 0 && line[0] != '#').ToList();
        Assert.Distinct(samples.Select(line => line[..line.LastIndexOf(' ')]));
        return samples;
    }

    private static IEnumerable<string> Select(List<string> samples, string metric) =>
        samples.Where(line => line.StartsWith(metric + "{", StringComparison.Ordinal));

    private async Task<List<string>> ReadWithLayerSizesAsync(FakeEngine engine, List<Fault> faults)
    {
        var time = new ManualTime();
        var sizes = new LayerSizes(Connect, time);
        var folders = new HostFolders(_proc.Root, Path.Combine(_proc.Root, "cgroup"));
        var exporter = new ContainerExporter(
            new ContainerExporterOptions(), folders, Connect, sizes, TimeProvider.System, faults.AddRange);
        using var stop = new CancellationTokenSource();

        await Pages.ReadAsync(exporter); // asks for the sizes
        var running = sizes.RunAsync(stop.Token);
        await time.ArmedAsync(); // it has them
        var page = await Pages.ReadAsync(exporter);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Split(page);

        DockerEngine Connect() => DockerEngine.Connect(engine.Host, new HttpClientOptions(), TimeProvider.System);
    }

    private Layout Write(string host)
    {
        var layout = Layouts[host];
        _proc.Write("1/mountinfo", layout.Mounts + "\n");
        _proc.Write("diskstats", layout.DiskStats);
        _proc.Write("meminfo", "MemTotal: 4000 kB\nMemFree: 2000 kB\n");
        _proc.Run(42, "web", "web");
        Directory.CreateDirectory(Path.Combine(_proc.Root, "var/lib/docker"));
        Directory.CreateDirectory(Path.Combine(_proc.Root, "mnt/my share"));
        if (layout.IsVersion1)
        {
            _proc.Write("42/cgroup", $"4:memory:{layout.Cgroup}\n1:name=systemd:{layout.Cgroup}\n");
            _proc.Write($"../cgroup/memory{layout.Cgroup}/memory.usage_in_bytes", "5000\n");
            return layout;
        }

        // A guest gets only some controllers, so its cgroups have neither io.stat nor the files for pressure.
        _proc.Write("42/cgroup", $"0::{layout.Cgroup}\n");
        _proc.Write("../cgroup/cgroup.controllers", "memory pids\n");
        _proc.Write("../cgroup/.lxc/cgroup.procs", "");
        _proc.Write($"../cgroup{layout.Cgroup}/memory.current", "5000\n");
        return layout;
    }

    /// <param name="RootDevice">The label <c>device</c> of <c>/</c>; null if the host exporter leaves it out.</param>
    /// <param name="LayerDevice">The block device under Docker's folder, if there is one.</param>
    private sealed record Layout(string Mounts, string? RootDevice, string? LayerDevice)
    {
        public string DiskStats { get; init; } = Disks;

        public bool IsVersion1 { get; init; }

        public string Cgroup => IsVersion1 ? $"/docker/{Id}" : $"/system.slice/docker-{Id}.scope";
    }
}
