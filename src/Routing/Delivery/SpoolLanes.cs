using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery;

/// <summary>The lanes of a node, kept in step with its spool.</summary>
/// <param name="gate">Callers hold it for <see cref="All"/>.</param>
/// <param name="routes">By destination.</param>
/// <param name="start">Gives a lane a writer if it can have one. It is called under the lock.</param>
internal sealed class SpoolLanes(
    Lock gate, ISpool spool, DeliveryContext context, TenantGates tenants,
    Func<string, IReadOnlyList<EndpointRoute>> routes, Action<Lane> start)
{
    private readonly Window _window = new();
    private readonly Window _noWindow = new(0); // for what waits long: its memory would be missing to other lanes

    public Dictionary<LaneKey, Lane> All { get; } = [];

    public SetAsideLanes SetAside => field ??= new(spool, context.Committer, context.Encoders, Add);

    /// <summary>Chooses the lanes of a fragment that is about to be stored. If older fragments still wait for their
    /// endpoints, it waits behind them.</summary>
    public void Assign(Fragment fragment)
    {
        var (destination, tenant, partition) = fragment.Key;
        if (routes(destination) is not [_, ..] all) return;
        if (fragment.Endpoints is [LaneKey.Writers] && Array.Exists(Carrier.Placeholders, HasWaiting)) return;
        var names = fragment.Endpoints is [LaneKey.Writers or LaneKey.Unrouted]
            ? all.Select(route => route.Name) : fragment.Endpoints.Concat(fragment.UnlistedAt);
        List<string> owed = [], unlisted = [];
        foreach (var sealedFor in names)
        {
            var route = all.FirstOrDefault(one => one.Name == sealedFor || one.Inherits(sealedFor, tenant));
            var (name, rule) = (route?.Name ?? sealedFor, route?.GetRule(tenant) ?? TenantRule.Send);
            if (rule != TenantRule.Skip && !owed.Contains(name)) owed.Add(name);
            if (rule != TenantRule.Send && !unlisted.Contains(name)) unlisted.Add(name);
        }

        if (owed.Count == 0 || HasWaiting(LaneKey.Unrouted)) (owed, unlisted) = ([LaneKey.Unrouted], []);
        (fragment.Endpoints, fragment.UnlistedAt) = (owed, unlisted);

        bool HasWaiting(string endpoint)
        {
            lock (gate) return All.GetValueOrDefault(new(destination, endpoint, tenant, partition))?.IsEmpty == false;
        }
    }

    /// <summary>A fragment has become durable.</summary>
    /// <param name="isInDoubt">Its entries may have been pushed as part of another fragment.</param>
    public void Add(Fragment fragment, bool isInDoubt = false)
    {
        var (destination, tenant, partition) = fragment.Key;
        foreach (var endpoint in fragment.Endpoints)
        {
            // One step under the lock: the lane must not expire before it has the fragment.
            lock (gate)
            {
                var key = new LaneKey(destination, endpoint, tenant, partition);
                if (!All.TryGetValue(key, out var lane)) start(lane = Create(key));
                if (isInDoubt) lane.NoteBegun(fragment.Id);
                lane.Add(fragment);
                SetAside.Track(lane);
            }
        }
    }

    /// <summary>Tells the lanes what has come into the spool without a commit. No commit is under way.</summary>
    public async ValueTask TakeOverAsync(CancellationToken cancel)
    {
        var backlogs = await spool.ListBacklogsAsync(cancel);
        lock (gate)
        {
            foreach (var backlog in backlogs)
            {
                var lane = All.GetValueOrDefault(backlog.Lane) ?? Create(backlog.Lane);
                lane.TakeOver(backlog);
                SetAside.Track(lane);
            }

            foreach (var lane in All.Values) start(lane); // now that each finds its former lanes
        }
    }

    /// <summary>Forgets a lane that has no writer. Call it under the lock.</summary>
    public void RemoveIfEmpty(LaneKey key)
    {
        if (All.GetValueOrDefault(key)?.IsEmpty != true || !All.Remove(key)) return;
        context.Events.Lanes.Remove([(key.Destination, key.Tenant)]);
        tenants.Lanes.Remove([(key.Destination, key.Tenant)]);
    }

    private Lane Create(LaneKey key)
    {
        context.Events.Lanes.Add(key.Destination, key.Tenant);
        tenants.Lanes.Add(key.Destination, key.Tenant);
        var window = key.Endpoint is LaneKey.Decision or LaneKey.Unrouted || key.IsSetAside ? _noWindow : _window;
        return All[key] = new Lane(key, spool, context.Committer, window, context.Time);
    }
}
