using Weir.Node.HostChecks.Model;
using Weir.Node.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Workloads;

/// <summary>The state of one workload at one time.</summary>
/// <param name="Condition">For the list and the check.</param>
/// <param name="Troubles">Those that become findings if they last.</param>
/// <param name="Held">The kinds of findings that it has not recovered from, if they are open.</param>
internal sealed record WorkloadState(
    Workload Workload, ServiceCondition Condition, string Cause, List<Trouble> Troubles, List<HostCheck> Held);

/// <summary>Decides the state of a workload. It is pure.</summary>
/// <seealso href="docs/reference/workloads.md"/>
internal sealed class WorkloadRules(Workload workload, Func<string, NodeFacts?> findNode, long now)
{
    /// <summary>A pod without a readiness probe is ready until it crashes, so it has to stay ready for a while.
    /// </summary>
    private const long ProvenMs = 30_000;

    private static readonly long CrashWindowMs = (long)HostCheckLimits.CrashWindow.TotalMilliseconds;

    /// <summary>Of the troubles of its pods, a workload shows the first.</summary>
    private static readonly ServiceCondition[] Order =
    [
        ServiceCondition.Crashing, ServiceCondition.Crashed, ServiceCondition.RecentlyCrashed,
        ServiceCondition.CannotStart, ServiceCondition.Unschedulable,
    ];

    private readonly ControllerFacts? _controller = workload.Controller;
    private readonly List<PodFacts> _live = workload.Pods.FindAll(pod => pod.IsLive);
    private readonly int _wanted = workload.CountWanted();

    private bool IsRolledOut => _controller is null || (_controller.IsObserved && _controller.IsRolledOut);

    private bool IsOverdue => _controller is { FailedAt: > 0, IsPaused: false };

    public WorkloadState Decide()
    {
        var isStopped = workload.IsBatch ? _controller?.IsPaused == true : _wanted == 0;
        if (isStopped)
        {
            // A new DaemonSet wants no pod until its controller has counted the nodes.
            var isUncounted = workload.Key.Kind == Kinds.DaemonSet && _controller?.IsObserved == false;
            return new(workload, isUncounted ? ServiceCondition.Starting : ServiceCondition.Stopped, "", [], []);
        }

        var ofPods = _live.Select(pod => PodTrouble.Find(pod, workload.Obstacles, now)).OfType<Trouble>()
            .OrderBy(trouble => Array.IndexOf(Order, trouble.Condition)).ThenBy(trouble => trouble.Since).ToList();
        var troubles = ofPods.DistinctBy(trouble => trouble.Condition).ToList();
        return workload.IsBatch ? DecideBatch(troubles) : DecideServer(ofPods, troubles);
    }

    private WorkloadState DecideBatch(List<Trouble> troubles)
    {
        List<HostCheck> held = _live.Exists(pod => pod.Phase == PodPhase.Pending) ? [HostCheck.WorkloadStuck] : [];
        var failed = workload.History.FailedJob;
        // The failed Job may have been deleted before this watcher started, and only a success ends its finding.
        var lacksSuccess = workload.History.SucceededAt <= Math.Max(0, (_controller?.ScheduledAt ?? 0) - 1);
        if (failed is not null || lacksSuccess) held.Add(HostCheck.JobFailed);
        // A Job that was created again under its name has not failed yet.
        var isReplaced = workload.Key.Kind == Kinds.Job && failed?.Uid != _controller?.Uid;
        if (failed is not null && !isReplaced) troubles.Insert(0, DescribeFailure(failed));
        if (troubles.Count > 0) return new(workload, troubles[0].Condition, troubles[0].Cause, troubles, held);

        var isUnfinished = workload.Children.Append(_controller).Any(job =>
            job is { Key.Kind: Kinds.Job, FailedAt: 0, SucceededAt: 0 });
        if (isUnfinished || _live.Count > 0)
            return new(workload, ServiceCondition.Starting, "it has not finished yet", [], held);
        var hasJobs = _controller is not null || workload.Children.Count > 0;
        if (!hasJobs && workload.Pods.MaxBy(pod => pod.CreatedAt)?.Phase == PodPhase.Failed)
            return new(workload, ServiceCondition.ExitedWithError, "its pod has failed", [], held);
        return hasJobs && lacksSuccess
            ? new(workload, ServiceCondition.Created, "no successful latest run is known", [], held)
            : new(workload, ServiceCondition.Finished, "", [], held);
    }

    private Trouble DescribeFailure(ControllerFacts job)
    {
        var pod = workload.Pods.Append(workload.History.LastFailedPod).Where(pod => pod?.Owner == job.Key)
            .MaxBy(pod => pod!.CreatedAt);
        var container = pod?.Containers.LastOrDefault(container => container.LastExit?.IsCrash == true);
        var exit = container is null ? "" : $"; {PodTrouble.DescribeExit(container, container.LastExit)}";
        return new Trouble(ServiceCondition.Failed, Math.Min(job.FailedAt, now), job.Message + exit, pod, container);
    }

    private WorkloadState DecideServer(List<Trouble> ofPods, List<Trouble> troubles)
    {
        // Between two slow crashes, a container runs and is not ready. That is still the same crash loop.
        var isInLoop = troubles.Exists(trouble => trouble.Condition == ServiceCondition.Crashing)
            || _live.Exists(pod => !pod.IsReady && pod.Containers.Any(container => container.HasLooped(now)));
        if (IsOverdue && _controller!.IsObserved && !isInLoop)
        {
            // The default deadline passes before an unschedulable pod is a finding of its own.
            var reason = troubles.FirstOrDefault()?.Cause ?? _controller.Message;
            var cause = $"its rollout has passed its deadline (ProgressDeadlineExceeded): {reason}".TrimEnd(':', ' ');
            var unready = _live.Where(pod => !pod.IsReady).MaxBy(pod => pod.CreatedAt);
            troubles.Add(new Trouble(ServiceCondition.RolloutOverdue, _controller.FailedAt, cause, unready));
        }

        var isExplained = isInLoop || troubles.Exists(trouble => trouble.Condition
            is ServiceCondition.CannotStart or ServiceCondition.Unschedulable or ServiceCondition.RolloutOverdue);
        if (!isExplained && workload.History.NoneReadySince > 0) troubles.Add(DescribeOutage());
        var shown = Choose(ofPods, troubles);
        return new WorkloadState(workload, shown.Condition, shown.Cause, troubles, [.. ListHeld()]);
    }

    private Trouble DescribeOutage()
    {
        var since = workload.History.NoneReadySince;
        var pod = _live.MaxBy(pod => pod.ReadinessSince);
        if (pod is null)
        {
            var lack = $"it has no pods: {_controller?.Message}".TrimEnd(':', ' ');
            return new Trouble(ServiceCondition.Starting, since, lack);
        }

        var areSamePods = _live.Count >= _wanted
            && _live.TrueForAll(known => known.WasReady && findNode(known.Node)?.IsCordoned != true);
        if (!areSamePods) return new Trouble(ServiceCondition.Starting, since, "no pod has become ready", pod);
        var isNodeDown = findNode(pod.Node)?.IsReady == false;
        var cause = isNodeDown ? $"node {pod.Node} is not ready" : "its pods are no longer ready";
        return new Trouble(ServiceCondition.NoneReady, pod.ReadinessSince, cause, pod);
    }

    /// <summary>The rollout of a fix must not fail its check because of the pods that it is about to replace.</summary>
    private Trouble Choose(List<Trouble> ofPods, List<Trouble> troubles)
    {
        var present = ofPods.FindAll(trouble => trouble.Container?.IsReady != true
            || trouble.Container.HasCrashedSince(now - PodTrouble.RecentMs));
        var current = present.Find(trouble => IsRolledOut || !workload.IsOutdated(trouble.Pod!));
        if (current is not null) return current;
        if (present.Count > 0)
        {
            var hasCrashed = present[0].Container is not null;
            return hasCrashed ? present[0] with { Condition = ServiceCondition.OldPodsCrashing } : present[0];
        }

        var own = troubles.Find(trouble => trouble.Container is null);
        if (own is null) return DescribeProgress();
        var isLate = own.Condition == ServiceCondition.Starting
            && now - own.Since >= HostCheckLimits.SlowPodAfter.TotalMilliseconds;
        return isLate ? own with { Condition = ServiceCondition.NoneReady } : own;
    }

    private Trouble DescribeProgress()
    {
        var resting = _live.Count(pod => pod.IsResting);
        var ready = _live.Count(pod => pod.IsReady);
        var available = Math.Min(ready, _controller?.Available ?? ready);
        if (IsRolledOut && available + resting >= _wanted) return new Trouble(ServiceCondition.Up, now, "");
        if (_controller?.IsObserved == false)
            return new Trouble(ServiceCondition.Starting, now, "Kubernetes has not acted on its latest change");
        var cause = $"{available} of {_wanted} replicas are available";
        if (!IsRolledOut) cause += $", and {_controller!.Updated} up to date";
        if (_controller?.IsPaused == true) cause += "; its rollout is paused";
        if (_controller?.Message.Length > 0) cause += $": {_controller.Message}";
        var hasLostPod = _live.Exists(pod =>
            pod.WasReady && !pod.IsReady && !pod.IsResting && findNode(pod.Node)?.IsCordoned != true);
        return new Trouble(hasLostPod ? ServiceCondition.Unhealthy : ServiceCondition.Starting, now, cause);
    }

    /// <summary>Replacing a broken pod is no recovery until its successor works.</summary>
    private IEnumerable<HostCheck> ListHeld()
    {
        var lacksPods = _live.Count < _wanted;
        var hasNoneReady = !_live.Exists(pod => pod.IsReady || pod.IsResting);
        if (hasNoneReady) yield return HostCheck.WorkloadDown;
        if (lacksPods || hasNoneReady || _live.Exists(MayStillCrash)) yield return HostCheck.WorkloadCrashes;
        if (lacksPods || IsOverdue || _live.Exists(pod => pod.Phase == PodPhase.Pending))
            yield return HostCheck.WorkloadStuck;
    }

    private bool MayStillCrash(PodFacts pod)
    {
        var isProven = pod.IsReady && now - pod.ReadinessSince >= ProvenMs;
        return pod.HasCrashedSince(now - CrashWindowMs) || (!isProven && now - pod.CreatedAt < CrashWindowMs);
    }
}
