using Weir.Node.HostChecks.Model;
using Weir.Node.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Workloads;

/// <summary>Something that is wrong with a workload, and the pod that shows it, if one does.</summary>
/// <param name="Since">Milliseconds since the epoch.</param>
internal sealed record Trouble(
    ServiceCondition Condition, long Since, string Cause, PodFacts? Pod = null, ContainerFacts? Container = null);

/// <summary>Finds the trouble of one pod. It is pure.</summary>
internal static class PodTrouble
{
    /// <summary>As for containers, a crash fails a check for this long.</summary>
    public const long RecentMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>The kubelet repeats a lasting warning at least this often.</summary>
    private const long WarningAgeMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    /// <param name="obstacles">Of its workload.</param>
    /// <returns>Null if it has none, or has ended.</returns>
    public static Trouble? Find(PodFacts pod, List<WarningFacts> obstacles, long now)
    {
        if (!pod.IsLive) return null;
        if (pod.UnschedulableSince > 0)
        {
            var cause = $"a pod cannot be scheduled: {pod.Message}";
            return new Trouble(ServiceCondition.Unschedulable, pod.UnschedulableSince, cause, pod);
        }

        // A Job retries its failed attempts, and says itself when it has failed.
        var crash = pod.IsServer ? FindCrash(pod, now) : null;
        if (crash?.Condition == ServiceCondition.Crashing) return crash;
        return FindStartFailure(pod, obstacles, now) ?? crash;
    }

    public static string DescribeExit(ContainerFacts container, ContainerExit? exit) => exit switch
    {
        null => $"container {container.Name} is in CrashLoopBackOff",
        { IsOutOfMemory: true } => $"container {container.Name} ran out of memory (OOMKilled)",
        { Reason: "StartError" or "ContainerCannotRun" } => $"container {container.Name} could not run its command",
        { Code: 0 } => $"container {container.Name} exited with code 0 within a minute of its start",
        _ => $"container {container.Name} exited with code {exit.Code}",
    };

    private static Trouble? FindCrash(PodFacts pod, long now)
    {
        var looping = pod.Containers.FirstOrDefault(container => container.IsLooping(now));
        var crashed = looping ?? pod.Containers.FirstOrDefault(
            container => container.IsCrashed || container.HasCrashedSince(now - RecentMs));
        if (crashed is null) return null;
        var condition = crashed.IsCrashed ? ServiceCondition.Crashed : ServiceCondition.RecentlyCrashed;
        if (looping is not null) condition = ServiceCondition.Crashing;
        var exit = crashed.Crashes.Count > 0 ? crashed.Crashes[^1] : crashed.LastExit;
        var since = pod.WasReady && crashed.CrashesBeganAt > 0 ? crashed.CrashesBeganAt : pod.CreatedAt;
        return new Trouble(condition, Math.Min(since, now), DescribeExit(crashed, exit), pod, crashed);
    }

    private static Trouble? FindStartFailure(PodFacts pod, List<WarningFacts> obstacles, long now)
    {
        var since = Math.Max(pod.ReadinessSince, pod.InitializedAt);
        var waiting = pod.Containers.FirstOrDefault(container => container.StartFailure.Length > 0);
        if (waiting is not null)
        {
            var cause = $"container {waiting.Name} cannot start: {waiting.StartFailure}";
            return new Trouble(ServiceCondition.CannotStart, since, cause, pod);
        }

        if (pod.IsReady || pod.Containers.Any(container => container.IsRunning)) return null;
        // A mount that has failed once, before a slow pull, is no trouble. So the warning itself has to be late.
        var lateAt = Math.Max(since + (long)HostCheckLimits.BrokenPodAfter.TotalMilliseconds, now - WarningAgeMsMax);
        var obstacle = obstacles.Find(warning => warning.About == pod.Key && warning.At >= lateAt);
        if (obstacle is null) return null;
        return new Trouble(ServiceCondition.CannotStart, since, $"a pod cannot start: {obstacle.Message}", pod);
    }
}
