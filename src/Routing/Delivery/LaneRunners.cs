using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery;

/// <summary>What empties the lanes of a node: a writer to an endpoint, or a forwarder to a fleet.</summary>
/// <param name="gate">That of the lanes. Callers hold it, except for what waits.</param>
/// <param name="tenants">The rate limits of tenants.</param>
/// <param name="random">For the seeds of the writers.</param>
internal sealed class LaneRunners(
    Lock gate, IReadOnlyDictionary<LaneKey, Lane> lanes, SetAsideLanes aside, DeliveryContext context,
    TenantGates tenants, Random random)
{
    private readonly Dictionary<LaneKey, Running> _running = [];

    public LaneRunner? Find(LaneKey lane) => _running.GetValueOrDefault(lane)?.Runner;

    public LaneStatus GetStatus(Lane lane) => aside.Describe(Find(lane.Key)?.Status
        ?? (lane.Key.Endpoint != LaneKey.Unrouted ? lane.StatusAsOrphan : lane.StatusAsOrphan with
        {
            State = LaneState.Misconfigured,
            LastError = "every endpoint skips this tenant; add a tenant entry for it to an endpoint",
        }));

    /// <summary>Whether a lane of the destination has something waiting and makes progress.</summary>
    public bool IsDraining(string destination) =>
        _running.Any(one => one.Key.Destination == destination && one.Value.Runner.IsDraining);

    /// <returns>False when the lane has one already, or its endpoint is not configured.</returns>
    public bool TryStart(Lane lane, DestinationSettings settings)
    {
        if (_running.ContainsKey(lane.Key) || Create(lane, settings) is not { } runner) return false;
        Start(lane, runner);
        return true;
    }

    /// <summary>It begins when the lanes with earlier names of its endpoint are empty.</summary>
    public void Start(Lane lane, LaneRunner runner)
    {
        var names = runner.Endpoint is not { } endpoint ? context.Cluster?.FormerNamesOf(lane.Key) ?? []
            : lane.Key.Endpoint == endpoint.Name ? endpoint.FormerNames : [];
        Lane[] former =
            [.. names.Select(name => lanes.GetValueOrDefault(lane.Key with { Endpoint = name })).OfType<Lane>()];
        var stop = new CancellationTokenSource();
        _running[lane.Key] = new Running(runner, stop, RunAfterAsync(former, runner, stop.Token));
    }

    /// <summary>Stops some, and waits for their end.</summary>
    public async ValueTask StopAsync(Func<LaneKey, LaneRunner, bool> which)
    {
        KeyValuePair<LaneKey, Running>[] stopping;
        lock (gate) stopping = [.. _running.Where(one => which(one.Key, one.Value.Runner))];
        // Not disposed: a reload and a change of the fleet may stop the same one.
        foreach (var (_, running) in stopping) running.Stop.Cancel();
        foreach (var (key, running) in stopping)
        {
            await Supervision.EndedAsync(running.Run);
            lock (gate)
                if (_running.GetValueOrDefault(key) == running) _running.Remove(key);
        }
    }

    /// <summary>Stops the runners of a destination that do not fit its new settings.</summary>
    public async ValueTask FollowAsync(string destination, DestinationSettings before, DestinationSettings settings)
    {
        await StopAsync((lane, runner) => lane.Destination == destination && (runner is LaneMover
            ? settings.EndpointOf(lane.Endpoint) is not null
            : runner.Endpoint is { } endpoint && !settings.Endpoints.Contains(endpoint)));
        if (settings.Router is null) return;

        LaneRunner[] runners;
        lock (gate)
            runners = [.. _running.Where(one => one.Key.Destination == destination).Select(one => one.Value.Runner)];
        foreach (var mover in runners.OfType<LaneMover>()) mover.Follow(settings);
        // Pods come and go without end, so nothing is kept of a backend that is gone.
        var gone = before.Endpoints.Where(one => settings.EndpointOf(one.Name) is null).ToList();
        foreach (var backend in gone) tenants.Remove(destination, backend.Name);
        context.Events.Metrics.RemoveSeries(
            "component_id", "host", gone.Select(backend => (destination, backend.Host)).ToHashSet());
    }

    /// <summary>Drops the backlog of a lane. When it is cancelled, the rest stays.</summary>
    /// <param name="which">Lanes that have a writer are left alone.</param>
    /// <returns>Number of entries.</returns>
    public async ValueTask<long> DiscardAsync(Func<LaneKey, bool> which, CancellationToken cancel)
    {
        var discarding = new Dictionary<Lane, LaneDiscarder>();
        lock (gate)
        {
            foreach (var one in lanes.Values)
            {
                if (one.IsEmpty || Find(one.Key) is not null || !which(one.Key)) continue;
                Start(one, discarding[one] = new LaneDiscarder(one, context));
            }
        }

        foreach (var one in discarding.Keys) await Supervision.EndedAsync(one.EmptiedAsync(cancel).AsTask());
        await StopAsync((_, runner) => runner is LaneDiscarder one && discarding.ContainsValue(one));
        return discarding.Values.Sum(one => one.Entries);
    }

    /// <summary>Stops the runners that do not fit the route of the fleet any more.</summary>
    public ValueTask FollowAsync(FragmentRoute route) => StopAsync((lane, runner) =>
        runner is not (LaneDiscarder or LaneMover) && route.Forwards(lane) != (runner.Endpoint is null));

    private LaneRunner? Create(Lane lane, DestinationSettings settings)
    {
        var seeded = new Random(random.Next());
        if (settings.Router is not null && settings.EndpointOf(lane.Key.Endpoint) is null)
            return new LaneMover(lane, settings, context, tenants, seeded);
        ILaneQueue queue = !lane.Key.IsUnassigned
            && FragmentKinds.Of(lane.Key.Destination) is FragmentKind.LokiPush or FragmentKind.RemoteWrite
            ? new SetAsideQueue(lane, aside, context.Time) : lane;
        if (context.Cluster is { } route && route.Forwards(lane.Key))
            return route.CreateForwarder(queue, context, seeded);
        // Also in a cluster: fragments from before this node joined are for the endpoints.
        return settings.EndpointOf(lane.Key.Endpoint) is { } endpoint
            ? new LaneWriter(
                queue, endpoint, context, tenants.Of(lane.Key with { Endpoint = endpoint.Name }, endpoint), seeded)
            : null;
    }

    private async Task RunAfterAsync(Lane[] former, LaneRunner runner, CancellationToken cancel)
    {
        foreach (var lane in former) await lane.EmptiedAsync(cancel);
        await runner.RunAsync(context.Supervisor, cancel);
    }

    private sealed record Running(LaneRunner Runner, CancellationTokenSource Stop, Task Run);
}
