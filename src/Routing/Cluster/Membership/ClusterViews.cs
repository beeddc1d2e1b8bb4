using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Membership;

/// <summary>A node in an answer of the API.</summary>
/// <param name="LastSeen">When the node last reported its state, by the clock of the node that answers. For a node with
/// an open link, which reports only changes, this is the current time.</param>
/// <param name="Unhealthy">The first few unhealthy components, each with the reason.</param>
/// <param name="IsHealthy">Whether the node is known to be healthy. False if it is not reporting.</param>
/// <param name="Shards">The number of shards that the node owns; 0 if the node is gone.</param>
public sealed record MemberView(
    string Id, string Name, IReadOnlyList<string> Roles, string Version, MemberCondition Condition, bool IsDraining,
    string Address, DateTimeOffset StartedAt, double UptimeSeconds, DateTimeOffset LastSeen, bool IsHealthy,
    IReadOnlyList<string> Unhealthy, int Components, SpoolView? Spool, MemberBrokerView? Broker, int Shards, int Lanes)
{
    /// <summary>The number of further unhealthy components that <paramref name="Unhealthy"/> does not name.</summary>
    public int UnhealthyMore { get; init; }

    /// <summary>The first few components that work but need attention, each with the reason.</summary>
    public IReadOnlyList<string> Degraded { get; init; } = [];

    /// <summary>The largest read lag among the node's sources, which is how long a source's unread data has
    /// waited.</summary>
    public double ReadLagSeconds { get; init; }

    /// <summary>Restarts after a crash or kill in the last ten minutes, since the node's last normal stop.</summary>
    public int UncleanRestarts { get; init; }

    /// <summary>Whether the node has stopped and is not expected back.</summary>
    public bool IsRetired { get; init; }

    /// <summary>The word for an absent node's state in the list of hosts, such as missing or stopped.</summary>
    internal string AbsentState =>
        IsRetired ? "retired" : Condition == MemberCondition.Left ? "stopped" : "missing";

    /// <summary>Whether the node is absent, and <c>weir status</c> reports that as a problem.</summary>
    public bool IsAbsenceProblem { get; init; }
}

/// <param name="Trouble">The spool's fault and its remedy; "" if it is healthy.</param>
public sealed record SpoolView(
    long Bytes, long BytesMax, long Fragments, long DeadLetters, bool IsHealthy, string Trouble);

public sealed record MemberBrokerView(bool IsConnected, string Node, string BlockedBy, string LastError)
{
    /// <summary>Since when the node is disconnected or the broker blocks publishing; null while it is
    /// healthy.</summary>
    public DateTimeOffset? TroubledSince { get; init; }

    /// <summary>Why the node may not take part, such as a different shard count; "" if it may.</summary>
    public string Refusal { get; init; } = "";
}

/// <param name="Owner">The id of the owning node; "" if there is none.</param>
/// <param name="AlsoClaimedBy">Nodes that have not yet noticed that they lost the shard.</param>
public sealed record ShardView(
    string Destination, int Shard, string Owner, long Ready, long Unacknowledged, double OldestAgeSeconds,
    DateTimeOffset? OwnedSince, int ParkedLanes, IReadOnlyList<string> AlsoClaimedBy);

/// <param name="Id">The id for pausing and resuming the lane. It is the same on every node.</param>
/// <param name="Tenant">The tenant as it is sent to the endpoint; "" for none.</param>
/// <param name="LagSeconds">The age of the oldest undelivered fragment.</param>
/// <param name="NextAttemptAt">Null unless the lane is waiting to retry.</param>
public sealed record LaneView(
    string Id, string Node, string Destination, string Endpoint, string Tenant, int Partition, string State,
    bool IsPaused, long BacklogFragments, long BacklogBytes, double LagSeconds, int InFlightFragments,
    double BytesPerSecond, string LastError, DateTimeOffset? NextAttemptAt)
{
    /// <summary>Entries that the endpoint has permanently rejected since the node opened the lane. They are dead
    /// letters now.</summary>
    public long RefusedEntries { get; init; }

    /// <summary>The part of <see cref="RefusedEntries"/> from the last five minutes.</summary>
    public long RefusedLately { get; init; }

    /// <inheritdoc cref="LaneStates.Parse"/>
    internal LaneState? KnownState => LaneStates.Parse(State);

    internal LagTrend Trend { get; init; }

    internal PausePlace PausedOn { get; init; }

    /// <summary>The fault behind <see cref="LastError"/>; null if there is none.</summary>
    internal Fault? Fault { get; init; }

    /// <summary>The error is a writer's, so the endpoint is configured there and not on the lane's node.</summary>
    internal bool IsWriterError { get; init; }

    /// <summary>Seconds until Weir queries the endpoint again for reconciliation, after the endpoint has denied read
    /// access; 0 if these queries are not suspended.</summary>
    public double LookupsOffForSeconds { get; init; }

    /// <summary>The first few source components that have stopped reading because the lane's backlog is full.</summary>
    public IReadOnlyList<string> BlockedSources { get; init; } = [];

    /// <summary>Entries that <c>drop_oldest</c> has dropped since the lane was last empty.</summary>
    public long DroppedEntries { get; init; }

    /// <summary>If this lane holds a stream or series that was set aside because it keeps getting HTTP 500: that stream
    /// or series. "" for an ordinary lane.</summary>
    public string SetAsideStream { get; init; } = "";

    /// <summary>Estimated time until the spool of its node is full; null while the spool does not grow.</summary>
    public double? SpoolFullInSeconds { get; init; }

    /// <summary>The services whose heavy streams wait in this lane's side lanes.</summary>
    public IReadOnlyList<StormView>? Storms { get; init; }

    /// <summary>The service that has added the most to the backlog, if the lane is delayed and has no side lanes;
    /// otherwise "".</summary>
    internal string LargestService { get; init; } = "";

    /// <summary>The lane's key in the spool of its node.</summary>
    internal LaneKey Key { get; init; }
}

/// <summary>Where an operator has paused a lane, as the answering node sees it.</summary>
internal enum PausePlace : byte
{
    None,

    /// <summary>On the answering node, or on a node with which it shares its pauses.</summary>
    Here,

    /// <summary>On the lane's host. The answering node is a writer.</summary>
    Host,

    /// <summary>On the writers. The answering node is a host, which cannot lift the pause.</summary>
    Writers,
}

/// <summary>The heavy streams of one service in a lane.</summary>
/// <param name="BacklogBytes">The service's backlog in compressed bytes. It is included in the lane's backlog, as its
/// rate is in the lane's rate.</param>
/// <param name="Selector">Matches the streams; "" if it would be too long.</param>
public sealed record StormView(string Service, int Streams, long BacklogBytes, long BytesPerSecond, string Selector)
{
    /// <summary>Whether the service's rate has risen. False if an outage or a first read has caused the
    /// backlog.</summary>
    public bool IsRise { get; init; }

    /// <summary>Estimated time until all side lanes of the lane have caught up. Only the lane's largest service has an
    /// estimate.</summary>
    public long? SecondsLeft { get; init; }

    /// <summary>The storm as its node reported it. Null after the view was read from JSON.</summary>
    internal Protocol.Cluster.StormState? State { get; init; }

    internal static StormView Create(Protocol.Cluster.StormState storm) =>
        new(storm.Service, storm.Streams, storm.BacklogBytes, storm.BytesPerSecond, storm.Selector)
        {
            State = storm,
            IsRise = storm.IsRise,
            SecondsLeft = storm.SecondsLeft > 0 ? storm.SecondsLeft : null,
        };
}

public sealed record TenantView(
    string Tenant, int Lanes, int PausedLanes, long BacklogFragments, long BacklogBytes, double LagSeconds,
    double BytesPerSecond, string LastError);

/// <param name="IsDefined">Whether a writer knows its endpoints; until one does, fragments wait.</param>
/// <param name="WaitingFragments">Fragments in spools, shards and lanes.</param>
/// <param name="WaitingBytes">Compressed bytes in spools and lanes.</param>
public sealed record DestinationView(
    string Id, bool IsDefined, IReadOnlyList<string> Endpoints, IReadOnlyList<string> DefinedBy,
    IReadOnlyList<string> NamedBy, long WaitingFragments, long WaitingBytes, double LagSeconds)
{
    /// <summary>The number of dead letters in the broker, excluding those in the nodes' spools. Null if no node has
    /// counted them.</summary>
    public long? BrokerDeadLetters { get; init; }

    /// <summary>Entries that endpoints refused in the last five minutes.</summary>
    public long RefusedLately { get; init; }
}

/// <param name="Kept">The number of dead letters in spools and in the broker.</param>
/// <param name="RefusedLately">Entries that endpoints refused in the last five minutes.</param>
public sealed record DeadLettersView(long Kept, long RefusedLately)
{
    /// <summary>The part of <see cref="Kept"/> that is retried without an operator.</summary>
    public long Retried { get; init; }
}

/// <param name="Nodes">Brokers that members are connected to.</param>
/// <param name="Alarms">The reasons why brokers block publishing.</param>
/// <param name="Disconnected">Members without a connection.</param>
public sealed record BrokerView(
    IReadOnlyList<string> Nodes, IReadOnlyList<string> Alarms, IReadOnlyList<string> Disconnected)
{
    /// <summary>Nodes that cannot reach a broker, or whose messages the broker does not accept.</summary>
    public IReadOnlyList<BrokerTroubleView> Troubles { get; init; } = [];
}

public sealed record BrokerTroubleView(string Node, DateTimeOffset Since, string Reason);
