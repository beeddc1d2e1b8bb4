using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Carries out the moves that <see cref="BacklogRouter"/> plans and the drops that
/// <see cref="BacklogLimiter"/> plans, one at a time. Thread-safe.</summary>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal sealed class BacklogController(
    ISpool spool, Committer committer, LaneSet lanes, BacklogGate gate, NodeEvents events, TimeProvider time)
{
    // The most times that a reroute plans moves. One move can cause the next: a moved backlog can be skipped by its new
    // endpoint, become unrouted, and then go to another endpoint.
    private const int RoundsMax = 4;

    // The most bytes that one drop of a lane's oldest fragments reads from the spool.
    private const long DropBytesMax = 2L << 20;

    private static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(1);

    private readonly ByteGate _turn = new(bytesMax: 0, countMax: 1); // an asynchronous mutex
    private readonly BlockedSources _blocked = new(events, time);
    private readonly BacklogDivider _divider = new(spool, committer);

    /// <summary>Null on a standalone node, which always knows its routes.</summary>
    public RouteChecks? Checks { get; init; }

    /// <summary>The last reroute did not finish, and has to be repeated.</summary>
    public bool IsBehind { get; private set; }

    public IReadOnlyList<string> GetBlockedSources(LaneKey lane) => _blocked.Get(lane);

    /// <summary>Runs a change, and then moves the backlogs to match the routes. Meanwhile no lane gets a new runner,
    /// except to discard its backlog.</summary>
    /// <exception cref="IOException">The disk failed or is full. The change itself is in effect.</exception>
    public async ValueTask RerouteAsync(Func<ValueTask> change, CancellationToken cancel)
    {
        await _turn.EnterAsync(0, cancel);
        try
        {
            IsBehind = true;
            lanes.SuspendStarts();
            await change();
            if (lanes.Stale.NeedsReload) await ReloadAllAsync(cancel);
            foreach (var destination in Checks?.Update() ?? []) await CheckAsync(destination, cancel);
            for (var round = 0; round < RoundsMax && await PlanAsync(cancel) is [_, ..] actions; round++)
                await ExecuteAsync(actions, mayBeOvertaken: lanes.IsInFleet, cancel);
            IsBehind = false;
        }
        finally
        {
            lanes.ResumeStarts();
            _turn.Exit(0);
            gate.Changed.Set();
        }
    }

    /// <summary>Like <see cref="RerouteAsync"/>, but logs a disk failure instead of throwing.</summary>
    public async ValueTask RerouteOrLogAsync(Func<ValueTask> change, CancellationToken cancel)
    {
        try
        {
            await RerouteAsync(change, cancel);
        }
        catch (IOException failure)
        {
            events.Log.Write(LogSeverity.Warn, "spool",
                "cannot move a backlog to its endpoint; check the disk; Weir retries every minute",
                new LogField("error", failure.Message));
        }
    }

    /// <summary>Moves a backlog to another endpoint at an operator's request.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    /// <param name="addLettersAsync">Adds dead letters to the backlog. It runs while the lanes are stopped.</param>
    /// <returns>The number of fragments, or null if the destination has no endpoint <paramref name="to"/>.</returns>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public async ValueTask<long?> MoveAsync(
        string destination, string from, string? tenant, string to,
        Func<Func<LaneKey, bool>, ValueTask> addLettersAsync, CancellationToken cancel)
    {
        if (lanes.GetRoutes(destination).FirstOrDefault(route => route.Name == to) is not { } target) return null;
        var fragments = 0L;
        await RerouteAsync(async () =>
        {
            await lanes.StopAsync(IsMoved);
            await addLettersAsync(IsMoved);
            var moved = lanes.Describe().FindAll(one => one.BacklogFragments > 0 && IsMoved(one.Lane));
            var actions = moved.ConvertAll(one => BacklogRouter.PlanSuccession(one.Lane, target));
            var sharedBefore = _divider.FragmentsShared;
            _divider.Forget(moved.Select(one => one.Lane));
            await ExecuteAsync(actions, mayBeOvertaken: true, cancel);
            fragments = target.IsSelective
                ? _divider.FragmentsShared - sharedBefore : moved.Sum(one => one.BacklogFragments);
        }, cancel);
        return fragments;

        bool IsMoved(LaneKey lane) => from != to && lane.Destination == destination && lane.Endpoint == from
            && (tenant is null || lane.Tenant == tenant);
    }

    /// <summary>Gives the backlog of a held lane to another tenant, oldest fragments first.</summary>
    /// <param name="timeMax">After this time, no further transaction starts.</param>
    /// <param name="addLettersAsync">Commits all acknowledgements, and adds dead letters to the backlog.</param>
    public async ValueTask<TenantMoveResult> MoveTenantAsync(
        TenantMove move, TimeSpan timeMax, Func<Func<LaneKey, bool>, ValueTask> addLettersAsync,
        CancellationToken cancel)
    {
        var startedAt = time.GetTimestamp();
        var storedBy = move.MinAge > TimeSpan.Zero ? time.GetUtcNow() - move.MinAge : DateTimeOffset.MaxValue;
        var (entries, hasMore, error) = (0L, false, (string?)null);
        try
        {
            await RerouteAsync(async () =>
            {
                error = move.FindObstacle(lanes.GetRoutes(move.Lane.Destination), lanes.ListBacklogged());
                if (error is not null) return;
                await lanes.StopAsync(move.Affects);
                try
                {
                    await addLettersAsync(lane => lane == move.Lane.Whole);
                    var held = (await spool.ListBacklogsAsync(cancel))
                        .Where(one => one.Lane.Whole == move.Lane.Whole).ToList();

                    // Move the set-aside lanes (streams that kept failing) first: they have the oldest entries.
                    foreach (var one in held.Where(one => one.Lane.IsSetAside)) await ReplaceAsync([one]);
                    await ReplaceAsync(held.FindAll(one => !one.Lane.IsSetAside));
                }
                finally
                {
                    await committer.RunBetweenCommitsAsync(() => ReloadAsync(move, cancel), cancel);
                }
            }, cancel);
        }
        catch (IOException failure)
        {
            error = $"{failure.Message}: check the spool in `weir status`, and repeat the command";
        }

        if (entries > 0)
        {
            events.Log.Write(LogSeverity.Info, move.Lane.Destination, "moved a backlog to another tenant",
                new("from", move.Lane.Tenant), new("to", move.Tenant), new("entries", entries));
        }

        return new TenantMoveResult(entries, hasMore, error);

        async ValueTask ReplaceAsync(List<LaneBacklog> backlogs)
        {
            for (var after = 0L; !hasMore;)
            {
                var copies = await move.ReadReplacementsAsync(spool, backlogs, after, storedBy, cancel);
                hasMore = copies.Count > 0 && entries > 0 && time.GetElapsedTime(startedAt) >= timeMax;
                if (copies.Count == 0 || hasMore) return;
                await StoreAsync(copies, cancel);
                (after, entries) = (copies[^1].ReplacedId, entries + copies.Sum(one => one.Facts.Entries));
            }
        }
    }

    /// <summary>Drops fragments and releases blocked sources until it is cancelled. Sleeps while no limit is
    /// near.</summary>
    public async Task EnforceLimitsAsync(CancellationToken cancel)
    {
        for (var measuredAt = time.GetTimestamp(); ;)
        {
            if (gate.IsInUse && time.GetElapsedTime(measuredAt) >= ReviewEvery)
            {
                spool.MeasureBudget(); // an operator may have freed disk space
                measuredAt = time.GetTimestamp();
            }

            var hasDropped = gate.UpdatePlan().Drop is not null && await TryDropAsync(cancel);
            _blocked.Report(gate.Review(), spool.Usage);
            if (hasDropped) continue;
            await gate.Changed.WaitAsync(gate.IsNearLimit ? ReviewEvery : Timeout.InfiniteTimeSpan, time, cancel);
        }
    }

    private ValueTask ReloadAsync(TenantMove move, CancellationToken cancel) => lanes.LoadAsync(
        [.. lanes.ListAll().Where(move.Affects)], cancel,
        backlog => backlog.Lane.Destination == move.Lane.Destination && backlog.Lane.Tenant == move.Tenant
            ? backlog.LastId : 0);

    private async ValueTask ReloadAllAsync(CancellationToken cancel)
    {
        await lanes.Stale.ReadAsync([], cancel); // test the disk first, so that lanes keep running if it fails
        await lanes.StopAsync(_ => true);
        await committer.RunBetweenCommitsAsync(
            () => lanes.LoadAsync(lanes.ListAll(), CancellationToken.None), cancel, afterAcknowledgements: true);
        lanes.Stale.Clear();
    }

    private ValueTask StoreAsync(List<Fragment> fragments, CancellationToken cancel) =>
        committer.RunBetweenCommitsAsync(async () =>
        {
            fragments.ForEach(lanes.Assign);
            await spool.CommitAsync(new SpoolTransaction { Fragments = fragments }, CancellationToken.None);
            foreach (var fragment in fragments) lanes.Add(fragment, isInDoubt: false);
        }, cancel);

    /// <summary>Checks the backlogs that a host has stored without knowing the routes.</summary>
    private async ValueTask CheckAsync(string destination, CancellationToken cancel)
    {
        var routes = lanes.GetRoutes(destination);
        var unverified = lanes.ListBacklogged().FindAll(lane => lane.Destination == destination);
        var checks = unverified.Select(lane => BacklogRouter.PlanCheck(lane, routes)).OfType<BacklogAction>().ToList();
        _divider.Forget(unverified);
        if (checks.Count > 0) await ExecuteAsync(checks, mayBeOvertaken: true, cancel);
        Checks!.NoteChecked(destination);
    }

    private async ValueTask<List<BacklogAction>> PlanAsync(CancellationToken cancel)
    {
        var backlogged = lanes.ListBacklogged();
        _divider.Keep(backlogged);
        var moves = backlogged
            .Select(lane => BacklogRouter.PlanMove(lane, lanes.GetRoutes(lane.Destination), lanes.IsInFleet))
            .OfType<BacklogAction>().ToList();
        if (moves.Exists(move => move is BacklogAction.Divide))
        {
            var lastIds = (await spool.ListBacklogsAsync(cancel)).ToDictionary(one => one.Lane, one => one.LastId);
            moves.RemoveAll(move => move is BacklogAction.Divide division
                && _divider.HasDivided(division, lastIds.GetValueOrDefault(division.Lane)));
        }

        if (moves.Count > 0) return moves;
        var revisions = (await spool.ListUnlistedAsync(cancel))
            .Select(copies => BacklogRouter.PlanRevision(copies, lanes.GetRoutes(copies.Lane.Destination)));
        return [.. revisions.OfType<BacklogAction>()];
    }

    /// <summary>Carries out moves of backlogs. Lanes send in id order, so the affected lanes are stopped and then
    /// reloaded from the spool.</summary>
    /// <param name="mayBeOvertaken">Whether the new endpoint may already have received newer data, as during a
    /// rollout.</param>
    private async ValueTask ExecuteAsync(List<BacklogAction> actions, bool mayBeOvertaken, CancellationToken cancel)
    {
        // Side lanes go last, so that a failure does not let them overtake their shared lane.
        actions = [.. actions.OrderBy(action => action.Affected.FirstOrDefault().Partition)];
        var successors = actions.SelectMany(ListSuccessors).Select(lane => lane.Whole).ToHashSet();
        var affected = actions.SelectMany(action => action.Affected).ToHashSet();
        var groups = affected.Select(lane => lane.Whole).ToHashSet();

        // Also stop the lanes of the same endpoint and tenant that may have to wait for an affected lane, such as side
        // lanes. The affected lane looks empty while it is rebuilt, so they would overtake it.
        await lanes.StopAsync(lane =>
            affected.Contains(lane) || (PartitionNumber.HasBarrier(lane.Partition) && groups.Contains(lane.Whole)));

        // Cancel pending discards of these lanes, which would also hit the older fragments that are moved in.
        lanes.Discards.Remove(mark => affected.Contains(mark.Lane));
        foreach (var division in actions.OfType<BacklogAction.Divide>()) await _divider.BeginAsync(division, cancel);
        await committer.RunBetweenCommitsAsync(async () =>
        {
            try
            {
                foreach (var action in actions) await ExecuteAsync(action);
            }
            finally
            {
                await lanes.LoadAsync(affected, CancellationToken.None, GetOvertakenTo);
            }
        }, cancel, afterAcknowledgements: true);

        // Returns the id of the last moved fragment that may reach the new endpoint after newer data, or 0. Fragments
        // in doubt are always included: their earlier push went to another URL, so a rejection by the new endpoint does
        // not mean that it already has them.
        long GetOvertakenTo(LaneBacklog backlog)
        {
            if (!successors.Contains(backlog.Lane.Whole)) return 0;
            return mayBeOvertaken ? backlog.LastId : backlog.BegunTo;
        }
    }

    private async ValueTask ExecuteAsync(BacklogAction action)
    {
        switch (action)
        {
            case BacklogAction.Move(var lane, var targets, var isSuccession):
                if (isSuccession) LogSuccession(lane, targets[0]);
                await spool.MoveAsync(lane, targets, CancellationToken.None);
                _divider.Forget(action.Affected);
                break;
            case BacklogAction.Divide division:
                if (division.IsSuccession) LogSuccession(division.Lane, division.Targets[0]);
                await _divider.FinishAsync(division);
                _divider.Forget(action.Affected.Where(affected => affected != division.Lane));
                break;
            case BacklogAction.Revise revise:
                await spool.ReviseUnlistedAsync(revise.Lane, revise.Rule, CancellationToken.None);
                _divider.Forget(action.Affected);
                break;
        }
    }

    /// <summary>Lists the lanes that get entries which were stored for another endpoint.</summary>
    private static IEnumerable<LaneKey> ListSuccessors(BacklogAction action) => action switch
    {
        BacklogAction.Move { IsSuccession: true } move => action.Affected.Where(lane => lane != move.Lane),
        BacklogAction.Divide division when division.IsSuccession || division.IsCheck =>
            action.Affected.Where(lane => lane != division.Lane),
        _ => [],
    };

    private void LogSuccession(LaneKey lane, CopyTarget successor) => events.Log.Write(
        LogSeverity.Info, lane.Destination, "moving a backlog to another endpoint", new("from", lane.ShownEndpoint),
        new("to", DisplayUrl.ShowEndpoint(successor.Endpoint)), new("tenant", lane.Tenant));

    private async ValueTask<bool> TryDropAsync(CancellationToken cancel)
    {
        await _turn.EnterAsync(0, cancel);
        try
        {
            // Commit earlier drops first. Otherwise the spool's usage is too high, and this drop would go too far.
            await committer.RunBetweenCommitsAsync(() => default, cancel, afterAcknowledgements: true);
            return gate.UpdatePlan().Drop is var (lane, bytes)
                && await lanes.TryDropOldestAsync(lane, Math.Min(bytes, DropBytesMax), cancel);
        }
        catch (IOException)
        {
            return false; // the committer and the lane's runner report a failing disk
        }
        finally
        {
            _turn.Exit(0);
        }
    }
}
