using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Tracks since when a workload has lacked replicas, because a missing replica has no pod with a timestamp.
/// Any progress restarts the timers. Times are milliseconds since the epoch, and 0 while nothing is missing.</summary>
internal sealed class MissingReplicas
{
    /// <summary>Since when the workload has had too few pods, without a new one being created.</summary>
    private long _uncreatedSince;

    /// <summary>Since when too few pods have worked, without one becoming ready. Replacing pods does not reset
    /// it.</summary>
    private long _shortSince;

    private bool _wasReviewed;

    /// <param name="isCurrent">The workload's objects are up to date.</param>
    public void Review(Workload workload, bool isCurrent, long now)
    {
        if (!isCurrent || !workload.Controllers.Any())
        {
            _uncreatedSince = 0;
            _shortSince = 0;
            _wasReviewed = false;
            return;
        }

        var present = workload.Pods.FindAll(pod => pod.IsLive || pod.EndsAt > now || IsLeftOnLostNode(pod));
        var createdAt = workload.Pods.Select(pod => pod.CreatedAt).DefaultIfEmpty().Max();
        // In the first review, take the start of the shortage from the events about rejected pods.
        var beganAt = _wasReviewed ? now : FindRejection(workload, now - PodTrouble.WarningAgeMsMax)?.FirstAt ?? now;
        _uncreatedSince = Advance(_uncreatedSince, LacksPods(workload, present, now), beganAt, createdAt);

        var working = present.Count(pod => !pod.IsLive || !workload.IsShort(pod, now));
        var readyAt = present.Where(pod => pod.IsReady).Select(pod => pod.ReadinessSince).DefaultIfEmpty().Max();
        _shortSince = Advance(_shortSince, working < workload.CountWanted(), now, readyAt);
        _wasReviewed = true;

        bool IsLeftOnLostNode(PodFacts pod) => pod.Phase == PodPhase.Terminating && workload.IsOnLostNode(pod);
    }

    /// <returns>Null unless the workload's pods are being rejected, or it has no pods at all.</returns>
    public Trouble? FindUncreated(Workload workload)
    {
        if (_uncreatedSince == 0) return null;
        var createdAt = workload.Pods.Select(pod => pod.CreatedAt).DefaultIfEmpty().Max();
        var reason = FindReplicaFailure(workload) ?? FindRejection(workload, createdAt)?.Message;
        if (reason is not null)
            return new Trouble(ServiceCondition.CannotStart, _uncreatedSince, $"a pod cannot be created: {reason}");
        // A missing pod can be normal: a StatefulSet waits for the previous pod, and a Job for its next attempt.
        var mayWait = workload.Pods.Count > 0 || workload.Controllers.Any(own => own.HasFailedAttempt || own.IsPaused);
        if (mayWait) return null;
        return new Trouble(ServiceCondition.CannotStart, _uncreatedSince, "Kubernetes has created no pod for it")
        {
            MayBeRoutine = true,
        };
    }

    /// <returns>Null if no replica is missing.</returns>
    public Trouble? FindShortfall(Workload workload)
    {
        var since = workload.IsBatch ? _uncreatedSince : _shortSince;
        if (since == 0) return null;
        var last = workload.Pods.Where(pod => !pod.IsLive || !pod.IsReady).MaxBy(pod => pod.CreatedAt);
        var cause = workload.IsBatch ? "its Job has no pod" : "a replica is missing";
        if (last is null) return Trouble.CreateShortfall(since, cause);
        if (last.Phase == PodPhase.Terminating)
            return Trouble.CreateShortfall(since, $"{cause}: {PodTrouble.DescribeTermination(last)}", last);
        return Trouble.CreateShortfall(since, cause + PodTrouble.Quote(last, workload.Warnings)) with
        {
            Node = last.Node,
        };
    }

    private static long Advance(long since, bool isMissing, long beganAt, long progressAt) =>
        isMissing ? Math.Max(since > 0 ? since : beganAt, progressAt) : 0;

    private static bool LacksPods(Workload workload, List<PodFacts> present, long now)
    {
        if (workload.IsBatch)
            return workload.Controllers.Any(job => job.IsActiveJob && !present.Exists(pod => pod.Owner == job.Key));
        if (present.Count < workload.CountWanted()) return true;
        // A rollout also lacks pods if all old pods work, and the creation of a new one is rejected.
        return FindReplicaFailure(workload) is not null && present.TrueForAll(pod => pod.IsLive && pod.IsWorking(now));
    }

    private static string? FindReplicaFailure(Workload workload) => workload.Controllers
        .FirstOrDefault(controller => controller.Wanted > 0 && controller.Message.Length > 0)?.Message;

    /// <summary>Finds the latest event about a rejected pod. Jobs, StatefulSets and DaemonSets report that only in
    /// events, not in a condition.</summary>
    private static WarningFacts? FindRejection(Workload workload, long after) => workload.Warnings
        .Where(warning => warning.BlocksCreation && warning.At > after)
        .Where(warning => workload.Controllers.Any(controller => warning.IsAbout(controller.Key, controller.Uid)))
        .MaxBy(warning => warning.At);
}
