using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery;

/// <summary>Keeps stored fragments in the lanes that the current routes want: it assigns those that waited for
/// endpoints, hands a backlog to a successor, and applies changes of the tenants that endpoints accept.</summary>
/// <param name="gate">That of the lanes.</param>
/// <param name="routes">By destination.</param>
/// <param name="start">Gives a lane a writer if it can have one. It is called under the lock.</param>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal sealed class BacklogRouter(
    Lock gate, ISpool spool, SpoolLanes lanes, LaneRunners runners, DeliveryContext context,
    Func<string, IReadOnlyList<EndpointRoute>> routes, Action<Lane> start)
{
    // An inherited copy can turn out to be skipped, and then unrouted, and then be wanted by a new endpoint.
    private const int RoundsMax = 4;

    /// <summary>Held by whoever takes fragments out of a lane behind its writer's back.</summary>
    public ByteGate Turn { get; } = new(bytesMax: 0, countMax: 1);

    /// <summary>No writer may start, because older fragments may still join its lane. Read it under the
    /// lock.</summary>
    public bool IsMoving { get; private set; }

    /// <summary>The last attempt did not finish.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>Changes the routes, and moves the backlogs accordingly.</summary>
    /// <exception cref="IOException">The disk failed or has no room. The change itself is in force.</exception>
    public async ValueTask FollowAsync(Func<ValueTask> change, CancellationToken cancel)
    {
        await Turn.EnterAsync(0, cancel);
        try
        {
            lock (gate) IsMoving = IsBehind = true;
            await change();
            for (var round = 0; round < RoundsMax && await PlanAsync(cancel) is [_, ..] steps; round++)
                await RunAsync(steps, cancel);
            IsBehind = false;
        }
        finally
        {
            lock (gate)
            {
                IsMoving = false;
                foreach (var lane in lanes.All.Values) start(lane);
            }

            Turn.Exit(0);
            context.Backlogs.Changed.Set();
        }
    }

    /// <summary>As <see cref="FollowAsync"/>, but a failure is only logged: see <see cref="IsBehind"/>.</summary>
    public async ValueTask TryFollowAsync(Func<ValueTask> change, CancellationToken cancel)
    {
        try
        {
            await FollowAsync(change, cancel);
        }
        catch (IOException failure)
        {
            context.Events.Log.Write(LogSeverity.Warn, "spool",
                "cannot move a backlog to its endpoint; check the disk; Weir retries every minute",
                new LogField("error", failure.Message));
        }
    }

    /// <summary>Moves a backlog because an operator said so.</summary>
    /// <param name="tenant">Null: all tenants.</param>
    /// <returns>Number of fragments; null when the destination has no endpoint <paramref name="to"/>.</returns>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public async ValueTask<long?> MoveAsync(
        string destination, string from, string? tenant, string to, CancellationToken cancel)
    {
        if (routes(destination).FirstOrDefault(route => route.Name == to) is not { } target) return null;
        var fragments = 0L;
        await FollowAsync(() =>
        {
            var moved = ListWaiting().FindAll(lane => from != to && lane.Key.Destination == destination
                && lane.Key.Endpoint == from && (tenant is null || lane.Key.Tenant == tenant));
            fragments = moved.Sum(lane => lane.Backlog().Fragments);
            return RunAsync(moved.ConvertAll(lane => CreateMove(lane.Key, target)), cancel);
        }, cancel);
        return fragments;
    }

    private List<Lane> ListWaiting()
    {
        lock (gate) return [.. lanes.All.Values.Where(lane => !lane.IsEmpty)];
    }

    private async ValueTask<List<Step>> PlanAsync(CancellationToken cancel)
    {
        List<Step> moves = [.. ListWaiting().Select(lane => PlanMove(lane.Key)).OfType<Step>()];
        return moves.Count > 0 ? moves
            : [.. (await spool.ListUnlistedAsync(cancel)).Select(PlanRevision).OfType<Step>()];
    }

    private Step? PlanMove(LaneKey lane)
    {
        if (routes(lane.Destination) is not [_, ..] all || all.Any(route => route.Name == lane.Endpoint)) return null;
        if (lane.Endpoint != LaneKey.Unrouted && !(lane.IsUnassigned && context.Cluster is not null))
        {
            return all.FirstOrDefault(route => route.Inherits(lane.Endpoint, lane.Tenant)) is { } successor
                ? CreateMove(lane, successor) : null;
        }

        CopyTarget[] targets = [.. all.Select(route => route.GetTarget(lane.Tenant))];
        if (Array.Exists(targets, target => !target.IsSkipped)) return CreateMove(lane, targets);
        return lane.Endpoint == LaneKey.Unrouted ? null : CreateMove(lane, [new CopyTarget(LaneKey.Unrouted)]);
    }

    private Step? PlanRevision(UnlistedCopies copies)
    {
        var lane = copies.Lane;
        if (routes(lane.Destination).FirstOrDefault(one => one.Name == lane.Endpoint) is not { } route) return null;
        var rule = route.GetTarget(lane.Tenant);
        var changesLane = rule.IsSkipped ? copies.HasHeld : copies.HasSkipped;
        return !changesLane && rule.IsUnlisted ? null : new Step(
            changesLane ? [lane, lane with { Endpoint = LaneKey.Unrouted }] : [],
            () => spool.ReviseUnlistedAsync(lane, rule, CancellationToken.None));
    }

    private Step CreateMove(LaneKey lane, EndpointRoute target)
    {
        context.Events.Log.Write(LogSeverity.Info, lane.Destination, "moving a backlog to another endpoint",
            new("from", lane.Endpoint), new("to", target.Name), new("tenant", lane.Tenant));
        return CreateMove(lane, [new CopyTarget(target.Name) { FormerNames = target.Predecessors }]);
    }

    private Step CreateMove(LaneKey lane, CopyTarget[] targets) => new(
        [lane, .. targets.Select(target => lane with { Endpoint = target.Endpoint })],
        () => spool.MoveAsync(lane, targets, CancellationToken.None));

    /// <summary>Lanes send in the order of ids, so those that change start again from the spool.</summary>
    private async ValueTask RunAsync(List<Step> steps, CancellationToken cancel)
    {
        var changed = steps.SelectMany(step => step.Lanes).ToHashSet();
        await runners.StopAsync((lane, _) => changed.Contains(lane));
        await context.Committer.RunBetweenCommitsAsync(async () =>
        {
            try
            {
                foreach (var step in steps) await step.RunAsync();
            }
            finally
            {
                lock (gate)
                    foreach (var key in changed) lanes.All.GetValueOrDefault(key)?.Clear();
                await lanes.TakeOverAsync(CancellationToken.None);
                lock (gate)
                    foreach (var key in changed) lanes.RemoveIfEmpty(key);
            }
        }, cancel, afterAcknowledgements: true);
    }

    /// <param name="Lanes">Those whose fragments it changes.</param>
    private sealed record Step(LaneKey[] Lanes, Func<ValueTask> RunAsync);
}
