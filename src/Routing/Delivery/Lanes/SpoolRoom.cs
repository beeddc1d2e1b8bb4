using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Divides the spool's budget into the part that backlogs may fill and the reserve, which keeps healthy lanes
/// flowing.</summary>
internal readonly record struct SpoolRoom(SpoolUsage Usage)
{
    // Four of the largest segment files: the newest one is not reclaimed, and commits are under way.
    private const long SmallReserveMax = 64L << 20;

    /// <summary>A tenth of a large budget, a quarter of a small one.</summary>
    public long Reserve => Math.Max(Usage.BytesMax / 10, Math.Min(Usage.BytesMax / 4, SmallReserveMax));

    /// <summary>Dropping begins this far below the reserve, and only empty lanes are fed this far inside it.</summary>
    public long Margin => Reserve / 4;

    public long Used => Usage.Bytes - Usage.FreedBytes;

    /// <summary>Bytes left for backlogs; negative when the reserve is in use.</summary>
    public long Free => Usage.BytesMax - Reserve - Used;
}
