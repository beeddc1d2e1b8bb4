namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>What the kernel says of one cgroup, the same for both versions of cgroups. What a version does not know is
/// 0.</summary>
internal sealed class CgroupUsage
{
    /// <summary>CPU time in seconds.</summary>
    public double CpuTotal { get; set; }

    public double CpuUser { get; set; }

    public double CpuSystem { get; set; }

    /// <summary>By CPU; empty where the kernel does not tell them apart.</summary>
    public List<double> CpuEach { get; } = [];

    /// <summary>Periods in which a quota of CPU time was watched.</summary>
    public long Periods { get; set; }

    public long ThrottledPeriods { get; set; }

    public double ThrottledSeconds { get; set; }

    public long BurstPeriods { get; set; }

    public double BurstSeconds { get; set; }

    /// <summary>Bytes, files in the page cache included.</summary>
    public long Memory { get; set; }

    public long MemoryMax { get; set; }

    /// <summary>Files in the page cache.</summary>
    public long Cache { get; set; }

    /// <summary>Memory of processes that is no file.</summary>
    public long Anonymous { get; set; }

    public long Mapped { get; set; }

    public long Swap { get; set; }

    public long Kernel { get; set; }

    public long ActiveFiles { get; set; }

    /// <summary>What the kernel gives back first.</summary>
    public long InactiveFiles { get; set; }

    public long DirtyFiles { get; set; }

    public long FilesInWriteback { get; set; }

    /// <summary>How often memory reached its limit.</summary>
    public long LimitHits { get; set; }

    /// <summary>How often processes were slowed down for memory.</summary>
    public long HighEvents { get; set; }

    public long Faults { get; set; }

    public long MajorFaults { get; set; }

    public long ScannedPages { get; set; }

    public long StolenPages { get; set; }

    public long FileRefaults { get; set; }

    public long AnonymousRefaults { get; set; }

    /// <summary>Processes that were killed for memory.</summary>
    public long OutOfMemoryKills { get; set; }

    /// <summary>Threads, and how many there may be; 0 for no limit.</summary>
    public long Threads { get; set; }

    public long ThreadsMax { get; set; }

    /// <summary>Traffic with block devices.</summary>
    public List<DeviceTraffic> Devices { get; } = [];

    /// <summary>Seconds in which some, or all, tasks waited; null where the kernel does not count them.</summary>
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

/// <param name="Waiting">Seconds in which at least one task waited.</param>
/// <param name="Stalled">Seconds in which all did.</param>
internal sealed record Pressure(double Waiting, double Stalled);

/// <summary>What a cgroup may use; 0 for no limit.</summary>
internal sealed record CgroupLimits
{
    /// <summary>Microseconds.</summary>
    public long CpuPeriod { get; init; }

    /// <summary>Microseconds of CPU time in a period.</summary>
    public long CpuQuota { get; init; }

    /// <summary>Its weight among others; 1024 is the default.</summary>
    public long CpuShares { get; init; }

    public long Memory { get; init; }

    public long MemoryAndSwap { get; init; }

    /// <summary>What it keeps when memory is short.</summary>
    public long MemoryReserved { get; init; }
}
