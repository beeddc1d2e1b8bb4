using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>A lane whose backlog may not grow.</summary>
/// <param name="IsStalled">The lane makes too little progress, and may not drop its oldest data. Otherwise the wait is
/// ordinary backpressure, and ends in a moment.</param>
/// <param name="IsAtReserve">The cause is the spool's budget, not the endpoint's own limit.</param>
/// <param name="IsUrgent">Whether the spool is a quarter of its reserve fuller than the batch may make it.</param>
internal readonly record struct FullLane(LaneKey Lane, bool IsStalled, bool IsAtReserve, bool IsUrgent)
{
    /// <summary>Whether the spool still has room for sources that cannot wait.</summary>
    public bool IsAtShare { get; init; }
}
