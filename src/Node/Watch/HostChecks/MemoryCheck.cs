using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Counts the processes that the kernel kills for lack of memory, by <c>oom_kill</c> in
/// <c>/proc/vmstat</c>. That needs no access to the kernel's log, and names no process.</summary>
internal sealed class MemoryCheck(HostMachine machine, HostFiles files, TimeProvider time)
{
    /// <summary>A container's out-of-memory kill also explains an increase of the kernel's counter if it was up to this
    /// long before the previous check. The engine's event and the increase can fall on different sides of a
    /// check.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);

    private readonly Queue<(long At, long Kills)> _recent = new();
    private DateTimeOffset _lookedAt;
    private long? _total;
    private bool? _isInLxc; // detected by the lxcfs mount over /proc/meminfo

    /// <param name="containerKilledAt">The time of the latest out-of-memory kill in a container. The counter includes
    /// such kills, so a recent one explains its increase since the last check.</param>
    public HostReport Look(DateTimeOffset containerKilledAt)
    {
        var report = new HostReport();
        if (ReadTotal() is not { } total)
        {
            report.Gaps.Add(new HostGap { Subject = "/proc/vmstat", Reason = "cannot read the counter oom_kill" });
            return report;
        }

        if (total > _total && containerKilledAt < _lookedAt - Slack)
            _recent.Enqueue((time.GetTimestamp(), total - _total.Value));
        _total = total;
        _lookedAt = time.GetUtcNow();
        while (_recent.Count > 0 && time.GetElapsedTime(_recent.Peek().At) >= HostCheckLimits.KillWindow)
            _recent.Dequeue();
        if (_recent.Count > 0)
            report.Readings.Add(new HostReading { Check = HostCheck.Memory, Value = _recent.Sum(one => one.Kills) });
        return report;
    }

    private long? ReadTotal()
    {
        // An LXC container sees the counter of the whole machine. The counter of its root cgroup excludes other
        // containers.
        _isInLxc ??= files.TryRead($"{machine.Proc}/self/mountinfo", out var mounts)
            && mounts.IndexOf(" /proc/meminfo /proc/meminfo "u8) >= 0;
        var own = _isInLxc == true ? ReadKills("../sys/fs/cgroup/memory.events") : null;
        return own ?? ReadKills("vmstat");
    }

    private long? ReadKills(string path)
    {
        if (!files.TryRead($"{machine.Proc}/{path}", out var content)) return null;
        var lines = new TextFields(content);
        while (lines.TryTakeLine(out var line))
            if (line.Take().SequenceEqual("oom_kill"u8) && line.TryTakeNumber(out var total)) return (long)total;
        return null;
    }
}
