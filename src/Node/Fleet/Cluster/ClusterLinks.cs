using Weir.Node.Features;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster;

/// <summary>The objects that connect a node to the rest of its fleet. A standalone node uses the defaults.</summary>
/// <param name="Messages">Carries messages between nodes.</param>
/// <param name="Broker">Reads the status of the broker.</param>
/// <param name="Shards">The shards that this node owns.</param>
/// <param name="ShardCount">The number of shards per destination.</param>
internal sealed record ClusterLinks(
    INodeMessages? Messages = null, Func<BrokerStatus>? Broker = null, IShardOwners? Shards = null, int ShardCount = 0)
{
    public IReadOnlyList<string> Roles { get; init; } = [NodeSelf.Agent, NodeSelf.Writer];

    /// <summary>Creates the reader of the broker's dead letters from a function that lists the destinations. Null if
    /// there is no broker.</summary>
    public Func<Func<IEnumerable<string>>, IBrokerDeadLetters>? Letters { get; init; }

    /// <summary>Records what this node did with the fragments of other nodes. Null if there is no broker.</summary>
    public IHandoverLedger? Handovers { get; init; }

    /// <summary>The node's display name.</summary>
    public string Name { get; init; } = HostName.Short;

    /// <summary>The node's id in its fleet. If null, the id stored in its spool is used.</summary>
    public string? Id { get; init; }

    /// <summary>Whether the node is a host or writer of a cluster. Its backlog then stays in its own spool.</summary>
    public bool IsLinked { get; init; }

    /// <summary>The writers that push on behalf of all nodes. Null if this node does not push for others.</summary>
    public IClusterWriters? Writers { get; init; }

    /// <summary>The endpoints of the whole fleet; null unless this node is one of its writers.</summary>
    public Directories? Directories { get; init; }

    /// <inheritdoc cref="FleetContext.FindCurrentRevision"/>
    public Func<Revision?> FindCurrentRevision { get; init; } = () => null;

    /// <summary>Reads the state of the Akka cluster. Returns null unless this node is a writer of a fleet.</summary>
    public Func<WriterMembership?> ReadMembership { get; init; } = () => null;

    /// <summary>Returns the limits that operators have set, by tenant.</summary>
    public Func<Dictionary<string, TenantLimits>> ListDecidedLimits { get; init; } = () => [];

    /// <summary>Returns whether no live writer has endpoints for a destination. Null on a standalone node.</summary>
    public Func<string, bool>? IsUndefined { get; init; }

    /// <summary>Returns whether the alerting singleton runs on this writer. Null on other nodes.</summary>
    public Func<bool>? HasSingleton { get; init; }

    /// <summary>The folder that operators back up; null unless this node is a writer of a fleet.</summary>
    public string? ClusterFolder { get; init; }

    /// <summary>Detects a second writer that runs from a copy of this one's storage folder. Null unless this node is a
    /// writer of a fleet.</summary>
    public CopyWatch? Copies { get; init; }

    /// <summary>Returns whether this host cannot reach any writer. Null on other nodes.</summary>
    public Func<bool>? IsCutOff { get; init; }

    /// <summary>The supervisors of the fleet's loops, which are shown in the actor tree.</summary>
    public IReadOnlyList<Supervisor> Supervisors { get; init; } = [];

    /// <summary>Admin API routes that only this kind of node has.</summary>
    public IReadOnlyList<IAdminRoutes> Routes { get; init; } = [];

    /// <summary>Tests the node's network paths for <c>weir cluster check</c>. Null on a standalone node and in a
    /// RabbitMQ fleet.</summary>
    public INodeService? PathTests { get; init; }

    /// <summary>Middleware that sees each request to the admin endpoint first. Null if there is none.</summary>
    public Func<HttpContext, RequestDelegate, Task>? Front { get; init; }

    /// <summary>Lists the faults in the node's connection to its fleet.</summary>
    public Func<IEnumerable<ComponentState>> Troubles { get; init; } = () => [];

    /// <summary>Modifies the state that the node reports to other nodes.</summary>
    public Action<NodeState>? Amend { get; init; }
}
