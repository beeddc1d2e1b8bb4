using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery;

/// <summary>Enforces the spool's reserve and the <c>backlog</c> limits of endpoints, by blocking the sources of full
/// lanes or by dropping their oldest fragments. It sleeps while no limit is near.</summary>
/// <param name="gate">That of the lanes and destinations.</param>
/// <param name="turn">As <see cref="BacklogRouter.Turn"/>.</param>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal sealed class BacklogLimiter(
    Lock gate, ISpool spool, IReadOnlyDictionary<LaneKey, Lane> lanes, LaneRunners runners,
    IReadOnlyDictionary<string, Destination> destinations, ByteGate turn, DeliveryContext context)
{
    // Read from the spool for one drop.
    private const long DropBytesMax = 2L << 20;

    // At an endpoint's limit, a lane that makes progress may still hold this fraction of it.
    private const int FlowingShare = 8;

    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(1);

    private static readonly EndpointRoute[] Placeholders =
    [
        .. Carrier.Placeholders.Concat([LaneKey.Unrouted, RecordRouter.NoBackend])
            .Select(name => new EndpointRoute(name, _ => TenantRule.Hold, default)),
    ];

    private readonly BlockedSources _blocked = new(context.Events, context.Time);

    // Bytes above max_bytes, at the last review.
    private volatile Dictionary<(string Destination, string Endpoint), long> _excess = [];
    private long _limitMin = long.MaxValue; // the lowest max_bytes of all endpoints

    private bool IsNearLimit => new SpoolRoom(spool.Usage) is var room && (room.Free < room.Margin
        || room.Used >= Volatile.Read(ref _limitMin) || _excess.Count > 0 || context.Backlogs.IsInUse);

    public static bool IsStalled(LaneStatus lane) =>
        lane is { BacklogFragments: > 0, Lane.Endpoint: not LaneKey.Decision }
        && (lane.State is not (LaneState.Idle or LaneState.Sending) || lane.OldestAge >= StalledAfter);

    /// <summary>Call it under the lock.</summary>
    public IEnumerable<LaneStatus> DescribeLanes() => lanes.Values
        .Where(lane => lane.Key.Endpoint != LaneKey.Unrouted || !lane.IsEmpty)
        .Select(lane => runners.GetStatus(lane) with
        {
            BlockedSources = _blocked.Get(lane.Key), DroppedEntries = lane.DroppedEntries,
        })
        .Where(status => !status.Lane.IsSetAside || status.BacklogFragments + status.RefusedLately > 0);

    /// <summary>Backlogs may have changed.</summary>
    public void Wake()
    {
        if (IsNearLimit) context.Backlogs.Changed.Set();
    }

    /// <inheritdoc cref="BacklogGate.FindFull"/>
    public FullLane? FindFull(FragmentKey key)
    {
        var room = new SpoolRoom(spool.Usage);
        var free = room.Free - context.Committer.PendingBytes;
        lock (gate)
        {
            if (destinations.GetValueOrDefault(key.Destination) is not { IsStopped: false } destination) return null;
            // Batches on their way to the builders count uncompressed, so that they cannot overrun the reserve.
            free -= destination.Gate.Bytes;
            return free > 0 && _excess.Count == 0 ? null : FindFull(key, destination.Routes, room, free);
        }
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        for (var measuredAt = context.Time.GetTimestamp(); ;)
        {
            if (context.Backlogs.IsInUse && context.Time.GetElapsedTime(measuredAt) >= ReviewEvery)
            {
                spool.MeasureBudget(); // somebody may have freed disk space
                measuredAt = context.Time.GetTimestamp();
            }

            var hasDropped = FindDrop() is not null && await TryDropAsync(cancel);
            _blocked.Report(context.Backlogs.Review(), spool.Usage);
            if (hasDropped) continue;
            await context.Backlogs.Changed.WaitAsync(
                IsNearLimit ? ReviewEvery : Timeout.InfiniteTimeSpan, context.Time, cancel);
        }
    }

    /// <summary>Call it under the lock.</summary>
    private FullLane? FindFull(FragmentKey key, IReadOnlyList<EndpointRoute> routes, SpoolRoom room, long free)
    {
        FullLane? found = null;
        foreach (var route in routes.Concat(Placeholders))
        {
            var lane = lanes.GetValueOrDefault(new(key.Destination, route.Name, key.Tenant, key.Partition));
            if (lane is not { IsEmpty: false, Key.Endpoint: not LaneKey.Decision }
                || route.GetRule(key.Tenant) == TenantRule.Skip) continue;
            var status = runners.GetStatus(lane);
            var (isStalled, drops) = (IsStalled(status), MayDrop(route, lane));
            var isAtLimit = _excess.ContainsKey((key.Destination, route.Name)) && IsBehind(status, route);
            var isAtReserve = free <= 0 && (isStalled || status.BacklogBytes > room.Margin || free < -room.Margin);
            if (!(isAtLimit || isAtReserve) || (drops && !lane.CanDrop)) continue;
            found = new FullLane(lane.Key, isStalled && !drops, isAtReserve, IsUrgent: room.Free < -room.Margin);
            if (found.Value.IsStalled) break;
        }

        return found;
    }

    /// <summary>A tenant that keeps up is neither blocked nor dropped for the backlog of another one.</summary>
    private static bool IsBehind(LaneStatus lane, EndpointRoute route) =>
        IsStalled(lane) || lane.BacklogBytes > route.Limit.BytesMax / FlowingShare;

    private bool MayDrop(EndpointRoute route, Lane lane) => route.Limit.DropsOldest && !lane.Key.IsSetAside
        && route.GetRule(lane.Key.Tenant) == TenantRule.Send && runners.Find(lane.Key) is { MayBePaused: false };

    /// <summary>Measures the endpoints that have a limit, and chooses the largest lane that has to shrink.</summary>
    private (Lane Lane, long Bytes)? FindDrop()
    {
        var room = new SpoolRoom(spool.Usage);
        var (excess, limitMin) = (new Dictionary<(string, string), long>(), long.MaxValue);
        var drops = new List<(Lane Lane, long Bytes)>();
        lock (gate)
        {
            foreach (var (id, destination) in destinations)
            {
                foreach (var route in destination.Routes.Where(one => one.Limit != default))
                {
                    var own = lanes.Values.Where(one => one.Key.Destination == id && one.Key.Endpoint == route.Name)
                        .ToList();
                    var limit = route.Limit.BytesMax > 0 ? route.Limit.BytesMax : long.MaxValue;
                    var above = own.Sum(lane => lane.Backlog().Bytes) - limit;
                    limitMin = Math.Min(limitMin, limit);
                    if (above > 0) excess[(id, route.Name)] = above;
                    else if (room.Free >= room.Margin) continue;
                    drops.AddRange(own.Where(lane => lane.CanDrop && MayDrop(route, lane)
                        && ((above > 0 && IsBehind(runners.GetStatus(lane), route))
                            || (room.Free < room.Margin && WouldFreeRoom(lane, destination, room))))
                        .Select(lane => (lane, above > 0 ? above : room.Margin - room.Free)));
                }
            }
        }

        _excess = excess;
        Volatile.Write(ref _limitMin, limitMin);
        return drops.Count == 0 ? null : drops.MaxBy(drop => drop.Lane.Backlog().Bytes);
    }

    /// <summary>A lane that keeps up frees its room by itself. Fragments that a lossless lane needs too stay on
    /// disk anyway.</summary>
    private bool WouldFreeRoom(Lane lane, Destination destination, SpoolRoom room)
    {
        var status = runners.GetStatus(lane);
        return (IsStalled(status) || status.BacklogBytes > room.Reserve) && !destination.Routes.Any(route =>
            lanes.GetValueOrDefault(lane.Key with { Endpoint = route.Name }) is { } other
            && other.Backlog().Bytes >= status.BacklogBytes && !MayDrop(route, other));
    }

    private async ValueTask<bool> TryDropAsync(CancellationToken cancel)
    {
        await turn.EnterAsync(0, cancel);
        try
        {
            // The spool's usage has to reflect earlier drops, or this one would go too far.
            await context.Committer.RunBetweenCommitsAsync(() => default, cancel, afterAcknowledgements: true);
            if (FindDrop() is not var (lane, bytes)) return false;
            var (entries, lineBytes) = await lane.DropOldestAsync(Math.Min(bytes, DropBytesMax), cancel);
            var (destination, endpoint, tenant, _) = lane.Key;
            lock (gate) endpoint = runners.Find(lane.Key)?.Endpoint?.Host ?? endpoint;
            if (entries == 0) return false;
            context.LaneEvents.EntriesDropped(
                destination, endpoint, tenant, DropReason.BacklogFull, entries, lineBytes);
            return true;
        }
        catch (IOException)
        {
            return false; // the committer and the lane's writer report a failing disk
        }
        finally
        {
            turn.Exit(0);
        }
    }
}
