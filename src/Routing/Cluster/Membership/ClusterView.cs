using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Membership;

/// <summary>The cluster as one node sees it, assembled from the latest state of every node. Reported numbers are not
/// trusted to be in range.</summary>
/// <param name="members">From <see cref="Members.All"/>.</param>
public sealed class ClusterView(IReadOnlyList<Member> members, LanePauses pauses)
{
    /// <summary>The most shards that a cluster can have. A larger count in a node's report is capped at this.</summary>
    private const int ShardsMax = 4096;

    private static readonly TimeSpan ResumeShownWithin = TimeSpan.FromSeconds(2);

    private readonly Member[] _live = [.. members.Where(member => member.IsShown)];

    // The writers' errors by lane id. They are shown for the hosts' lanes, because a host is told only that its lane
    // fails, and only the writer knows the cause.
    private readonly ILookup<string, WriterLane> _causes = members
        .Where(member => member is { IsShown: true, IsWriter: true, State.Broker: null })
        .SelectMany(member => member.State.Lanes.Select(lane => new WriterLane(member.State.Name, lane)))
        .Where(pushed => pushed.Lane is { BacklogBytes: 0, LastError.Length: > 0 })
        .ToLookup(pushed => LanePauses.IdOf(pushed.Lane.Destination, pushed.Lane.Endpoint, pushed.Lane.Tenant));

    public IReadOnlyList<MemberView> Members => [.. members.Select(Describe)];

    /// <summary>The shards by destination and number. Includes those without an owner if a node reports the shard
    /// count.</summary>
    public IReadOnlyList<ShardView> Shards
    {
        get
        {
            var owned = _live.SelectMany(member => member.State.Shards.Select(shard => (member, shard)))
                .GroupBy(one => (one.shard.Destination, one.shard.Shard))
                .ToDictionary(group => group.Key, group => Describe([.. group]));
            var counts = _live.Where(member => member.State.Broker is not { Refusal.Length: > 0 })
                .Select(member => member.State.ShardCount).DefaultIfEmpty(0).Max();
            foreach (var destination in counts > 0 ? DestinationIds() : [])
            {
                for (var i = 0; i < Math.Min(counts, ShardsMax); i++)
                    owned.TryAdd((destination, i), new ShardView(destination, i, "", 0, 0, 0, null, 0, []));
            }

            return [.. owned.Values.OrderBy(shard => shard.Destination, StringComparer.Ordinal)
                .ThenBy(shard => shard.Shard)];
        }
    }

    /// <summary>The lanes of all nodes. Cached, because most other properties need them, and a large fleet has
    /// thousands.</summary>
    public IReadOnlyList<LaneView> Lanes => field ??=
    [
        .. _live.SelectMany(member => member.State.Lanes.Select(lane => Describe(member, lane)))
            .OrderBy(lane => lane.Destination, StringComparer.Ordinal)
            .ThenBy(lane => lane.Endpoint, StringComparer.Ordinal)
            .ThenBy(lane => lane.Tenant, StringComparer.Ordinal)
            .ThenBy(lane => lane.Node, StringComparer.Ordinal).ThenBy(lane => lane.Partition),
    ];

    public IReadOnlyList<TenantView> Tenants => [.. Lanes
        .GroupBy(lane => lane.Tenant, StringComparer.Ordinal)
        .OrderBy(group => group.Key, StringComparer.Ordinal)
        .Select(group => new TenantView(
            group.Key, group.Count(), group.Count(lane => lane.IsPaused), group.Sum(lane => lane.BacklogFragments),
            group.Sum(lane => lane.BacklogBytes), group.Max(lane => lane.LagSeconds),
            group.Sum(lane => lane.BytesPerSecond),
            group.FirstOrDefault(lane => lane.LastError.Length > 0)?.LastError ?? "")),
    ];

    public IReadOnlyList<DestinationView> Destinations
    {
        get
        {
            if (field is not null) return field;
            var lanes = Lanes.ToLookup(lane => lane.Destination, StringComparer.Ordinal);
            var shards = Shards.ToLookup(shard => shard.Destination, StringComparer.Ordinal);
            return field = [.. DestinationIds().Select(id => Describe(id, [.. lanes[id]], [.. shards[id]]))];
        }
    }

    public DeadLettersView DeadLetters
    {
        get
        {
            var destinations = Destinations;
            return new DeadLettersView(
                _live.Sum(member => member.State.Spool?.DeadLetters ?? 0)
                    + destinations.Sum(one => one.BrokerDeadLetters ?? 0),
                destinations.Sum(one => one.RefusedLately))
            {
                Retried = _live.Sum(member => member.State.Spool?.RetriedLetters ?? 0),
            };
        }
    }

    /// <summary>Null if no node uses a broker.</summary>
    public BrokerView? Broker
    {
        get
        {
            var with = _live.Where(member => member.State.Broker is not null).ToArray();
            if (with.Length == 0) return null;
            return new BrokerView(
                [.. with.Select(member => member.State.Broker.Node).Where(node => node.Length > 0).Distinct().Order()],
                [.. with.Select(member => member.State.Broker.BlockedBy).Where(alarm => alarm.Length > 0).Distinct()
                    .Order()],
                [.. with.Where(member => !member.State.Broker.IsConnected).Select(member => member.Id)])
            {
                Troubles =
                [
                    .. with.Where(member => member.State.Broker.TroubledSinceMs != 0).Select(member =>
                        new BrokerTroubleView(
                            member.Id, TimeOf(member.State.Broker.TroubledSinceMs), ReasonOf(member.State.Broker))),
                ],
            };
        }
    }

    /// <returns>The name under which the spool knows an endpoint of <see cref="Destinations"/>.</returns>
    internal string GetStoredName(string destination, string shownEndpoint) => FindNaming(destination)
        .SelectMany(naming => naming.destination!.Endpoints)
        .FirstOrDefault(name => DisplayUrl.ShowEndpoint(name) == shownEndpoint, shownEndpoint);

    /// <returns>Null if the lane has no error.</returns>
    internal static Fault? ReadFault(Protocol.Cluster.LaneState lane) =>
        lane.Fault is null ? null : LaneErrors.Read(lane.Fault, lane.LastError);

    private static MemberView Describe(Member member)
    {
        var state = member.State;
        return new MemberView(
            member.Id, state.Name, [.. state.Roles], state.Version, member.Condition, state.IsDraining, state.Address,
            member.StartedAt, Seconds(state.UptimeMs + (long)member.Age.TotalMilliseconds),
            member.LastSeen + member.Age,
            member.IsLive && state.UnhealthyCount == 0, [.. state.Unhealthy], state.Components,
            state.Spool is null ? null : new SpoolView(
                state.Spool.Bytes, state.Spool.BytesMax, state.Spool.Fragments, state.Spool.DeadLetters,
                state.Spool.IsHealthy, state.Spool.Trouble),
            state.Broker is null ? null : new MemberBrokerView(
                state.Broker.IsConnected, state.Broker.Node, state.Broker.BlockedBy, state.Broker.LastError)
            {
                TroubledSince = state.Broker.TroubledSinceMs > 0 ? TimeOf(state.Broker.TroubledSinceMs) : null,
                Refusal = state.Broker.Refusal,
            },
            member.IsShown ? state.Shards.Count : 0, member.IsShown ? state.Lanes.Count + state.LanesOmitted : 0)
        {
            UnhealthyMore = Math.Max(state.UnhealthyCount - state.Unhealthy.Count, 0), Degraded = [.. state.Degraded],
            ReadLagSeconds = Seconds(state.ReadLagMs), UncleanRestarts = state.UncleanRestarts,
            IsRetired = member.IsRetired, IsAbsenceProblem = member.IsProblem,
        };
    }

    private static string ReasonOf(Protocol.Cluster.BrokerState broker) => broker.BlockedBy.Length > 0
        ? $"publishing is blocked: {broker.BlockedBy}" : $"no connection: {broker.LastError}";

    /// <summary>Describes a shard that several nodes may briefly claim. The most recent claim is taken as the
    /// owner.</summary>
    private static ShardView Describe((Member Member, ShardState Shard)[] claims)
    {
        var (owner, shard) = claims.MaxBy(claim => claim.Shard.OwnedSinceMs);
        return new ShardView(
            shard.Destination, shard.Shard, owner.Id, shard.Ready, shard.Unacknowledged, Seconds(shard.OldestAgeMs),
            TimeOf(shard.OwnedSinceMs), shard.ParkedLanes,
            [.. claims.Select(claim => claim.Member.Id).Where(id => id != owner.Id)]);
    }

    private LaneView Describe(Member member, Protocol.Cluster.LaneState lane)
    {
        var id = LanePauses.IdOf(
            lane.PushedTo.Length > 0 ? lane.PushedTo : lane.Destination, lane.Endpoint, lane.Tenant);
        var fault = ReadFault(lane);
        var onWriter = LaneErrors.IsWithheld(fault) ? _causes[id].FirstOrDefault() : null;
        var endpoint = DisplayUrl.ShowEndpoint(lane.Endpoint);
        var pausedOn = FindPause(id, lane);
        return new LaneView(
            id, member.Id, lane.Destination, endpoint, lane.PushedAs, lane.Partition, lane.State,
            pausedOn != PausePlace.None, lane.BacklogFragments, lane.BacklogBytes, Seconds(lane.OldestAgeMs),
            lane.InFlightFragments, double.IsFinite(lane.BytesPerSecond) ? Math.Round(lane.BytesPerSecond, 1) : 0,
            (onWriter?.Lane ?? lane).LastError, lane.NextAttemptAtMs > 0 ? TimeOf(lane.NextAttemptAtMs) : null)
        {
            Fault = onWriter is null ? fault : ReadFault(onWriter.Lane)?.With("writer", onWriter.Writer),
            Trend = (LagTrend)lane.LagTrend,
            PausedOn = pausedOn,
            IsWriterError = LaneErrors.IsWithheld(fault),
            RefusedEntries = lane.RefusedEntries,
            RefusedLately = lane.RefusedLately,
            LookupsOffForSeconds = Seconds(lane.LookupsOffForMs),
            BlockedSources = lane.BlockedSources,
            DroppedEntries = lane.DroppedEntries,
            SetAsideStream = lane.SetAsideStream,
            Storms = [.. lane.Storms.Select(StormView.Create)],
            LargestService = lane.LargestService,
            SpoolFullInSeconds = member.State.Spool is { FullInMs: > 0 and var left } ? Seconds(left) : null,
            Key = new LaneKey(
                lane.Destination, lane.SpooledAs is "" ? lane.Endpoint : lane.SpooledAs, lane.Tenant, lane.Partition),
        };
    }

    private PausePlace FindPause(string id, Protocol.Cluster.LaneState lane)
    {
        if (lane.IsPausedOnHost) return PausePlace.Host;
        if (pauses.IsPaused(id)) return PausePlace.Here;

        // A host knows of the writers' pauses only through the answers to its offers. The state of a lane also lags
        // behind a resume on the host itself.
        var isOfWriters = LaneStates.Parse(lane.State) == Delivery.Lanes.LaneState.Paused
            && members is [{ IsWriter: false, State.Broker: null } self]
            && !pauses.HasChangedSince(id, self.LastSeen - ResumeShownWithin);
        return isOfWriters ? PausePlace.Writers : PausePlace.None;
    }

    private DestinationView Describe(string id, LaneView[] lanes, ShardView[] shards)
    {
        var named = FindNaming(id);
        var pushedTo = named.Select(one => one.destination!.PushedTo).FirstOrDefault(other => other.Length > 0, id);
        // Find the nodes that define the destination's endpoints: nodes whose destination is local, writers that have
        // endpoints for it, and hosts that have received endpoints from their writers. The names of received endpoints
        // begin with @.
        var defining = (pushedTo == id ? named : FindNaming(pushedTo)).Where(one => one.destination!.Local
            || (one.destination.Endpoints is [var first, ..]
            && (one.member.IsWriter || first is ['@', ..] and not LaneKey.Broker))).ToArray();
        var endpoints = defining.Any(one => one.destination!.Local)
            ? lanes.Select(lane => lane.Endpoint) : defining.SelectMany(one => one.destination!.Endpoints);
        var lag = Math.Max(
            lanes.Select(lane => lane.LagSeconds).DefaultIfEmpty(0).Max(),
            shards.Select(shard => shard.OldestAgeSeconds).DefaultIfEmpty(0).Max());
        return new DestinationView(
            id, defining.Length > 0,
            [.. endpoints.Select(DisplayUrl.ShowEndpoint).Distinct().Order(StringComparer.Ordinal)],
            [.. defining.Select(one => one.member.Id)], [.. named.Select(one => one.member.Id)],
            lanes.Sum(lane => lane.BacklogFragments) + shards.Sum(shard => shard.Ready),
            lanes.Sum(lane => lane.BacklogBytes), lag)
        {
            BrokerDeadLetters = _live.SelectMany(member => member.State.Shards)
                .Where(shard => shard.Destination == id && shard.HasDeadLetters)
                .Max(shard => (long?)shard.DeadLetters),
            RefusedLately = lanes.Sum(lane => lane.RefusedLately),
        };
    }

    private (Member member, DestinationState? destination)[] FindNaming(string id) =>
    [
        .. _live.Select(member => (member, destination: member.State.Destinations.FirstOrDefault(one => one.Id == id)))
            .Where(one => one.destination is not null),
    ];

    private IEnumerable<string> DestinationIds() => _live
        .SelectMany(member => member.State.Destinations.Select(one => one.Id)
            .Concat(member.State.Lanes.Select(lane => lane.Destination))
            .Concat(member.State.Shards.Select(shard => shard.Destination)))
        .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    private static double Seconds(long milliseconds) => Math.Max(milliseconds, 0) / 1000.0;

    private static DateTimeOffset TimeOf(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Clamp(milliseconds, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    private sealed record WriterLane(string Writer, Protocol.Cluster.LaneState Lane);
}
