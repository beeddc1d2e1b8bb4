using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Sharding;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;

namespace Weir.Node.Features;

/// <summary>What a node gives to the routes that answer for all nodes.</summary>
/// <param name="Cluster">Its part in the cluster; a node alone is a cluster of one.</param>
/// <param name="Letters">Dead letters in a broker; null: there is none.</param>
internal sealed record FleetContext(
    Participation Cluster, NodeDelivery Delivery, ClusterDeadLetters? Letters, TimeProvider Time)
{
    /// <summary>The endpoints of the whole fleet; null unless this node is one of its writers.</summary>
    public Directories? Directories { get; init; }
}
