using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Reports these problems as unhealthy components: a duplicate node id, broker faults, and orphaned lanes,
/// which are lanes whose endpoint is no longer configured.</summary>
/// <param name="broker">Null if the node uses no broker.</param>
/// <param name="hasTwin">Whether another node has this node's id.</param>
/// <param name="lanes">Lists the lanes of this node and of its shards.</param>
internal sealed class ClusterHealth(
    Func<BrokerStatus>? broker, Func<bool> hasTwin, Func<IEnumerable<LaneStatus>> lanes, TimeProvider time)
{
    /// <summary>The maximum number of orphaned lanes that are reported.</summary>
    private const int OrphansMax = 10;

    /// <summary>A connection may be down for this long, at the start or while it reconnects, before that is
    /// reported.</summary>
    public static readonly TimeSpan GraceMax = TimeSpan.FromSeconds(5);

    public IReadOnlyList<ComponentState> Shown
    {
        get
        {
            List<ComponentState> shown = [];
            var now = time.GetUtcNow();
            if (hasTwin()) shown.Add(ComponentState.Create("cluster.node_id", NodeFaults.DuplicateId.Create(), now));
            shown.AddRange(Orphans());
            if (broker?.Invoke() is not { } status) return shown;
            if (status.TroubledSince is { } since && now - since >= GraceMax)
                shown.Add(ComponentState.Create("cluster.broker", status.CreateOutageFault(), since));
            if (status.ShardFault is { } shards) shown.Add(ComponentState.Create("cluster.shards", shards, now));
            shown.AddRange(status.QueueFaults.Select(fault => ComponentState.Create("cluster.queue", fault, now)));
            return shown;
        }
    }

    /// <summary>Reports the lanes that have a backlog for an endpoint that is no longer configured. No data is lost,
    /// but an operator has to decide where the backlog goes.</summary>
    private IEnumerable<ComponentState> Orphans() => lanes()
        .Where(lane => lane is { State: LaneState.Orphaned, BacklogFragments: > 0 })
        .GroupBy(lane => LanePauses.IdOf(lane.Lane)).Take(OrphansMax).Select(lane =>
        {
            var all = lane.First() with { BacklogFragments = lane.Sum(one => one.BacklogFragments) };
            return ComponentState.Create(
                $"lane.{lane.Key}", LaneErrors.Summarize(all, FaultLevel.Warning),
                time.GetUtcNow() - lane.Max(one => one.OldestAge));
        });
}
