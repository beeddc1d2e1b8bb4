using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Gives a destination a new set of partitions (a layout) when <c>min_shards</c> changes. The new lanes wait
/// for the old ones, so that each stream stays in order. One caller at a time.</summary>
/// <remarks>The lanes of layout 0 wait for no other layout. A destination therefore returns to layout 0 only at
/// startup, and only if its whole backlog was partitioned in the same way.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class ShardLayouts(ISourcePositions positions, LaneSet lanes)
{
    private const string RecordKey = "shards 1";
    private const int Changed = 0;

    private readonly Dictionary<string, int> _plainShards = []; // layout 0's shard count by destination, or Changed

    public DestinationSettings Apply(string destination, DestinationSettings settings)
    {
        var shards = Math.Max(settings.Partitions, 1);
        var record = new SourceKey(destination, RecordKey);
        var isKnown = _plainShards.TryGetValue(destination, out var before);
        var isPlain = isKnown ? before == shards : MatchesBacklog(record, shards);
        _plainShards[destination] = isPlain ? shards : Changed;

        // Store the shard count as a position, so that the next start knows how the backlog was partitioned. It is
        // committed no later than the fragments that follow.
        if (isPlain && shards > 1) positions.Begin(new SourcePosition(record, shards, "")).Release();
        else if (before > 1 || positions.Find(record) is not null) positions.Forget(record);
        return isPlain ? settings : settings with { Layout = shards };
    }

    private bool MatchesBacklog(SourceKey record, int shards)
    {
        var isRecorded = shards == 1 || positions.Find(record)?.Offset == shards;
        return lanes.ListBacklogged().Where(lane => lane.Destination == record.Component).All(lane =>
            isRecorded && PartitionNumber.GetLayout(lane.Partition) == 0 && lane.Origin.Partition < shards);
    }
}
