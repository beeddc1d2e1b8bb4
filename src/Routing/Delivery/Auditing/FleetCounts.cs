using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The stream counts of all nodes at one moment. Immutable.</summary>
/// <param name="nodes">By id.</param>
internal sealed class FleetCounts(IReadOnlyDictionary<string, StreamCounts> nodes)
{
    private readonly ILookup<HourKey, NodeHour> _hours = (
        from node in nodes
        from stream in node.Value.Streams
        from hour in stream.Hours
        select (Key: new HourKey(stream.Destination, stream.Tenant, stream.Labels, hour.Hour),
            Part: new NodeHour(node.Key, hour, node.Value.EdgesSince))).ToLookup(row => row.Key, row => row.Part);

    public IReadOnlyList<StreamCounts> Nodes { get; } = [.. nodes.Values];

    public IEnumerable<HourKey> Hours => _hours.Select(hour => hour.Key);

    public SentHour? Find(HourKey key) => _hours.Contains(key) ? new SentHour(key.Hour, _hours[key]) : null;
}

/// <summary>One hour of one stream.</summary>
/// <param name="Tenant">As the lines name it.</param>
internal sealed record HourKey(string Destination, string Tenant, string Labels, int Hour);
