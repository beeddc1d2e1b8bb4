using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The stream counts of all nodes at one moment. Immutable.</summary>
/// <param name="nodes">The counts by node id.</param>
internal sealed class FleetCounts(IReadOnlyDictionary<string, StreamCounts> nodes)
{
    private readonly ILookup<HourKey, NodeHour> _hours = (
        from node in nodes
        from stream in node.Value.Streams
        from hour in stream.Hours
        select (Key: new HourKey(stream.Destination, stream.Tenant, stream.Labels, hour.Hour),
            Part: new NodeHour(node.Key, stream.Tenant, stream.Labels, hour, node.Value.EdgesSince)))
        .ToLookup(row => row.Key, row => row.Part);

    public IReadOnlyList<StreamCounts> Nodes { get; } = [.. nodes.Values];

    public IReadOnlyDictionary<string, StreamCounts> ByNode => nodes;

    public IEnumerable<HourKey> Hours => _hours.Select(hour => hour.Key);

    /// <param name="keys">Keys that all have the same hour. The counts of their streams are summed.</param>
    public SentHour? Find(params IReadOnlyList<HourKey> keys)
    {
        var parts = keys.SelectMany(key => _hours[key]).ToList();
        return parts.Count > 0 ? new SentHour(keys[0].Hour, parts) : null;
    }
}

/// <summary>One hour of one stream.</summary>
/// <param name="Tenant">The tenant of the lines; empty for the endpoint's default tenant.</param>
internal sealed record HourKey(string Destination, string Tenant, string Labels, int Hour);
