using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>One run of a writer: its decisions, inventory, journal and distributed data, without Akka and sockets.
/// </summary>
internal sealed class SimulatedWriter
{
    private readonly ManualTime _time;
    private readonly StoredDecisions _stored = new();
    private readonly InventoryUpkeep _upkeep;
    private readonly List<ClusterDecision> _unpublished = [];
    private DecisionSet _set = DecisionSet.Empty;

    /// <param name="journal">The last snapshot, and the events after it.</param>
    /// <param name="members">Null: it has no API.</param>
    public SimulatedWriter(ManualTime time, IEnumerable<ClusterDecision> journal, Members? members = null)
    {
        _time = time;
        Journal = [.. journal];
        Decisions = new Decisions(time);
        Inventory = new HostInventory(Decisions, time);
        _upkeep = new InventoryUpkeep(Decisions, Inventory, time);
        Members = members ?? new Members(
            new NodeSelf("w", "w", [NodeSelf.Writer], "1", time.GetUtcNow()),
            new NodeEvents(new RecordingLog(), new MetricRegistry()), time) { AreLinked = true };
        Inventory.Follow(Members);
        Decisions.Changed += _unpublished.Add;

        foreach (var decision in Journal) _stored.TryAdd(decision);
        _stored.MergeInto(Decisions);
        Decisions.Changed += decision =>
        {
            if (_stored.TryAdd(decision)) Journal.Add(decision);
        };
        Inventory.NoteReady();
    }

    public Decisions Decisions { get; }

    public HostInventory Inventory { get; }

    public Members Members { get; }

    public List<ClusterDecision> Journal { get; private set; }

    public DecisionSet Set
    {
        get
        {
            _set = _set.With(_unpublished);
            _unpublished.Clear();
            return _set;
        }
    }

    public void HearGossip(SimulatedWriter other)
    {
        _set = Set.Merge(other.Set);
        foreach (var decision in _set.All) Decisions.Merge(decision);
    }

    /// <summary>As at a start, which does not wait for gossip.</summary>
    public void Fetch(SimulatedWriter other)
    {
        foreach (var decision in other.Decisions.All) Decisions.Merge(decision);
    }

    public void SaveSnapshot() => Journal = [.. _stored.CreateSnapshot().Decisions];

    public void RunUpkeep() => _upkeep.Run();

    /// <summary>A new run of the host reports. It enrols first if this writer has no record of it.</summary>
    public void Connect(string id, HostLifetime lifetime, ByteString? ledger = null)
    {
        if (Decisions.Find($"host/{id}") is null)
            Inventory.Enrol(new Caller { Id = id, Name = $"n-{id}", Lifetime = lifetime });
        var state = new NodeState
        {
            Name = $"n-{id}", Roles = { NodeSelf.Agent }, Ledger = ledger ?? ByteString.Empty,
            Spool = new SpoolState { IsHealthy = true },
        };
        var startedAtMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        Members.Take(new NodeMessage { From = id, StartedAtMs = startedAtMs, State = state }, bytes: 100);
    }

    public void HearGoodbye(string id, Goodbye goodbye)
    {
        var startedAtMs = Members.Find(id)!.StartedAt.ToUnixTimeMilliseconds();
        Members.Leave(new NodeMessage { From = id, StartedAtMs = startedAtMs, Goodbye = goodbye });
    }

    public void Lose(string id)
    {
        HearGoodbye(id, new Goodbye { IsLost = true });
        ExpireMembers();
    }

    /// <summary>A writer that has not looked for some seconds gives nobody up, so the clock moves in steps.</summary>
    public void ExpireMembers()
    {
        for (var step = 0; step < 3; step++)
        {
            _time.Advance(MembershipLimits.GoneAfter / 2);
            Members.Expire();
        }
    }
}
