using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

// Not split: one lock protects the lanes, their groups and their runners.
/// <summary>Owns the lanes of a node, their runners, and the settings that the runners are created from.
/// Thread-safe.</summary>
/// <remarks>
/// One private lock protects all of this state. It is never held during I/O, and lanes and runners never call this
/// type. Invariants:
/// <list type="bullet">
/// <item>A lane has at most one runner. The next runner starts only after the previous one has ended.</item>
/// <item>A lane is removed only while it is empty.</item>
/// <item>While starts are suspended, only discarders start, because a move may still add older fragments.</item>
/// </list>
/// </remarks>
/// <param name="fleet">Null on a standalone node.</param>
/// <param name="random">Seeds the runners.</param>
internal sealed class LaneSet(
    ISpool spool, Committer committer, PushingContext context, FragmentRoute? fleet, Random random)
{
    /// <summary>The routes of the lanes whose fragments have no endpoint yet.</summary>
    public static readonly EndpointRoute[] Placeholders =
    [
        .. Carrier.Placeholders.Concat([LaneKey.Unrouted, RecordRouter.NoBackend])
            .Select(name => new EndpointRoute(name, _ => TenantRule.Hold, default)),
    ];

    private static readonly TimeSpan ProbeTimeMax = TimeSpan.FromSeconds(10);

    private readonly RunnerFactory _runners = new(spool, committer, context, fleet, random);
    private readonly OvertakenMarks _overtaken = new(spool.PositionsAtOpen, committer);
    private readonly Window _window = new();
    // An empty memory budget, for lanes that wait for long and would otherwise use up the shared window.
    private readonly Window _noWindow = new(0);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (DestinationSettings Settings, EndpointRoute[] Routes)> _destinations = [];
    private readonly Dictionary<LaneKey, Lane> _lanes = [];
    private readonly Dictionary<LaneKey, LaneGroup> _groups = []; // by LaneKey.Whole
    private readonly Dictionary<LaneKey, Running> _running = [];
    private readonly HashSet<LaneKey> _loggedOrphans = [];
    private bool _areStartsSuspended;

    public bool IsInFleet => fleet is not null;

    public AcceptedStreams AcceptedStreams { get; } = new(context.Time);

    public StaleLanes Stale { get; } = new(spool);

    public DiscardMarks Discards => _runners.Discards;

    public ProgressStore Progress { get; } = new(spool, committer, context.Time);

    /// <summary>Sets the settings for new runners and fragments. Existing runners are not affected.</summary>
    public void Configure(string destination, DestinationSettings settings)
    {
        lock (_gate) _destinations[destination] = (settings, EndpointRoute.CreateAll(settings));
    }

    /// <summary>Removes a destination's settings. Its lanes keep their backlog, but get no new runner.</summary>
    public void Unconfigure(string destination)
    {
        lock (_gate) _destinations.Remove(destination);
    }

    /// <summary>Returns the endpoints that a destination's fragments are stored for, if they are known.</summary>
    public IReadOnlyList<EndpointRoute> GetRoutes(string destination)
    {
        lock (_gate)
        {
            if (!_destinations.TryGetValue(destination, out var own)) return [];
            return fleet is null || own.Settings.IsLocal ? own.Routes : fleet.GetRoutes(destination);
        }
    }

    public List<string> ListDestinations()
    {
        lock (_gate) return [.. _destinations.Keys];
    }

    public List<LaneKey> ListAll()
    {
        lock (_gate) return [.. _lanes.Keys];
    }

    public List<LaneKey> ListBacklogged()
    {
        lock (_gate) return [.. _lanes.Values.Where(lane => !lane.IsEmpty).Select(lane => lane.Key)];
    }

    public List<LaneStatus> Describe()
    {
        lock (_gate)
        {
            return
            [
                .. _lanes.Values.Where(lane => lane.Key.Endpoint != LaneKey.Unrouted || !lane.IsEmpty)
                    .Select(lane => GetStatus(lane) with
                    {
                        DroppedEntries = lane.DroppedEntries, EarlyBytesPerSecond = lane.EarlyBytesPerSecond,
                    })
                    .Where(status => !status.Lane.IsSetAside || status.BacklogFragments + status.RefusedLately > 0),
            ];
        }
    }

    /// <summary>Captures the backlogged lanes that receive the fragments of a key.</summary>
    public List<LaneSnapshot> Capture(FragmentKey key)
    {
        List<LaneSnapshot> found = [];
        lock (_gate)
        {
            foreach (var route in GetRoutes(key.Destination).Concat(Placeholders))
                if (FindBacklogged(key, route.Name) is { } lane) found.Add(Capture(lane, route));
        }

        return found;
    }

    /// <summary>Measures the room that the lanes have in the spool.</summary>
    public SpoolRoom MeasureRoom() => new(spool.Usage, context.Events.HeldSources.HasUnpausable);

    /// <summary>Captures the backlogged lanes of a destination's endpoint.</summary>
    public List<LaneSnapshot> Capture(string destination, EndpointRoute route)
    {
        lock (_gate)
        {
            return
            [
                .. _lanes.Values
                    .Where(lane => lane.Key.Destination == destination && lane.Key.Endpoint == route.Name)
                    .Where(lane => !lane.IsEmpty).Select(lane => Capture(lane, route)),
            ];
        }
    }

    /// <summary>Reads the selected lanes that have a backlog.</summary>
    public List<LaneReading> Read(Func<LaneKey, bool> which)
    {
        lock (_gate) return Read(_lanes.Values.Where(lane => which(lane.Key)));
    }

    /// <summary>Reads the lanes of one endpoint and tenant that have a backlog, without a search.</summary>
    public List<LaneReading> ReadGroup(LaneKey lane)
    {
        lock (_gate) return Read(_groups.GetValueOrDefault(lane.Whole)?.Lanes ?? []);
    }

    /// <summary>Sets the endpoints of a fragment that is about to be stored.</summary>
    public void Assign(Fragment fragment)
    {
        var key = fragment.Key;
        bool hasUnassigned, hasUnrouted;
        lock (_gate)
        {
            hasUnassigned = IsInFleet && Carrier.Placeholders.Any(name => ListAhead(key, name).Any());
            hasUnrouted = ListAhead(key, LaneKey.Unrouted).Any();
        }

        BacklogRouter.Assign(fragment, GetRoutes(key.Destination), hasUnassigned, hasUnrouted);
    }

    /// <summary>Adds a durable fragment to the lane of each of its endpoints.</summary>
    /// <param name="isInDoubt">Whether the fragment's entries may have been pushed as part of another fragment.</param>
    public void Add(Fragment fragment, bool isInDoubt)
    {
        var (destination, tenant, partition) = fragment.Key;
        lock (_gate)
        {
            foreach (var endpoint in fragment.Endpoints)
            {
                var key = new LaneKey(destination, endpoint, tenant, partition);
                if (!_lanes.TryGetValue(key, out var lane)) EnsureRunner(lane = Create(key));
                if (isInDoubt) lane.NoteBegun(fragment.Id);
                var slice = fragment.GetSlice(endpoint);
                lane.Add(slice.IsWhole ? fragment : FragmentSlices.Cut(fragment, slice, context.Encoders));
                _runners.SetAside.Track(lane);
            }
        }
    }

    /// <summary>Loads the backlogs that did not arrive through <see cref="Add"/>. Call it between commits.</summary>
    /// <param name="reset">Lanes without a runner whose fragments were moved. They are rebuilt from the spool.</param>
    /// <param name="getOvertakenTo">The last fragment of a backlog that newer ones may have overtaken, or 0.</param>
    public async ValueTask LoadAsync(
        IReadOnlyCollection<LaneKey> reset, CancellationToken cancel, Func<LaneBacklog, long>? getOvertakenTo = null)
    {
        var backlogs = await Stale.ReadAsync(reset, cancel);
        lock (_gate)
        {
            foreach (var key in reset) _lanes.GetValueOrDefault(key)?.Clear();
            foreach (var backlog in backlogs)
            {
                var lane = _lanes.GetValueOrDefault(backlog.Lane) ?? Create(backlog.Lane);
                if (getOvertakenTo is not null) _overtaken.Raise(lane.Key, getOvertakenTo(backlog));
                lane.TakeOver(backlog);
                _runners.SetAside.Track(lane);
            }

            foreach (var key in reset)
                if (_lanes.GetValueOrDefault(key) is { IsEmpty: true } && TryRemove(key)) ReleaseTenants([key]);
            // Runners start last, because each looks up the lanes of its endpoint's former names.
            foreach (var lane in _lanes.Values) EnsureRunner(lane);
        }
    }

    public void SuspendStarts()
    {
        lock (_gate) _areStartsSuspended = true;
    }

    /// <summary>Starts a runner for every lane that needs one.</summary>
    public void ResumeStarts()
    {
        lock (_gate)
        {
            _areStartsSuspended = false;
            foreach (var lane in _lanes.Values) EnsureRunner(lane);
        }
    }

    /// <summary>Stops the runners of some lanes, and waits until they have ended.</summary>
    public ValueTask StopAsync(Func<LaneKey, bool> which) => StopRunnersAsync((lane, _) => which(lane));

    /// <summary>Stops each lane pusher whose lane must now be forwarded to the fleet, and each forwarder whose lane no
    /// longer is.</summary>
    public ValueTask StopMisroutedAsync() => StopRunnersAsync((lane, runner) =>
        runner is not (LaneDiscarder or LaneMover) && fleet!.Forwards(lane) != (runner.Endpoint is null));

    /// <summary>Stops the runners of a destination that do not match its new settings.</summary>
    public async ValueTask StopOutdatedAsync(string id, DestinationSettings before, DestinationSettings settings)
    {
        await StopRunnersAsync((lane, runner) => lane.Destination == id && (runner is LaneMover
            ? settings.EndpointOf(lane.Endpoint) is not null
            : runner.Endpoint is { } endpoint && !settings.Endpoints.Contains(endpoint)));
        if (settings.Router is null) return;

        LaneRunner[] runners;
        lock (_gate) runners = [.. _running.Where(one => one.Key.Destination == id).Select(one => one.Value.Runner)];
        foreach (var mover in runners.OfType<LaneMover>()) mover.Follow(settings);
        // Remove the tenant gates and metrics of removed backends. These are often pods, so they would pile up.
        var gone = before.Endpoints.Where(one => settings.EndpointOf(one.Name) is null).ToList();
        foreach (var backend in gone) _runners.Tenants.Remove(id, backend.Name);
        context.Events.Metrics.RemoveSeries("component_id", "host", gone.Select(one => (id, one.Host)).ToHashSet());
    }

    /// <summary>Discards the backlogs of the selected lanes that have no runner. If it is cancelled, the fragments that
    /// were not discarded yet stay in the spool.</summary>
    /// <returns>The number of discarded entries.</returns>
    public async ValueTask<long> DiscardAsync(Func<LaneKey, bool> which, CancellationToken cancel)
    {
        var discarding = new Dictionary<Lane, LaneDiscarder>();
        lock (_gate)
        {
            foreach (var lane in _lanes.Values)
            {
                if (lane.IsEmpty || _running.ContainsKey(lane.Key) || !which(lane.Key)) continue;
                if (Stale.Contains(lane.Key)) continue; // may lack a runner only until it is reloaded
                Start(lane, discarding[lane] = new LaneDiscarder(lane, context));
            }
        }

        foreach (var lane in discarding.Keys) await Supervision.EndedAsync(lane.EmptiedAsync(cancel).AsTask());
        await StopRunnersAsync((_, runner) => runner is LaneDiscarder one && discarding.ContainsValue(one));
        return discarding.Values.Sum(one => one.Entries);
    }

    /// <summary>Drops the oldest fragments of a lane, and counts their entries as dropped.</summary>
    public async ValueTask<bool> TryDropOldestAsync(LaneKey key, long bytesMax, CancellationToken cancel)
    {
        Lane? lane;
        string? host;
        lock (_gate) (lane, host) = (_lanes.GetValueOrDefault(key), FindRunner(key)?.Endpoint?.Host);
        if (lane is null) return false;
        var (entries, lineBytes) = await lane.DropOldestAsync(bytesMax, cancel);
        if (entries == 0) return false;
        context.LaneEvents.EntriesDropped(
            key.Destination, host ?? key.Endpoint, key.Tenant, DropReason.BacklogFull, entries, lineBytes);
        return true;
    }

    /// <inheritdoc cref="Reconciliation.FindPresentAsync"/>
    public ValueTask<int[]?> FindPresentAsync(LaneKey lane, Fragment lines, CancellationToken cancel)
    {
        if (fleet?.Forwards(lane) == true) return fleet.FindPresentAsync(lane, lines, context.Time, cancel);
        var endpoint = FindEndpoint(lane);
        return endpoint is null ? default : Reconciliation.FindPresentAsync(lane, endpoint, lines, context, cancel);
    }

    /// <inheritdoc cref="ReceiverProbe.JudgeCopiesAsync"/>
    public async ValueTask<CopyVerdict> JudgeCopiesAsync(LaneKey lane, string acceptedBy, CancellationToken cancel)
    {
        if (fleet?.Forwards(lane) == true) return await fleet.JudgeCopiesAsync(lane, acceptedBy, context.Time, cancel);
        var endpoint = FindEndpoint(lane);
        if (endpoint is null) return CopyVerdict.Keep;

        using var late = new CancellationTokenSource(ProbeTimeMax, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        return await ReceiverProbe.JudgeCopiesAsync(endpoint, lane.Tenant, acceptedBy, either.Token);
    }

    /// <summary>Lists all lanes of an endpoint and tenant.</summary>
    public Lane[] ListGroup(LaneKey lane)
    {
        lock (_gate) return _groups.GetValueOrDefault(lane.Whole)?.Lanes ?? [];
    }

    /// <summary>Returns the latest <see cref="Lane.DeliveredAt"/> of each endpoint, over all its tenants.</summary>
    public Dictionary<(string Destination, string Endpoint), long> ListLastDeliveries()
    {
        lock (_gate)
        {
            return _lanes.Values.GroupBy(lane => (lane.Key.Destination, lane.Key.Endpoint))
                .ToDictionary(endpoint => endpoint.Key, endpoint => endpoint.Max(lane => lane.DeliveredAt));
        }
    }

    /// <summary>Stops counting the entries of a dead letter as rejected, because they are being resent or were found at
    /// the endpoint.</summary>
    public void NoteResent(RefusedLetter letter)
    {
        lock (_gate) _lanes.GetValueOrDefault(letter.Lane)?.Refusals.TakeBack(letter);
    }

    /// <summary>Logs each backlog once when it has lost its endpoint.</summary>
    public void LogOrphans()
    {
        var orphans = Describe().FindAll(lane => lane is { State: LaneState.Orphaned, BacklogFragments: > 0 });
        lock (_gate) orphans.RemoveAll(lane => !_loggedOrphans.Add(lane.Lane));
        foreach (var one in orphans) context.LaneEvents.LaneOrphaned(one.Lane, one.BacklogFragments, one.BacklogBytes);
    }

    /// <summary>Removes the lanes that have been empty for a time, with their runners and metrics.</summary>
    public async ValueTask ExpireAsync(TimeSpan idle)
    {
        HashSet<LaneKey> expired;
        lock (_gate)
        {
            Discards.Remove(mark => !_lanes.TryGetValue(mark.Lane, out var lane) || lane.SettledTo >= mark.LastId);
            _overtaken.Keep(_lanes.Keys);
            // Forget the progress of empty lanes. Their fragments were moved or discarded.
            foreach (var key in Progress.ListLanes())
                if (_lanes.GetValueOrDefault(key)?.IsEmpty != false) Progress.Forget(key, long.MaxValue);
            expired = [.. _lanes.Values.Where(lane => lane.IdleFor >= idle).Select(lane => lane.Key)];
            foreach (var key in expired) _ = TryRemove(key);
        }

        if (expired.Count == 0) return;
        await StopAsync(expired.Contains);
        lock (_gate)
        {
            // A new fragment may have recreated a lane while its old runner was still stopping.
            foreach (var key in expired) if (_lanes.TryGetValue(key, out var lane)) EnsureRunner(lane);
        }

        ReleaseTenants(expired);
    }

    private EndpointSettings? FindEndpoint(LaneKey lane)
    {
        lock (_gate) return _destinations.GetValueOrDefault(lane.Destination).Settings?.EndpointOf(lane.Endpoint);
    }

    private async ValueTask StopRunnersAsync(Func<LaneKey, LaneRunner, bool> which)
    {
        KeyValuePair<LaneKey, Running>[] stopping;
        lock (_gate) stopping = [.. _running.Where(one => which(one.Key, one.Value.Runner))];
        // The token source is not disposed, because a reload and a fleet change may stop the same runner.
        foreach (var (_, running) in stopping) running.Stop.Cancel();
        foreach (var (key, running) in stopping)
        {
            await Supervision.EndedAsync(running.Run);
            lock (_gate)
                if (_running.GetValueOrDefault(key) == running) _running.Remove(key);
        }
    }

    private async Task RunAfterAsync(Lane[] former, LaneRunner runner, CancellationToken cancel)
    {
        foreach (var lane in former) await lane.EmptiedAsync(cancel);
        await runner.RunAsync(context.Supervisor, cancel);
    }

    private void ReleaseTenants(IEnumerable<LaneKey> removed)
    {
        (string, string)[] tenants = [.. removed.Select(key => (key.Destination, key.Tenant))];
        context.Events.Lanes.Remove(tenants);
        _runners.Tenants.Lanes.Remove(tenants);
    }

    // The methods below require the lock.

    private LaneRunner? FindRunner(LaneKey lane) => _running.GetValueOrDefault(lane)?.Runner;

    private Lane? FindBacklogged(FragmentKey key, string endpoint) =>
        _lanes.GetValueOrDefault(new(key.Destination, endpoint, key.Tenant, key.Partition)) is { IsEmpty: false } lane
            ? lane : null;

    private IEnumerable<Lane> ListAhead(FragmentKey key, string endpoint) =>
        _groups.GetValueOrDefault(new(key.Destination, endpoint, key.Tenant, 0))?.ListAhead(key.Partition) ?? [];

    private LaneSnapshot Capture(Lane lane, EndpointRoute route)
    {
        // A forwarder learns whether its lane is paused only from a writer's answer to an offer. A lane that waits for
        // older fragments of other lanes makes no offer, so it counts as running if another lane of its endpoint and
        // tenant is running.
        var isRunning = PartitionNumber.HasBarrier(lane.Key.Partition)
            ? lane.Group.Lanes.Any(other => !other.Key.IsSetAside && IsRunning(other)) : IsRunning(lane);
        return new(GetStatus(lane), route, lane.CanDrop, isRunning)
        {
            IsBesideStorm = lane.Key.Side == 0 && lane.Group.HasSideBacklog,
        };
    }

    private bool IsRunning(Lane lane) =>
        !lane.IsEmpty && !lane.IsAtBarrier && FindRunner(lane.Key) is { MayBePaused: false };

    private List<LaneReading> Read(IEnumerable<Lane> lanes) =>
    [
        .. lanes.Where(lane => !lane.IsEmpty).Select(lane => new LaneReading(
            lane.Key, lane.LineBytes, lane.Backlog().OldestAge, lane.IsAtBarrier, FindRunner(lane.Key))),
    ];

    private LaneStatus GetStatus(Lane lane)
    {
        var status = FindRunner(lane.Key)?.Status ?? Stale.Describe(lane) ?? DescribeWithoutRunner(lane);
        return _runners.SetAside.Describe(status) with { BacklogEntries = lane.Entries };
    }

    private static LaneStatus DescribeWithoutRunner(Lane lane) => lane.Key.Endpoint == LaneKey.Unrouted
        ? lane.StatusAsOrphan.With(LaneFaults.Unrouted.Create()) with { State = LaneState.Misconfigured }
        : lane.StatusAsOrphan;

    private Lane Create(LaneKey key)
    {
        context.Events.Lanes.Add(key.Destination, key.Tenant);
        _runners.Tenants.Lanes.Add(key.Destination, key.Tenant);
        var window = key.Endpoint is LaneKey.Decision or LaneKey.Unrouted || key.IsSetAside ? _noWindow : _window;
        if (!_groups.TryGetValue(key.Whole, out var group)) _groups[key.Whole] = group = new LaneGroup();
        var lane = new Lane(key, spool, committer, window, context.Time)
        {
            Group = group, Progress = Progress, Overtaken = _overtaken, Delivered = AcceptedStreams.Add,
        };
        group.Add(lane);
        return _lanes[key] = lane;
    }

    private bool TryRemove(LaneKey key)
    {
        if (!_lanes.Remove(key, out var lane)) return false;
        lane.Group.Remove(lane);
        if (lane.Group.Lanes.Length == 0) _groups.Remove(key.Whole);
        return true;
    }

    private void EnsureRunner(Lane lane)
    {
        if (_areStartsSuspended || _running.ContainsKey(lane.Key) || Stale.Contains(lane.Key)
            || !_destinations.TryGetValue(lane.Key.Destination, out var destination)
            || _runners.Create(lane, destination.Settings) is not { } runner) return;
        Start(lane, runner);
        _loggedOrphans.Remove(lane.Key);
    }

    /// <summary>Starts a lane's runner. It first waits until the lanes under its endpoint's former names are
    /// empty.</summary>
    private void Start(Lane lane, LaneRunner runner)
    {
        var names = runner.Endpoint is not { } endpoint ? fleet?.FormerNamesOf(lane.Key) ?? []
            : lane.Key.Endpoint == endpoint.Name ? endpoint.FormerNames : [];
        var key = new FragmentKey(lane.Key.Destination, lane.Key.Tenant, lane.Key.Partition);
        Lane[] former = [.. names.SelectMany(name => ListAhead(key, name))];
        lane.IgnoresBarrier = runner is LaneDiscarder;
        var stop = new CancellationTokenSource();
        _running[lane.Key] = new Running(runner, stop, RunAfterAsync(former, runner, stop.Token));
    }

    private sealed record Running(LaneRunner Runner, CancellationTokenSource Stop, Task Run);
}
