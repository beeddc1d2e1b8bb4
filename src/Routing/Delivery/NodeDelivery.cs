using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery;

/// <summary>The delivery path of a node: destinations, the committer, the spool, and the lanes after it.</summary>
/// <remarks>One for each process. A reload replaces writers, but not the lanes and what waits in them.</remarks>
public sealed class NodeDelivery : IAsyncDisposable
{
    private static readonly TimeSpan OrphansEvery = TimeSpan.FromMinutes(1);

    /// <summary>A tenant without new lines for this long, and with nothing waiting, is forgotten.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan DrainPoll = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly ISpool _spool;
    private readonly LabelSets _labels;
    private readonly DeliveryContext _context;
    private readonly CommitterLoop _committer;
    private readonly LaneRunners _runners;
    private readonly TenantGates _gates;
    private readonly SpoolLanes _lanes;
    private readonly BacklogRouter _router;
    private readonly BacklogLimiter _limiter;
    private readonly Dictionary<string, Destination> _destinations = new(StringComparer.Ordinal);
    private readonly HashSet<LaneKey> _orphans = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly IDisposable[] _gauges;
    private Task _committing = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;

    /// <param name="spool">The caller owns it, and keeps it open as long as this exists.</param>
    /// <param name="cluster">The way to a fleet; null: this node's writers push the fragments.</param>
    public NodeDelivery(
        ISpool spool, LabelSets labels, NodeEvents events, TimeProvider time, Random random,
        FragmentRoute? cluster = null)
    {
        _spool = spool;
        _labels = labels;
        _gates = new TenantGates(time);
        _context = new DeliveryContext(new Committer(spool.PositionsAtOpen), events, time) { Cluster = cluster };
        _lanes = new SpoolLanes(_gate, spool, _context, _gates, GetRoutes, StartWriter);
        _runners = new LaneRunners(_gate, _lanes.All, _lanes.SetAside, _context, _gates, random);
        _router = new BacklogRouter(_gate, spool, _lanes, _runners, _context, GetRoutes, StartWriter);
        _limiter = new BacklogLimiter(_gate, spool, _lanes.All, _runners, _destinations, _router.Turn, _context);
        _context.Backlogs.FindFull = _limiter.FindFull;
        _committer = new CommitterLoop(_context.Committer, _context.Barrier, spool, TakeStored, events, time)
        {
            Storing = _lanes.Assign,
            Turned = _limiter.Wake,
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

    /// <summary>The state of all lanes that have a writer or something waiting.</summary>
    public IReadOnlyList<LaneStatus> Lanes
    {
        get
        {
            lock (_gate) return [.. _limiter.DescribeLanes()];
        }
    }

    /// <summary>The labels that <c>cardinality_guard</c> counts, in all destinations that have one.</summary>
    public IReadOnlyList<LabelCardinality> Cardinality
    {
        get
        {
            lock (_gate) return [.. _destinations.Values.SelectMany(destination => destination.Guard?.Labels ?? [])];
        }
    }

    /// <summary>Tenants with something waiting.</summary>
    public IReadOnlySet<string> TenantsOwed
    {
        get
        {
            lock (_gate)
                return _lanes.All.Values.Where(lane => !lane.IsEmpty).Select(lane => lane.Key.Tenant).ToHashSet();
        }
    }

    public SpoolUsage SpoolUsage => _spool.Usage;

    /// <summary>A drain also waits for lanes in trouble, because the spool will not outlast the process.</summary>
    internal bool IsLastChance { get; set; }

    /// <summary>Compressed bytes that stay in the spool; known once this is disposed.</summary>
    internal long BytesLeft { get; private set; }

    internal bool UsesBroker => _context.Cluster?.Placeholder == LaneKey.Broker;

    public BacklogReader Backlogs => new(_spool);

    /// <summary>What is wrong with the spool, and what to do; null when nothing is. A loss is shown for an hour, its
    /// dead letters stay.</summary>
    public string? SpoolTrouble =>
        _context.Events.SpoolTrouble ?? _context.Events.HeldSources.ReserveTrouble
        ?? _spool.Usage.Losses.Describe(_context.Time.GetUtcNow());

    /// <summary>Lanes that operators have paused.</summary>
    public LanePauses Pauses => _context.Pauses;

    /// <summary>Readers that follow the lines of this node.</summary>
    public LineTaps Taps => _context.Taps;

    /// <summary>Shown each fragment when it is durable. It must not wait, and must not keep it.</summary>
    internal Action<Fragment>? Stored { get; set; }

    /// <summary>Where lines were sent, for audits. Replace it before the first destination is applied.</summary>
    internal DeliveryHistory History { get; set; } = new();

    /// <param name="note">Called on any thread. It must not keep the letter's body.</param>
    internal void WatchDeadLetters(Action<DeadLetter> note) => _context.Committer.DeadLettered += note;

    /// <summary>Destinations of the configuration.</summary>
    public IReadOnlyList<(string Id, DestinationSettings Settings)> Destinations
    {
        get
        {
            lock (_gate) return [.. _destinations.Values.Select(one => (one.Id, one.Settings))];
        }
    }

    /// <summary>Whether sources wait because the destination has no endpoint.</summary>
    public bool IsHeld(string destination) => Find(destination)?.IsHeld ?? false;

    /// <summary>Whether the destination lately had more tenants than it may have.</summary>
    public bool HasTooManyTenants(string destination) => Find(destination)?.Tenants.IsFull ?? false;

    /// <summary>Takes over what the spool has from earlier processes. Call it once, before the graph runs.</summary>
    public async Task StartAsync(CancellationToken cancel)
    {
        await _lanes.TakeOverAsync(cancel);
        _committing = Supervisor.CreateChild("committer", "committer")
            .RunAsync(_committer.RunAsync, RestartPolicy.Forever, _stop.Token);
        _watching = Task.WhenAll(
            WatchOrphansAsync(_stop.Token),
            Supervisor.CreateChild("limiter", "loop").RunAsync(_limiter.RunAsync, RestartPolicy.Forever, _stop.Token));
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
    public ValueTask ApplyAsync(string destination, DestinationSettings settings) => _router.TryFollowAsync(async () =>
    {
        var before = DestinationOf(destination).Settings;
        _context.Cluster?.Declare(destination, settings);
        DestinationOf(destination).Apply(settings);
        History.Record(destination, settings, _context.Time.GetUtcNow());
        await _runners.FollowAsync(destination, before, settings);
        // A commit that is under way still has the old routes.
        if (before.Endpoints.Count > 0 && settings.Successors.Count + before.Tenants.Count > 0)
            await _context.Committer.RunBetweenCommitsAsync(() => default, _stop.Token);
    }, _stop.Token);

    /// <summary>Accepts nothing more, makes everything durable, and gives writers that make
    /// progress time to finish.</summary>
    public async ValueTask RemoveAsync(string destination, CancellationToken cancel)
    {
        Destination? removed;
        lock (_gate)
        {
            if (!_destinations.TryGetValue(destination, out removed)) return;
        }

        var timeout = removed.Settings.DrainTimeout;
        await StoreAsync(removed, timeout, cancel);
        await DrainAsync(destination, timeout, cancel);
        lock (_gate) _destinations.Remove(destination); // its lanes get no writer from now on
        await _runners.StopAsync((lane, _) => lane.Destination == destination);
    }

    /// <summary>Sends dead letters again, to the endpoints that refused them.</summary>
    /// <returns>Number of letters.</returns>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public async ValueTask<int> ResendDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        var letters = await RefusedLetter.ReadAsync(_spool, ids, cancel);
        var count = 0;
        await _router.FollowAsync(() => _context.Committer.RunBetweenCommitsAsync(async () =>
        {
            try
            {
                count = await _spool.ResendDeadLettersAsync(ids, _stop.Token);
            }
            finally
            {
                await _lanes.TakeOverAsync(_stop.Token); // also the part that found room
            }
        }, cancel), _stop.Token);
        lock (_gate) letters.ForEach(letter => _lanes.All.GetValueOrDefault(letter.Lane)?.Refusals.TakeBack(letter));
        return count;
    }

    /// <summary>Changes what the route of a fleet knows, between two commits. What waits for a destination as a whole
    /// goes to the lanes of its endpoints.</summary>
    /// <exception cref="IOException">The disk failed or has no room: call it again.</exception>
    internal ValueTask RerouteAsync(Action change, CancellationToken cancel) =>
        _router.FollowAsync(() => _context.Committer.RunBetweenCommitsAsync(() =>
        {
            change();
            return _runners.FollowAsync(_context.Cluster!);
        }, cancel), cancel);

    /// <inheritdoc cref="BacklogRouter.MoveAsync"/>
    internal ValueTask<long?> MoveAsync(string destination, string from, string? tenant, string to) =>
        _router.MoveAsync(destination, from, tenant, to, _stop.Token);

    /// <summary>Discards what waits for an endpoint that is not configured. When it is
    /// cancelled, the rest stays.</summary>
    /// <param name="lane">As in <see cref="LanePauses.IdOf(in LaneKey)"/>.</param>
    /// <returns>Number of entries.</returns>
    public ValueTask<long> DiscardAsync(string lane, CancellationToken cancel) => DiscardAsync(lane, false, cancel);

    /// <param name="isForced">Also if the endpoint is configured.</param>
    /// <param name="onlySetAside">Only the streams that the lane has set aside.</param>
    internal async ValueTask<long> DiscardAsync(
        string lane, bool isForced, CancellationToken cancel, bool onlySetAside = false)
    {
        var entries = 0L;
        bool IsMeant(LaneKey key) => LanePauses.IdOf(key) == lane && (key.IsSetAside || !onlySetAside);
        await _router.TryFollowAsync(async () =>
        {
            if (isForced || onlySetAside) await _runners.StopAsync((key, _) => IsMeant(key));
            entries = await _runners.DiscardAsync(IsMeant, cancel);
        }, _stop.Token);
        return entries;
    }

    /// <summary>Commits the rest and stops all writers. What is not delivered stays in the spool.</summary>
    public async ValueTask DisposeAsync()
    {
        Destination[] destinations;
        lock (_gate)
        {
            destinations = [.. _destinations.Values];
            _destinations.Clear();
        }

        foreach (var destination in destinations)
        {
            using var late = new CancellationTokenSource(destination.Settings.DrainTimeout, _context.Time);
            await destination.StopAsync(late.Token);
        }

        await _runners.StopAsync((_, _) => true);
        _context.Refusals.Dispose();
        _context.Committer.Stop();
        await _committing;
        BytesLeft = Lanes.Sum(lane => lane.BacklogBytes);
        _stop.Cancel();
        await Supervision.EndedAsync(_watching);
        foreach (var gauge in _gauges) gauge.Dispose();
        _stop.Dispose();
    }

    private void TakeStored(Fragment fragment)
    {
        Stored?.Invoke(fragment);
        _lanes.Add(fragment);
    }

    private Destination? Find(string destination)
    {
        lock (_gate) return _destinations.GetValueOrDefault(destination);
    }

    private Destination DestinationOf(string id)
    {
        lock (_gate)
        {
            if (!_destinations.TryGetValue(id, out var destination))
                _destinations[id] = destination = new Destination(id, _labels, _context);
            return destination;
        }
    }

    private IReadOnlyList<EndpointRoute> GetRoutes(string destination) => Find(destination)?.Routes ?? [];

    /// <summary>Call it under the lock. Does nothing when the lane has a writer or its endpoint
    /// is not configured.</summary>
    private void StartWriter(Lane lane)
    {
        if (!_router.IsMoving && _destinations.TryGetValue(lane.Key.Destination, out var destination)
            && _runners.TryStart(lane, destination.Settings)) _orphans.Remove(lane.Key);
    }

    /// <summary>Makes durable what was accepted. A spool that accepts nothing must not block a stop. The sources then
    /// read the rest again after the next start.</summary>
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

    /// <summary>Waits only for lanes that make progress. Waiting for a lane in trouble does not help.</summary>
    private async ValueTask DrainAsync(string destination, TimeSpan timeout, CancellationToken cancel)
    {
        for (var started = _context.Time.GetTimestamp(); _context.Time.GetElapsedTime(started) < timeout;)
        {
            lock (_gate)
            {
                if (!_runners.IsDraining(destination) && !(IsLastChance
                    && _lanes.All.Values.Any(lane => lane.Key.Destination == destination && !lane.IsEmpty))) return;
            }

            await Task.Delay(DrainPoll, _context.Time, cancel);
        }
    }

    private async Task WatchOrphansAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(OrphansEvery, _context.Time, cancel);
            await ExpireAsync(cancel);
            if (_router.IsBehind) await _router.TryFollowAsync(() => default, cancel);
            foreach (var status in Lanes)
            {
                if (status.State != LaneState.Orphaned || status.BacklogFragments == 0) continue;
                bool isNew;
                lock (_gate) isNew = _orphans.Add(status.Lane);
                if (isNew) _context.LaneEvents.LaneOrphaned(status.Lane, status.BacklogFragments, status.BacklogBytes);
            }
        }
    }

    /// <summary>Forgets tenants that send nothing and have nothing waiting, because their names use memory.</summary>
    private async ValueTask ExpireAsync(CancellationToken cancel)
    {
        Destination[] destinations;
        lock (_gate) destinations = [.. _destinations.Values];
        foreach (var destination in destinations) await destination.RetireAsync(IdleMax, cancel);
        HashSet<LaneKey> expired;
        lock (_gate)
        {
            expired = [.. _lanes.All.Values.Where(lane => lane.IdleFor >= IdleMax).Select(lane => lane.Key)];
            foreach (var key in expired) _lanes.All.Remove(key);
            foreach (var one in destinations)
                one.KeepTenants(_lanes.All.Keys.Where(key => key.Destination == one.Id).Select(key => key.Tenant));
        }

        if (expired.Count == 0) return;
        await _runners.StopAsync((lane, _) => expired.Contains(lane));
        lock (_gate)
        {
            // New fragments got a lane, but the old writer was still there.
            foreach (var lane in _lanes.All.Values) if (expired.Contains(lane.Key)) StartWriter(lane);
        }

        (string, string)[] ended = [.. expired.Select(key => (key.Destination, key.Tenant))];
        _context.Events.Lanes.Remove(ended);
        _gates.Lanes.Remove(ended);
    }
}
