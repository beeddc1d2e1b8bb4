using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary><c>arp</c> sets up the collector of ARP entries.</summary>
public sealed record ArpOptions : IValidated
{
    /// <summary>Regular expression for the network devices to exclude.</summary>
    [Argument("device_exclude")]
    public string DeviceExclude { get; init; } = "";

    /// <summary>Regular expression for the network devices to expose. Defaults to all.</summary>
    [Argument("device_include")]
    public string DeviceInclude { get; init; } = "";

    /// <summary>Has no effect: Weir always reads <c>/proc/net/arp</c>, which gives the same counts as
    /// netlink.</summary>
    [Argument("netlink")]
    public bool Netlink { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.CheckPair(
        problems, ("device_include", DeviceInclude), ("device_exclude", DeviceExclude));
}

/// <summary><c>bcache</c> sets up the collector of block caches.</summary>
public sealed record BcacheOptions
{
    /// <summary>Adds the percentages of unused and metadata buckets. The kernel has to count them for each
    /// scrape.</summary>
    [Argument("priority_stats")]
    public bool PriorityStats { get; init; }
}

/// <summary><c>cpu</c> sets up the collector of CPU times.</summary>
public sealed record CpuOptions : IValidated
{
    /// <summary>Adds <c>node_cpu_guest_seconds_total</c>.</summary>
    [Argument("guest")]
    public bool Guest { get; init; }

    /// <summary>Adds <c>node_cpu_info</c>.</summary>
    [Argument("info")]
    public bool Info { get; init; }

    /// <summary>Adds <c>node_cpu_info</c>, and <c>node_cpu_bug_info</c> for the bugs that match this regular
    /// expression.</summary>
    [Argument("bugs_include")]
    public string BugsInclude { get; init; } = "";

    /// <summary>Adds <c>node_cpu_info</c>, and <c>node_cpu_flag_info</c> for the flags that match this regular
    /// expression.</summary>
    [Argument("flags_include")]
    public string FlagsInclude { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        NameFilter.Check(problems, "bugs_include", BugsInclude);
        NameFilter.Check(problems, "flags_include", FlagsInclude);
    }
}

/// <summary><c>disk</c> sets up the collector <c>diskstats</c>.</summary>
public sealed record DiskOptions : IValidated
{
    /// <summary>Disks to exclude.</summary>
    [Argument("device_exclude")]
    public string DeviceExclude { get; init; } = @"^(ram|loop|fd|(h|s|v|xv)d[a-z]|nvme\d+n\d+p)\d+$";

    /// <summary>Regular expression for the disks to expose. When it is set, <c>device_exclude</c> has no
    /// effect.</summary>
    [Argument("device_include")]
    public string DeviceInclude { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        NameFilter.Check(problems, "device_include", DeviceInclude);
        NameFilter.Check(problems, "device_exclude", DeviceExclude);
    }
}

/// <summary>Has no effect: this collector is not supported.</summary>
public sealed record EthtoolOptions : IValidated
{
    /// <summary>Has no effect.</summary>
    [Argument("device_exclude")]
    public string DeviceExclude { get; init; } = "";

    /// <summary>Has no effect.</summary>
    [Argument("device_include")]
    public string DeviceInclude { get; init; } = "";

    /// <summary>Has no effect.</summary>
    [Argument("metrics_include")]
    public string MetricsInclude { get; init; } = ".*";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        NameFilter.CheckPair(problems, ("device_include", DeviceInclude), ("device_exclude", DeviceExclude));
        NameFilter.Check(problems, "metrics_include", MetricsInclude);
    }
}

/// <summary><c>filesystem</c> sets up the collector of file systems.</summary>
public sealed record FilesystemOptions : IValidated
{
    /// <summary>Types of file systems to exclude.</summary>
    [Argument("fs_types_exclude")]
    public string FsTypesExclude { get; init; } =
        "^(autofs|binfmt_misc|bpf|cgroup2?|configfs|debugfs|devpts|devtmpfs|fusectl|hugetlbfs|iso9660|mqueue|nsfs|"
        + "overlay|proc|procfs|pstore|rpc_pipefs|securityfs|selinuxfs|squashfs|sysfs|tracefs)$";

    /// <summary>Mount points to exclude.</summary>
    [Argument("mount_points_exclude")]
    public string MountPointsExclude { get; init; } =
        "^/(dev|proc|run/credentials/.+|sys|var/lib/docker/.+)($|/)";

    /// <summary>Timeout for querying a mount. The statistics of a mount that times out are omitted.</summary>
    [Argument("mount_timeout")]
    [Range(Min = "1ms"), Clamped]
    [Wait]
    public TimeSpan MountTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        NameFilter.Check(problems, "fs_types_exclude", FsTypesExclude);
        NameFilter.Check(problems, "mount_points_exclude", MountPointsExclude);
    }
}

/// <summary><c>hwmon</c> sets up the collector of sensors.</summary>
public sealed record HwmonOptions : IValidated
{
    /// <summary>Regular expression for the chips to expose. Defaults to all.</summary>
    [Argument("chip_include")]
    public string ChipInclude { get; init; } = "";

    /// <summary>Regular expression for the chips to exclude.</summary>
    [Argument("chip_exclude")]
    public string ChipExclude { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.CheckPair(
        problems, ("chip_include", ChipInclude), ("chip_exclude", ChipExclude));
}

/// <summary><c>ipvs</c> sets up the collector of virtual servers.</summary>
public sealed record IpvsOptions : IValidated
{
    internal static readonly string[] Labels =
        ["local_address", "local_port", "remote_address", "remote_port", "proto", "local_mark"];

    /// <summary>Labels of a backend. Backends with equal labels are added up. Defaults to all labels.</summary>
    [Argument("backend_labels")]
    public IReadOnlyList<string> BackendLabels { get; init; } = Labels;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var label in BackendLabels)
        {
            if (!Labels.Contains(label))
                problems.Add("backend_labels", $"\"{label}\" is not one of {string.Join(", ", Labels)}");
        }
    }
}

/// <summary><c>netclass</c> sets up the collector of properties of network devices.</summary>
public sealed record NetclassOptions : IValidated
{
    /// <summary>Omits the speed of devices whose speed is unknown. Otherwise it is reported as negative.</summary>
    [Argument("ignore_invalid_speed_device")]
    public bool IgnoreInvalidSpeedDevice { get; init; }

    /// <summary>Network devices to exclude.</summary>
    [Argument("ignored_devices")]
    public string IgnoredDevices { get; init; } = "^$";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.Check(problems, "ignored_devices", IgnoredDevices);
}

/// <summary><c>netdev</c> sets up the collector of network traffic.</summary>
public sealed record NetdevOptions : IValidated
{
    /// <summary>Adds <c>node_network_address_info</c>.</summary>
    [Argument("address_info")]
    public bool AddressInfo { get; init; }

    /// <summary>Regular expression for the network devices to exclude.</summary>
    [Argument("device_exclude")]
    public string DeviceExclude { get; init; } = "";

    /// <summary>Regular expression for the network devices to expose. Defaults to all.</summary>
    [Argument("device_include")]
    public string DeviceInclude { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.CheckPair(
        problems, ("device_include", DeviceInclude), ("device_exclude", DeviceExclude));
}

/// <summary><c>netstat</c> sets up the collector of protocol statistics.</summary>
public sealed record NetstatOptions : IValidated
{
    /// <summary>Fields to expose, such as <c>Tcp_InSegs</c>.</summary>
    [Argument("fields")]
    public string Fields { get; init; } =
        "^(.*_(InErrors|InErrs)|Ip_Forwarding|Ip(6|Ext)_(InOctets|OutOctets)|Icmp6?_(InMsgs|OutMsgs)|"
        + "TcpExt_(Listen.*|Syncookies.*|TCPSynRetrans|TCPTimeouts)|"
        + "Tcp_(ActiveOpens|InSegs|OutSegs|OutRsts|PassiveOpens|RetransSegs|CurrEstab)|"
        + "Udp6?_(InDatagrams|OutDatagrams|NoPorts|RcvbufErrors|SndbufErrors))$";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.Check(problems, "fields", Fields);
}

/// <summary><c>powersupply</c> sets up the collector of batteries and power supplies.</summary>
public sealed record PowersupplyOptions : IValidated
{
    /// <summary>Power supplies to exclude.</summary>
    [Argument("ignored_supplies")]
    public string IgnoredSupplies { get; init; } = "^$";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.Check(problems, "ignored_supplies", IgnoredSupplies);
}

/// <summary><c>sysctl</c> sets up the collector of kernel settings.</summary>
public sealed record SysctlOptions
{
    /// <summary>Settings to expose as numbers, such as <c>vm.swappiness</c>. For a setting with several numbers, write
    /// a name for each: <c>kernel.random.x:first,second</c>.</summary>
    [Argument("include")]
    public IReadOnlyList<string> Include { get; init; } = [];

    /// <summary>Settings to expose as text, in a label.</summary>
    [Argument("include_info")]
    public IReadOnlyList<string> IncludeInfo { get; init; } = [];
}

/// <summary><c>systemd</c> sets up the collector of systemd units.</summary>
public sealed record SystemdOptions : IValidated
{
    /// <summary>Adds the number of restarts of each service.</summary>
    [Argument("enable_restarts")]
    public bool EnableRestarts { get; init; }

    /// <summary>Adds the start time of each unit.</summary>
    [Argument("start_time")]
    public bool StartTime { get; init; }

    /// <summary>Adds the number of tasks of each unit.</summary>
    [Argument("task_metrics")]
    public bool TaskMetrics { get; init; }

    /// <summary>Regular expression for the units to exclude. It has to match the whole unit name.</summary>
    [Argument("unit_exclude")]
    public string UnitExclude { get; init; } = @".+\.(automount|device|mount|scope|slice)";

    /// <summary>Regular expression for the units to expose. It has to match the whole unit name.</summary>
    [Argument("unit_include")]
    public string UnitInclude { get; init; } = ".+";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        NameFilter.Check(problems, "unit_exclude", UnitExclude);
        NameFilter.Check(problems, "unit_include", UnitInclude);
    }
}

/// <summary><c>tapestats</c> sets up the collector of tape drives.</summary>
public sealed record TapestatsOptions : IValidated
{
    /// <summary>Drives to exclude.</summary>
    [Argument("ignored_devices")]
    public string IgnoredDevices { get; init; } = "^$";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.Check(problems, "ignored_devices", IgnoredDevices);
}

/// <summary><c>textfile</c> sets up the collector that adds metrics from files.</summary>
public sealed record TextfileOptions : IValidated
{
    /// <summary>Directory from which <c>*.prom</c> files are read. A glob can match several directories.</summary>
    [Argument("directory")]
    public string Directory { get; init; } = "";

    internal string Pattern => $"{Directory.TrimEnd('/')}/*.prom";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        try
        {
            if (Directory.Length > 0) GlobPattern.Parse(Pattern);
        }
        catch (GlobException malformed)
        {
            problems.Add("directory", malformed.Message);
        }
    }
}

/// <summary><c>vmstat</c> sets up the collector of virtual memory statistics.</summary>
public sealed record VmstatOptions : IValidated
{
    /// <summary>Fields to expose.</summary>
    [Argument("fields")]
    public string Fields { get; init; } = "^(oom_kill|pgpg|pswp|pg.*fault).*";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => NameFilter.Check(problems, "fields", Fields);
}
