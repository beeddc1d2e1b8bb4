using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Containers;

/// <summary>Decides which services should be running and are not. It is pure.</summary>
internal static class OutageRules
{
    /// <summary>After a boot, the services of a project can start one after another.</summary>
    private const long StartGapMsMax = 60_000, StartsMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Whether a stop around a shutdown was reported for a day.</summary>
    public static bool IsTakenAsMeant(ContainerRecord container, long now) =>
        container.Phase == ContainerPhase.ShutDown && now - container.PhaseSince >= TimeSpan.MillisecondsPerDay;

    public static List<Outage> Decide(EngineRecord record, long now)
    {
        var outages = new List<Outage>();
        var containers = record.Containers.Values.Where(container => container.Phase != ContainerPhase.Created);
        foreach (var service in containers.GroupBy(ContainerRecords.GetServiceKey))
        {
            if (service.Any(ContainerRecords.IsUp)) continue;
            // If the last replica was stopped on purpose, an earlier crash of another is not why none runs.
            var last = service.MaxBy(container => (container.PhaseSince, container.HasFailed()))!;
            var outage = Decide(record, last, now);
            if (outage is not null) outages.Add(outage);
        }

        return outages;
    }

    private static Outage? Decide(EngineRecord record, ContainerRecord last, long now)
    {
        var outage = new Outage(
            PlatformKind.Containers, last.GetServiceKey(), last.Name, ServiceCondition.Unknown, last.PhaseSince)
        {
            Detail = last.ExitCode, Cause = last.StartError,
        };
        switch (last.Phase)
        {
            case ContainerPhase.Crashed:
                var condition = last.IsInCrashLoop ? ServiceCondition.CrashedAgain : ServiceCondition.Crashed;
                return outage with { Condition = condition, FirstAt = last.ExitAt, LastAt = last.ExitAt };
            case ContainerPhase.FailedToStart:
                return outage with { Condition = ServiceCondition.FailedToStart, IsAnnounced = record.Expects(last) };
            case ContainerPhase.Lost:
                var dueAt = GetEndOfStarts(last.PhaseSince, ListStarted(record, last));
                return outage with { Condition = ServiceCondition.NotBack, Since = dueAt };
            case ContainerPhase.ShutDown when !IsTakenAsMeant(last, now):
                return DecideShutDown(outage, ListStarted(record, last));
            case ContainerPhase.Unexplained:
                return outage;
            default:
                return null;
        }
    }

    /// <summary>A project that stays down as a whole raises no alert. If somebody starts it later, its services get
    /// the same time as after a boot.</summary>
    private static Outage DecideShutDown(Outage stop, List<ContainerRecord> started)
    {
        var outage = stop with { Condition = ServiceCondition.NotBack, Since = GetEndOfStarts(stop.Since, started) };
        var isProjectBack = started.Exists(other => other.IsUp() || other.Phase == ContainerPhase.Crashed);
        if (!isProjectBack) return outage with { IsAnnounced = false };
        var backAt = Math.Max(stop.Since, started.Min(other => other.FirstStartAt));
        return outage with { QuietUntil = GetEndOfStarts(backAt, started) };
    }

    /// <returns>The containers of its project that have started since the engine's return.</returns>
    private static List<ContainerRecord> ListStarted(EngineRecord record, ContainerRecord last) =>
        last.Project.Length == 0 ? []
        : [.. record.Containers.Values.Where(other => other.Project == last.Project && other.FirstStartAt > 0)];

    private static long GetEndOfStarts(long begin, List<ContainerRecord> started)
    {
        var latest = started.Select(other => other.FirstStartAt).Append(begin).Max();
        return Math.Min(latest + StartGapMsMax, begin + StartsMsMax);
    }
}
