namespace Weir.Routing.Foundation.Ports;

/// <summary>The fields of a partition number, and the order between partitions that follows from them.</summary>
/// <remarks>The spool stores the partition number with each fragment, so the order between partitions needs no separate
/// record.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal static class PartitionNumber
{
    public const int SidesMax = 8;

    private const int ShardMask = (1 << LaneKey.PartitionBits) - 1;
    private const int SideShift = 2 * LaneKey.PartitionBits + 1;

    /// <param name="layout">0, or the number of shards after a change of <c>min_shards</c>.</param>
    public static int Create(int shard, int layout) => (layout << LaneKey.PartitionBits) | shard;

    /// <summary>The number that operators see. A set-aside lane keeps its negative number.</summary>
    public static int GetShard(int partition) => partition < 0 ? partition : partition & ShardMask;

    public static int GetLayout(int partition) => partition < 0 ? 0 : WithSide(partition, 0) >> LaneKey.PartitionBits;

    /// <returns>1 to <see cref="SidesMax"/> for a side lane, otherwise 0.</returns>
    public static int GetSide(int partition) => partition < 0 ? 0 : partition >> SideShift;

    public static int WithSide(int partition, int side) => (side << SideShift) | (partition & ((1 << SideShift) - 1));

    /// <summary>Whether the partition may have to wait for another one; see <see cref="Follows"/>.</summary>
    public static bool HasBarrier(int partition) => partition > ShardMask;

    /// <summary>Whether streams can have moved to a partition from another one that still has their older entries.
    /// Its fragments then wait for all older fragments of the other.</summary>
    public static bool Follows(int partition, int other)
    {
        if (!HasBarrier(partition) || other < 0 || other == partition) return false;
        var layout = GetLayout(partition);
        if (layout == GetLayout(other)) return other == WithSide(partition, 0);
        return layout > 0 && (GetSide(other) == 0 || GetSide(other) == GetSide(partition));
    }
}
