using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The lanes of one endpoint and tenant, and the barrier that keeps a stream in order when it moves between
/// them, for example to a side lane. The new lane sends a fragment only after the lanes that its streams may have come
/// from have finished all older fragments.</summary>
/// <remarks>The oldest fragment of a group waits for nothing, so every barrier ends. One caller at a time adds or
/// removes lanes, and any thread may read.</remarks>
/// <seealso href="docs/decisions/0088-side-lanes.md"/>
internal sealed class LaneGroup
{
    private volatile Lane[] _lanes = [];

    public Lane[] Lanes => _lanes;

    /// <summary>Set when <see cref="Lane.SettledTo"/> of a lane may have risen.</summary>
    public ChangeSignal Settled { get; } = new();

    public bool HasSideBacklog => Array.Exists(_lanes, lane => lane.Key.Side > 0 && !lane.IsEmpty);

    public void Add(Lane lane) => _lanes = [.. _lanes, lane];

    public void Remove(Lane lane) => _lanes = Array.FindAll(_lanes, other => other != lane);

    /// <summary>The backlogged lanes that can have older entries of a partition's streams, including its own.</summary>
    public IEnumerable<Lane> ListAhead(int partition) => _lanes.Where(lane =>
        (lane.Key.Partition == partition || PartitionNumber.Follows(partition, lane.Key.Partition)) && !lane.IsEmpty);

    /// <returns>The highest fragment id that a partition may send without overtaking older fragments of other lanes.
    /// The result is valid only for the fragments that the partition had before this call.</returns>
    public long FindBarrier(int partition)
    {
        var barrier = long.MaxValue;
        foreach (var lane in _lanes)
            if (PartitionNumber.Follows(partition, lane.Key.Partition)) barrier = Math.Min(barrier, lane.SettledTo);
        return barrier;
    }
}
