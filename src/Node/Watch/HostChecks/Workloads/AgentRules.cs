using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Finds the ready Kubernetes nodes whose logs no agent collects.</summary>
/// <param name="daemonSet">The DaemonSet of the agents.</param>
internal sealed class AgentRules(ObjectKey daemonSet)
{
    private const long UnreadyMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Since when each node has lacked a ready agent. The time survives a pod that is evicted and
    /// recreated.</summary>
    private Dictionary<string, long> _lackingSince = [];

    public ObjectKey DaemonSet => daemonSet;

    /// <param name="agents">Null if neither the DaemonSet nor a pod of it exists.</param>
    public List<Fault> Review(Workload? agents, IEnumerable<NodeFacts> nodes, long now)
    {
        var pods = (agents?.Pods ?? []).ToLookup(pod => pod.Node);
        // Report a node without an agent pod only if the DaemonSet lacks pods. Its selector and tolerations can exclude
        // nodes on purpose.
        var lacksPods = agents?.Controller is null || agents.Controller.Wanted > pods.Count;
        var before = _lackingSince;
        _lackingSince = [];
        var faults = new List<Fault>();
        foreach (var node in nodes.Where(node => node.IsReady).OrderBy(node => node.Name, StringComparer.Ordinal))
        {
            var pod = pods[node.Name].OrderByDescending(pod => pod.IsLive && pod.IsReady)
                .ThenByDescending(pod => pod.CreatedAt).FirstOrDefault();
            if (pod is null && !lacksPods) continue;
            var trouble = pod is null ? null : PodTrouble.Find(pod, agents!.Warnings, now);
            var isReady = pod is { IsLive: true, IsReady: true };
            var isLooping = trouble?.Condition == ServiceCondition.Crashing
                && (!isReady || now - pod!.ReadinessSince < CrashLoop.RecentMs);
            if (isReady && !isLooping) continue;

            var seenSince = before.GetValueOrDefault(node.Name, now);
            var since = Math.Max(node.ReadySince, Math.Min(seenSince, pod?.IsLive == true ? pod.ReadinessSince : now));
            _lackingSince[node.Name] = since;
            if (isLooping || now - since >= UnreadyMsMax) faults.Add(Describe(node, pod, trouble));
        }

        return faults;
    }

    private Fault Describe(NodeFacts node, PodFacts? pod, Trouble? trouble) =>
        KubernetesFaults.NodeWithoutAgent.Create(node.Name)
            .With("namespace", daemonSet.Namespace)
            .With("resource", (pod?.Key ?? daemonSet).Resource)
            .With("crashed_pod", trouble?.Container is null ? null : pod!.Key.Name)
            .With("error", trouble?.Cause ?? pod?.Message);
}
