using Weir.Node.Docker;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Services;

/// <summary>Judges one container as it is now, without the delay of an alert. It is pure.</summary>
internal static class ContainerConditions
{
    public const string Up = "up", Finished = "finished", Stopped = "stopped";

    public const string Created = "created", Starting = "starting", Unknown = "unknown";

    public const string Crashed = "crashed", Unhealthy = "unhealthy", Paused = "paused";

    public const string FailedToStart = "failed_to_start", NotBack = "has_not_come_back";

    /// <summary>A container in a crash loop runs part of the time, so a crash counts for this long.</summary>
    private const long RecentMs = TimeSpan.MillisecondsPerMinute;

    public static bool HasJustCrashed(ContainerPart part) => HasCrashReason(part) && part.ExitAgeMs < RecentMs;

    /// <param name="phase">Null if the node has no record of the container yet.</param>
    public static string Decide(ContainerListResponse listed, ContainerPart part, ContainerPhase? phase, bool isPodman)
    {
        if (part.StartError.Length > 0) return FailedToStart;
        return listed.State switch
        {
            "running" => DecideRunning(listed, part),
            "restarting" => part.ExitReason == "finished" ? Starting : Crashed,
            "paused" => Paused,
            "created" => Created,
            _ => DecideExited(part, phase, isPodman),
        };
    }

    private static bool HasCrashReason(ContainerPart part) => part.ExitReason is "crashed" or "out_of_memory";

    private static string DecideRunning(ContainerListResponse listed, ContainerPart part)
    {
        // Docker resets the number of restarts when somebody starts the container.
        var wasStartedByHand = part.HasRestarts && part.Restarts == 0;
        if (HasJustCrashed(part) && !wasStartedByHand) return Crashed;
        if (listed.IsUnhealthy()) return Unhealthy;
        return listed.Status?.Contains("starting)", StringComparison.Ordinal) == true ? Starting : Up;
    }

    private static string DecideExited(ContainerPart part, ContainerPhase? phase, bool isPodman)
    {
        switch (phase)
        {
            case ContainerPhase.Crashed:
                return Crashed;
            case ContainerPhase.Lost or ContainerPhase.ShutDown:
                return NotBack;
            case ContainerPhase.Stopping or ContainerPhase.Ended:
                // On Docker, a service that has ended after a crash was stopped in its crash loop.
                if (HasCrashReason(part) && (isPodman || part.IsOptional)) return Crashed;
                return part.ExitCode == "0" && part.ExitReason is "finished" or "" ? Finished : Stopped;
            default:
                return Unknown; // the node has not seen the exit, and a requested stop can have any code
        }
    }
}
