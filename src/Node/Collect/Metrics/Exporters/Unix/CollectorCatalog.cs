namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>The collectors of <c>prometheus.exporter.unix</c>: which there are, and which run by default.</summary>
internal static class CollectorCatalog
{
    private static readonly Dictionary<string, Func<Parts, ICollector>> Defaults = new(StringComparer.Ordinal)
    {
        ["arp"] = parts => new ArpCollector(parts.Host, parts.Options.Arp),
        ["bcache"] = parts => new BcacheCollector(parts.Host, parts.Options.Bcache),
        ["bonding"] = parts => new BondingCollector(parts.Host),
        ["btrfs"] = parts => new BtrfsCollector(parts.Host),
        ["conntrack"] = parts => new ConntrackCollector(parts.Host),
        ["cpu"] = parts => new CpuCollector(parts.Host, parts.Options.Cpu),
        ["cpufreq"] = parts => new CpufreqCollector(parts.Host),
        ["diskstats"] = parts => new DiskstatsCollector(parts.Host, parts.Options.Disk),
        ["dmi"] = parts => new DmiCollector(parts.Host),
        ["edac"] = parts => new EdacCollector(parts.Host),
        ["entropy"] = parts => new EntropyCollector(parts.Host),
        ["fibrechannel"] = parts => new FibrechannelCollector(parts.Host),
        ["filefd"] = parts => new FilefdCollector(parts.Host),
        ["filesystem"] = parts => new FilesystemCollector(
            parts.Host, parts.Options.Filesystem, LinuxHost.ReadFileSystem, parts.Time),
        ["hwmon"] = parts => new HwmonCollector(parts.Host, parts.Options.Hwmon),
        ["infiniband"] = parts => new InfinibandCollector(parts.Host),
        ["ipvs"] = parts => new IpvsCollector(parts.Host, parts.Options.Ipvs),
        ["loadavg"] = parts => new LoadavgCollector(parts.Host),
        ["mdadm"] = parts => new MdadmCollector(parts.Host),
        ["meminfo"] = parts => new MeminfoCollector(parts.Host),
        ["netclass"] = parts => new NetclassCollector(parts.Host, parts.Options.Netclass),
        ["netdev"] = parts => new NetdevCollector(parts.Host, parts.Options.Netdev),
        ["netstat"] = parts => new NetstatCollector(parts.Host, parts.Options.Netstat),
        ["nfs"] = parts => new NfsCollector(parts.Host),
        ["nfsd"] = parts => new NfsdCollector(parts.Host),
        ["nvme"] = parts => new NvmeCollector(parts.Host),
        ["os"] = parts => new OsCollector(parts.Host),
        ["powersupplyclass"] = parts => new PowersupplyclassCollector(parts.Host, parts.Options.Powersupply),
        ["pressure"] = parts => new PressureCollector(parts.Host),
        ["rapl"] = parts => new RaplCollector(parts.Host),
        ["schedstat"] = parts => new SchedstatCollector(parts.Host),
        ["selinux"] = parts => new SelinuxCollector(parts.Host),
        ["sockstat"] = parts => new SockstatCollector(parts.Host),
        ["softnet"] = parts => new SoftnetCollector(parts.Host),
        ["stat"] = parts => new StatCollector(parts.Host),
        ["tapestats"] = parts => new TapestatsCollector(parts.Host, parts.Options.Tapestats),
        ["textfile"] = parts => new TextfileCollector(parts.Options.Textfile),
        ["thermal_zone"] = parts => new ThermalZoneCollector(parts.Host),
        ["time"] = parts => new TimeCollector(parts.Host, parts.Time),
        ["timex"] = _ => new TimexCollector(),
        ["udp_queues"] = parts => new UdpQueuesCollector(parts.Host),
        ["uname"] = _ => new UnameCollector(),
        ["vmstat"] = parts => new VmstatCollector(parts.Host, parts.Options.Vmstat),
        ["watchdog"] = parts => new WatchdogCollector(parts.Host),
        ["xfs"] = parts => new XfsCollector(parts.Host),
        ["zfs"] = parts => new ZfsCollector(parts.Host),
    };

    // These collectors run only if they are enabled explicitly.
    private static readonly Dictionary<string, Func<Parts, ICollector>> Others = new(StringComparer.Ordinal)
    {
        ["buddyinfo"] = parts => new BuddyinfoCollector(parts.Host),
        ["cgroups"] = parts => new CgroupsCollector(parts.Host),
        ["cpu_vulnerabilities"] = parts => new CpuVulnerabilitiesCollector(parts.Host),
        ["drbd"] = parts => new DrbdCollector(parts.Host),
        ["interrupts"] = parts => new InterruptsCollector(parts.Host),
        ["kernel_hung"] = parts => new KernelHungCollector(parts.Host),
        ["ksmd"] = parts => new KsmdCollector(parts.Host),
        ["lnstat"] = parts => new LnstatCollector(parts.Host),
        ["meminfo_numa"] = parts => new MeminfoNumaCollector(parts.Host),
        ["processes"] = parts => new ProcessesCollector(parts.Host),
        ["slabinfo"] = parts => new SlabinfoCollector(parts.Host),
        ["softirqs"] = parts => new SoftirqsCollector(parts.Host),
        ["swap"] = parts => new SwapCollector(parts.Host),
        ["sysctl"] = parts => new SysctlCollector(parts.Host, parts.Options.Sysctl),
        ["systemd"] = parts => new SystemdCollector(parts.Host, parts.Options.Systemd, parts.Time),
        ["tcpstat"] = parts => new TcpstatCollector(parts.Host),
        ["zoneinfo"] = parts => new ZoneinfoCollector(parts.Host),
    };

    /// <summary>Creates an exporter with the selected collectors. Those that Weir does not implement are
    /// skipped.</summary>
    public static UnixExporter Open(UnixOptions options, TimeProvider time)
    {
        var parts = new Parts(HostPaths.Of(options), options, time);
        var collectors = NamesOf(options).Where(IsBuilt)
            .Select(name => KeyValuePair.Create(name, (Defaults.GetValueOrDefault(name) ?? Others[name])(parts)))
            .ToList();
        return new UnixExporter(collectors, options.IncludeExporterMetrics, time);
    }

    /// <summary>Whether Weir implements a collector.</summary>
    public static bool IsBuilt(string name) => Defaults.ContainsKey(name) || Others.ContainsKey(name);

    /// <summary>Whether the configuration enables a collector explicitly, rather than by default.</summary>
    public static bool IsNamed(string name, UnixOptions options) => options.SetCollectors.Contains(name)
        || options.EnableCollectors.Contains(name) || (name == "textfile" && options.Textfile.Directory.Length > 0);

    /// <summary>The collectors that the options ask for, in alphabetical order.</summary>
    public static IEnumerable<string> NamesOf(UnixOptions options)
    {
        IEnumerable<string> names = options.SetCollectors.Count > 0 ? options.SetCollectors : Defaults.Keys;
        var wanted = new SortedSet<string>(names, StringComparer.Ordinal);
        // As in Alloy, enable_collectors overrides disable_collectors.
        wanted.ExceptWith(options.DisableCollectors);
        wanted.UnionWith(options.EnableCollectors);
        return wanted;
    }

    /// <summary>The inputs from which a collector is created.</summary>
    private sealed record Parts(HostPaths Host, UnixOptions Options, TimeProvider Time);
}
