namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The resource usage of one cgroup, for both cgroup versions. Values that a version does not provide are
/// 0.</summary>
internal sealed class CgroupUsage
{
    /// <summary>CPU time in seconds.</summary>
    public double CpuTotal { get; set; }

    public double CpuUser { get; set; }

    public double CpuSystem { get; set; }

    /// <summary>CPU seconds for each CPU. Empty if the kernel has no per-CPU values.</summary>
    public List<double> CpuEach { get; } = [];

    /// <summary>The number of elapsed enforcement periods of the CPU quota.</summary>
    public long Periods { get; set; }

    public long ThrottledPeriods { get; set; }

    public double ThrottledSeconds { get; set; }

    public long BurstPeriods { get; set; }

    public double BurstSeconds { get; set; }

    /// <summary>Memory usage in bytes, including the page cache.</summary>
    public long Memory { get; set; }

    public long MemoryMax { get; set; }

    /// <summary>Bytes in the page cache.</summary>
    public long Cache { get; set; }

    /// <summary>Bytes of anonymous memory, which is not backed by a file.</summary>
    public long Anonymous { get; set; }

    public long Mapped { get; set; }

    public long Swap { get; set; }

    public long Kernel { get; set; }

    public long ActiveFiles { get; set; }

    /// <summary>Bytes of inactive page cache, which the kernel reclaims first.</summary>
    public long InactiveFiles { get; set; }

    public long DirtyFiles { get; set; }

    public long FilesInWriteback { get; set; }

    /// <summary>How often memory reached its limit.</summary>
    public long LimitHits { get; set; }

    /// <summary>How often processes were throttled for exceeding <c>memory.high</c>.</summary>
    public long HighEvents { get; set; }

    public long Faults { get; set; }

    public long MajorFaults { get; set; }

    public long ScannedPages { get; set; }

    public long StolenPages { get; set; }

    public long FileRefaults { get; set; }

    public long AnonymousRefaults { get; set; }

    /// <summary>The number of processes that the OOM killer has killed.</summary>
    public long OutOfMemoryKills { get; set; }

    /// <summary>The current number of threads. <see cref="ThreadsMax"/> is their limit, or 0 for none.</summary>
    public long Threads { get; set; }

    public long ThreadsMax { get; set; }

    /// <summary>The I/O counters for each block device.</summary>
    public List<DeviceTraffic> Devices { get; } = [];

    /// <summary>Pressure stall information (PSI) for the CPU. Null if the kernel does not provide it.</summary>
    public Pressure? CpuPressure { get; set; }

    public Pressure? MemoryPressure { get; set; }

    public Pressure? DevicePressure { get; set; }

    public CgroupLimits Limits { get; set; } = new();
}

/// <param name="Device">Major and minor number as the kernel writes them, <c>8:0</c>.</param>
internal sealed record DeviceTraffic(string Device)
{
    public long ReadBytes { get; set; }

    public long WrittenBytes { get; set; }

    public long Reads { get; set; }

    public long Writes { get; set; }
}

/// <summary>A cgroup's pressure stall information (PSI) for one resource, such as the CPU.</summary>
/// <param name="Waiting">Total seconds in which at least one task waited for the resource.</param>
/// <param name="Stalled">Total seconds in which all tasks that were not idle waited for the resource.</param>
internal sealed record Pressure(double Waiting, double Stalled);

/// <summary>The resource limits of a cgroup. 0 means no limit.</summary>
internal sealed record CgroupLimits
{
    /// <summary>The period of the CPU quota, in microseconds.</summary>
    public long CpuPeriod { get; init; }

    /// <summary>The CPU time that the cgroup may use in each <see cref="CpuPeriod"/>, in microseconds.</summary>
    public long CpuQuota { get; init; }

    /// <summary>The cgroup's relative CPU weight. The default is 1024.</summary>
    public long CpuShares { get; init; }

    public long Memory { get; init; }

    public long MemoryAndSwap { get; init; }

    /// <summary>The bytes of memory that the cgroup keeps under memory pressure.</summary>
    public long MemoryReserved { get; init; }
}
