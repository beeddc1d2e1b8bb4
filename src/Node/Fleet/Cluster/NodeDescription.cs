using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Builds the state that the node reports to other nodes.</summary>
/// <param name="running">Lists the states of the components, including pseudo-components that report the node's own
/// faults.</param>
/// <param name="broker">Null if the node uses no broker.</param>
/// <param name="shards">Null if this node owns no shards.</param>
/// <param name="shardCount">The number of shards per destination; 0 if there is no sharding.</param>
/// <param name="address">Returns the address of the node's admin endpoint.</param>
internal sealed class NodeDescription(
    Func<IReadOnlyList<ComponentState>> running, NodeDelivery delivery, Func<BrokerStatus>? broker,
    IShardOwners? shards, int shardCount, Func<string> address, TrafficMeter traffic, SpoolForecast forecast)
{
    private const int BlockedSourcesMax = 10;

    /// <summary>The maximum number of lanes in a full listing. Even with an error of 300 characters each, they fit into
    /// one message of 8 MiB.</summary>
    private const int ListedLanesMax = 12_000;

    public Func<bool> IsPromtail { get; init; } = () => false;

    public NodeState Describe()
    {
        var components = running();
        var trouble = delivery.SpoolTrouble;
        var spool = delivery.SpoolUsage;
        var state = new NodeState
        {
            Components = components.Count,
            Address = address(),
            ShardCount = shardCount,
            Traffic = traffic.Read(),
            IsPromtail = IsPromtail(),
            Spool = new SpoolState
            {
                Bytes = spool.Bytes,
                BytesMax = spool.BytesMax,
                Fragments = spool.Fragments,
                DeadLetters = spool.DeadLetters,
                IsHealthy = trouble is null,
                Trouble = Cut(trouble ?? ""),
            },
        };
        AddHealth(state, components);
        foreach (var component in components)
            if (component.Options is IClusteredOptions { IsClustered: true }) state.Clustered.Add(component.Id);
        foreach (var (id, settings) in delivery.Destinations)
        {
            state.Destinations.Add(new DestinationState
            {
                Id = id, Local = settings.IsLocal,
                Endpoints = { settings.Endpoints.Where(_ => !settings.IsLocal).Select(endpoint => endpoint.Name) },
            });
        }

        if (broker?.Invoke() is { } status) state.Broker = Describe(status);
        foreach (var shard in shards?.Owned ?? []) state.Shards.Add(Describe(shard));
        var lanes = AddLanes(state, MembershipLimits.LanesMax);
        var fullIn = forecast.Estimate(new SpoolRoom(delivery.SpoolUsage), lanes.Exists(BacklogLimiter.IsStalled));
        state.Spool.FullInMs = (long)(fullIn?.TotalMilliseconds ?? 0);
        return state;
    }

    /// <summary>Returns a state that contains only lanes, with a higher limit on their number than a regular
    /// state.</summary>
    public NodeState ListLanes()
    {
        var state = new NodeState();
        AddLanes(state, ListedLanesMax);
        foreach (var lane in state.Lanes) lane.Fault?.Facts.Remove("error"); // LastError has the same text
        var configured =
            from destination in delivery.Destinations
            where !destination.Settings.IsLocal
            from endpoint in destination.Settings.Endpoints
            from tenant in endpoint.Tenants?.Current.Entries.Keys ?? []
            select new Protocol.Cluster.LaneState
            {
                Destination = destination.Id, Endpoint = endpoint.Name, Tenant = tenant, PushedAs = tenant,
                State = LaneStates.GetName(Routing.Delivery.Lanes.LaneState.Idle),
            };
        state.ConfiguredLanes.Add(configured.Take(ListedLanesMax));
        return state;
    }

    private static void AddHealth(NodeState state, IReadOnlyList<ComponentState> components)
    {
        List<FaultState> faults = [], consequences = [];
        foreach (var component in components)
        {
            state.ReadLagMs = Math.Max(state.ReadLagMs, (long)(component.Progress?.Lag.TotalMilliseconds ?? 0));
            foreach (var fault in component.Health.Faults)
                (fault.Kind.IsConsequence ? consequences : faults).Add(FaultMessages.Write(fault, component.Id));
            if (component.Health.Faults.FirstOrDefault(fault => fault.Level > FaultLevel.Note) is { } worst)
                AddText(state, component.Id, worst);
        }

        state.Faults.Add(
            faults.OrderByDescending(fault => fault.Level).Concat(consequences).Take(MembershipLimits.FaultsMax));
    }

    /// <summary>Adds the fault to the texts that the list of nodes shows.</summary>
    private static void AddText(NodeState state, string component, Fault fault)
    {
        var isUnhealthy = fault.Level == FaultLevel.Error || fault.Effect > HealthEffect.Degraded;
        if (isUnhealthy) state.UnhealthyCount++;
        var texts = isUnhealthy ? state.Unhealthy : state.Degraded;
        if (texts.Count >= MembershipLimits.UnhealthyMax) return;
        texts.Add(Cut($"{component}: {fault.Message}"));
    }

    /// <returns>All lanes, including the omitted ones.</returns>
    private List<LaneStatus> AddLanes(NodeState state, int lanesMax)
    {
        var tenants = new Dictionary<(string Destination, string Endpoint), string>();
        foreach (var (id, settings) in delivery.Destinations)
            foreach (var endpoint in settings.Endpoints) tenants[(id, endpoint.Name)] = endpoint.TenantId;
        var lanes = delivery.Lanes.Concat(shards?.Lanes ?? [])
            .OrderByDescending(lane => lane.BacklogBytes).ThenByDescending(lane => lane.RefusedLately)
            .ThenByDescending(lane => lane.LastError.Length > 0).ToList();
        foreach (var lane in lanes.Take(lanesMax)) state.Lanes.Add(Describe(lane, tenants));
        for (var i = 0; i < Math.Min(state.Lanes.Count, StormDescription.LanesMax); i++)
        {
            var lane = lanes[i];
            state.Lanes[i].Storms.Add(lane.Storms.Select(storm => Describe(storm, lane.Lane.Destination)));
            if (lane.Storms.Count == 0 && lane.OldestAge >= LagTracker.TroubledLagMax && !lane.Lane.IsSetAside)
                state.Lanes[i].LargestService = Cut(delivery.SideLanes.FindLargestService(lane.Lane));
        }

        state.LanesOmitted = lanes.Count - state.Lanes.Count;
        return lanes;
    }

    private static Protocol.Cluster.LaneState Describe(
        LaneStatus lane, Dictionary<(string Destination, string Endpoint), string> tenants) => new()
    {
        Destination = lane.Lane.Destination,
        Endpoint = lane.Lane.Endpoint,
        Tenant = lane.Lane.Tenant,
        PushedAs = lane.Lane.Tenant.Length > 0 ? lane.Lane.Tenant
            : tenants.GetValueOrDefault((lane.Lane.Destination, lane.Lane.Endpoint), ""),
        Partition = lane.Lane.Partition,
        State = LaneStates.GetName(lane.State),
        BacklogFragments = lane.BacklogFragments,
        BacklogBytes = lane.BacklogBytes,
        OldestAgeMs = (long)lane.OldestAge.TotalMilliseconds,
        LagTrend = (int)lane.Trend,
        InFlightFragments = lane.InFlightFragments,
        BytesPerSecond = lane.BytesPerSecond,
        LastError = Cut(lane.LastError),
        Fault = lane.Fault is { } fault ? LaneErrors.Write(fault) : null,
        NextAttemptAtMs = lane.NextAttemptAt?.ToUnixTimeMilliseconds() ?? 0,
        RefusedEntries = lane.RefusedEntries,
        RefusedLately = lane.RefusedLately,
        LookupsOffForMs = (long)Math.Ceiling(lane.LookupsOffFor.TotalMilliseconds),
        HoldsBack = lane.HoldsBack,
        BlockedSources = { lane.BlockedSources.Take(BlockedSourcesMax) },
        DroppedEntries = lane.DroppedEntries,
        SetAsideStream = Cut(lane.SetAsideStream),
    };

    private StormState Describe(Storm storm, string destination) => StormDescription.Create(
        storm, destination, delivery.Destinations.FirstOrDefault(one => one.Id == destination).Settings, running());

    private static ShardState Describe(OwnedShard shard)
    {
        var state = new ShardState
        {
            Destination = shard.Destination,
            Shard = shard.Shard,
            Ready = shard.Ready,
            Unacknowledged = shard.Unacknowledged,
            OldestAgeMs = (long)shard.OldestAge.TotalMilliseconds,
            OwnedSinceMs = shard.OwnedSince.ToUnixTimeMilliseconds(),
            ParkedLanes = shard.ParkedLanes,
        };
        if (shard.DeadLetters is { } letters) state.DeadLetters = letters;
        return state;
    }

    private static BrokerState Describe(BrokerStatus status) => new()
    {
        IsConnected = status.IsConnected,
        Node = status.Node,
        BlockedBy = status.BlockedBy,
        LastError = Cut(status.LastError),
        TroubledSinceMs = status.TroubledSince?.ToUnixTimeMilliseconds() ?? 0,
        Refusal = Cut(status.Refusal),
    };

    private static string Cut(string text) => FaultText.Cut(text, MembershipLimits.ErrorLengthMax);
}
