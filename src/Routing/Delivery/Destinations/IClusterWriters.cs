using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The writer role of this node, which pushes the data of all nodes of a cluster to this node's
/// endpoints.</summary>
public interface IClusterWriters
{
    IReadOnlyList<LaneStatus> Lanes { get; }

    /// <summary>Applies a destination's settings, and takes over shards of the destination.</summary>
    ValueTask ApplyAsync(string destination, DestinationSettings settings);

    /// <summary>Releases the destination's shards.</summary>
    ValueTask RemoveAsync(string destination, CancellationToken cancel);
}
