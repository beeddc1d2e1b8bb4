namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The kinds of container metrics that can be enabled and disabled.</summary>
[Flags]
internal enum ContainerMetricKinds
{
    None = 0,
    Cpu = 1,
    PerCpu = 1 << 1,
    Memory = 1 << 2,
    DiskUse = 1 << 3,
    DiskTraffic = 1 << 4,
    Network = 1 << 5,
    Connections = 1 << 6,
    Datagrams = 1 << 7,
    Processes = 1 << 8,
    OutOfMemory = 1 << 9,
    Pressure = 1 << 10,
}

/// <summary>Maps the names in the configuration to <see cref="ContainerMetricKinds"/>.</summary>
internal static class ContainerMetricKindNames
{
    /// <summary>The kinds that are disabled by default.</summary>
    private const ContainerMetricKinds OffByDefault =
        ContainerMetricKinds.Connections | ContainerMetricKinds.Datagrams | ContainerMetricKinds.Processes;

    private static readonly Dictionary<string, ContainerMetricKinds> Known = new(StringComparer.Ordinal)
    {
        ["cpu"] = ContainerMetricKinds.Cpu,
        ["percpu"] = ContainerMetricKinds.PerCpu,
        ["memory"] = ContainerMetricKinds.Memory,
        ["disk"] = ContainerMetricKinds.DiskUse,
        ["diskIO"] = ContainerMetricKinds.DiskTraffic,
        ["network"] = ContainerMetricKinds.Network,
        ["tcp"] = ContainerMetricKinds.Connections,
        ["udp"] = ContainerMetricKinds.Datagrams,
        ["process"] = ContainerMetricKinds.Processes,
        ["oom_event"] = ContainerMetricKinds.OutOfMemory,
        ["pressure"] = ContainerMetricKinds.Pressure,
        // Alloy accepts these too, but Weir has no metrics for them.
        ["advtcp"] = ContainerMetricKinds.None,
        ["app"] = ContainerMetricKinds.None,
        ["cpuLoad"] = ContainerMetricKinds.None,
        ["cpu_topology"] = ContainerMetricKinds.None,
        ["cpuset"] = ContainerMetricKinds.None,
        ["hugetlb"] = ContainerMetricKinds.None,
        ["memory_numa"] = ContainerMetricKinds.None,
        ["perf_event"] = ContainerMetricKinds.None,
        ["referenced_memory"] = ContainerMetricKinds.None,
        ["resctrl"] = ContainerMetricKinds.None,
        ["sched"] = ContainerMetricKinds.None,
    };

    public static IEnumerable<string> All => Known.Keys;

    public static bool IsKnown(string name) => Known.ContainsKey(name);

    /// <summary>Whether Weir has metrics for a known kind.</summary>
    public static bool IsWritten(string name) => Known[name] != ContainerMetricKinds.None;

    /// <param name="enabled">The only kinds to enable. If empty, all kinds are enabled except the disabled
    /// ones.</param>
    /// <param name="disabled">The kinds to disable, or null for the defaults.</param>
    public static ContainerMetricKinds Choose(IReadOnlyList<string> enabled, IReadOnlyList<string>? disabled)
    {
        if (enabled.Count > 0) return Join(enabled);
        return Join(Known.Keys) & ~(disabled is null ? OffByDefault : Join(disabled));
    }

    private static ContainerMetricKinds Join(IEnumerable<string> names) =>
        names.Aggregate(ContainerMetricKinds.None, (kinds, name) => kinds | Known[name]);
}
