using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>The runner of a lane whose destination has no known endpoints yet. It only reports why the fragments wait,
/// and is stopped when the endpoints are known.</summary>
/// <param name="linkTrouble">Returns the fault that keeps this node from learning the writers' endpoints, such as a
/// broken link, or null if there is no such fault.</param>
internal sealed class UnassignedLane(ILaneQueue lane, Func<Fault?> linkTrouble, PushingContext context)
    : LaneRunner("forwarder", lane, endpoint: null, lineBytesMax: 0, context)
{
    /// <summary>The delay before the wait is reported. The first contact with a writer normally takes less.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(3);

    private readonly ILaneQueue _lane = lane;

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        if (!IsInDoubt) _lane.NoteBegun(InFlight[0].Id - 1);
        while (true)
        {
            await DelayAsync(LookEvery, cancel);
            Progress.Troubled(LaneState.Retrying, linkTrouble() ?? LaneFaults.NoDestination.Create(), LookEvery);
        }
    }
}
