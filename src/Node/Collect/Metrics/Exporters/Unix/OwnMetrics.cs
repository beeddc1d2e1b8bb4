using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the <c>process_…</c> metrics of the Weir process.</summary>
internal static class OwnMetrics
{
    private const double TicksASecond = 100; // USER_HZ

    private static readonly Family CpuSeconds = Family.Counter(
        "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.");

    private static readonly Family OpenFiles = Family.Gauge(
        "process_open_fds", "Number of open file descriptors.");

    private static readonly Family OpenFilesMax = Family.Gauge(
        "process_max_fds", "Maximum number of open file descriptors.");

    private static readonly Family VirtualBytes = Family.Gauge(
        "process_virtual_memory_bytes", "Virtual memory size in bytes.");

    private static readonly Family VirtualBytesMax = Family.Gauge(
        "process_virtual_memory_max_bytes", "Maximum amount of virtual memory available in bytes.");

    private static readonly Family ResidentBytes = Family.Gauge(
        "process_resident_memory_bytes", "Resident memory size in bytes.");

    private static readonly Family StartTime = Family.Gauge(
        "process_start_time_seconds", "Start time of the process since unix epoch in seconds.");

    public static void Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"/proc/self/stat", out var stat)) return;
        stat.TakeUntil((byte)')'); // skip past the process name, which may contain spaces
        stat.Skip(11);
        page.Add(CpuSeconds, (stat.TakeNumber() + stat.TakeNumber()) / TicksASecond);
        stat.Skip(6);
        var started = stat.TakeNumber() / TicksASecond;
        page.Add(VirtualBytes, stat.TakeNumber());
        page.Add(ResidentBytes, stat.TakeNumber() * Environment.SystemPageSize);
        AddLimits(files, page);
        page.Add(OpenFiles, HostFiles.List("/proc/self/fd").Count);
        if (!files.TryReadLines($"/proc/stat", out var lines)) return;
        while (lines.TryTakeLine(out var line))
            if (line.Take().SequenceEqual("btime"u8)) page.Add(StartTime, line.TakeNumber() + started);
    }

    private static void AddLimits(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"/proc/self/limits", out var lines)) return;
        while (lines.TryTakeLine(out var line))
        {
            var isFiles = line.Rest.StartsWith("Max open files"u8);
            if (!isFiles && !line.Rest.StartsWith("Max address space"u8)) continue;
            line.Skip(3);
            // "unlimited" is not a number, and becomes the maximum.
            var limit = line.TryTakeNumber(out var number) ? number : ulong.MaxValue;
            page.Add(isFiles ? OpenFilesMax : VirtualBytesMax, limit);
        }
    }
}
