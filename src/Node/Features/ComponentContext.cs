using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>The services that a node provides to the components of all features.</summary>
/// <param name="Open">Creates the client for a destination's endpoint. If null, the normal push client is used.</param>
/// <param name="Writers">This node's writer role, which pushes on behalf of all nodes of a cluster. Null if the node
/// has no such role.</param>
/// <param name="IsUndefined">Returns whether no live writer has endpoints for a destination. Null on a standalone
/// node.</param>
/// <param name="Sharing">Divides the work of clustered components among nodes. If null, this node does all of
/// it.</param>
internal sealed record ComponentContext(
    ProcessLog Log, OwnLogSource OwnLog, AdminAccess Access, NodeDelivery Delivery, FileWatches Watches,
    TimeProvider Time, Func<string, IEndpointOptions, IPushClient>? Open, IClusterWriters? Writers,
    Func<string, bool>? IsUndefined, IWorkSharing? Sharing)
{
    public ISourcePositions Positions => Delivery.Positions;

    /// <summary>The node's storage folder; null if it has none.</summary>
    public string? StoragePath { get; init; }
}
