using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Presents a lane, its side lanes and its queues from before a change of <c>min_shards</c> as one lane, so
/// that status, health and metrics cover all of them.</summary>
internal static class LaneFolding
{
    /// <param name="findStorms">Names the services that wait in the side lanes of one endpoint and tenant.</param>
    public static List<LaneStatus> Fold(List<LaneStatus> lanes, Func<List<LaneStatus>, IReadOnlyList<Storm>> findStorms)
    {
        if (!lanes.Exists(lane => PartitionNumber.HasBarrier(lane.Lane.Partition))) return lanes;
        var folded = new List<LaneStatus>();
        foreach (var whole in lanes.GroupBy(lane => lane.Lane.Whole))
        {
            // Report the storms once, on the partition with the largest backlog, because a storm can span several
            // partitions.
            List<LaneStatus> shards = [.. whole.GroupBy(GetShownKey).Select(Sum)];
            var largest = shards.IndexOf(shards.MaxBy(shard => shard.BacklogBytes)!);
            shards[largest] = shards[largest] with { Storms = findStorms([.. whole]) };
            folded.AddRange(shards);
        }

        return folded;
    }

    private static LaneKey GetShownKey(LaneStatus status) =>
        status.Lane with { Partition = PartitionNumber.GetShard(status.Lane.Partition) };

    private static LaneStatus Sum(IGrouping<LaneKey, LaneStatus> parts)
    {
        var worst = parts.OrderByDescending(part => part.OldestAge).MaxBy(part => (int)part.State)!;
        var refusing = parts.MaxBy(part => part.RefusedLately)!;
        var failing = worst.LastError.Length > 0 ? worst : refusing;
        return worst with
        {
            Lane = parts.Key,
            BacklogFragments = parts.Sum(part => part.BacklogFragments),
            BacklogBytes = parts.Sum(part => part.BacklogBytes),
            BacklogEntries = parts.Sum(part => part.BacklogEntries),
            OldestAge = parts.Max(part => part.OldestAge),
            Trend = parts.Max(part => part.Trend),
            InFlightFragments = parts.Sum(part => part.InFlightFragments),
            BytesPerSecond = parts.Sum(part => part.BytesPerSecond),
            LastError = failing.LastError,
            Fault = failing.Fault,
            RefusedEntries = parts.Sum(part => part.RefusedEntries),
            RefusedLately = parts.Sum(part => part.RefusedLately),
            LastRefusal = refusing.LastRefusal,
            BlockedSources = [.. parts.SelectMany(part => part.BlockedSources).Distinct()],
            DroppedEntries = parts.Sum(part => part.DroppedEntries),
        };
    }
}
