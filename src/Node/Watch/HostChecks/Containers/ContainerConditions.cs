using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using static Weir.Protocol.Cluster.ServiceCondition;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Finds the condition of one container. It is pure.</summary>
internal static class ContainerConditions
{
    public static bool HasJustCrashed(InstancePart part) => HasCrashReason(part) && part.ExitAgeMs < CrashLoop.RecentMs;

    /// <param name="phase">Null if the node has no record of the container yet.</param>
    public static ServiceCondition Decide(
        ContainerListResponse listed, InstancePart part, ContainerPhase? phase, bool isPodman)
    {
        if (part.Cause.Length > 0) return FailedToStart;
        return listed.State switch
        {
            "running" => DecideRunning(listed, part),
            "restarting" => part.ExitReason == "finished" ? Starting : Crashing,
            "paused" => Paused,
            "created" => Created,
            _ => DecideExited(part, phase, isPodman),
        };
    }

    /// <returns>The condition of a removed container; null if it should no longer be listed.</returns>
    public static ServiceCondition? DecideRemoved(EngineRecord record, ContainerRecord removed, long now)
    {
        if (OutageRules.IsTakenAsMeant(removed, now)) return null;
        var before = removed.Phase switch
        {
            ContainerPhase.Crashed => Crashed,
            ContainerPhase.FailedToStart => FailedToStart,
            ContainerPhase.Lost or ContainerPhase.ShutDown => NotBack,
            ContainerPhase.Created or ContainerPhase.Unexplained => Unknown,
            _ => removed.ExitReason == "finished" ? Ended : ExitedWithError,
        };
        var isPruned = RemovedContainers.KeepsTrouble(removed, now);
        if (isPruned && before != Unknown) return before;
        if (record.HasContainer(removed.GetServiceKey())) return null;
        if (isPruned) return Removed;

        // A failed container that was removed on purpose is no longer reported as failed, but its service is not
        // healthy either. So list it as removed while a replacement is still expected.
        var isAwaited = record.Expects(removed) && now - removed.RemovedAt < ServiceHistory.ReplacementWithinMs;
        return isAwaited && before is not (NotBack or Unknown) ? Removed : null;
    }

    /// <summary>Returns why the container's last start failed.</summary>
    public static string GetCause(ContainerDetails? details) => CauseText.Shorten(details.GetStartError());

    private static bool HasCrashReason(InstancePart part) => part.ExitReason is "crashed" or "out_of_memory";

    private static ServiceCondition DecideRunning(ContainerListResponse listed, InstancePart part)
    {
        // Docker resets the number of restarts when somebody starts the container.
        var wasStartedByHand = part.HasRestarts && part.Restarts == 0;
        if (listed.IsUnhealthy()) return Unhealthy;
        if (HasJustCrashed(part) && !wasStartedByHand) return RecentlyCrashed;
        return ContainerShortfalls.IsAwaitingHealth(listed) ? Starting : Up;
    }

    private static ServiceCondition DecideExited(InstancePart part, ContainerPhase? phase, bool isPodman)
    {
        switch (phase)
        {
            case ContainerPhase.Crashed:
                return Crashed;
            case ContainerPhase.Lost or ContainerPhase.ShutDown:
                return NotBack;
            case ContainerPhase.Stopping or ContainerPhase.Ended:
                // The container's last exit was a crash, but it has ended since. For a service on Docker, this means
                // that someone stopped it during a crash loop, so it counts as stopped. Otherwise it has exited with an
                // error.
                if (HasCrashReason(part) && (isPodman || part.IsOptional)) return ExitedWithError;
                return part.ExitCode == "0" && part.ExitReason is "finished" or "" ? Finished : Stopped;
            default:
                return Unknown; // the node has not seen the exit, and a requested stop can have any code
        }
    }
}
