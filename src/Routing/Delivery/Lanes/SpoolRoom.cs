using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Divides the spool's budget into the part that backlogs may fill and the reserve, which keeps healthy lanes
/// flowing.</summary>
/// <param name="HasUnpausable">Whether the node has a source that cannot wait.</param>
internal readonly record struct SpoolRoom(SpoolUsage Usage, bool HasUnpausable = false)
{
    // The reserve of a small budget is a quarter of the budget, but at most this many bytes. That is room for four full
    // segment files, because the newest file is not reclaimed and commits are in progress.
    private const long SmallReserveMax = 64L << 20;

    /// <summary>The reserve in bytes: a tenth of a large budget, or a quarter of a small one.</summary>
    public long Reserve => Math.Max(Usage.BytesMax / 10, Math.Min(Usage.BytesMax / 4, SmallReserveMax));

    /// <summary>A quarter of the reserve. <c>drop_oldest</c> begins to drop when fewer than this many bytes are left
    /// for backlogs. Once this much of the reserve is used, only empty lanes get new data.</summary>
    public long Margin => Reserve / 4;

    /// <summary>The last fifth of what backlogs may fill, which sources that can wait leave to those that
    /// cannot.</summary>
    public long Share => HasUnpausable ? (Usage.BytesMax - Reserve) / 5 : 0;

    public long Used => Usage.Bytes - Usage.FreedBytes;

    /// <summary>Bytes left for backlogs; negative when the reserve is in use.</summary>
    public long Free => Usage.BytesMax - Reserve - Used;
}
