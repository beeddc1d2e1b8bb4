using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Cgroups of version 2: one tree for all controllers.</summary>
internal sealed class CgroupsV2(string mounted) : Cgroups
{
    /// <inheritdoc/>
    public override IReadOnlyCollection<string> List()
    {
        var paths = new SortedSet<string>(StringComparer.Ordinal) { Root };
        AddPaths(mounted, paths);
        return paths;
    }

    /// <inheritdoc/>
    public override CgroupUsage? Read(string path, ContainerMetricKinds kinds)
    {
        if (!KernelFolder.TryOpen(FolderOf(path), out var folder)) return null;
        using (folder)
        {
            var usage = new CgroupUsage();
            ReadCpu(folder, usage);
            ReadMemory(folder, usage);
            if (kinds.HasFlag(ContainerMetricKinds.DiskTraffic)) ReadDevices(ReadText(folder, "io.stat"u8), usage);
            usage.Threads = ReadNumber(folder, "pids.current"u8);
            usage.ThreadsMax = ReadNumber(folder, "pids.max"u8); // "max" reads as 0, meaning no limit
            if (!kinds.HasFlag(ContainerMetricKinds.Pressure)) return usage;
            usage.CpuPressure = ReadPressure(folder, "cpu.pressure"u8);
            usage.MemoryPressure = ReadPressure(folder, "memory.pressure"u8);
            usage.DevicePressure = ReadPressure(folder, "io.pressure"u8);
            return usage;
        }
    }

    /// <inheritdoc/>
    protected override string FolderOf(string path) => mounted + path;

    private void ReadCpu(KernelFolder folder, CgroupUsage usage)
    {
        var text = ReadText(folder, "cpu.stat"u8);
        usage.CpuTotal = Find(text, "usage_usec "u8) / Million;
        usage.CpuUser = Find(text, "user_usec "u8) / Million;
        usage.CpuSystem = Find(text, "system_usec "u8) / Million;
        usage.Periods = Find(text, "nr_periods "u8);
        usage.ThrottledPeriods = Find(text, "nr_throttled "u8);
        usage.ThrottledSeconds = Find(text, "throttled_usec "u8) / Million;
        usage.BurstPeriods = Find(text, "nr_bursts "u8);
        usage.BurstSeconds = Find(text, "burst_usec "u8) / Million;
        // The quota and the period, such as "50000 100000" or "max 100000".
        var limit = new KernelFields(ReadText(folder, "cpu.max"u8));
        var quota = limit.NextNumber();
        usage.Limits = usage.Limits with
        {
            CpuQuota = quota, CpuPeriod = limit.NextNumber(), CpuShares = ToShares(ReadNumber(folder, "cpu.weight"u8)),
        };
    }

    // Converts a cgroup v2 CPU weight (1 to 10000) back to v1 CPU shares (2 to 262144). This inverts the formula that
    // container engines use.
    private static long ToShares(long weight) => weight == 0 ? 0 : 2 + (weight - 1) * 262142 / 9999;

    private void ReadMemory(KernelFolder folder, CgroupUsage usage)
    {
        usage.Memory = ReadNumber(folder, "memory.current"u8);
        usage.MemoryMax = ReadNumber(folder, "memory.peak"u8);
        usage.Swap = ReadNumber(folder, "memory.swap.current"u8);
        usage.Limits = usage.Limits with
        {
            Memory = ReadLimit(folder, "memory.max"u8),
            MemoryAndSwap = ReadLimit(folder, "memory.swap.max"u8),
            MemoryReserved = ReadLimit(folder, "memory.low"u8),
        };
        var events = ReadText(folder, "memory.events"u8);
        usage.HighEvents = Find(events, "high "u8);
        usage.LimitHits = Find(events, "max "u8);
        usage.OutOfMemoryKills = Find(events, "oom_kill "u8);
        var text = ReadText(folder, "memory.stat"u8);
        usage.Cache = Find(text, "file "u8);
        usage.Anonymous = Find(text, "anon "u8);
        usage.Mapped = Find(text, "file_mapped "u8);
        usage.Kernel = Find(text, "kernel "u8);
        usage.ActiveFiles = Find(text, "active_file "u8);
        usage.InactiveFiles = Find(text, "inactive_file "u8);
        usage.DirtyFiles = Find(text, "file_dirty "u8);
        usage.FilesInWriteback = Find(text, "file_writeback "u8);
        usage.Faults = Find(text, "pgfault "u8);
        usage.MajorFaults = Find(text, "pgmajfault "u8);
        usage.ScannedPages = Find(text, "pgscan "u8);
        usage.StolenPages = Find(text, "pgsteal "u8);
        usage.FileRefaults = Find(text, "workingset_refault_file "u8);
        usage.AnonymousRefaults = Find(text, "workingset_refault_anon "u8);
    }

    // Parses one line for each device, such as "8:0 rbytes=4096 wbytes=0 rios=1 wios=0 dbytes=0 dios=0".
    private static void ReadDevices(ReadOnlySpan<byte> text, CgroupUsage usage)
    {
        DeviceTraffic? device = null;
        var fields = new KernelFields(text);
        for (var field = fields.Next(); !field.IsEmpty; field = fields.Next())
        {
            var equals = field.IndexOf((byte)'=');
            if (equals < 0 && field.Contains((byte)':'))
                usage.Devices.Add(device = new DeviceTraffic(Encoding.ASCII.GetString(field)));
            else if (device is null || !KernelFields.TryParse(field[(equals + 1)..], out var value)) continue;
            else if (field.StartsWith("rbytes="u8)) device.ReadBytes = value;
            else if (field.StartsWith("wbytes="u8)) device.WrittenBytes = value;
            else if (field.StartsWith("rios="u8)) device.Reads = value;
            else if (field.StartsWith("wios="u8)) device.Writes = value;
        }
    }

    // Parses "some avg10=0.00 avg60=0.00 avg300=0.00 total=12345" and a similar "full" line. Totals are microseconds.
    private Pressure? ReadPressure(KernelFolder folder, ReadOnlySpan<byte> file)
    {
        var text = ReadText(folder, file);
        if (text.IsEmpty) return null;
        var full = text.IndexOf("full "u8);
        var some = full < 0 ? text : text[..full];
        return new Pressure(TotalOf(some), full < 0 ? 0 : TotalOf(text[full..]));
    }

    private static double TotalOf(ReadOnlySpan<byte> line)
    {
        var at = line.IndexOf("total="u8);
        return at < 0 ? 0 : new KernelFields(line[(at + 6)..]).NextNumber() / Million;
    }
}
