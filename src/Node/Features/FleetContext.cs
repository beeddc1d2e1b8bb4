using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Features;

/// <summary>The services that a node provides to the admin routes that report on all nodes.</summary>
/// <param name="Cluster">This node's participation in the cluster. A standalone node is a cluster of one.</param>
/// <param name="Letters">The dead letters in the message broker, or null if there is no broker.</param>
internal sealed record FleetContext(
    Participation Cluster, NodeDelivery Delivery, IBrokerDeadLetters? Letters, TimeProvider Time)
{
    /// <summary>The endpoints of the whole fleet; null unless this node is one of its writers.</summary>
    public Directories? Directories { get; init; }

    /// <summary>Gives the revision that managed hosts run; null if this node does not have its files.</summary>
    public Func<Revision?> FindCurrentRevision { get; init; } = () => null;

    /// <summary>Reads the state of the Akka cluster; gives null unless this node is a writer of a fleet.</summary>
    public Func<WriterMembership?> ReadMembership { get; init; } = () => null;

    /// <summary>Returns the limits that operators have set, by tenant.</summary>
    public Func<Dictionary<string, TenantLimits>> ListDecidedLimits { get; init; } = () => [];

    /// <summary>This node pushes to its endpoints itself. A standalone node does too.</summary>
    public bool IsWriter { get; init; }
}
