using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The receiving side of a writer: its endpoints, and the slots that are open on it. Thread-safe.</summary>
/// <param name="hide">Returns the opaque name by which hosts know an endpoint, from its destination and its real
/// name.</param>
internal sealed class Intake(
    IntakeContext context, TenantGates gates, ISlotPlacement placement, IWriterCalls calls,
    Func<string, string, string> hide, int slotCount) : IClusterWriters, IShardOwners
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, DestinationSettings> _destinations = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Destination, string Hidden), EndpointSettings> _endpoints = [];
    private readonly Dictionary<SlotKey, Slot> _slots = [];
    private readonly Queue<(SlotKey Key, Deadline Due)> _closed = new();
    private volatile bool _isStopping;
    private Detours? _detours;

    /// <summary>Raised outside the lock when the writer's endpoints are reconfigured.</summary>
    public event Action? Changed;

    public IntakeContext Context => context;

    public IWriterCalls Calls => calls;

    public HostLanes HostLanes { get; } = new();

    public Detours Detours => _detours ?? LazyInitializer.EnsureInitialized(ref _detours, () => new Detours(this));

    public int SlotCount => slotCount;

    public bool IsStopping => _isStopping;

    /// <summary>The id of this node. A writer also offers the lines that it collects itself, as a host with this
    /// id.</summary>
    public string OwnHost { get; init; } = "";

    /// <summary>Returns whether the host with this id is revoked.</summary>
    public Func<string, bool> IsRevoked { get; init; } = _ => false;

    /// <summary>Returns the address of another writer that has an endpoint which this one lacks, or null.</summary>
    public Func<SlotKey, string?> FindOtherWriter { get; set; } = _ => null;

    /// <summary>What this writer knows of the other nodes; null until it has started.</summary>
    public RouteReadiness? Fleet { get; set; }

    public IReadOnlyList<(string Destination, EndpointSettings Endpoint)> Endpoints
    {
        get
        {
            lock (_gate) return [.. _destinations.SelectMany(one => one.Value.Endpoints.Select(it => (one.Key, it)))];
        }
    }

    public IReadOnlyList<KeyValuePair<string, DestinationSettings>> Destinations
    {
        get
        {
            lock (_gate) return [.. _destinations.OrderBy(one => one.Key, StringComparer.Ordinal)];
        }
    }

    /// <summary>One status for each endpoint and tenant, with the worst state of its slots.</summary>
    public IReadOnlyList<LaneStatus> Lanes =>
    [
        .. OpenSlots().Select(slot => slot.Status).GroupBy(status => status.Lane with { Partition = 0 }).Select(lane =>
            lane.MaxBy(status => status.State)! with
            {
                Lane = lane.Key, InFlightFragments = lane.Sum(status => status.InFlightFragments),
            }),
    ];

    public IReadOnlyList<OwnedShard> Owned =>
    [
        .. OpenSlots().GroupBy(slot => (slot.Key.Destination, slot.Key.Slot)).Select(shard => new OwnedShard(
            shard.Key.Destination, shard.Key.Slot, 0, shard.Sum(slot => slot.OffersInHand), TimeSpan.Zero,
            shard.Min(slot => slot.OpenedAt), 0)),
    ];

    /// <summary>Applies a destination's settings, and closes the slots of changed endpoints. Their hosts offer
    /// again.</summary>
    public async ValueTask ApplyAsync(string destination, DestinationSettings settings)
    {
        lock (_gate)
        {
            _destinations[destination] = settings;
            _endpoints.Clear();
            foreach (var (id, endpoint) in Endpoints)
                foreach (var name in endpoint.FormerNames.Append(endpoint.Name))
                    _endpoints[(id, hide(id, name))] = endpoint;
            context.Budget.Divide([.. Endpoints.Select(one => (one.Destination, one.Endpoint.Name))]);
        }

        Changed?.Invoke();
        await CloseAsync(slot => slot.Key.Destination == destination && !settings.Endpoints.Contains(slot.Endpoint));
    }

    public IReadOnlyList<string> ListNodesWithoutRoutes() => Fleet?.ListNodesWithoutRoutes() ?? [];

    public bool? FindBacklog(string destination, string endpoint) => Fleet?.FindBacklog(destination, endpoint);

    public ValueTask RemoveAsync(string destination, CancellationToken cancel) =>
        ApplyAsync(destination, new DestinationSettings());

    /// <summary>Redirects hosts to other writers from now on, and finishes the pushes in flight. This node's own offers
    /// are still served until their endpoint is removed, because there may be no other writer.</summary>
    public ValueTask StopAsync()
    {
        lock (_gate) _isStopping = true;
        return CloseAsync(_ => true);
    }

    /// <summary>Does nothing: a writer keeps no backlog for a removed endpoint.</summary>
    public ValueTask<long> DiscardAsync(string lane, CancellationToken cancel) => ValueTask.FromResult(0L);

    /// <inheritdoc cref="DiscardAsync"/>
    public ValueTask<IReadOnlyDictionary<string, int>> CountEmptyAsync(CancellationToken cancel) =>
        ValueTask.FromResult<IReadOnlyDictionary<string, int>>(new Dictionary<string, int>());

    /// <summary>Does nothing: the cluster moves slots by itself.</summary>
    public int Rebalance() => 0;

    /// <summary>Wakes the waiting offers at once after an operator has resumed a lane.</summary>
    public void WakeOffers()
    {
        foreach (var slot in OpenSlots()) slot.WakeOffers();
    }

    public EndpointSettings? FindEndpoint(string destination, string hidden)
    {
        lock (_gate) return _endpoints.GetValueOrDefault((destination, hidden));
    }

    /// <param name="endpoint">Null if this writer does not have the endpoint, and so does not know its default
    /// tenant.</param>
    /// <returns>Null if the host may make this offer.</returns>
    public Refusal? FindRefusal(Caller host, Proposal proposal, EndpointSettings? endpoint)
    {
        if (IsRevoked(host.Id)) return Refusals.Revoked;
        var tenant = proposal.Tenant.Length > 0 ? proposal.Tenant : endpoint?.TenantId;
        return tenant is null || host.Tenants.Count == 0 || host.Tenants.Contains(tenant)
            ? null : Refusals.OfTenant(tenant);
    }

    /// <summary>Refuses lines for an endpoint with a route, unless their host has checked them against it.</summary>
    public Refusal? FindRouteRefusal(Proposal proposal, EndpointSettings? endpoint) =>
        !proposal.IsRouteChecked && endpoint is not null && HasRoute(proposal.Destination, endpoint)
            ? Refusals.RouteUnchecked : null;

    /// <returns>The address of another writer that owns the slot, or to which its lanes are rerouted. Null if this
    /// writer should serve the slot.</returns>
    public async ValueTask<string?> LocateAsync(SlotKey key, CancellationToken cancel)
    {
        if (Detours.FindTarget(key) is { } target) return target;
        if (Detours.IsServing(key)) return null;
        lock (_gate)
        {
            if (_isStopping || _slots.GetValueOrDefault(key) is { IsClosed: false }) return null;
        }

        return await placement.LocateAsync(key, cancel);
    }

    /// <summary>Whether an offer has to go to another writer, because this one is stopping.</summary>
    public bool IsStoppingFor(Caller host, SlotKey key) =>
        _isStopping && (host.Id != OwnHost || FindEndpoint(key.Destination, key.Endpoint) is null);

    /// <summary>Finds the open slot on this writer. If there is none, opens a temporary one, although the cluster has
    /// not placed the slot here.</summary>
    public bool TryServe(
        Caller host, SlotKey key, [NotNullWhen(true)] out Slot? slot, [NotNullWhen(false)] out Refusal? refusal)
    {
        refusal = null;
        lock (_gate)
        {
            var isStopping = IsStoppingFor(host, key);
            if (_slots.TryGetValue(key, out slot) && (!slot.IsClosed || isStopping)) return true;
            slot = isStopping ? null : Create(key);
            if (slot is null)
            {
                refusal = FindEndpoint(key.Destination, key.Endpoint) is null ? Refusals.NoEndpoint
                    : Refusals.Of("full", "the writer is stopping, or has reached its tenant limit", "add a writer");
                return false;
            }
        }

        placement.StandIn(slot);
        return true;
    }

    /// <summary>Opens a slot that the cluster has placed here. The caller runs it, and closes it.</summary>
    /// <returns>Null when this writer cannot serve it.</returns>
    public Slot? Open(SlotKey key)
    {
        Slot? former, slot;
        lock (_gate)
        {
            if (_isStopping) return null;
            former = _slots.GetValueOrDefault(key);
            slot = Create(key);
        }

        former?.Close();
        return slot;
    }

    /// <summary>Closes all slots of an endpoint and tenant, which returns their offers to the hosts. Pushes in flight
    /// are finished.</summary>
    public void Close(EndpointPath path)
    {
        foreach (var slot in OpenSlots().Where(slot => EndpointPath.Create(slot.Key) == path)) slot.Close();
    }

    /// <summary>Removes a slot whose actor has ended, and eventually its tenant's metrics.</summary>
    public void Forget(Slot slot)
    {
        var isIdle = slot.IdleFor >= WriterLimits.IdleMax;
        lock (_gate)
        {
            if (_slots.GetValueOrDefault(slot.Key) == slot) _slots.Remove(slot.Key);
            // Keep the tenant's counters for a while after a handover, or after a stand-in slot has closed.
            if (isIdle) Release(slot.Key);
            else _closed.Enqueue((slot.Key, new Deadline(context.Time, WriterLimits.IdleMax)));
            while (_closed.TryPeek(out var first) && first.Due.Left <= TimeSpan.Zero) Release(_closed.Dequeue().Key);
        }

        void Release(SlotKey key)
        {
            context.Events.Lanes.Remove([(key.Destination, key.Tenant)]);
            gates.Lanes.Remove([(key.Destination, key.Tenant)]);
        }
    }

    /// <summary>Creates and registers a slot; null if the endpoint is unknown or there are too many slots. Call it
    /// under the lock.</summary>
    private Slot? Create(SlotKey key)
    {
        if (_slots.Count >= WriterLimits.SlotsMax
            || FindEndpoint(key.Destination, key.Endpoint) is not { } endpoint) return null;
        context.Events.Lanes.Add(key.Destination, key.Tenant);
        gates.Lanes.Add(key.Destination, key.Tenant);
        var partition = PartitionNumber.WithSide(0, key.IsSide ? 1 : 0);
        var tenant = gates.Of(new(key.Destination, endpoint.Name, key.Tenant, partition), endpoint);
        return _slots[key] = new Slot(key, endpoint, tenant, context);
    }

    private bool HasRoute(string destination, EndpointSettings endpoint)
    {
        lock (_gate)
            return _destinations.GetValueOrDefault(destination)?.Routes.GetRule(endpoint.Name).IsSelective == true;
    }

    private Slot[] OpenSlots()
    {
        lock (_gate) return [.. _slots.Values.Where(slot => !slot.IsClosed)];
    }

    private async ValueTask CloseAsync(Func<Slot, bool> which)
    {
        Slot[] closing;
        lock (_gate) closing = [.. _slots.Values.Where(which)];
        foreach (var slot in closing) slot.Close();
        foreach (var slot in closing) await slot.CloseAsync();
    }
}
