using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Retries;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery;

// Not split: it is the public entry to the delivery path, and leaves the work to the parts that it creates.
/// <summary>The delivery path of a node: destinations, the committer, the spool, and the lanes after it.</summary>
/// <remarks>A process has one. A reload replaces runners, but keeps the lanes and their backlogs. The lock protects
/// only the list of destinations: the lanes belong to <see cref="LaneSet"/>.</remarks>
public sealed class NodeDelivery : IAsyncDisposable
{
    private static readonly TimeSpan OrphansEvery = TimeSpan.FromMinutes(1);

    /// <summary>A tenant with no backlog and no new lines for this long is forgotten.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan DrainPoll = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly ISpool _spool;
    private readonly LabelSets _labels;
    private readonly DeliveryContext _context;
    private readonly CommitterLoop _committer;
    private readonly LaneSet _lanes;
    private readonly BacklogGate _backpressure;
    private readonly BacklogController _backlogs;
    private readonly ShardLayouts _layouts;
    private readonly Dictionary<string, Destination> _destinations = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly IDisposable[] _gauges;
    private Task _committing = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;

    /// <param name="spool">The spool. The caller owns it, and keeps it open as long as this object exists.</param>
    /// <param name="cluster">The route to a fleet; null if this node pushes its fragments itself.</param>
    public NodeDelivery(
        ISpool spool, LabelSets labels, NodeEvents events, TimeProvider time, Random random,
        FragmentRoute? cluster = null)
    {
        _spool = spool;
        _labels = labels;
        _context = new DeliveryContext(new Committer(spool.PositionsAtOpen), events, time) { Cluster = cluster };
        _lanes = new LaneSet(spool, _context.Committer, _context, cluster, random);
        _backpressure = new BacklogGate(spool, _context.Committer, _lanes);
        _backlogs = new BacklogController(spool, _context.Committer, _lanes, _backpressure, events, time)
        {
            Checks = cluster is null ? null : new RouteChecks(_context.Committer, _lanes, cluster),
        };
        _layouts = new ShardLayouts(_context.Committer, _lanes);
        var resender = new LetterResender(spool, _lanes, _backlogs, _context, id => Find(id)?.Guard);
        DeadLetters = new DeadLetterQueue(spool, _lanes, resender, _context, TryReadmit);
        SideLanes = new SideLanes(spool, _context.Committer, _lanes, time);
        SideLanes.Restore(labels);
        Successes = new SuccessHistory(_context.Committer, time);
        _committer = new CommitterLoop(_context.Committer, _context.Barrier, spool, AddStored, events, time)
        {
            Storing = _lanes.Assign,
            Turned = _backpressure.Wake,
        };
        _gauges =
        [
            LaneGauges.Register(events.Metrics, () => Lanes),
            CardinalityGauges.Register(events.Metrics, () => Cardinality),
        ];
    }

    /// <summary>The parent of the committer, the builders and the lanes.</summary>
    public Supervisor Supervisor => _context.Supervisor;

    /// <summary>The positions and checkpoints of sources.</summary>
    public ISourcePositions Positions => _context.Committer;

    /// <summary>The state of all lanes that have a runner or a backlog. Each includes its side lanes.</summary>
    public IReadOnlyList<LaneStatus> Lanes => LaneFolding.Fold(
        _lanes.Describe().ConvertAll(lane => lane with { BlockedSources = _backlogs.GetBlockedSources(lane.Lane) }),
        SideLanes.FindStorms);

    internal SideLanes SideLanes { get; }

    internal SuccessHistory Successes { get; }

    internal DeadLetterQueue DeadLetters { get; }

    /// <summary>The labels that <c>cardinality_guard</c> counts, in all destinations that have one.</summary>
    public IReadOnlyList<LabelCardinality> Cardinality =>
        [.. ListDestinations().SelectMany(destination => destination.Guard?.Labels ?? [])];

    /// <summary>The tenants that have a backlog.</summary>
    public IReadOnlySet<string> TenantsOwed => _lanes.ListBacklogged().Select(lane => lane.Tenant).ToHashSet();

    public SpoolUsage SpoolUsage => _spool.Usage;

    /// <summary>If true, a drain also waits for failing lanes, as the spool will not outlast the process.</summary>
    internal bool IsLastChance { get; set; }

    /// <summary>The compressed bytes left in the spool. It is set when this object is disposed.</summary>
    internal long BytesLeft { get; private set; }

    /// <summary>Reads the tenants that the host's token allows; empty for all.</summary>
    internal Func<IReadOnlyCollection<string>> ReadAllowedTenants { get; set; } = () => [];

    internal bool IsInFleet => _context.Cluster is not null;

    internal bool UsesBroker => _context.Cluster?.Placeholder == LaneKey.Broker;

    internal IReadOnlyList<EndpointRoute> GetWriterRoutes(string id) => _context.Cluster?.GetRoutes(id) ?? [];

    public BacklogReader Backlogs => new(_spool);

    /// <summary>The spool's current problem and its remedy; null if there is none. A loss is shown for an hour, but its
    /// dead letters stay.</summary>
    public string? SpoolTrouble =>
        _context.Events.SpoolTrouble ?? _context.Events.HeldSources.ReserveFault?.Message
        ?? _spool.Usage.Losses.Describe(_context.Time.GetUtcNow());

    /// <summary>Lanes that operators have paused.</summary>
    public LanePauses Pauses => _context.Pauses;

    /// <summary>The live tails that follow the lines of this node.</summary>
    public LineTaps Taps => _context.Taps;

    internal SeriesTaps SeriesTaps => _context.SeriesTaps;

    /// <inheritdoc cref="CommitterLoop.Stored"/>
    internal Action<Fragment>? Stored { get => _committer.Stored; set => _committer.Stored = value; }

    /// <summary>Where lines were sent, for audits. Replace it before the first destination is applied.</summary>
    internal DeliveryHistory History { get; set; } = new();

    /// <summary>The lines that this node's audits did not find.</summary>
    internal RecentShortfalls Shortfalls { get; set; } = new();

    /// <param name="note">Called on any thread. It must not keep the letter's body.</param>
    internal void WatchDeadLetters(Action<DeadLetter> note) => _context.Committer.DeadLettered += note;

    /// <summary>Destinations of the configuration.</summary>
    public IReadOnlyList<(string Id, DestinationSettings Settings)> Destinations =>
        [.. ListDestinations().Select(one => (one.Id, one.Settings))];

    /// <summary>Whether sources wait because the destination has no endpoint.</summary>
    public bool IsHeld(string destination) => Find(destination)?.IsHeld ?? false;

    /// <returns>The tenants of a destination, if it recently had more than it can admit.</returns>
    internal DestinationTenants? FindFullTenants(string destination) =>
        Find(destination)?.Tenants is { IsFull: true } tenants ? tenants : null;

    /// <summary>Loads the backlogs of earlier processes. Call it once, before the graph runs.</summary>
    public async Task StartAsync(CancellationToken cancel)
    {
        await _lanes.LoadAsync([], cancel);
        _committing = Supervisor.CreateChild("committer", "committer")
            .RunAsync(_committer.RunAsync, RestartPolicy.Forever, _stop.Token);
        _watching = Task.WhenAll(
            Supervisor.CreateChild("orphans", "loop").RunAsync(WatchOrphansAsync, RestartPolicy.Forever, _stop.Token),
            Supervisor.CreateChild("retries", "loop")
                .RunAsync(DeadLetters.RunAsync, RestartPolicy.Forever, _stop.Token),
            Supervisor.CreateChild("limiter", "loop")
                .RunAsync(_backlogs.EnforceLimitsAsync, RestartPolicy.Forever, _stop.Token));
    }

    /// <summary>The receiver for lines of a destination. It stays the same object until the
    /// destination is removed.</summary>
    public ILogsReceiver ReceiverOf(string destination) => DestinationOf(destination);

    /// <summary>The receiver for samples of a destination. It stays the same object until the
    /// destination is removed.</summary>
    public ISamplesReceiver SamplesReceiverOf(string destination) => DestinationOf(destination);

    /// <summary>The receiver for requests of one signal of OpenTelemetry. It stays the same object until the
    /// destination is removed.</summary>
    public ITelemetryReceiver TelemetryReceiverOf(string destination) => DestinationOf(destination);

    /// <summary>Applies settings. Writers of unchanged endpoints keep running.</summary>
    public ValueTask ApplyAsync(string destination, DestinationSettings settings) =>
        _backlogs.RerouteOrLogAsync(async () =>
        {
            var before = DestinationOf(destination).Settings;
            if (!UsesBroker) settings = _layouts.Apply(destination, settings);
            _context.Cluster?.Declare(destination, settings);
            _lanes.Configure(destination, settings);
            DestinationOf(destination).Apply(settings);
            History.Record(destination, settings, _context.Time.GetUtcNow());
            DeadLetters.NoteEndpointsChanged();
            await _lanes.StopOutdatedAsync(destination, before, settings);
            // Wait for the commit in progress, which still uses the old routes.
            if (before.Endpoints.Count > 0 && settings.Successors.Count + before.Tenants.Count > 0)
                await _context.Committer.RunBetweenCommitsAsync(() => default, _stop.Token);
        }, _stop.Token);

    /// <summary>Removes a destination: stops its input, makes its data durable, and lets lanes that make progress
    /// drain.</summary>
    public async ValueTask RemoveAsync(string destination, CancellationToken cancel)
    {
        if (Find(destination) is not { } removed) return;
        var timeout = removed.Settings.DrainTimeout;
        await StoreAsync(removed, timeout, cancel);
        await DrainAsync(destination, timeout, cancel);
        Forget(destination);
        await _lanes.StopAsync(lane => lane.Destination == destination);
    }

    /// <summary>Commits the data that is on its way to the spool, so that the lanes show it.</summary>
    internal ValueTask FlushAsync(CancellationToken cancel) => _context.Committer.FlushAsync(cancel);

    /// <summary>Sends dead letters again, to the endpoints that rejected them.</summary>
    /// <returns>Number of letters.</returns>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public ValueTask<int> ResendDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel) =>
        DeadLetters.ResendAsync(ids, cancel, _stop.Token);

    /// <summary>Changes the route of the fleet between two commits, and moves the backlogs accordingly.</summary>
    /// <exception cref="IOException">The disk failed or has no room: call it again.</exception>
    internal ValueTask RerouteAsync(Action change, CancellationToken cancel) =>
        _backlogs.RerouteAsync(() => _context.Committer.RunBetweenCommitsAsync(() =>
        {
            change();
            foreach (var destination in ListDestinations()) destination.FollowFleet();
            DeadLetters.NoteEndpointsChanged();
            return _lanes.StopMisroutedAsync();
        }, cancel), cancel);

    /// <inheritdoc cref="BacklogController.MoveAsync"/>
    internal ValueTask<long?> MoveAsync(string destination, string from, string? tenant, string to) =>
        _backlogs.MoveAsync(
            destination, from, tenant, to, lanes => DeadLetters.MoveToBacklogAsync(lanes, _stop.Token), _stop.Token);

    /// <inheritdoc cref="BacklogController.MoveTenantAsync"/>
    internal ValueTask<TenantMoveResult> MoveTenantAsync(TenantMove move, TimeSpan timeMax) =>
        _backlogs.MoveTenantAsync(move with
        {
            Allowed = ReadAllowedTenants(),
            KeepsEndpoints = Find(move.Lane.Destination)?.KeepsEndpoints == true,
        }, timeMax, lanes => DeadLetters.MoveToBacklogAsync(lanes, _stop.Token), _stop.Token);

    /// <summary>Discards the backlog of an endpoint that is not configured. If it is cancelled, the rest of the backlog
    /// stays.</summary>
    /// <param name="lane">The lane's id from <see cref="LanePauses.IdOf(in LaneKey)"/>.</param>
    /// <returns>Number of entries.</returns>
    public ValueTask<long> DiscardAsync(string lane, CancellationToken cancel) => DiscardAsync(lane, false, cancel);

    /// <param name="isForced">If true, discards the backlog even if the endpoint is configured.</param>
    /// <param name="onlySetAside">If true, discards only the streams that the lane has set aside.</param>
    internal async ValueTask<long> DiscardAsync(
        string lane, bool isForced, CancellationToken cancel, bool onlySetAside = false)
    {
        var entries = 0L;
        bool IsMeant(LaneKey key) => LanePauses.IdOf(key) == lane && (key.IsSetAside || !onlySetAside);
        await _backlogs.RerouteOrLogAsync(async () =>
        {
            if (isForced || onlySetAside) await _lanes.StopAsync(IsMeant);
            entries = await _lanes.DiscardAsync(IsMeant, cancel);
            if (!onlySetAside) entries += await DeadLetters.DiscardPendingAsync(IsMeant, _stop.Token);
        }, _stop.Token);
        return entries;
    }

    /// <inheritdoc cref="StreamDiscarder"/>
    internal async ValueTask<StreamDiscardResult> DiscardStreamsAsync(
        string lane, StreamFilter streams, bool isPreview, TimeSpan timeMax)
    {
        var discarder = new StreamDiscarder(lane, streams, timeMax, _spool, _lanes, _context);
        if (isPreview) await discarder.MeasureAsync(_stop.Token);
        else await _backlogs.RerouteAsync(() => discarder.DiscardAsync(_context.Committer, _stop.Token), _stop.Token);
        var letters = await DeadLetters.ListPendingAsync(discarder.IsMeant, _stop.Token);
        await discarder.ReviewLettersAsync(
            letters.Select(letter => letter.Id), isPreview ? null : _context.Committer, _stop.Token);
        DeadLetters.NoteLettersChanged();
        return discarder.Result;
    }

    /// <summary>Commits pending data and stops all writers. Undelivered data stays in the spool.</summary>
    public async ValueTask DisposeAsync()
    {
        var destinations = ListDestinations();
        foreach (var destination in destinations) Forget(destination.Id);
        foreach (var destination in destinations)
        {
            using var late = new CancellationTokenSource(destination.Settings.DrainTimeout, _context.Time);
            await destination.StopAsync(late.Token);
        }

        await _lanes.StopAsync(_ => true);
        _context.Refusals.Dispose();
        _context.Committer.Stop();
        await _committing;
        BytesLeft = Lanes.Sum(lane => lane.BacklogBytes);
        _stop.Cancel();
        await Supervision.EndedAsync(_watching);
        foreach (var gauge in _gauges) gauge.Dispose();
        _stop.Dispose();
    }

    private void AddStored(Fragment fragment, bool isInDoubt)
    {
        if (fragment.IsSurplus)
        {
            _context.Committer.AnnounceDeadLetters(SurplusLetters.Create(fragment));
            return;
        }

        SideLanes.NoteStored(fragment);
        _lanes.Add(fragment, isInDoubt);
    }

    private bool TryReadmit(LaneKey lane)
    {
        var destination = Find(lane.Destination);
        return destination is not null && destination.Tenants.TryReadmit(lane.Tenant, destination.Settings);
    }

    private Destination[] ListDestinations()
    {
        lock (_gate) return [.. _destinations.Values];
    }

    private Destination? Find(string destination)
    {
        lock (_gate) return _destinations.GetValueOrDefault(destination);
    }

    private Destination DestinationOf(string id)
    {
        lock (_gate)
        {
            if (_destinations.TryGetValue(id, out var destination)) return destination;
            _destinations[id] = destination = new Destination(id, _labels, _context, _backpressure)
            {
                SideLanes = UsesBroker ? null : SideLanes,
            };
            destination.KeepTenants(_lanes.ListAll().Where(lane => lane.Destination == id).Select(lane => lane.Tenant));
            _lanes.Configure(id, destination.Settings);
            _backpressure.Register(id, destination.Gate);
            return destination;
        }
    }

    private void Forget(string destination)
    {
        lock (_gate)
        {
            _destinations.Remove(destination);
            _lanes.Unconfigure(destination);
        }
    }

    /// <summary>Makes a destination's accepted data durable. It gives up after the timeout, so that a full or failing
    /// spool cannot block a stop. Sources then read the rest again after the next start.</summary>
    private async ValueTask StoreAsync(Destination stopping, TimeSpan timeout, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(timeout, _context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        await stopping.StopAsync(either.Token);
        try
        {
            await _context.Committer.FlushAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            _context.LaneEvents.StoppedUnstored(stopping.Id, timeout);
        }
    }

    /// <summary>Waits until the lanes that make progress are empty, or the timeout has passed. It waits for failing
    /// lanes only if <see cref="IsLastChance"/> is set.</summary>
    private async ValueTask DrainAsync(string destination, TimeSpan timeout, CancellationToken cancel)
    {
        for (var started = _context.Time.GetTimestamp(); _context.Time.GetElapsedTime(started) < timeout;)
        {
            if (!_lanes.IsDraining(destination)
                && !(IsLastChance && _lanes.ListBacklogged().Exists(lane => lane.Destination == destination))) return;
            await Task.Delay(DrainPoll, _context.Time, cancel);
        }
    }

    private async Task WatchOrphansAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(OrphansEvery, _context.Time, cancel);
            await ExpireAsync(cancel);
            if (_backlogs.IsBehind) await _backlogs.RerouteOrLogAsync(() => default, cancel);
            _lanes.LogOrphans();
        }
    }

    /// <summary>Frees the builders, lanes and names of tenants that are idle and have no backlog.</summary>
    private async ValueTask ExpireAsync(CancellationToken cancel)
    {
        var destinations = ListDestinations();
        foreach (var destination in destinations) await destination.RetireAsync(IdleMax, cancel);
        await SideLanes.ExpireAsync(cancel);
        await _lanes.ExpireAsync(IdleMax);
        var tenants = _lanes.ListAll().ToLookup(lane => lane.Destination, lane => lane.Tenant);
        foreach (var destination in destinations) destination.KeepTenants(tenants[destination.Id]);
    }
}
