using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How long tasks ran and waited on each CPU, from <c>/proc/schedstat</c>.</summary>
internal sealed class SchedstatCollector(HostPaths host) : ICollector
{
    private const double NanosecondsASecond = 1_000_000_000;

    private static readonly Family Running = Family.Counter(
        "node_schedstat_running_seconds_total", "Number of seconds CPU spent running a process.");

    private static readonly Family Waiting = Family.Counter(
        "node_schedstat_waiting_seconds_total", "Number of seconds spent by processing waiting for this CPU.");

    private static readonly Family Timeslices = Family.Counter(
        "node_schedstat_timeslices_total", "Number of timeslices executed by CPU.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/schedstat", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            if (!name.StartsWith("cpu"u8)) continue;
            var cpu = files.ToText(name[3..]);
            line.Skip(6);
            page.Add(Running, line.TakeNumber() / NanosecondsASecond, ("cpu", cpu));
            page.Add(Waiting, line.TakeNumber() / NanosecondsASecond, ("cpu", cpu));
            page.Add(Timeslices, line.TakeNumber(), ("cpu", cpu));
        }

        return true;
    }
}
