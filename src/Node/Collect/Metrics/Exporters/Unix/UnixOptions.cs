using Weir.Node.Collect.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary><c>prometheus.exporter.unix</c> exposes metrics of the host with the names that node_exporter uses.
/// Patterns in its blocks are regular expressions that can match any part of a name, except in <c>systemd</c>, where
/// they have to match the whole name.</summary>
[Component("prometheus.exporter.unix", Exports = typeof(DiscoveredTargets))]
public sealed record UnixOptions : IValidated
{
    /// <summary>Adds metrics of the Weir process, <c>process_…</c>.</summary>
    [Argument("include_exporter_metrics")]
    public bool IncludeExporterMetrics { get; init; }

    /// <summary>Path of the host's <c>/proc</c>. In a container it is mounted elsewhere.</summary>
    [Argument("procfs_path")]
    public string ProcfsPath { get; init; } = "/proc";

    /// <summary>Path of the host's <c>/sys</c>.</summary>
    [Argument("sysfs_path")]
    public string SysfsPath { get; init; } = "/sys";

    /// <summary>Path where the host's root is mounted. It is removed from the mount points in the metrics.</summary>
    [Argument("rootfs_path")]
    public string RootfsPath { get; init; } = "/";

    /// <summary>Path of udev's data about disks.</summary>
    [Argument("udev_data_path")]
    public string UdevDataPath { get; init; } = "/run/udev/data";

    /// <summary>Collectors to run in addition to the default ones.</summary>
    [Argument("enable_collectors")]
    public IReadOnlyList<string> EnableCollectors { get; init; } = [];

    /// <summary>Collectors not to run.</summary>
    [Argument("disable_collectors")]
    public IReadOnlyList<string> DisableCollectors { get; init; } = [];

    /// <summary>Collectors to run instead of the default ones.</summary>
    [Argument("set_collectors")]
    public IReadOnlyList<string> SetCollectors { get; init; } = [];

    /// <summary>Collector of ARP entries.</summary>
    [Block("arp")]
    public ArpOptions Arp { get; init; } = new();

    /// <summary>Collector of block caches.</summary>
    [Block("bcache")]
    public BcacheOptions Bcache { get; init; } = new();

    /// <summary>Collector of CPU times.</summary>
    [Block("cpu")]
    public CpuOptions Cpu { get; init; } = new();

    /// <summary>Collector of disks.</summary>
    [Block("disk")]
    public DiskOptions Disk { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("ethtool")]
    public EthtoolOptions Ethtool { get; init; } = new();

    /// <summary>Collector of file systems.</summary>
    [Block("filesystem")]
    public FilesystemOptions Filesystem { get; init; } = new();

    /// <summary>Collector of sensors.</summary>
    [Block("hwmon")]
    public HwmonOptions Hwmon { get; init; } = new();

    /// <summary>Collector of virtual servers.</summary>
    [Block("ipvs")]
    public IpvsOptions Ipvs { get; init; } = new();

    /// <summary>Collector of properties of network devices.</summary>
    [Block("netclass")]
    public NetclassOptions Netclass { get; init; } = new();

    /// <summary>Collector of network traffic.</summary>
    [Block("netdev")]
    public NetdevOptions Netdev { get; init; } = new();

    /// <summary>Collector of protocol statistics.</summary>
    [Block("netstat")]
    public NetstatOptions Netstat { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("ntp")]
    public NtpOptions Ntp { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("perf")]
    public PerfOptions Perf { get; init; } = new();

    /// <summary>Collector of batteries and power supplies.</summary>
    [Block("powersupply")]
    public PowersupplyOptions Powersupply { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("runit")]
    public RunitOptions Runit { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("supervisord")]
    public SupervisordOptions Supervisord { get; init; } = new();

    /// <summary>Collector of kernel settings.</summary>
    [Block("sysctl")]
    public SysctlOptions Sysctl { get; init; } = new();

    /// <summary>Collector of systemd units.</summary>
    [Block("systemd")]
    public SystemdOptions Systemd { get; init; } = new();

    /// <summary>Collector of tape drives.</summary>
    [Block("tapestats")]
    public TapestatsOptions Tapestats { get; init; } = new();

    /// <summary>Collector that adds metrics from files.</summary>
    [Block("textfile")]
    public TextfileOptions Textfile { get; init; } = new();

    /// <summary>Collector of virtual memory statistics.</summary>
    [Block("vmstat")]
    public VmstatOptions Vmstat { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        CheckPath("procfs_path", ProcfsPath);
        CheckPath("sysfs_path", SysfsPath);
        CheckPath("rootfs_path", RootfsPath);

        void CheckPath(string name, string path)
        {
            if (!path.StartsWith('/')) problems.Warn(name, $"\"{path}\" is not an absolute path");
        }
    }
}
