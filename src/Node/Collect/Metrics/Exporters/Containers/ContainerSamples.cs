using static Weir.Node.Collect.Metrics.Exporters.Containers.ContainerFamilies;
using Kinds = Weir.Node.Collect.Metrics.Exporters.Containers.ContainerMetricKinds;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Writes a cgroup's resource usage as the samples of one container.</summary>
/// <param name="deviceOf">Returns a block device's name, such as <c>/dev/sda</c>, for its major and minor
/// numbers.</param>
internal sealed class ContainerSamples(FamilyPage page, Kinds kinds, Func<string, string> deviceOf)
{
    public void Add(SampleLabels labels, CgroupUsage usage)
    {
        AddLimits(labels, usage.Limits);
        if (kinds.HasFlag(Kinds.Cpu)) AddCpu(labels, usage);
        if (kinds.HasFlag(Kinds.Memory)) AddMemory(labels, usage);
        if (kinds.HasFlag(Kinds.OutOfMemory)) page.Add(OutOfMemory, usage.OutOfMemoryKills, labels.With());
        if (kinds.HasFlag(Kinds.Processes))
        {
            page.Add(Threads, usage.Threads, labels.With());
            page.Add(ThreadsMax, usage.ThreadsMax, labels.With());
        }

        if (kinds.HasFlag(Kinds.DiskTraffic))
            foreach (var device in usage.Devices) AddDevice(labels, device);
        if (!kinds.HasFlag(Kinds.Pressure)) return;
        AddPressure(labels, CpuWaiting, CpuStalled, usage.CpuPressure);
        AddPressure(labels, MemoryWaiting, MemoryStalled, usage.MemoryPressure);
        AddPressure(labels, DeviceWaiting, DeviceStalled, usage.DevicePressure);
    }

    private void AddLimits(SampleLabels labels, CgroupLimits limits)
    {
        if (limits.CpuPeriod > 0) page.Add(SpecPeriod, limits.CpuPeriod, labels.With());
        if (limits.CpuQuota > 0) page.Add(SpecQuota, limits.CpuQuota, labels.With());
        page.Add(SpecShares, limits.CpuShares, labels.With());
        page.Add(SpecMemory, limits.Memory, labels.With());
        page.Add(SpecSwap, limits.MemoryAndSwap, labels.With());
        page.Add(SpecReserved, limits.MemoryReserved, labels.With());
    }

    private void AddCpu(SampleLabels labels, CgroupUsage usage)
    {
        page.Add(CpuUser, usage.CpuUser, labels.With());
        page.Add(CpuSystem, usage.CpuSystem, labels.With());
        if (usage.CpuEach.Count == 0) page.Add(CpuUsage, usage.CpuTotal, labels.With(("cpu", "total")));
        for (var i = 0; i < usage.CpuEach.Count; i++)
            page.Add(CpuUsage, usage.CpuEach[i], labels.With(("cpu", $"cpu{i:d2}")));
        if (usage.Limits.CpuQuota == 0) return;
        page.Add(Periods, usage.Periods, labels.With());
        page.Add(ThrottledPeriods, usage.ThrottledPeriods, labels.With());
        page.Add(ThrottledSeconds, usage.ThrottledSeconds, labels.With());
        page.Add(BurstPeriods, usage.BurstPeriods, labels.With());
        page.Add(BurstSeconds, usage.BurstSeconds, labels.With());
    }

    private void AddMemory(SampleLabels labels, CgroupUsage usage)
    {
        page.Add(Memory, usage.Memory, labels.With());
        page.Add(MemoryMax, usage.MemoryMax, labels.With());
        page.Add(WorkingSet, Math.Max(usage.Memory - usage.InactiveFiles, 0), labels.With());
        page.Add(Rss, usage.Anonymous, labels.With());
        page.Add(Cache, usage.Cache, labels.With());
        page.Add(Swap, usage.Swap, labels.With());
        page.Add(Mapped, usage.Mapped, labels.With());
        page.Add(Kernel, usage.Kernel, labels.With());
        page.Add(ActiveFiles, usage.ActiveFiles, labels.With());
        page.Add(InactiveFiles, usage.InactiveFiles, labels.With());
        page.Add(DirtyFiles, usage.DirtyFiles, labels.With());
        page.Add(FilesInWriteback, usage.FilesInWriteback, labels.With());
        page.Add(LimitHits, usage.LimitHits, labels.With());
        page.Add(HighEvents, usage.HighEvents, labels.With());
        page.Add(MaxEvents, usage.LimitHits, labels.With());
        page.Add(ScannedPages, usage.ScannedPages, labels.With());
        page.Add(StolenPages, usage.StolenPages, labels.With());
        page.Add(FileRefaults, usage.FileRefaults, labels.With());
        page.Add(AnonymousRefaults, usage.AnonymousRefaults, labels.With());
        // Report the same page fault counts for both values of the scope label, as cAdvisor does.
        foreach (var scope in new[] { "container", "hierarchy" })
        {
            page.Add(Faults, usage.Faults, labels.With(("failure_type", "pgfault"), ("scope", scope)));
            page.Add(Faults, usage.MajorFaults, labels.With(("failure_type", "pgmajfault"), ("scope", scope)));
        }
    }

    private void AddDevice(SampleLabels labels, DeviceTraffic device)
    {
        var name = deviceOf(device.Device);
        page.Add(ReadBytes, device.ReadBytes, labels.With(("device", name)));
        page.Add(WrittenBytes, device.WrittenBytes, labels.With(("device", name)));
        page.Add(Reads, device.Reads, labels.With(("device", name)));
        page.Add(Writes, device.Writes, labels.With(("device", name)));
        var colon = device.Device.IndexOf(':', StringComparison.Ordinal);
        var (major, minor) = (device.Device[..colon], device.Device[(colon + 1)..]);
        page.Add(DeviceBytes, device.ReadBytes,
            labels.With(("device", name), ("major", major), ("minor", minor), ("operation", "Read")));
        page.Add(DeviceBytes, device.WrittenBytes,
            labels.With(("device", name), ("major", major), ("minor", minor), ("operation", "Write")));
    }

    private void AddPressure(SampleLabels labels, Family waiting, Family stalled, Pressure? pressure)
    {
        if (pressure is null) return;
        page.Add(waiting, pressure.Waiting, labels.With());
        page.Add(stalled, pressure.Stalled, labels.With());
    }
}
