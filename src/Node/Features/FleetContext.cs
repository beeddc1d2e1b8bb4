using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Features;

/// <summary>What a node gives to the routes that answer for all nodes.</summary>
/// <param name="Cluster">Its part in the cluster; a node alone is a cluster of one.</param>
/// <param name="Letters">Dead letters in a broker; null: there is none.</param>
internal sealed record FleetContext(
    Participation Cluster, NodeDelivery Delivery, IBrokerDeadLetters? Letters, TimeProvider Time)
{
    /// <summary>The endpoints of the whole fleet; null unless this node is one of its writers.</summary>
    public Directories? Directories { get; init; }

    /// <summary>Gives the revision that managed hosts run; null if this node does not have its files.</summary>
    public Func<Revision?> FindCurrentRevision { get; init; } = () => null;

    /// <summary>Reads the state of the Akka cluster; gives null unless this node is a writer of a fleet.</summary>
    public Func<WriterMembership?> ReadMembership { get; init; } = () => null;

    /// <summary>Gives the limits that an operator has set for a tenant; null for none.</summary>
    public Func<string, TenantLimits?> FindDecidedLimits { get; init; } = _ => null;

    /// <summary>This node pushes to its endpoints itself. A standalone node does too.</summary>
    public bool IsWriter { get; init; }
}
