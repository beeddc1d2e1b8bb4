using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>A lane with a backlog, at one moment.</summary>
/// <param name="IsAtBarrier">The runner waits for older fragments of another lane.</param>
internal readonly record struct LaneReading(
    LaneKey Key, long LineBytes, TimeSpan OldestAge, bool IsAtBarrier, LaneRunner? Runner)
{
    public bool IsDraining => Runner?.IsDraining == true;

    public bool IsWorking => Runner?.Status.State is LaneState.Idle or LaneState.Sending or LaneState.Throttled;
}
