namespace Weir.Routing.Foundation.Ports;

/// <summary>Packs and unpacks a partition number, and decides whether one partition must wait for another. Bits 0 to 9
/// are the shard, bits 10 to 20 the layout (see <see cref="Create"/>), and bits 21 to 24 the side lane.</summary>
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

    /// <summary>Whether streams can have moved from <paramref name="other"/> to <paramref name="partition"/>, into a
    /// side lane or after a change of <c>min_shards</c>. To keep these streams in order, the fragments of
    /// <paramref name="partition"/> then wait for all older fragments of <paramref name="other"/>.</summary>
    public static bool Follows(int partition, int other)
    {
        if (!HasBarrier(partition) || other < 0 || other == partition) return false;
        var layout = GetLayout(partition);
        if (layout == GetLayout(other)) return other == WithSide(partition, 0);
        return layout > 0 && (GetSide(other) == 0 || GetSide(other) == GetSide(partition));
    }
}
