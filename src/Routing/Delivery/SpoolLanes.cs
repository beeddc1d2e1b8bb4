using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery;

/// <summary>The lanes of a node, kept in step with its spool.</summary>
/// <param name="gate">Callers hold it for <see cref="All"/>.</param>
/// <param name="start">Gives a lane a writer if it can have one. It is called under the lock.</param>
internal sealed class SpoolLanes(
    Lock gate, ISpool spool, DeliveryContext context, TenantGates tenants, Action<Lane> start)
{
    private readonly Window _window = new();
    private readonly Window _noWindow = new(0); // for what waits long: its memory would be missing to other lanes

    public Dictionary<LaneKey, Lane> All { get; } = [];

    /// <summary>Gives a fragment of a host the endpoints of its fleet, unless older ones still wait for them.</summary>
    public void Assign(Fragment fragment)
    {
        var (destination, tenant, partition) = fragment.Key;
        if (fragment.Endpoints is not [LaneKey.Writers]
            || context.Cluster!.EndpointsOf(destination) is not [_, ..] endpoints) return;
        lock (gate)
            if (!Array.Exists(Carrier.Placeholders, HasWaiting)) fragment.Endpoints = endpoints;

        bool HasWaiting(string endpoint) =>
            All.GetValueOrDefault(new LaneKey(destination, endpoint, tenant, partition)) is { IsEmpty: false };
    }

    /// <summary>A fragment has become durable.</summary>
    public void Add(Fragment fragment)
    {
        var (destination, tenant, partition) = fragment.Key;
        foreach (var endpoint in fragment.Endpoints)
        {
            // One step under the lock: the lane must not expire before it has the fragment.
            lock (gate)
            {
                var key = new LaneKey(destination, endpoint, tenant, partition);
                if (!All.TryGetValue(key, out var lane)) start(lane = Create(key));
                lane.Add(fragment);
            }
        }
    }

    /// <summary>Tells the lanes what has come into the spool without a commit. What waits for a destination as a whole
    /// goes to its endpoints first, where they are known. No commit is under way.</summary>
    /// <returns>Why that failed for some; null when it did not.</returns>
    public async ValueTask<IOException?> TakeOverAsync(CancellationToken cancel)
    {
        var failure = context.Cluster is null ? null : await AssignWaitingAsync(cancel);
        var backlogs = await spool.ListBacklogsAsync(cancel);
        lock (gate)
        {
            foreach (var backlog in backlogs)
                (All.GetValueOrDefault(backlog.Lane) ?? Create(backlog.Lane)).TakeOver(backlog);
            foreach (var lane in All.Values) start(lane); // now that each finds its former lanes
        }

        return failure;
    }

    private async ValueTask<IOException?> AssignWaitingAsync(CancellationToken cancel)
    {
        var backlogs = await spool.ListBacklogsAsync(cancel);
        foreach (var lane in backlogs.OrderBy(one => one.FirstId).Select(one => one.Lane))
        {
            if (!lane.IsUnassigned || context.Cluster!.EndpointsOf(lane.Destination) is not [_, ..] endpoints) continue;
            try
            {
                await spool.AssignAsync(lane, endpoints, cancel);
            }
            catch (IOException failure)
            {
                return failure;
            }

            lock (gate) All.GetValueOrDefault(lane)?.Clear();
        }

        return null;
    }

    private Lane Create(LaneKey key)
    {
        context.Events.Lanes.Add(key.Destination, key.Tenant);
        tenants.Lanes.Add(key.Destination, key.Tenant);
        var window = key.Endpoint == LaneKey.Decision ? _noWindow : _window;
        return All[key] = new Lane(key, spool, context.Committer, window, context.Time);
    }
}
