using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Cluster;

/// <summary>What is wrong between this node and the others, and what it holds for nobody, as components that are not
/// healthy. Empty while all is well.</summary>
/// <param name="broker">Null: there is none.</param>
/// <param name="hasTwin">Whether another node has this node's id.</param>
/// <param name="lanes">Those of this node and of its shards.</param>
internal sealed class ClusterHealth(
    Func<BrokerStatus>? broker, Func<bool> hasTwin, Func<IEnumerable<LaneStatus>> lanes, TimeProvider time)
{
    /// <summary>Orphaned lanes that are named.</summary>
    private const int OrphansMax = 10;

    /// <summary>A connection that is made again, or made at the start, is no trouble yet.</summary>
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

    /// <summary>Nothing is lost, but somebody has to decide.</summary>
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
