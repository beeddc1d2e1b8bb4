using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The writer role of this node, which pushes the data of all nodes of a cluster to this node's
/// endpoints.</summary>
public interface IClusterWriters
{
    IReadOnlyList<LaneStatus> Lanes { get; }

    /// <summary>Applies a destination's settings, and takes over shards of the destination.</summary>
    ValueTask ApplyAsync(string destination, DestinationSettings settings);

    /// <summary>Names the known nodes that cannot follow routes. Empty if the fleet already has a route, and while this
    /// writer starts.</summary>
    IReadOnlyList<string> ListNodesWithoutRoutes() => [];

    /// <returns>Whether a running node has a backlog for an endpoint; null if none has a lane for it.</returns>
    bool? FindBacklog(string destination, string endpoint) => null;

    /// <summary>Releases the destination's shards.</summary>
    ValueTask RemoveAsync(string destination, CancellationToken cancel);
}
