using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Decides which services should be running and are not. It is pure.</summary>
internal static class OutageRules
{
    /// <summary>The limits on the wait for a project's services, which start one after another after a boot: the
    /// longest gap between two starts, and the longest total time.</summary>
    private const long StartGapMsMax = 60_000, StartsMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Whether a container that stopped around a shutdown has been reported for a day, after which the stop
    /// counts as intended.</summary>
    public static bool IsTakenAsMeant(ContainerRecord container, long now) =>
        container.Phase == ContainerPhase.ShutDown && now - container.PhaseSince >= TimeSpan.MillisecondsPerDay;

    public static List<Outage> Decide(EngineRecord record, long now)
    {
        var outages = new List<Outage>();
        var pruned = record.Removed.Values.Where(removed => RemovedContainers.KeepsTrouble(removed, now));
        var containers = record.Containers.Values.Concat(pruned)
            .Where(container => container.Phase != ContainerPhase.Created || container.IsReplacement);
        foreach (var service in containers.GroupBy(ContainerRecords.GetServiceKey))
        {
            if (service.Any(ContainerRecords.IsUp)) continue;
            // Judge the service by the container that changed last. If that one was stopped on purpose, another
            // replica's earlier crash is not the cause.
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
            Detail = last.ExitCode, Cause = last.StartError, IsPruned = last.IsPruned,
        };
        switch (last.Phase)
        {
            case ContainerPhase.Crashed:
                var condition = last.IsInCrashLoop ? ServiceCondition.CrashedAgain : ServiceCondition.Crashed;
                return outage.WithRun(last.RunStartedAt, last.RunEndedAt)
                    with { Condition = condition, FirstAt = last.ExitAt, LastAt = last.ExitAt };
            case ContainerPhase.FailedToStart:
                return outage with { Condition = ServiceCondition.FailedToStart, IsAnnounced = record.Expects(last) };
            // Wait until the project's services have had time to start. Their findings are then due together, and share
            // a message.
            case ContainerPhase.Lost or ContainerPhase.ShutDown when !IsTakenAsMeant(last, now):
                var dueAt = GetEndOfStarts(last.PhaseSince, ListStarted(record, last));
                return outage with { Condition = ServiceCondition.NotBack, Since = dueAt };
            case ContainerPhase.Created:
                return Replacements.Describe(record, last, outage);
            case ContainerPhase.Unexplained:
                return outage;
            default:
                return null;
        }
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
