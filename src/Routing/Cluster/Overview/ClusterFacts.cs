using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>A fault of a component, or of a pseudo-component such as <c>clock</c> that reports on the node
/// itself.</summary>
/// <param name="Node">The id of the node that reports the fault.</param>
internal sealed record ComponentFault(string Node, string Component, Fault Fault)
{
    /// <summary>Whether the fault is about the clock, and so is reported by <see cref="ClockProblems"/>.</summary>
    public bool IsOfClock => Component is "clock" or "cluster.clock";
}

/// <summary>The latest reports of all nodes, indexed once for all kinds of problems.</summary>
internal sealed class ClusterFacts
{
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
        Faults = [.. Shown.SelectMany(ReadFaults)];
        _withBrokerTrouble = [.. Faults.Where(one => one.Component == "cluster.broker").Select(one => one.Node)];
    }

    public ClusterFacts(Roster roster, LanePauses pauses, DateTimeOffset now)
        : this(roster.Heard, pauses, now)
    {
        AbsentHosts = roster.Problems;
        LostWatchers = [.. roster.LostWatchers];
        IsSettling = roster.IsSettling;
        FindWriterAddress = roster.FindWriterAddress;
    }

    public DateTimeOffset Now { get; }

    /// <summary>All nodes, including those that departed recently.</summary>
    public IReadOnlyList<Member> Members { get; }

    /// <summary>The nodes whose reports count towards the state of the cluster.</summary>
    public IReadOnlyList<Member> Shown { get; }

    public NodeNames Names { get; }

    public IReadOnlyList<LaneView> Lanes { get; }

    public IReadOnlyList<ShardView> Shards { get; }

    public IReadOnlyList<DestinationView> Destinations { get; }

    public DeadLettersView DeadLetters { get; }

    public bool HasBroker => Shown.Any(member => member.State.Broker is not null);

    /// <summary>The recent ledger totals; null unless all nodes have answered.</summary>
    public RecentLines? Lines => Ledger is { IsPartial: false } ? Ledger : null;

    /// <summary>The recent ledger totals of the nodes that answered; null if none was asked.</summary>
    public RecentLines? Ledger { get; init; }

    /// <summary>The inventory's hosts that are a problem, such as missing ones and those that stopped with a
    /// backlog.</summary>
    public IReadOnlyList<InventoryHost> AbsentHosts { get; } = [];

    public IReadOnlyList<LostWatcher> LostWatchers { get; } = [];

    /// <inheritdoc cref="Roster.IsSettling"/>
    public bool IsSettling { get; }

    /// <inheritdoc cref="IHostInventory.FindWriterAddress"/>
    public Func<string, string?> FindWriterAddress { get; } = _ => null;

    /// <summary>The faults of all components, including notes, but without those that are only consequences of other
    /// problems.</summary>
    public IReadOnlyList<ComponentFault> Faults { get; }

    public bool HasBrokerTrouble(string node) => _withBrokerTrouble.Contains(node);

    public bool RunsPromtailFile(string node) => Members.Any(member => member.Id == node && member.State.IsPromtail);

    /// <summary>Whether the lane's endpoint is configured in a Promtail file. A host's endpoint is configured on the
    /// writers.</summary>
    public bool HasPromtailClient(LaneView lane)
    {
        var writers = Shown.Where(member => member.IsWriter).ToList();
        var writer = writers.Find(member => member.Id == lane.Node) ?? writers.FirstOrDefault();
        return writer?.State.IsPromtail ?? (!lane.IsWriterError && RunsPromtailFile(lane.Node));
    }

    private static IEnumerable<ComponentFault> ReadFaults(Member member) =>
        from sent in member.State.Faults
        let fault = FaultMessages.Read(sent)
        where !fault.Kind.IsConsequence
        select new ComponentFault(member.Id, sent.Component, fault);
}
