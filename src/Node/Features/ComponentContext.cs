using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>What a node gives to the components of all features.</summary>
/// <param name="Open">Makes the client of a destination's endpoint; null: one that pushes.</param>
/// <param name="Writers">Push for all nodes of a cluster; null where this one does not.</param>
/// <param name="IsUndefined">Whether no live writer has endpoints for a destination; null: the node is alone.</param>
/// <param name="Sharing">Who does the work of clustered components; null: this node does it all.</param>
internal sealed record ComponentContext(
    ProcessLog Log, OwnLogSource OwnLog, AdminAccess Access, NodeDelivery Delivery, FileWatches Watches,
    TimeProvider Time, Func<string, IEndpointOptions, IPushClient>? Open, IClusterWriters? Writers,
    Func<string, bool>? IsUndefined, IWorkSharing? Sharing)
{
    public ISourcePositions Positions => Delivery.Positions;

    /// <summary>The node's storage folder; null if it has none.</summary>
    public string? StoragePath { get; init; }
}
