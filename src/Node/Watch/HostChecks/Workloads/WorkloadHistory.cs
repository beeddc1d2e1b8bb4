using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

internal sealed record PodCrash(string Pod, ContainerExit Exit);

/// <summary>The history of one workload that the watcher has observed, and that Kubernetes does not keep. A new watcher
/// lacks it, which can delay a finding, but does not end one. Times are milliseconds since the epoch.</summary>
internal sealed class WorkloadHistory
{
    /// <summary>How many of a rollout's first pods are recorded. A new error is almost always logged by one of
    /// them.</summary>
    private const int FirstPodsMax = 5;

    private const int CrashesMax = 50;

    /// <summary>The tolerated difference between the API server's time of a pod, which has whole seconds, and the
    /// watcher's time of its rollout.</summary>
    private const long SkewMsMax = 10_000;

    private readonly List<Deploy> _rollouts = [];
    private ControllerFacts? _deployed;
    private ControllerFacts? _failedJob;
    private long _succeededAt;
    private HostCheck _lastFinding;
    private long _lastFindingAt;
    private bool _hasEarlierRollouts;
    private bool _isReadinessKnown;
    private ServiceCondition[] _troubles = [];
    private ServiceCondition[] _troublesBeforeRollout = [];

    /// <summary>The rollouts, oldest first. The objects are never modified, so other threads may keep them.</summary>
    public IReadOnlyList<Deploy> Rollouts => _rollouts;

    /// <summary>The latest crashes, including those of deleted pods. The list is replaced, never modified, so other
    /// threads may read it.</summary>
    public IReadOnlyList<PodCrash> Crashes { get; private set; } = [];

    /// <summary>The workload's latest failed Job, unless a run has succeeded since. The Job may have been
    /// deleted.</summary>
    public ControllerFacts? FailedJob => _failedJob?.FailedAt > _succeededAt ? _failedJob : null;

    /// <summary>The last pod that crashed. It is remembered because a Job with the restart policy OnFailure deletes its
    /// pod before it fails.</summary>
    public PodFacts? LastFailedPod { get; private set; }

    public long SucceededAt => _succeededAt;

    /// <summary>Since when the workload has wanted replicas and has had none that is ready; otherwise 0.</summary>
    public long NoneReadySince { get; private set; }

    public MissingReplicas Missing { get; } = new();

    public EvictionSeries Evictions { get; } = new();

    public ReplacedRuns Replaced { get; } = new();

    /// <param name="controller">The workload itself, or one of its Jobs.</param>
    public void Note(ControllerFacts controller, long now)
    {
        var endedAt = Math.Max(controller.SucceededAt, controller.FailedAt);
        if (endedAt > Math.Max(_succeededAt, _failedJob?.FailedAt ?? 0)) Replaced.NoteEnd();
        _succeededAt = Math.Max(_succeededAt, controller.SucceededAt);
        if (controller.Key.Kind == Kinds.Job)
        {
            if (controller.FailedAt > (_failedJob?.FailedAt ?? 0)) _failedJob = controller;
            return;
        }

        // Ignore changes to a paused Deployment, which rolls them out only when it is resumed.
        if (_deployed is not null && controller.IsPaused && controller.Key.Kind == Kinds.Deployment) return;
        var former = _deployed;
        _deployed = controller;
        if (former is null || former.Template.Hash == controller.Template.Hash) return;
        // A changed template with the same generation is no rollout. An upgraded API server adds new defaults in that
        // way.
        if (former.Uid == controller.Uid && former.Generation == controller.Generation) return;
        _rollouts.Add(controller.Template.CreateDeploy(former.Template, controller.Key, now));
        _troublesBeforeRollout = _troubles;
    }

    /// <param name="isCurrent">The workload's objects are up to date.</param>
    public void Review(Workload workload, bool isCurrent, long now)
    {
        var live = workload.Pods.FindAll(pod => pod.IsLive);
        var isDown = isCurrent && workload.CountWanted() > 0 && !live.Exists(pod => pod.IsWorking(now))
            && (live.Count == 0 || !live.TrueForAll(workload.IsOnLostNode));
        if (!isDown) NoneReadySince = 0;
        else if (NoneReadySince == 0)
            NoneReadySince = _isReadinessKnown || live.Count == 0 ? now : live.Max(workload.GetUnreadySince);
        _isReadinessKnown = isCurrent;
        if (workload.IsBatch) LastFailedPod = live.FindLast(pod => pod.HasCrashedSince(0)) ?? LastFailedPod;
        AddCrashes(workload);
        Missing.Review(workload, isCurrent, now);
        Evictions.Review(workload, now);
        if (isCurrent && workload.Controller?.ReplacesRuns == true) Replaced.Review(workload, now);

        if (isCurrent && !_hasEarlierRollouts) AddEarlierRollouts(workload);
        _rollouts.RemoveAll(rollout => now - rollout.At > Deploys.KeptMs);
        _rollouts.RemoveRange(0, Math.Max(0, _rollouts.Count - Deploys.CountMax));
        if (_rollouts.Count > 0) AddFirstPods(workload);
    }

    public void NoteTroubles(IEnumerable<ServiceCondition> troubles) => _troubles = [.. troubles];

    public void NoteFinding(HostCheck check, long now)
    {
        _lastFinding = check;
        _lastFindingAt = now;
    }

    /// <summary>Whether the workload has just had a finding of another kind. After a long outage, pods start and become
    /// ready one by one, which must not raise a second finding.</summary>
    public bool MayBeRecovering(HostCheck check, long now) =>
        _lastFinding != check && _lastFinding != HostCheck.JobFailed
        && Math.Abs(now - _lastFindingAt) < HostCheckLimits.BrokenPodAfter.TotalMilliseconds;

    /// <param name="pod">The pod that has the trouble; null if no single pod has it.</param>
    /// <returns>The latest rollout, if the trouble began shortly after it and, if a pod is given, that pod belongs to
    /// the rollout. Null otherwise, and also if the workload had the same trouble before the rollout.</returns>
    public Deploy? FindRolloutBefore(Workload workload, PodFacts? pod, ServiceCondition trouble, long beganAt)
    {
        var rollout = _rollouts.LastOrDefault();
        if (rollout is null || _troublesBeforeRollout.Contains(trouble)) return null;
        if (pod is not null && !IsOfRollout(workload, pod, rollout)) return null;
        return beganAt - rollout.At is >= -SkewMsMax and <= Deploys.MentionedMs ? rollout : null;
    }

    private static bool IsOfRollout(Workload workload, PodFacts pod, Deploy rollout) =>
        pod.CreatedAt >= rollout.At - SkewMsMax && !workload.IsOutdated(pod);

    private void AddCrashes(Workload workload)
    {
        // Skip terminating pods, because their containers are being killed on purpose.
        var crashed = workload.Pods.FindAll(pod => pod.Phase != PodPhase.Terminating && pod.HasCrashedSince(0));
        if (crashed.Count == 0) return;
        var seen =
            from pod in crashed
            from container in pod.Containers
            from exit in container.Crashes
            select new PodCrash(pod.Key.Name, exit);
        Crashes = [.. Crashes.Union(seen).OrderBy(crash => crash.Exit.At).TakeLast(CrashesMax)];
    }

    /// <summary>Reconstructs a Deployment's rollouts from before the watcher's start, from its ReplicaSets.</summary>
    private void AddEarlierRollouts(Workload workload)
    {
        _hasEarlierRollouts = true;
        if (_rollouts.Count > 0) return;
        var sets = new SortedList<long, ControllerFacts>();
        foreach (var child in workload.Children)
        {
            if (long.TryParse(child.Revision, out var revision)) sets[revision] = child;
        }

        foreach (var (revision, set) in sets)
        {
            // Discard the earlier rollouts at a rollback or a gap in the revisions. The time of the rollout at that
            // point is unknown, and an earlier rollout must not be mistaken for the latest.
            if (set.IsReused || !sets.TryGetValue(revision - 1, out var former)) _rollouts.Clear();
            else if (former.Template.Hash != set.Template.Hash)
                _rollouts.Add(set.Template.CreateDeploy(former.Template, workload.Key, set.CreatedAt));
        }
    }

    private void AddFirstPods(Workload workload)
    {
        var rollout = _rollouts[^1];
        var added = workload.Pods.Where(pod => pod.CreatedAt - rollout.At <= Deploys.MentionedMs)
            .Where(pod => IsOfRollout(workload, pod, rollout) && !rollout.FirstPods.ContainsKey(pod.Key.Name))
            .OrderBy(pod => pod.CreatedAt).Take(FirstPodsMax - rollout.FirstPods.Count).ToList();
        if (added.Count == 0) return;
        _rollouts[^1] = rollout.Clone();
        foreach (var pod in added) _rollouts[^1].FirstPods[pod.Key.Name] = pod.CreatedAt;
    }
}
