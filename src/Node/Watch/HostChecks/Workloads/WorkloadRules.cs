using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The state of one workload at one time.</summary>
/// <param name="Condition">The condition shown in the list of services and used by its check.</param>
/// <param name="Troubles">The troubles that become findings if they last.</param>
/// <param name="Held">The checks from which the workload has not yet recovered, so that their open findings stay
/// open.</param>
internal sealed record WorkloadState(
    Workload Workload, ServiceCondition Condition, string Cause, List<Trouble> Troubles, List<HostCheck> Held)
{
    /// <summary>The workload's only trouble is a Job that failed before the watcher's start.</summary>
    public bool IsInherited { get; init; }
}

/// <summary>Decides the state of a workload. It is pure.</summary>
/// <seealso href="docs/reference/workloads.md"/>
internal sealed class WorkloadRules(Workload workload, long now)
{
    /// <summary>How long a pod has to stay ready to count as working, because a pod without a readiness probe is ready
    /// until it crashes.</summary>
    private const long ProvenMs = 30_000;

    /// <summary>The priority of pod troubles. A workload shows the first of these that one of its pods has.</summary>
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

        var ofPods = _live.Where(pod => !workload.IsOnLostNode(pod))
            .Select(pod => PodTrouble.Find(pod, workload.Warnings, now)).OfType<Trouble>()
            .OrderBy(trouble => Array.IndexOf(Order, trouble.Condition)).ThenBy(trouble => trouble.Since).ToList();
        var troubles = ofPods.DistinctBy(trouble => trouble.Condition).ToList();
        AddIfFound(troubles, workload.History.Missing.FindUncreated(workload));
        return workload.IsBatch ? DecideBatch(troubles) : DecideServer(ofPods, troubles);
    }

    private static void AddIfFound(List<Trouble> troubles, Trouble? trouble)
    {
        if (trouble is not null) troubles.Add(trouble);
    }

    private WorkloadState DecideBatch(List<Trouble> troubles)
    {
        List<HostCheck> held = _live.Exists(pod => pod.Phase == PodPhase.Pending) ? [HostCheck.WorkloadStuck] : [];
        var failed = workload.History.FailedJob;
        // Keep a JobFailed finding open until a run succeeds, because the failed Job may have been deleted before this
        // watcher started.
        var lacksSuccess = workload.History.SucceededAt <= Math.Max(0, (_controller?.ScheduledAt ?? 0) - 1);
        if (failed is not null || lacksSuccess) held.Add(HostCheck.JobFailed);
        // A Job that was created again under its name has not failed yet.
        var isReplaced = workload.Key.Kind == Kinds.Job && failed?.Uid != _controller?.Uid;
        if (failed is not null && !isReplaced) troubles.Insert(0, DescribeFailure(failed));
        // Keep a finding about failing runs that the CronJob replaced open until a run succeeds, because a new watcher
        // has not seen those runs.
        if (lacksSuccess && _controller?.ReplacesRuns == true) held.Add(HostCheck.WorkloadStuck);
        AddIfFound(troubles, workload.History.Replaced.Trouble);
        AddIfFound(troubles, FindStalledRun());
        AddIfFound(troubles, workload.History.Missing.FindShortfall(workload));
        var shown = troubles.Find(trouble => trouble.IsShown(now));
        if (shown is not null) return new(workload, shown.Condition, shown.Cause, troubles, held);

        var isUnfinished = workload.Children.Append(_controller).Any(job =>
            job is { Key.Kind: Kinds.Job, FailedAt: 0, SucceededAt: 0 });
        if (isUnfinished || _live.Count > 0)
            return new(workload, ServiceCondition.Starting, "it has not finished yet", troubles, held);
        var hasJobs = _controller is not null || workload.Children.Count > 0;
        if (!hasJobs && workload.Pods.MaxBy(pod => pod.CreatedAt)?.Phase == PodPhase.Failed)
            return new(workload, ServiceCondition.ExitedWithError, "its pod has failed", [], held);
        return hasJobs && lacksSuccess
            ? new(workload, ServiceCondition.Created, "no successful latest run is known", [], held)
            : new(workload, ServiceCondition.Finished, "", [], held);
    }

    /// <summary>Finds the Job pod that has gone longest without a running container, ignoring sidecars. Each attempt
    /// restarts its timer.</summary>
    private Trouble? FindStalledRun() => _live
        .Where(pod => !pod.Containers.Any(container => container.IsRunning && !container.IsSidecar))
        .Select(pod => DescribeStall(pod, Math.Max(pod.ReadinessSince, GetLastAttempt(pod))))
        .MinBy(trouble => trouble.Since);

    private static long GetLastAttempt(PodFacts pod) =>
        pod.Containers.Where(container => !container.IsSidecar).Max(container => container.LastExit?.At) ?? 0;

    private Trouble DescribeStall(PodFacts pod, long since)
    {
        var state = pod.Phase == PodPhase.Pending ? "has not started" : "is not ready";
        return Trouble.CreateShortfall(since, $"a pod {state}{Quote(pod)}", pod);
    }

    private string Quote(PodFacts pod) => workload.FindNode(pod.Node)?.IsReady == false
        ? $": node {pod.Node} is not ready" : PodTrouble.Quote(pod, workload.Warnings);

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
        AddIfFound(troubles, workload.History.Evictions.FindLoop(IsUnrepaired, now));
        // Between two slow crashes, a container runs and is not ready. That is still the same crash loop.
        var isInLoop = troubles.Exists(trouble => trouble.Condition == ServiceCondition.Crashing)
            || _live.Exists(pod => !pod.IsReady && pod.Containers.Any(container => container.HasLooped(now)));
        if (IsOverdue && _controller!.IsObserved && !isInLoop)
        {
            // Quote the first pod trouble as the reason. The default progress deadline passes before an unschedulable
            // pod becomes a finding of its own, so this finding has to name the cause.
            var unready = _live.Where(pod => !pod.IsReady).MaxBy(pod => pod.CreatedAt);
            var reason = troubles.FirstOrDefault()?.Cause ?? _controller.Message;
            var cause = $"its rollout has passed its deadline (ProgressDeadlineExceeded): {reason}".TrimEnd(':', ' ');
            if (reason.Length == 0 && unready is not null) cause += Quote(unready);
            troubles.Add(new Trouble(ServiceCondition.RolloutOverdue, _controller.FailedAt, cause, unready));
        }

        var isExplained = isInLoop || troubles.Exists(trouble => trouble.Condition
            is ServiceCondition.CannotStart or ServiceCondition.Unschedulable or ServiceCondition.RolloutOverdue);
        if (!isExplained && workload.History.NoneReadySince > 0) troubles.Add(DescribeOutage());
        else if (!isInLoop) troubles.AddRange(ListShortfalls());
        var shown = Choose(ofPods, troubles);
        return new WorkloadState(
            workload, shown.Condition, AddNode(shown).Cause, troubles.ConvertAll(AddNode), [.. ListHeld()]);
    }

    /// <summary>Adds the node's name to the cause for a DaemonSet, whose trouble is often specific to one
    /// node.</summary>
    private Trouble AddNode(Trouble trouble) => workload.Key.Kind == Kinds.DaemonSet && trouble.Node.Length > 0
        ? trouble with { Cause = $"on node {trouble.Node}, {trouble.Cause}" } : trouble;

    private bool IsUnrepaired(PodFacts evicted) => !IsRolledOut || !workload.IsOutdated(evicted);

    /// <summary>Lists the unready pods and missing replicas. Each pod has its own timer, so a long rollout or a busy
    /// autoscaler raises no finding.</summary>
    private IEnumerable<Trouble> ListShortfalls()
    {
        var oldest = _live.Where(pod => workload.IsShort(pod, now)).MinBy(workload.GetUnreadySince);
        if (oldest is not null) yield return DescribeStall(oldest, workload.GetUnreadySince(oldest));
        var missing = workload.History.Missing.FindShortfall(workload);
        if (missing is not null) yield return missing;
    }

    private Trouble DescribeOutage()
    {
        var since = workload.History.NoneReadySince;
        var pod = _live.MaxBy(workload.GetUnreadySince);
        if (pod is null) return DescribeLackOfPods(since);
        var areSamePods = _live.Count >= _wanted && _live.TrueForAll(HasBeenServing);
        if (areSamePods)
        {
            var unreadySince = workload.GetUnreadySince(pod);
            var state = unreadySince < pod.ReadinessSince ? "unready most of the time" : "no longer ready";
            return new Trouble(ServiceCondition.NoneReady, unreadySince, $"its pods are {state}{Quote(pod)}", pod);
        }

        // Date the outage from the pod that has been unready the longest, even if another pod was still ready at that
        // time.
        since = _live.Where(known => workload.IsShort(known, now)).Select(workload.GetUnreadySince).Append(since).Min();
        if (_live.TrueForAll(known => known.Phase == PodPhase.Pending)) return DescribeStall(pod, since);
        return new Trouble(ServiceCondition.Starting, since, $"no pod has become ready{Quote(pod)}", pod);
    }

    /// <summary>Describes a workload without live pods. A StatefulSet, or a Deployment with the strategy Recreate,
    /// waits until the old pod is gone.</summary>
    private Trouble DescribeLackOfPods(long since)
    {
        var ending = workload.Pods.Where(pod => pod.Phase == PodPhase.Terminating).MinBy(pod => pod.EndsAt);
        var lack = ending is null ? "it has no pods" : PodTrouble.DescribeTermination(ending);
        return new Trouble(
            ServiceCondition.Starting, since, $"{lack}: {_controller?.Message}".TrimEnd(':', ' '), ending);
    }

    private bool HasBeenServing(PodFacts pod) => pod.WasReady && workload.FindNode(pod.Node)?.IsCordoned != true;

    /// <summary>Chooses the trouble to show. Current pods take precedence, so that the rollout of a fix does not fail
    /// its check because of the pods that it is about to replace.</summary>
    private Trouble Choose(List<Trouble> ofPods, List<Trouble> troubles)
    {
        var present = ofPods.FindAll(trouble => trouble.Container?.IsReady != true
            || trouble.Container.HasCrashedSince(now - CrashLoop.RecentMs));
        var current = present.Find(trouble => IsRolledOut || !workload.IsOutdated(trouble.Pod!));
        if (current is not null) return current;
        if (present.Count > 0)
        {
            var hasCrashed = present[0].Container is not null;
            return hasCrashed ? present[0] with { Condition = ServiceCondition.OldPodsCrashing } : present[0];
        }

        var own = troubles.Find(trouble => trouble.Container is null && trouble.IsShown(now) && !IsPast(trouble));
        if (own is null) return DescribeProgress();
        var isLate = own.Condition == ServiceCondition.Starting && ServiceJudge.IsLasting(own.Since, now);
        return isLate ? own with { Condition = ServiceCondition.NoneReady } : own;
    }

    /// <summary>Whether the trouble is an eviction that no longer fails <c>weir services --check</c>: it is over a
    /// minute old, or its pod had an outdated template.</summary>
    private bool IsPast(Trouble trouble) => trouble.Pod?.EvictedAt > 0
        && (now - trouble.Pod.EvictedAt >= CrashLoop.RecentMs || workload.IsOutdated(trouble.Pod));

    /// <summary>Describes a workload whose replicas are all available. Weir cannot read the status of a custom
    /// controller such as Argo Rollouts. To notice an unfinished or aborted rollout, it checks whether the newest
    /// ReplicaSet has all replicas.</summary>
    private Trouble DescribeAvailable()
    {
        var sets = _controller is null ? workload.Children.FindAll(child => child.Key.Kind == Kinds.ReplicaSet) : [];
        var newest = sets.MaxBy(set => (set.RolloutRevision, set.CreatedAt));
        if (newest is null || newest.Wanted >= _wanted) return new Trouble(ServiceCondition.Up, now, "");
        return new Trouble(ServiceCondition.Unknown, now,
            $"its newest ReplicaSet {newest.Key.Name} has {newest.Wanted} of {_wanted} replicas, so its rollout is "
            + "unfinished or was aborted");
    }

    private Trouble DescribeProgress()
    {
        var lacking = _live.FindAll(pod => workload.IsShort(pod, now));
        var ready = _live.Count(pod => pod.IsReady);
        var exempt = _live.Exists(pod => pod.IsWorking(now)) ? _live.Count - ready - lacking.Count : 0;
        var available = Math.Min(ready, _controller?.Available ?? ready);
        if (IsRolledOut && available + exempt >= _wanted && lacking.Count == 0) return DescribeAvailable();
        if (_controller?.IsObserved == false)
            return new Trouble(ServiceCondition.Starting, now, "Kubernetes has not acted on its latest change");
        var cause = $"{available} of {_wanted} replicas are available";
        if (!IsRolledOut) cause += $", and {_controller!.Updated} up to date";
        if (_controller?.IsPaused == true) cause += "; its rollout is paused";
        if (_controller?.Message.Length > 0) cause += $": {_controller.Message}";
        else if (lacking.Count > 0) cause += Quote(lacking[0]);
        var hasLostPod = lacking.Exists(HasBeenServing);
        return new Trouble(hasLostPod ? ServiceCondition.Unhealthy : ServiceCondition.Starting, now, cause);
    }

    /// <summary>Lists the checks whose open findings must stay open. Replacing a broken pod is no recovery until its
    /// successor works.</summary>
    private IEnumerable<HostCheck> ListHeld()
    {
        var lacksPods = _live.Count < _wanted;
        var hasNoneReady = !_live.Exists(pod => pod.IsWorking(now));
        if (!_live.Exists(pod => pod.IsWorking(now) && pod.RecoveredAt <= now)) yield return HostCheck.WorkloadDown;
        var mayStillCrash = _live.Exists(MayStillCrash) || workload.History.Evictions.Contains(IsUnrepaired);
        if (lacksPods || hasNoneReady || mayStillCrash) yield return HostCheck.WorkloadCrashes;
        var mayStillStall = _live.Exists(pod => pod.Phase == PodPhase.Pending || pod.RecoveredAt > now);
        if (lacksPods || hasNoneReady || IsOverdue || mayStillStall) yield return HostCheck.WorkloadStuck;
    }

    private bool MayStillCrash(PodFacts pod)
    {
        var isProven = pod.IsReady && now - pod.ReadinessSince >= ProvenMs;
        return pod.HasCrashedSince(now - CrashLoop.WindowMs)
            || (!isProven && now - pod.CreatedAt < CrashLoop.WindowMs);
    }
}
