using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Cgroups of version 1: a tree for each controller.</summary>
internal sealed class CgroupsV1(string mounted) : Cgroups
{
    /// <inheritdoc/>
    public override IReadOnlyCollection<string> List()
    {
        var paths = new SortedSet<string>(StringComparer.Ordinal) { Root };
        AddPaths(Path.Combine(mounted, "cpuacct"), paths);
        AddPaths(Path.Combine(mounted, "memory"), paths);
        return paths;
    }

    /// <inheritdoc/>
    public override CgroupUsage? Read(string path, ContainerMetricKinds kinds)
    {
        var usage = new CgroupUsage();
        var isThere = false;
        if (TryOpen("cpuacct", path, out var folder))
        {
            isThere = true;
            using (folder) ReadCpuTime(folder, usage, kinds);
        }

        if (TryOpen("cpu", path, out folder))
            using (folder) ReadCpuLimits(folder, usage);
        if (TryOpen("memory", path, out folder))
        {
            isThere = true;
            using (folder) ReadMemory(folder, usage);
        }

        if (kinds.HasFlag(ContainerMetricKinds.DiskTraffic) && TryOpen("blkio", path, out folder))
            using (folder) ReadDevices(folder, usage);
        if (kinds.HasFlag(ContainerMetricKinds.Processes) && TryOpen("pids", path, out folder))
        {
            using (folder)
            {
                usage.Threads = ReadNumber(folder, "pids.current"u8);
                usage.ThreadsMax = ReadNumber(folder, "pids.max"u8);
            }
        }

        return isThere ? usage : null;
    }

    /// <inheritdoc/>
    protected override string FolderOf(string path)
    {
        var folder = Path.Combine(mounted, "cpuacct") + path;
        return Directory.Exists(folder) ? folder : Path.Combine(mounted, "memory") + path;
    }

    private bool TryOpen(string controller, string path, out KernelFolder folder) =>
        KernelFolder.TryOpen($"{mounted}/{controller}{path}", out folder);

    private void ReadCpuTime(KernelFolder folder, CgroupUsage usage, ContainerMetricKinds kinds)
    {
        usage.CpuTotal = ReadNumber(folder, "cpuacct.usage"u8) / Billion;
        usage.CpuUser = ReadNumber(folder, "cpuacct.usage_user"u8) / Billion;
        usage.CpuSystem = ReadNumber(folder, "cpuacct.usage_sys"u8) / Billion;
        if (!kinds.HasFlag(ContainerMetricKinds.PerCpu)) return;
        var fields = new KernelFields(ReadText(folder, "cpuacct.usage_percpu"u8));
        while (KernelFields.TryParse(fields.Next(), out var nanoseconds)) usage.CpuEach.Add(nanoseconds / Billion);
    }

    private void ReadCpuLimits(KernelFolder folder, CgroupUsage usage)
    {
        usage.Limits = usage.Limits with
        {
            CpuPeriod = ReadNumber(folder, "cpu.cfs_period_us"u8),
            CpuQuota = Math.Max(ReadNumber(folder, "cpu.cfs_quota_us"u8), 0), // -1 means no quota
            CpuShares = ReadNumber(folder, "cpu.shares"u8),
        };
        var text = ReadText(folder, "cpu.stat"u8);
        usage.Periods = Find(text, "nr_periods "u8);
        usage.ThrottledPeriods = Find(text, "nr_throttled "u8);
        usage.ThrottledSeconds = Find(text, "throttled_time "u8) / Billion;
        usage.BurstPeriods = Find(text, "nr_bursts "u8);
        usage.BurstSeconds = Find(text, "burst_time "u8) / Billion;
    }

    private void ReadMemory(KernelFolder folder, CgroupUsage usage)
    {
        usage.Memory = ReadNumber(folder, "memory.usage_in_bytes"u8);
        usage.MemoryMax = ReadNumber(folder, "memory.max_usage_in_bytes"u8);
        usage.LimitHits = ReadNumber(folder, "memory.failcnt"u8);
        usage.Kernel = ReadNumber(folder, "memory.kmem.usage_in_bytes"u8);
        usage.OutOfMemoryKills = Find(ReadText(folder, "memory.oom_control"u8), "oom_kill "u8);
        usage.Limits = usage.Limits with
        {
            Memory = ReadLimit(folder, "memory.limit_in_bytes"u8),
            MemoryAndSwap = ReadLimit(folder, "memory.memsw.limit_in_bytes"u8),
            MemoryReserved = ReadLimit(folder, "memory.soft_limit_in_bytes"u8),
        };
        var text = ReadText(folder, "memory.stat"u8);
        usage.Cache = Find(text, "total_cache "u8);
        usage.Anonymous = Find(text, "total_rss "u8);
        usage.Mapped = Find(text, "total_mapped_file "u8);
        usage.Swap = Find(text, "total_swap "u8);
        usage.ActiveFiles = Find(text, "total_active_file "u8);
        usage.InactiveFiles = Find(text, "total_inactive_file "u8);
        usage.DirtyFiles = Find(text, "total_dirty "u8);
        usage.FilesInWriteback = Find(text, "total_writeback "u8);
        usage.Faults = Find(text, "pgfault "u8);
        usage.MajorFaults = Find(text, "pgmajfault "u8);
    }

    private void ReadDevices(KernelFolder folder, CgroupUsage usage)
    {
        ReadDevices(ReadText(folder, "blkio.throttle.io_service_bytes_recursive"u8), usage,
            static (device, value) => device.ReadBytes = value, static (device, value) => device.WrittenBytes = value);
        ReadDevices(ReadText(folder, "blkio.throttle.io_serviced_recursive"u8), usage,
            static (device, value) => device.Reads = value, static (device, value) => device.Writes = value);
    }

    // Parses lines such as "8:0 Read 4096", one for each operation. The last line, "Total 4096", has no device.
    private static void ReadDevices(
        ReadOnlySpan<byte> text, CgroupUsage usage, Action<DeviceTraffic, long> read,
        Action<DeviceTraffic, long> written)
    {
        var fields = new KernelFields(text);
        for (var name = fields.Next(); name.Contains((byte)':'); name = fields.Next())
        {
            var operation = fields.Next();
            var value = fields.NextNumber();
            var isRead = operation.SequenceEqual("Read"u8);
            if (!isRead && !operation.SequenceEqual("Write"u8)) continue;
            var number = Encoding.ASCII.GetString(name);
            var device = usage.Devices.Find(device => device.Device == number);
            if (device is null) usage.Devices.Add(device = new DeviceTraffic(number));
            (isRead ? read : written)(device, value);
        }
    }
}
