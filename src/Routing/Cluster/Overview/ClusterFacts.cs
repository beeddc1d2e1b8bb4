using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Which kind of problem a trouble is one of.</summary>
internal enum TroubleKind : byte
{
    Other,
    File,
    Configuration,
    Broker,
    Clock,

    /// <summary>Of something that is a problem itself: the spool, a lane, shards.</summary>
    Consequence,
}

/// <summary>A component that is not as it should be, or what a node shows beside its components.</summary>
/// <param name="Node">Id of the node that it runs on.</param>
/// <param name="IsDegraded">It works all the same.</param>
internal sealed record ComponentTrouble(
    string Node, string Component, string Message, DateTimeOffset? Since, bool IsDegraded);

/// <summary>What all nodes said last, looked up once for all kinds of problems.</summary>
internal sealed class ClusterFacts
{
    private readonly ILookup<string, string> _endpoints; // by destination
    private readonly ILookup<TroubleKind, ComponentTrouble> _troubles;
    private readonly HashSet<string> _withBrokerTrouble;

    public ClusterFacts(IReadOnlyList<Member> members, LanePauses pauses, DateTimeOffset now)
    {
        var view = new ClusterView(members, pauses);
        Now = now;
        Members = members;
        Shown = [.. members.Where(member => member.IsShown)];
        Names = new NodeNames(members.Select(member => (member.Id, member.State.Name, member.IsLive)));
        Lanes = view.Lanes;
        Shards = view.Shards;
        Destinations = view.Destinations;
        DeadLetters = view.DeadLetters;
        _endpoints = Lanes.Select(lane => (lane.Destination, lane.Endpoint)).Distinct()
            .ToLookup(lane => lane.Destination, lane => lane.Endpoint, StringComparer.Ordinal);
        _troubles = Shown.SelectMany(ReadTroubles).ToLookup(KindOf);
        _withBrokerTrouble = [.. TroublesOf(TroubleKind.Broker).Select(trouble => trouble.Node)];
    }

    public DateTimeOffset Now { get; }

    /// <summary>With those that went lately.</summary>
    public IReadOnlyList<Member> Members { get; }

    /// <summary>Whose state counts as that of the cluster.</summary>
    public IReadOnlyList<Member> Shown { get; }

    public NodeNames Names { get; }

    public IReadOnlyList<LaneView> Lanes { get; }

    public IReadOnlyList<ShardView> Shards { get; }

    public IReadOnlyList<DestinationView> Destinations { get; }

    public DeadLettersView DeadLetters { get; }

    public bool HasBroker => Shown.Any(member => member.State.Broker is not null);

    /// <summary>Null where not all nodes have told.</summary>
    public RecentLines? Lines { get; init; }

    /// <summary>Of the inventory: missing, or stopped with a backlog.</summary>
    public IReadOnlyList<InventoryHost> AbsentHosts { get; init; } = [];

    public IEnumerable<ComponentTrouble> TroublesOf(TroubleKind kind) => _troubles[kind];

    public bool HasBrokerTrouble(string node) => _withBrokerTrouble.Contains(node);

    /// <summary>A time that a node gave, where it gave one.</summary>
    public static DateTimeOffset? TimeOf(long milliseconds) =>
        milliseconds > 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;

    private TroubleKind KindOf(ComponentTrouble trouble)
    {
        // Within a custom component, ids have slashes.
        var id = trouble.Component[(trouble.Component.LastIndexOf('/') + 1)..];
        if (id.StartsWith("loki.source.file.", StringComparison.Ordinal) && !trouble.IsDegraded
            && !IsHeldBack(trouble)) return TroubleKind.File;
        return id switch
        {
            "configuration" => TroubleKind.Configuration,
            "cluster.broker" => TroubleKind.Broker,
            "clock" or "cluster.clock" => TroubleKind.Clock,
            _ => id.StartsWith("lane.", StringComparison.Ordinal) || IsHeldBack(trouble) || IsOfLane(trouble)
                || trouble.Message.StartsWith(DestinationMatch.NoWriter, StringComparison.Ordinal)
                ? TroubleKind.Consequence : TroubleKind.Other,
        };
    }

    private static bool IsHeldBack(ComponentTrouble trouble) =>
        trouble.Message.StartsWith("held back by", StringComparison.Ordinal);

    /// <summary>A destination repeats how the first of its lanes in trouble does.</summary>
    private bool IsOfLane(ComponentTrouble trouble) =>
        _endpoints[trouble.Component].Any(endpoint => trouble.Message.StartsWith(endpoint, StringComparison.Ordinal));

    private static IEnumerable<ComponentTrouble> ReadTroubles(Member member)
    {
        var state = member.State;
        return state.Unhealthy.Select((text, i) => TroubleOf(member.Id, text, state.UnhealthySinceMs, i, false))
            .Concat(state.Degraded.Select((text, i) => TroubleOf(member.Id, text, state.DegradedSinceMs, i, true)));
    }

    /// <param name="text">As <c>id: message</c>.</param>
    /// <param name="since">Of a node of an older version: empty.</param>
    private static ComponentTrouble TroubleOf(
        string node, string text, IReadOnlyList<long> since, int place, bool isDegraded)
    {
        var (id, message) = text.Split(": ", 2) is [var first, var rest] ? (first, rest) : ("", text);
        return new ComponentTrouble(node, id, message, place < since.Count ? TimeOf(since[place]) : null, isDegraded);
    }
}
