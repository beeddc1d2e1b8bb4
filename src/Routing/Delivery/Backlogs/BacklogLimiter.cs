using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>The state of a lane with a backlog, at one moment.</summary>
/// <param name="CanDrop">The lane has fragments that no runner has taken.</param>
/// <param name="IsRunning">The lane has a runner, and is known not to be paused.</param>
internal sealed record LaneSnapshot(LaneStatus Status, EndpointRoute Route, bool CanDrop, bool IsRunning)
{
    public LaneKey Key => Status.Lane;

    public long Bytes => Status.BacklogBytes;

    /// <summary>Whether this is a shared lane whose side lanes have a backlog. Limits apply to the side lanes
    /// first.</summary>
    public bool IsBesideStorm { get; init; }
}

/// <param name="OverLimit">The endpoints whose backlog exceeds <c>max_bytes</c>.</param>
/// <param name="Drop">The lane that has to drop its oldest fragments next, if any.</param>
internal sealed record LimitPlan(
    HashSet<(string Destination, string Endpoint)> OverLimit, (LaneKey Lane, long Bytes)? Drop);

/// <summary>Decides how to enforce the spool's reserve and the <c>backlog</c> limits of endpoints: by blocking sources,
/// or by dropping the oldest fragments. It has no state and does no I/O.</summary>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal static class BacklogLimiter
{
    // When an endpoint is at its max_bytes, a lane that is not stalled may still hold the limit divided by this number.
    private const int FlowingShare = 8;

    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    public static bool IsStalled(LaneStatus lane) =>
        lane is { BacklogFragments: > 0, Lane.Endpoint: not LaneKey.Decision }
        && (lane.State is not (LaneState.Idle or LaneState.Sending) || lane.OldestAge >= StalledAfter);

    /// <summary>Finds a lane that has no room for a batch, preferring a stalled lane.</summary>
    /// <param name="lanes">The lanes of the batch's destination, tenant and partition.</param>
    /// <param name="free">The bytes left for backlogs once the data in memory is stored.</param>
    public static FullLane? FindFull(
        List<LaneSnapshot> lanes, LimitPlan plan, SpoolRoom room, long free, Urgency urgency)
    {
        // Data that would be lost otherwise ignores max_bytes, and leaves healthy lanes only a part of the reserve.
        if (urgency == Urgency.LastChance && free > room.Margin - room.Reserve) return null;
        FullLane? found = null;
        foreach (var lane in lanes)
        {
            var (destination, endpoint, tenant, _) = lane.Key;
            if (endpoint == LaneKey.Decision || lane.Route.GetRule(tenant) == TenantRule.Skip) continue;
            var (isStalled, drops) = (IsStalled(lane.Status), MayDrop(lane));
            var isAtLimit = plan.OverLimit.Contains((destination, endpoint)) && IsBehind(lane);
            // A lane that drops makes its own room, for all of its sources.
            var share = urgency == Urgency.CanWait && !drops ? room.Share : 0;
            var freeMin = lane.IsBesideStorm ? share - room.Margin : share;
            var isAtReserve = free <= freeMin && (isStalled || lane.Bytes > room.Margin || free < -room.Margin);
            if (!(isAtLimit || isAtReserve) || (drops && !lane.CanDrop)) continue;
            found = new FullLane(lane.Key, isStalled && !drops, isAtReserve, IsUrgent: room.Free < share - room.Margin)
            {
                IsAtShare = isAtReserve && free > 0,
            };
            if (found.Value.IsStalled) break;
        }

        return found;
    }

    /// <summary>Compares each endpoint's backlog with its limit, and chooses the largest lane that must
    /// shrink.</summary>
    /// <param name="lanes">All lanes of the destinations in which an endpoint has a limit.</param>
    /// <param name="isAtShare">Whether a source waits because the rest of the spool is for those that cannot. Lanes
    /// that drop then make room for it, as they do in a full spool.</param>
    public static LimitPlan Plan(List<LaneSnapshot> lanes, SpoolRoom room, bool isAtShare)
    {
        var shortfall = room.Margin + (isAtShare ? room.Share : 0) - room.Free;
        HashSet<(string, string)> overLimit = [];
        (LaneSnapshot Lane, long Bytes)? largest = null;
        var copies = lanes.ToLookup(lane => lane.Key with { Endpoint = "" });
        foreach (var endpoint in lanes.GroupBy(lane => (lane.Key.Destination, lane.Key.Endpoint)))
        {
            var limit = endpoint.First().Route.Limit.BytesMax;
            var excess = limit > 0 ? endpoint.Sum(lane => lane.Bytes) - limit : 0;
            if (excess > 0) overLimit.Add(endpoint.Key);
            foreach (var lane in endpoint)
            {
                if (!lane.CanDrop || !MayDrop(lane) || lane.Bytes <= largest?.Lane.Bytes) continue;
                if ((excess > 0 && IsBehind(lane))
                    || (shortfall > 0 && WouldFreeRoom(lane, copies[lane.Key with { Endpoint = "" }], room)))
                    largest = (lane, excess > 0 ? excess : shortfall);
            }
        }

        return new LimitPlan(overLimit, largest is { } drop ? (drop.Lane.Key, drop.Bytes) : null);
    }

    /// <summary>Whether a lane is far enough behind for its endpoint's limit to apply. A tenant that keeps up is
    /// neither blocked nor dropped because of another tenant's backlog.</summary>
    private static bool IsBehind(LaneSnapshot lane)
    {
        var limit = lane.Route.Limit;
        if (lane.IsBesideStorm) return lane.Bytes > limit.BytesMax / (limit.DropsOldest ? 2 : FlowingShare);
        return IsStalled(lane.Status) || lane.Bytes > limit.BytesMax / FlowingShare;
    }

    private static bool MayDrop(LaneSnapshot lane) => lane.Route.Limit.DropsOldest && !lane.Key.IsSetAside
        && lane.Route.GetRule(lane.Key.Tenant) == TenantRule.Send && lane.IsRunning;

    /// <summary>Whether dropping from the lane is useful. It is not if the lane keeps up, or if a lane that never drops
    /// keeps the same fragments on disk.</summary>
    private static bool WouldFreeRoom(LaneSnapshot lane, IEnumerable<LaneSnapshot> copies, SpoolRoom room) =>
        (IsStalled(lane.Status) || lane.Bytes > room.Reserve)
        && !copies.Any(other => other.Bytes >= lane.Bytes && !MayDrop(other));
}
