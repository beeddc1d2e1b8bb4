namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>What can be switched on and off.</summary>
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

/// <summary>The kinds as the configuration names them.</summary>
internal static class ContainerMetricKindNames
{
    /// <summary>What is off unless it is asked for.</summary>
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
        // Alloy has these too; Weir writes no metric of them.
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

    /// <summary>Whether there are metrics of a known kind.</summary>
    public static bool IsWritten(string name) => Known[name] != ContainerMetricKinds.None;

    /// <param name="enabled">Only these; empty for all but those that are off.</param>
    /// <param name="disabled">Replaces what is off by default; null for that.</param>
    public static ContainerMetricKinds Choose(IReadOnlyList<string> enabled, IReadOnlyList<string>? disabled)
    {
        if (enabled.Count > 0) return Join(enabled);
        return Join(Known.Keys) & ~(disabled is null ? OffByDefault : Join(disabled));
    }

    private static ContainerMetricKinds Join(IEnumerable<string> names) =>
        names.Aggregate(ContainerMetricKinds.None, (kinds, name) => kinds | Known[name]);
}
