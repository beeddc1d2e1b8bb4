using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Something that is wrong with a workload, and the pod that shows it, if one does.</summary>
/// <param name="Since">Milliseconds since the epoch.</param>
internal sealed record Trouble(
    ServiceCondition Condition, long Since, string Cause, PodFacts? Pod = null, ContainerFacts? Container = null)
{
    /// <summary>Whether the trouble also occurs briefly in a normal start, such as a pod that is not ready yet. <c>weir
    /// services</c> and its check show such a trouble only once it has lasted long enough to be a finding.</summary>
    public bool MayBeRoutine { get; init; }

    /// <summary>The node on which the trouble occurs; "" if there is none.</summary>
    public string Node { get; init; } = Pod?.Node ?? "";

    /// <summary>Whether the trouble can become a finding. A single crash cannot. If the crashed pod stays down, it is
    /// reported as an unready pod instead.</summary>
    public bool IsOutage => Condition is not (ServiceCondition.Crashed or ServiceCondition.RecentlyCrashed);

    public static Trouble CreateShortfall(long since, string cause, PodFacts? pod = null) =>
        new(ServiceCondition.Stalled, since, cause, pod) { MayBeRoutine = true };

    public bool IsShown(long now) => !MayBeRoutine || now >= ServiceJudge.GetAlertAt(CreateOutage(default));

    public Outage CreateOutage(ServiceKey service) =>
        new(PlatformKind.Kubernetes, service, Container?.Name ?? "", Condition, Since)
        {
            Cause = Cause, FirstAt = Since, LastAt = Container?.LastExit?.At ?? 0,
            RunStartedAt = Container?.LastExit?.StartedAt ?? 0,
        };
}

/// <summary>Finds the trouble of one pod. It is pure.</summary>
internal static class PodTrouble
{
    /// <summary>The kubelet repeats a lasting warning at least this often.</summary>
    public const long WarningAgeMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    /// <param name="warnings">The warnings about the pod's workload.</param>
    /// <returns>Null if the pod has no trouble, or has ended.</returns>
    public static Trouble? Find(PodFacts pod, List<WarningFacts> warnings, long now)
    {
        if (!pod.IsLive) return null;
        if (pod.UnschedulableSince > 0)
        {
            var cause = $"a pod cannot be scheduled: {pod.Message}";
            return new Trouble(ServiceCondition.Unschedulable, pod.UnschedulableSince, cause, pod);
        }

        // Ignore the crashes of a Job's pod. A Job retries failed attempts, and reports by itself when it has finally
        // failed.
        var crash = pod.IsServer ? FindCrash(pod, now) : null;
        if (crash?.Condition == ServiceCondition.Crashing) return crash;
        return FindStartFailure(pod, warnings, now) ?? crash;
    }

    public static string DescribeExit(ContainerFacts container, ContainerExit? exit) => exit switch
    {
        null => $"container {container.Name} is in CrashLoopBackOff",
        { IsOutOfMemory: true } => $"container {container.Name} ran out of memory (OOMKilled)",
        { FailedProbe.Length: > 0 } => $"the kubelet stopped container {container.Name}: {exit.FailedProbe}",
        { Reason: "StartError" or "ContainerCannotRun" } => $"container {container.Name} could not run its command",
        { Code: 0 } => $"container {container.Name} exited with code 0 within a minute of its start",
        _ => $"container {container.Name} exited with code {exit.Code}",
    };

    /// <returns>What Kubernetes says about a pod that is not ready, after a colon; "" if it says nothing.</returns>
    public static string Quote(PodFacts pod, List<WarningFacts> warnings)
    {
        // Quote the first unready container. Init containers are listed first, and the others wait for them.
        var container = pod.Containers.FirstOrDefault(known => !known.IsReady);
        if (container is null) return pod.Message.Length > 0 ? $": {pod.Message}" : "";
        if (container.Waiting.Length > 0) return $": container {container.Name} is waiting: {container.Waiting}";
        var exit = container.IsRunning ? null : container.LastExit;
        if (exit is not null) return $": container {container.Name} has ended: {exit.Reason}, exit code {exit.Code}";
        var probe = warnings.Where(warning => warning.Probe != PodProbe.None && warning.IsAbout(pod.Key, pod.Uid))
            .Where(warning => warning.Container == container.Name).MaxBy(warning => warning.At);
        if (probe is not null) return $": container {container.Name}: {probe.Message}";
        return pod.Phase == PodPhase.Pending ? $": container {container.Name} is still running" : "";
    }

    public static string DescribeTermination(PodFacts pod)
    {
        var finalizer = pod.Finalizer.Length > 0 ? $", and has the finalizer {pod.Finalizer}" : "";
        return $"pod {pod.Key.Name} is still terminating{finalizer}";
    }

    private static Trouble? FindCrash(PodFacts pod, long now)
    {
        var looping = pod.Containers.FirstOrDefault(container => container.IsLooping(now));
        var crashed = looping ?? pod.Containers.FirstOrDefault(
            container => container.IsCrashed || container.HasCrashedSince(now - CrashLoop.RecentMs));
        if (crashed is null) return null;
        var condition = crashed.IsCrashed ? ServiceCondition.Crashed : ServiceCondition.RecentlyCrashed;
        if (looping is not null) condition = ServiceCondition.Crashing;
        var exit = crashed.Crashes.Count > 0 ? crashed.Crashes[^1] : crashed.LastExit;
        var since = pod.WasReady && crashed.CrashesBeganAt > 0 ? crashed.CrashesBeganAt : pod.CreatedAt;
        return new Trouble(condition, Math.Min(since, now), DescribeExit(crashed, exit), pod, crashed);
    }

    private static Trouble? FindStartFailure(PodFacts pod, List<WarningFacts> warnings, long now)
    {
        var since = Math.Max(pod.ReadinessSince, pod.InitializedAt);
        var waiting = pod.Containers.FirstOrDefault(container => container.StartFailure.Length > 0);
        if (waiting is not null)
        {
            var cause = $"container {waiting.Name} cannot start: {waiting.StartFailure}";
            return new Trouble(ServiceCondition.CannotStart, since, cause, pod);
        }

        if (pod.IsReady || pod.Containers.Any(container => container.IsRunning)) return null;
        // Count a warning only if it is recent, and came at least BrokenPodAfter after the pod began to wait.
        // Otherwise, a mount that failed once would be blamed for a slow image pull.
        var lateAt = Math.Max(since + (long)HostCheckLimits.BrokenPodAfter.TotalMilliseconds, now - WarningAgeMsMax);
        var obstacle = warnings.Find(warning =>
            warning.BlocksStart && warning.About == pod.Key && warning.At >= lateAt);
        if (obstacle is null) return null;
        return new Trouble(ServiceCondition.CannotStart, since, $"a pod cannot start: {obstacle.Message}", pod);
    }
}
