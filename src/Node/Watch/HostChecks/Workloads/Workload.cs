using Weir.Node.Watch.HostChecks.Workloads.Facts;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>A top-level owner, or a bare pod, with all objects that belong to it.</summary>
/// <param name="Controller">Null for a bare pod, a custom resource, and an owner that is missing or unreadable.</param>
/// <param name="FindNode">Looks up a node. Only the review may call it, because it needs the cluster's lock.</param>
internal sealed record Workload(
    ObjectKey Key, ControllerFacts? Controller, WorkloadHistory History, Func<string, NodeFacts?> FindNode)
{
    /// <summary>Its ReplicaSets or Jobs.</summary>
    public List<ControllerFacts> Children { get; } = [];

    public List<PodFacts> Pods { get; } = [];

    /// <summary>The warnings about the workload and its pods that the rules use.</summary>
    public List<WarningFacts> Warnings { get; } = [];

    /// <summary>The objects that create the workload's pods or their owners.</summary>
    public IEnumerable<ControllerFacts> Controllers => Controller is null ? Children : Children.Prepend(Controller);

    public bool IsGone => Controller?.IsDeleted
        ?? (Children.Count == 0 && Pods.TrueForAll(pod => pod.Phase == PodPhase.Terminating));

    /// <summary>Whether the workload's pods run to completion, so that it has no replicas.</summary>
    public bool IsBatch
    {
        get
        {
            if (Controller is not null) return Key.Kind is Kinds.Job or Kinds.CronJob;
            return !Children.Exists(child => child.Key.Kind == Kinds.ReplicaSet) && !Pods.Exists(pod => pod.IsServer);
        }
    }

    public int CountWanted()
    {
        if (IsBatch) return 0;
        if (Controller is not null) return Controller.Wanted;
        var sets = Children.FindAll(child => child.Key.Kind == Kinds.ReplicaSet);
        if (sets.Count == 0) return Pods.Count(pod => pod.IsServer && pod.Phase != PodPhase.Terminating);
        return (int)Math.Min(int.MaxValue, sets.Sum(set => (long)set.Wanted));
    }

    /// <summary>Whether this is a DaemonSet's pod on a node that is down, which does not count against the
    /// workload.</summary>
    public bool IsOnLostNode(PodFacts pod) => Key.Kind == Kinds.DaemonSet && FindNode(pod.Node)?.IsReady == false;

    /// <summary>Whether the pod runs, and an annotation allows it to be unready.</summary>
    public bool IsStandby(PodFacts pod) => (pod.MayBeStandby || Controller?.HasStandbys == true)
        && pod.Phase == PodPhase.Running && FindNode(pod.Node)?.IsReady != false
        && pod.Containers.All(container => container.IsRunning || container.IsReady);

    /// <summary>Whether a live pod is not working, and so leaves its workload short of a replica. A pod that an
    /// annotation allows to be unready does not count, nor does a DaemonSet's pod on a node that is down.</summary>
    public bool IsShort(PodFacts pod, long now) => !pod.IsWorking(now) && !IsOnLostNode(pod) && !IsStandby(pod);

    /// <summary>Returns since when a pod has been unready. For a DaemonSet's pod, the time restarts when its node
    /// becomes ready again.</summary>
    public long GetUnreadySince(PodFacts pod) =>
        Math.Max(pod.UnreadySince, Key.Kind == Kinds.DaemonSet ? FindNode(pod.Node)?.ReadySince ?? 0 : 0);

    /// <summary>Whether the pod has an earlier template than its workload.</summary>
    public bool IsOutdated(PodFacts pod)
    {
        if (Controller is null || Controller.Revision.Length == 0) return false;
        // All pods are outdated if the controller has not seen the latest change, or if a Deployment has no updated
        // pod. Comparing revisions would miss that: with the strategy Recreate, the revision changes only after the old
        // pods are gone.
        if (!Controller.IsObserved || (Key.Kind == Kinds.Deployment && Controller.Updated == 0)) return true;
        if (Key.Kind is Kinds.StatefulSet or Kinds.DaemonSet) return pod.Revision != Controller.Revision;
        var set = Children.Find(child => child.Key == pod.Owner);
        return set is not null && set.Revision != Controller.Revision;
    }
}
