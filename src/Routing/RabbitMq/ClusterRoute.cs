using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The route by which a node hands its fragments to RabbitMQ. Each fragment goes to the queue of one of its
/// destination's shards.</summary>
/// <param name="Node">Id of this node.</param>
/// <param name="Shards">Number of shards of each destination; the same on all nodes.</param>
public sealed record ClusterRoute(IBroker Broker, ShardNames Names, string Node, int Shards) : FragmentRoute
{
    /// <summary>Given a destination, tenant and shard, returns the endpoint whose backlog in the broker is so large
    /// that a writer asks agents to stop sending; "" if there is none.</summary>
    public Func<string, string, int, string> HeldBackBy { get; init; } = (_, _, _) => "";

    /// <summary>Finds the epoch of each fragment from the recorded starts of this node.</summary>
    public FragmentEpochs Epochs { get; init; } = new([]);

    internal override string Placeholder => LaneKey.Broker;

    internal override LaneRunner CreateForwarder(ILaneQueue lane, PushingContext context, Random random) =>
        new LaneForwarder(lane, this, context, random);
}
