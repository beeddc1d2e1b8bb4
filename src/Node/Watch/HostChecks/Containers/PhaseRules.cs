using Weir.Node.Collect.Docker;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Compares the record of one container with its state in the engine. It is pure.</summary>
internal static class PhaseRules
{
    /// <summary>A container's stop counts as planned if the engine still responds this long after it.</summary>
    public const long ConfirmAfterMs = 10_000;

    /// <summary>In a shutdown of the host, containers stop at most this long after Weir.</summary>
    private const long ShutdownMsMax = 3 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Docker gives this exit code to a container that it finds dead at its own start.</summary>
    private const string LostCode = "255";

    /// <summary>Whether the container was running when it was last seen, or had only just stopped.</summary>
    public static bool WasUp(ContainerRecord? known) =>
        known is not null && (known.IsUp() || known.Phase == ContainerPhase.Stopping);

    /// <param name="leftAt">See <see cref="EngineRecord.LeftAt"/>.</param>
    public static ContainerPhase Decide(
        ContainerRecord known, ContainerListResponse listed, EngineLook look, long leftAt)
    {
        // Ignore a "running" entry just after an exit, because Docker can send the exit event before it updates its
        // list. If the container has really started again, a start event follows.
        var hasJustExited = Math.Abs(look.At - known.ExitAt) < ConfirmAfterMs;
        if (hasJustExited && !look.IsFirst && listed.State == "running") return known.Phase;
        if (listed.State == "restarting") return ContainerPhase.Restarting;
        if (listed.IsRunning()) return ContainerPhase.Running;
        if (!known.MayBeService()) return ContainerPhase.Ended;

        // Ignore the details on Podman. The rules that use them infer the cause of an exit from Docker's behaviour, but
        // Podman has no daemon that applies restart policies after a boot, and may not report a stop.
        var details = look.IsPodman ? null : look.Details.GetValueOrDefault(listed.ID);
        if (details.GetStartError().Length > 0) return ContainerPhase.FailedToStart;
        if (listed.State == "created") return WasUp(known) ? ContainerPhase.Ended : known.Phase;
        // If the listed state is unknown to Weir, keep the recorded phase only if the node has seen the container exit.
        var hasSeenExit = !known.IsUp() && known.Phase != ContainerPhase.Created;
        if (!ContainerShortfalls.IsKnownState(listed.State) && known.Phase != ContainerPhase.Stopping)
            return hasSeenExit ? known.Phase : ContainerPhase.Unexplained;

        var code = listed.GetExitCode();
        var finishedAt = details?.GetFinishedAt() ?? default;
        var hasEngineRestarted = look.IsFirst && WasUp(known) && details is not null && !HasSurvivor(look, finishedAt);
        // A container that Docker found dead at its own start is lost, even with a restart policy. Docker treats any
        // earlier signal from `docker kill`, even a reload, as a manual stop, and may then not restart the container.
        if (hasEngineRestarted && known.Phase == ContainerPhase.Running && code == LostCode) return ContainerPhase.Lost;
        // With these restart policies, Docker would have restarted the container, so somebody must have stopped it.
        var policy = details?.HostConfig?.RestartPolicy?.Name;
        if (policy == "always" || (policy == "unless-stopped" && !known.WasReloaded)) return ContainerPhase.Ended;
        var unwatchedMs = leftAt == 0 ? 0 : finishedAt.ToUnixTimeMilliseconds() - leftAt;
        if (hasEngineRestarted && !known.IsStopPlanned && unwatchedMs < ShutdownMsMax) return ContainerPhase.ShutDown;

        if (known.Phase == ContainerPhase.Stopping)
            return look.At - known.PhaseSince >= ConfirmAfterMs ? ContainerPhase.Ended : ContainerPhase.Stopping;
        var isKnownExit = known.Phase != ContainerPhase.Created && !known.IsUp() && code == known.ExitCode;
        return isKnownExit ? known.Phase : DecideUnseenExit(known, code, details);
    }

    /// <summary>Whether some container has been running since before that time, which proves that the engine did not
    /// shut down then.</summary>
    private static bool HasSurvivor(EngineLook look, DateTimeOffset at) =>
        look.Details.Values.Any(other => other.State?.Running == true && other.GetStartedAt() < at);

    private static ContainerPhase DecideUnseenExit(ContainerRecord known, string code, ContainerDetails? details) =>
        code switch
        {
            "" or "0" or "129" or "130" or "143" => ContainerPhase.Ended, // success, SIGHUP, SIGINT and SIGTERM
            // killed because a requested stop took too long
            "137" when known.IsUp() && details?.State?.OOMKilled == false => ContainerPhase.Ended,
            _ => ContainerPhase.Unexplained,
        };
}
