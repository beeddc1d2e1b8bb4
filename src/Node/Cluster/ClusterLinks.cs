using Weir.Node.Features;
using Weir.Node.Platform;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Cluster;

/// <summary>What ties a node to others; a node alone has none of it.</summary>
/// <param name="Messages">Between nodes.</param>
/// <param name="Broker">How the broker is.</param>
/// <param name="Shards">Those of this node.</param>
/// <param name="ShardCount">Into how many a destination is parted.</param>
internal sealed record ClusterLinks(
    INodeMessages? Messages = null, Func<BrokerStatus>? Broker = null, IShardOwners? Shards = null, int ShardCount = 0)
{
    public IReadOnlyList<string> Roles { get; init; } = [NodeSelf.Agent, NodeSelf.Writer];

    /// <summary>Reads the broker's dead letters, given the destinations that there may be some of; null: there is no
    /// broker.</summary>
    public Func<Func<IEnumerable<string>>, IBrokerDeadLetters>? Letters { get; init; }

    /// <summary>What this node did with fragments of others; null: there is no broker.</summary>
    public IHandoverLedger? Handovers { get; init; }

    /// <summary>What people call the node.</summary>
    public string Name { get; init; } = HostName.Short;

    /// <summary>The node's id in its fleet; null: that of its spool.</summary>
    public string? Id { get; init; }

    /// <summary>It is a host or a writer of a cluster, and what waits for an endpoint stays in its spool.</summary>
    public bool IsLinked { get; init; }

    /// <summary>Push for all nodes; null where this one does not.</summary>
    public IClusterWriters? Writers { get; init; }

    /// <summary>The endpoints of the whole fleet; null unless this node is one of its writers.</summary>
    public Directories? Directories { get; init; }

    /// <inheritdoc cref="FleetContext.FindCurrentRevision"/>
    public Func<Revision?> FindCurrentRevision { get; init; } = () => null;

    /// <summary>Reads the state of the Akka cluster; gives null unless this node is a writer of a fleet.</summary>
    public Func<WriterMembership?> ReadMembership { get; init; } = () => null;

    /// <summary>Gives the limits that an operator has set for a tenant; null for none.</summary>
    public Func<string, TenantLimits?> FindDecidedLimits { get; init; } = _ => null;

    /// <summary>Whether no live writer has endpoints for a destination; null: the node is alone.</summary>
    public Func<string, bool>? IsUndefined { get; init; }

    /// <summary>Whether this writer has the singleton of alerting; null on other nodes.</summary>
    public Func<bool>? HasSingleton { get; init; }

    /// <summary>The folder that operators back up; null unless this node is a writer of a fleet.</summary>
    public string? ClusterFolder { get; init; }

    /// <summary>Null unless this node is a writer of a fleet.</summary>
    public CopyWatch? Copies { get; init; }

    /// <summary>Whether this host reaches no writer; null on other nodes.</summary>
    public Func<bool>? IsCutOff { get; init; }

    /// <summary>What runs for the fleet, for the tree of actors.</summary>
    public IReadOnlyList<Supervisor> Supervisors { get; init; } = [];

    /// <summary>Routes that only this kind of node has.</summary>
    public IReadOnlyList<IAdminRoutes> Routes { get; init; } = [];

    /// <summary>Tests the node's paths for <c>weir cluster check</c>; null outside a fleet.</summary>
    public INodeService? PathTests { get; init; }

    /// <summary>Gets each request of the admin endpoint first; null: nothing does.</summary>
    public Func<HttpContext, RequestDelegate, Task>? Front { get; init; }

    /// <summary>What is wrong between the node and its fleet.</summary>
    public Func<IEnumerable<ComponentState>> Troubles { get; init; } = () => [];

    /// <summary>Changes what the node says of itself.</summary>
    public Action<NodeState>? Amend { get; init; }
}
