using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Pushing;

namespace Weir.Node.Fleet.Cluster;

/// <summary>How a node cooperates with other nodes: not at all, as a host or writer of a cluster, or through a broker.
/// The node chooses one implementation at startup, and calls its methods in the order of their declaration.</summary>
internal interface IFleet : IAsyncDisposable
{
    /// <summary>The route for the node's fragments. Null if its own lane writers push them.</summary>
    FragmentRoute? Route { get; }

    /// <summary>Why the node is not ready although it has started; "" if it is ready.</summary>
    string Unready => "";

    /// <summary>Creates the objects that depend on the delivery path, without starting them.</summary>
    /// <exception cref="IOException">The objects cannot be created.</exception>
    ClusterLinks Attach(NodeDelivery delivery);

    /// <summary>Starts the fleet's work. Called after the configuration has been applied.</summary>
    /// <exception cref="IOException">A listener cannot be opened.</exception>
    Task StartAsync(ClusterPart node, CancellationToken stop);

    /// <summary>Stops working on behalf of other nodes. The node's own fragments can still be handed over.</summary>
    ValueTask LeaveAsync();
}

/// <summary>The fleet of a standalone node, which does nothing.</summary>
internal sealed class NoFleet : IFleet
{
    public FragmentRoute? Route => null;

    public ClusterLinks Attach(NodeDelivery delivery) => new();

    public Task StartAsync(ClusterPart node, CancellationToken stop) => Task.CompletedTask;

    public ValueTask LeaveAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
