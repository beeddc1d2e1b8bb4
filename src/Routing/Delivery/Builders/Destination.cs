using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The settings that builders of a destination need.</summary>
/// <param name="Endpoints">The endpoints that new fragments are stored for. If the fleet pushes the fragments, this is
/// a single placeholder name.</param>
internal sealed record DestinationLimits(
    IReadOnlyList<string> Endpoints, int BatchBytes, TimeSpan BatchWait, int StreamsMax, int EntriesMax);

/// <summary>The input of one <c>loki.write</c> or <c>prometheus.remote_write</c>, or of one signal of an OpenTelemetry
/// exporter. It owns the builders that turn batches into fragments, and their limits.</summary>
internal sealed class Destination(string id, LabelSets labels, DeliveryContext context, BacklogGate backlogs)
    : ILogsReceiver, ISamplesReceiver, ITelemetryReceiver
{
    /// <summary>The most batches that may wait for the builders, however small they are.</summary>
    public const int BatchesMax = 5000;

    private const int ChargeMin = 2048;

    private readonly Lock _gate = new();
    private readonly Dictionary<BuilderKey, LaneBuilder> _builders = [];
    private DestinationSettings _settings = new();
    private DestinationLimits _limits = new([], BuilderBehavior.FragmentBytesMax, TimeSpan.FromSeconds(1), 0,
        int.MaxValue);
    private RouteSet _fleetRoutes = RouteSet.None;
    private CardinalityGuard? _guard;
    private SampleMetrics? _sampleMetrics;
    private EndpointWait? _wait;
    private bool _isHeld = true; // guarded by the lock, like the next two fields
    private bool _hasRoutedBuilders;
    private bool _isStopped;

    public string Id => id;

    public LabelSets Labels => labels;

    public TimeProvider Time => context.Time;

    /// <summary>The node's side lanes; null with RabbitMQ, whose queues keep no order between partitions.</summary>
    public SideLanes? SideLanes { get; init; }

    /// <summary>The current settings. A reload replaces the object, so inlets detect a change by comparing
    /// references.</summary>
    public DestinationSettings Settings => Volatile.Read(ref _settings);

    /// <summary>The <c>cardinality_guard</c>; null if none is configured. It is replaced when its arguments
    /// change.</summary>
    public CardinalityGuard? Guard => Volatile.Read(ref _guard);

    /// <summary>Whether stored data must keep its endpoints, because it was encoded or relabeled for them.</summary>
    public bool KeepsEndpoints
    {
        get
        {
            var settings = Settings;
            if (settings.Router is not null || EndpointView.AreDifferent(settings)) return true;
            return !settings.Routes.IsEmpty && !FollowsFleet(settings) && settings.Endpoints[0].View.Rules.Count > 0;
        }
    }

    public DestinationLimits Limits => Volatile.Read(ref _limits);

    public bool IsStopped => Volatile.Read(ref _isStopped);

    /// <summary>Whether sources must wait, because there is neither an endpoint nor a cluster that could have one. A
    /// load balancer without backends does not make them wait: it stores its records in the spool.</summary>
    public bool IsHeld
    {
        get
        {
            lock (_gate) return _isHeld;
        }
    }

    public DestinationTenants Tenants { get; } = new(context.Events.Memory.Room);

    public HeapRoom Room => context.Events.Memory.Room;

    /// <summary>Metrics that only exist for samples.</summary>
    public SampleMetrics SampleMetrics => _sampleMetrics ?? LazyInitializer.EnsureInitialized(
        ref _sampleMetrics, () => new SampleMetrics(context.Events.Metrics, id));

    public SealBarrier Barrier => context.Barrier;

    public LateClocks LateClocks => context.Events.LateClocks;

    public LineTaps Taps => context.Taps;

    public SeriesTaps SeriesTaps => context.SeriesTaps;

    /// <summary>Limits the batches on their way to all builders.</summary>
    public ByteGate Gate { get; } = new(new DestinationSettings().CapacityBytes, BatchesMax);

    private EndpointWait Wait => LazyInitializer.EnsureInitialized(ref _wait, () => new EndpointWait(
        id, context.Events.HeldSources, () => !IsHeld || IsStopped));

    public static int ChargeOf(IBatch batch) => Math.Max(batch.BytesHeld, ChargeMin);

    public ILogsInlet Open() => new DestinationInlet(this);

    ISamplesInlet ISamplesReceiver.Open() => new SamplesInlet(this);

    IInlet<TelemetryBatch> IReceiver<TelemetryBatch>.Open() => new TelemetryInlet(this);

    public void Apply(DestinationSettings settings)
    {
        var endpoints = settings.Endpoints;
        var batchBytes = BuilderBehavior.FragmentBytesMax;
        var batchWait = endpoints.Count == 0 ? TimeSpan.FromSeconds(1) : endpoints.Min(endpoint => endpoint.BatchWait);
        foreach (var endpoint in endpoints) batchBytes = Math.Min(batchBytes, endpoint.BatchBytes);
        string[] names = FollowsFleet(settings)
            ? [context.Cluster!.Placeholder] : [.. endpoints.Select(endpoint => endpoint.Name)];
        // If the last endpoint is removed, keep its name: builders still hold lines for it, which wait in the spool
        // until it is configured again. With routes, only builders from before them use these names.
        var keepsNames = names.Length == 0 || (!settings.Routes.IsEmpty && !FollowsFleet(settings));
        Volatile.Write(ref _limits, new DestinationLimits(
            keepsNames ? Limits.Endpoints : names, batchBytes, batchWait, settings.StreamsMax, settings.EntriesMax));
        Gate.Resize(settings.CapacityBytes);
        if (Guard?.Options != settings.CardinalityGuard)
        {
            Volatile.Write(ref _guard, settings.CardinalityGuard is { } options
                ? new CardinalityGuard(id, options, context.CardinalityEvents)
                {
                    RoutedLabels = GetRoutes(settings).LabelNames,
                }
                : null);
        }

        if (FollowsFleet(settings)) UseFleetRoutes();
        else Guard?.RoutedLabels = settings.Routes.LabelNames;
        Volatile.Write(ref _settings, settings);
        // a load balancer without a backend spools its records instead
        Hold(names.Length == 0 && settings.Router is null);
    }

    /// <summary>Whether the endpoints and their routes come from the writers of a fleet.</summary>
    public bool FollowsFleet(DestinationSettings settings) => context.Cluster is not null && !settings.IsLocal;

    /// <summary>The routes that new data follows. Inlets detect a change by comparing references.</summary>
    public RouteSet GetRoutes(DestinationSettings settings) =>
        FollowsFleet(settings) ? Volatile.Read(ref _fleetRoutes) : settings.Routes;

    /// <summary>Call it when the writers' endpoints have changed.</summary>
    public void FollowFleet()
    {
        if (FollowsFleet(Settings)) UseFleetRoutes();
    }

    /// <summary>Waits until the destination has an endpoint. If the batch's source also feeds another destination that
    /// has an endpoint, the batch is dropped instead, so that the source keeps reading.</summary>
    /// <returns>False if the batch was counted as dropped. The caller still owns it.</returns>
    /// <exception cref="ChannelClosedException">The destination is stopped.</exception>
    public async ValueTask<bool> AwaitEndpointAsync(IBatch batch, CancellationToken cancel)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_isStopped) throw Stopped();
                if (!_isHeld) return true;
            }

            if (await Wait.PassAsync(batch.Source, cancel)) continue;
            var bytes = 0L;
            if (batch is LogBatch lines)
                foreach (ref var entry in lines.Entries) bytes += entry.LineLength;
            Drop(batch, "", DropReason.NoEndpoint, batch.Count, bytes, hasArrived: false);
            return false;
        }
    }

    /// <exception cref="ChannelClosedException">The destination is stopped.</exception>
    public LaneBuilder BuilderOf(BuilderKey key)
    {
        lock (_gate)
        {
            if (_isStopped) throw Stopped();
            _hasRoutedBuilders |= key.Choice is not null;
            if (!_builders.TryGetValue(key, out var builder))
                _builders[key] = builder = new LaneBuilder(key, this, context);
            return builder;
        }
    }

    /// <summary>Seals the builders from before a change of <c>min_shards</c>, so that their entries are stored before
    /// any that the caller posts next.</summary>
    public async ValueTask SealOtherLayoutsAsync(int layout, CancellationToken cancel)
    {
        if (layout == 0) return;
        LaneBuilder[] others;
        lock (_gate)
            others = [.. _builders.Values.Where(one => PartitionNumber.GetLayout(one.Partition) != layout)];
        foreach (var builder in others) await builder.SealAsync(cancel);
    }

    /// <summary>Seals the builders from before a change of routes, so that a stream's entries are stored in order when
    /// it moves to another builder.</summary>
    public async ValueTask SealOtherRoutesAsync(RouteSet routes, CancellationToken cancel)
    {
        LaneBuilder[] others;
        lock (_gate)
        {
            if (routes.IsEmpty && !_hasRoutedBuilders) return;
            others = [.. _builders.Values.Where(builder => (builder.Key.Choice?.Routes ?? RouteSet.None) != routes)];
        }

        foreach (var builder in others) await builder.SealAsync(cancel);
    }

    /// <summary>Returns when the backlogs of a key may grow. Call it before any part of the batch is posted.</summary>
    public async ValueTask AwaitRoomAsync(IBatch batch, GateKey key, CancellationToken cancel)
    {
        if (Settings.BlockOnOverflow && await backlogs.PassAsync(batch, key, cancel))
            await Barrier.PassAsync(batch.Checkpoint, cancel);
    }

    /// <summary>Whether batches are dropped because a backlog is full and sources must not wait.</summary>
    public bool IsShedding(GateKey key) =>
        !Settings.BlockOnOverflow && backlogs.FindFull(key) is { IsStalled: true };

    /// <summary>Gives a batch to its builder. Waits for room, unless the configuration drops batches instead.</summary>
    /// <returns>The builder that accepted the batch, which is a new one if the given builder had been retired. Null if
    /// there is no room; the caller then still owns the batch.</returns>
    /// <exception cref="ChannelClosedException">The destination is stopped.</exception>
    public async ValueTask<LaneBuilder?> PostAsync(IBatch batch, LaneBuilder builder, CancellationToken cancel)
    {
        var charge = ChargeOf(batch);
        if (Settings.BlockOnOverflow) await Gate.EnterAsync(charge, cancel);
        else if (IsShedding(builder.Key.Lanes) || !Gate.TryEnter(charge)) return null;
        while (!await builder.TryPostAsync(batch, charge, Settings.BlockOnOverflow, cancel))
            builder = BuilderOf(builder.Key);
        return builder;
    }

    /// <summary>Ends builders of tenants that send nothing. They are created again when needed.</summary>
    public async ValueTask RetireAsync(TimeSpan idle, CancellationToken cancel)
    {
        LaneBuilder[] retired;
        lock (_gate)
        {
            retired = [.. _builders.Values.Where(builder => builder.TryRetire(idle))];
            foreach (var builder in retired) _builders.Remove(builder.Key);
        }

        foreach (var builder in retired)
        {
            await builder.StopAsync(cancel);
            builder.Dispose();
        }
    }

    /// <summary>Forgets tenants that have neither a builder nor a lane.</summary>
    public void KeepTenants(IEnumerable<string> withLane)
    {
        var used = withLane.ToHashSet(StringComparer.Ordinal);
        var surplus = new HashSet<string>(StringComparer.Ordinal);
        lock (_gate)
        {
            foreach (var key in _builders.Keys)
            {
                if (key.IsSurplus) surplus.Add(key.Fragments.Tenant);
                else used.Add(key.Fragments.Tenant);
            }
        }

        Tenants.Keep(used, surplus);
    }

    /// <summary>Seals everything that was posted, and accepts nothing more.</summary>
    /// <param name="cancel">Abandons the data that the spool has not stored yet. The sources read it again.</param>
    public async ValueTask StopAsync(CancellationToken cancel)
    {
        LaneBuilder[] builders;
        lock (_gate)
        {
            _isStopped = true;
            builders = [.. _builders.Values];
            _builders.Clear();
        }

        backlogs.Unregister(id);
        Tenants.Release();
        Wait.Note(hasEndpoint: false); // sources that wait for an endpoint get an exception
        foreach (var builder in builders)
        {
            await builder.StopAsync(cancel);
            builder.Dispose();
        }
    }

    /// <summary>The counter of a tenant's entries that lost a label because of the guard.</summary>
    public Metric Changed(string tenant, CardinalityAction action) =>
        context.CardinalityEvents.CardinalityChanged(id, tenant, action);

    /// <summary>Counts entries whose tenant was not admitted, because the destination already has
    /// <see cref="DestinationSettings.TenantsMax"/> tenants.</summary>
    public void TenantsRefused(int entries) =>
        context.LaneEvents.TenantsRefused(id, Tenants.ReachedLimit?.Value ?? Settings.TenantsMax, entries);

    /// <summary>Counts in the ledger the entries of a batch that is passed to a builder.</summary>
    public void CountArrived(IBatch batch, string tenant, int entries, long bytes) =>
        LedgerNotes.Came(batch, id, tenant, entries, bytes);

    /// <summary>Counts entries of a batch as dropped, in the metrics and the ledger.</summary>
    /// <param name="hasArrived">Whether <see cref="CountArrived"/> has already counted these entries.</param>
    /// <param name="only">The name of the only endpoint for which the entries are dropped; empty for all
    /// endpoints.</param>
    public void Drop(
        IBatch batch, string tenant, string reason, int entries, long bytes, bool hasArrived, string only = "")
    {
        if (entries == 0) return;
        Dropped(tenant, reason, entries, bytes, only);
        if (hasArrived) context.Events.Ledger.DroppedThere(batch, id, tenant, reason, entries, bytes);
        else context.Events.Ledger.Dropped(batch, id, tenant, reason, entries, bytes);
    }

    /// <summary>Counts dropped entries for each endpoint.</summary>
    /// <param name="only">The name of the only endpoint for which the entries are dropped; empty for all
    /// endpoints.</param>
    public void Dropped(string tenant, string reason, int entries, long bytes, string only = "")
    {
        var endpoints = Settings.Endpoints;
        if (endpoints.Count == 0)
            context.LaneEvents.EntriesDropped(id, "", tenant, reason, entries, bytes);
        foreach (var endpoint in endpoints)
        {
            if (only.Length > 0 && endpoint.Name != only) continue;
            context.LaneEvents.EntriesDropped(
                id, endpoint.Host, tenant.Length > 0 ? tenant : endpoint.TenantId, reason, entries, bytes);
        }
    }

    private ChannelClosedException Stopped() => new($"{id} is stopped");

    private void UseFleetRoutes()
    {
        var endpoints = context.Cluster!.GetRoutes(id);
        var routes = endpoints.Count > 0 ? endpoints[0].Routes : RouteSet.None;
        Guard?.RoutedLabels = routes.LabelNames;
        if (routes.Text != _fleetRoutes.Text) Volatile.Write(ref _fleetRoutes, routes);
    }

    private void Hold(bool isHeld)
    {
        lock (_gate) _isHeld = isHeld;
        Wait.Note(hasEndpoint: !isHeld);
    }
}
