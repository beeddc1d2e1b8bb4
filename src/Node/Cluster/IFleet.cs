using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Writers;

namespace Weir.Node.Cluster;

/// <summary>How a node works with others: not at all, as a host or a writer of a cluster, or over a broker. The node
/// chooses once, and calls these in their order.</summary>
internal interface IFleet : IAsyncDisposable
{
    /// <summary>Where its fragments go; null: its own writers push them.</summary>
    FragmentRoute? Route { get; }

    /// <summary>Why it does not serve yet, although it has started; "" when it does.</summary>
    string Unready => "";

    /// <summary>Makes what works with the delivery path. Nothing runs yet.</summary>
    /// <exception cref="IOException">It cannot be made.</exception>
    ClusterLinks Attach(NodeDelivery delivery);

    /// <summary>Begins its work. The configuration is in force.</summary>
    /// <exception cref="IOException">It cannot listen.</exception>
    Task StartAsync(ClusterPart node, CancellationToken stop);

    /// <summary>Leaves its work for other nodes to others. Its own fragments can still be handed over.</summary>
    ValueTask LeaveAsync();
}

/// <summary>A node that works with no other.</summary>
internal sealed class NoFleet : IFleet
{
    public FragmentRoute? Route => null;

    public ClusterLinks Attach(NodeDelivery delivery) => new();

    public Task StartAsync(ClusterPart node, CancellationToken stop) => Task.CompletedTask;

    public ValueTask LeaveAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
