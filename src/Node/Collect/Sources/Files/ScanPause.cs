using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Decides how long discovery pauses after a scan, so that a folder in which names appear all the time does
/// not keep the node or a file server busy. Pure: no I/O, no clock.</summary>
/// <remarks>Time spent waiting for a CPU does not lengthen the pause. A node that is short of CPU must find new files
/// as early as it can, because the log of a deleted pod exists for only a few seconds.</remarks>
internal static class ScanPause
{
    private const int CostFactor = 20;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);

    // The longest pause, so that a scan that hung for an hour does not suspend discovery for another hour.
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);

    /// <summary>The most time that one sleep of the scanning thread counts as I/O cost: about one disk seek, or one
    /// request to a file server. The cap exists because a thread also sleeps while its process is frozen or collects
    /// garbage.</summary>
    private static readonly TimeSpan SleepCostMax = TimeSpan.FromMilliseconds(5);

    /// <summary>If a scan sleeps for longer than this in total, it has hung, and the excess is added to the
    /// pause.</summary>
    private static readonly TimeSpan HangMin = TimeSpan.FromSeconds(1);

    /// <param name="elapsed">The wall time of the scan of one glob.</param>
    /// <param name="usage">The scanning thread's resource usage during that time.</param>
    public static TimeSpan Calculate(TimeSpan elapsed, ThreadUsage usage)
    {
        var forCpu = usage.Cpu * CostFactor;
        if (usage.Sleeps == 0 || elapsed <= usage.Cpu) return forCpu;

        // Estimate the time asleep by dividing the off-CPU time between sleeps and preemptions. The kernel counts both,
        // but does not time them.
        var asleep = (elapsed - usage.Cpu) * usage.Sleeps / (usage.Sleeps + usage.Preemptions);
        var requestsMax = SleepCostMax * usage.Sleeps;
        var forRequests = (asleep < requestsMax ? asleep : requestsMax) * CostFactor;
        var forHang = asleep > HangMin ? asleep - HangMin : TimeSpan.Zero;
        return forCpu + forRequests + forHang;
    }

    public static TimeSpan Limit(TimeSpan pause) =>
        TimeSpan.FromTicks(Math.Clamp(pause.Ticks, PauseMin.Ticks, PauseMax.Ticks));
}
