using Weir.Node.Features;
using Weir.Node.Operate;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Series;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Wires up the node's participation in the cluster: its state reports, its answers to requests, and
/// draining.</summary>
internal sealed class ClusterPart
{
    /// <summary>The delay between a drain request and the stop, so that the response can reach the caller.</summary>
    private static readonly TimeSpan StopAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>How often a draining node checks its lanes.</summary>
    private static readonly TimeSpan DrainPoll = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan FlushWithin = TimeSpan.FromSeconds(5);

    private readonly ClusterLinks _ties;
    private readonly NodeDelivery _delivery;
    private readonly ISpool _spool;
    private readonly TimeProvider _time;
    private readonly Action _stop;
    private readonly ClusterHealth _health;
    private readonly ClockWatch _clock;

    /// <param name="running">Lists the states of the components, including pseudo-components that report the node's own
    /// faults.</param>
    /// <param name="address">Returns the address of the node's admin endpoint.</param>
    /// <param name="stop">Ends the process as SIGTERM does.</param>
    public ClusterPart(
        NodeIdentity identity, ClusterLinks ties, Func<IReadOnlyList<ComponentState>> running, NodeDelivery delivery,
        ISpool spool, NodeEvents events, TimeProvider time, Func<Uri> address, Action stop,
        IEnumerable<Feature> features, OpenSearches? searches = null, Func<bool>? isPromtail = null)
    {
        _ties = ties;
        _delivery = delivery;
        _spool = spool;
        _time = time;
        _clock = new ClockWatch(time);
        _stop = stop;
        var self = new NodeSelf(ties.Id ?? identity.Id, ties.Name, ties.Roles, NodeVersion.Text, time.GetUtcNow());
        var description = new NodeDescription(
            running, delivery, ties.Broker, ties.Shards, ties.ShardCount, () => address().Authority,
            new TrafficMeter(events.Metrics, time), new SpoolForecast(time, events.HeldSources))
        {
            IsPromtail = isPromtail ?? (() => false),
        };
        Service = new NodeService(
            self, identity.MadeAt, running, delivery, spool, ties.Shards, ties.Handovers, ListWriters, Drain,
            searches) { ListLanes = description.ListLanes };
        Service.Extensions[Protocol.Cluster.Request.WhatOneofCase.ObserveSeries] = new SeriesService(
            self, running, delivery.SeriesTaps, isStandalone: !ties.IsLinked && ties.Broker is null, time);
        Service.Extensions[Protocol.Cluster.Request.WhatOneofCase.ConfirmDelivery] =
            new AuditConfirmation(spool, events.Ledger, time);
        if (ties.PathTests is { } tests) Service.Extensions[Protocol.Cluster.Request.WhatOneofCase.CheckPaths] = tests;
        Participation = new Participation(
            new ParticipationParts(
                self, ties.Messages, Describe, Service, delivery.Pauses, delivery.Taps)
            {
                IsLinked = ties.IsLinked,
            },
            events, time, Random.Shared);
        MemberGauges.Register(events.Metrics, self, Participation.Members);
        if (ties.Directories is not null) FleetGauges.Register(events.Metrics, Participation, time);
        foreach (var part in ties.Supervisors) Participation.Supervisor.Adopt(part);
        _health = new ClusterHealth(
            ties.Broker, () => Participation.HasTwin, () => delivery.Lanes.Concat(ties.Shards?.Lanes ?? []), time);
        var letters = ties.Letters?.Invoke(() => Participation.Members.All.Where(member => member.IsLive)
            .SelectMany(member => member.State.Destinations.Select(one => one.Id)).Distinct());
        var fleet = new FleetContext(Participation, delivery, letters, time)
        {
            Directories = ties.Directories,
            FindCurrentRevision = ties.FindCurrentRevision,
            ReadMembership = ties.ReadMembership,
            ListDecidedLimits = ties.ListDecidedLimits,
            IsWriter = ties.Roles.Contains(NodeSelf.Writer),
        };
        Routes = [.. features.SelectMany(feature => feature.CreateFleetRoutes(fleet)), .. ties.Routes];

        Protocol.Cluster.NodeState Describe()
        {
            var state = description.Describe();
            SpoolReport.AddTo(state.Spool, spool, events, delivery, time.GetUtcNow());
            ties.Amend?.Invoke(state);
            PreviousRelease.AddFlags(state);
            state.Managed = DescribeManaged?.Invoke();
            state.UncleanRestarts = Exits?.Count ?? 0;
            state.HasStore = searches?.HasStore ?? false;
            return state;
        }
    }

    public Participation Participation { get; }

    public NodeService Service { get; }

    /// <summary>Counts the node's crashes and kills. Null only in tests.</summary>
    public UncleanExits? Exits { get; init; }

    /// <summary>Returns the state of the centrally managed configuration. Null unless this node is a managed
    /// host.</summary>
    public Func<Protocol.Cluster.ManagedState>? DescribeManaged { get; set; }

    /// <summary>The admin API routes that answer for the whole fleet.</summary>
    public IReadOnlyList<IAdminRoutes> Routes { get; }

    /// <summary>Faults of the process, the fleet connection and the clock, which are listed with the
    /// components.</summary>
    public IReadOnlyList<ComponentState> Shown =>
        [.. Exits?.Shown ?? [], .. _ties.Troubles(), .. _health.Shown, .. _clock.Shown];

    /// <returns>The start of the last hour in which the node has read lines for Loki, in Unix milliseconds, or 0 if
    /// there is none. If the ledger cannot be read, the current time.</returns>
    public async Task<long> FindLastLinesAsync()
    {
        try
        {
            var ledger = await _spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, CancellationToken.None);
            return ledger.Rows.Where(AuditGaps.HasSentLines).Select(row => row.Hour.ToUnixTimeMilliseconds())
                .DefaultIfEmpty().Max();
        }
        catch (IOException)
        {
            return _time.GetUtcNow().ToUnixTimeMilliseconds();
        }
    }

    private Dictionary<string, string> ListWriters()
    {
        var (members, names) = (Participation.Members.All, Participation.Members.Names);
        return members.Where(member => member.IsWriter).ToDictionary(member => member.Id, one => names.Of(one.Id));
    }

    private void Drain()
    {
        Participation.Presence.Drain();
        _ = StopSoonAsync();
    }

    private async Task StopSoonAsync()
    {
        var asked = _time.GetTimestamp();
        await Task.Delay(StopAfter, _time);
        if (_ties.Broker is null)
        {
            using var late = new CancellationTokenSource(FlushWithin, _time);
            await _delivery.FlushAsync(late.Token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Wait for the backlog from before the drain: no other node has it, and the disk may be removed with this
            // node. Newer lines are delivered during the stop.
            while (_delivery.Lanes.Any(lane => IsAwaited(lane, _time.GetElapsedTime(asked))))
                await Task.Delay(DrainPoll, _time);
            _delivery.IsLastChance = true;
        }

        _stop();
    }

    private static bool IsAwaited(LaneStatus lane, TimeSpan draining)
    {
        if (lane.BacklogFragments == 0 || lane.State == LaneState.Orphaned) return false;
        return lane.State != LaneState.Sending || lane.OldestAge + TimeSpan.FromSeconds(1) >= draining;
    }
}
