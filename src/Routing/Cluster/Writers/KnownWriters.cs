using System.Collections.Concurrent;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The endpoints of all writers, including those that are down, and the backlogs that have moved between
/// endpoints. Both are decisions, so every writer stores them. Thread-safe.</summary>
internal sealed class KnownWriters
{
    private const int RemovedMax = 64;
    private const int FormerAddressesPerWriterMax = 4;
    private const int FormerAddressesMax = 64;

    private readonly Decisions _decisions;
    // The subjects of the decisions about writers and backlog moves. This index avoids scanning all decisions.
    private readonly ConcurrentDictionary<string, bool> _subjects = new();
    private readonly ConcurrentDictionary<string, bool> _linked = new();

    /// <param name="self">This writer, without endpoints.</param>
    /// <param name="decisions">Must still be empty.</param>
    public KnownWriters(KnownWriter self, Decisions decisions)
    {
        (Self, _decisions) = (self, decisions);
        decisions.Changed += decision =>
        {
            if (decision is { Writer: null, Moved: null }) return;
            _subjects[Decisions.SubjectOf(decision)] = true;
            Changed?.Invoke();
        };
    }

    /// <summary>Raised outside any lock when a writer's record, its link or a backlog move has changed.</summary>
    public event Action? Changed;

    public KnownWriter Self { get; }

    /// <summary>All writers, including forgotten ones, whose endpoints are all listed as removed.</summary>
    public List<KnownWriter> All => [.. Decided.Select(one => one.Writer).OfType<KnownWriter>()];

    /// <summary>The latest addresses of writers that were forgotten or have moved, unless another has them now.
    /// </summary>
    public IEnumerable<string> FormerAddresses => Decided.OrderByDescending(decision => decision.AtMs)
        .SelectMany(decision => decision.Writer?.FormerAddresses ?? []).Except(All.Select(writer => writer.Address))
        .Take(FormerAddressesMax).Order(StringComparer.Ordinal);

    /// <summary>The other writers that are running and have announced their address.</summary>
    public IEnumerable<KnownWriter> Linked => _linked.Keys.Select(id => _decisions.Find($"writer/{id}")?.Writer)
        .OfType<KnownWriter>().Where(writer => writer.Address.Length > 0);

    public List<BacklogMoved> Moves => [.. Decided.Select(one => one.Moved).Where(move => move?.To.Length > 0)];

    private IEnumerable<ClusterDecision> Decided =>
        _subjects.Keys.Order(StringComparer.Ordinal).Select(subject => _decisions.Find(subject)!);

    public bool IsRunning(string id) => id == Self.Id || _linked.ContainsKey(id);

    /// <param name="state">The state that the other writer has reported; null if it is gone.</param>
    public void NoteWriter(string id, NodeState? state)
    {
        if (state is null ? _linked.TryRemove(id, out _) : _linked.TryAdd(id, true)) Changed?.Invoke();
    }

    /// <summary>Records the endpoints of a writer, if they have changed.</summary>
    public void Announce(KnownWriter writer, IEnumerable<KnownEndpoint> endpoints)
    {
        var decision = new ClusterDecision { Writer = new KnownWriter(writer) { Endpoints = { endpoints } } };
        var before = _decisions.Find(Decisions.SubjectOf(decision))?.Writer ?? new KnownWriter();
        decision.Writer.Removed.Add(before.Endpoints.Concat(before.Removed).Select(GetKey)
            .Except(decision.Writer.Endpoints.Select(GetKey)).Take(RemovedMax)
            .Select(key => new KnownEndpoint { Destination = key.Destination, Name = key.Name }));
        decision.Writer.FormerAddresses.Add(before.FormerAddresses.Prepend(before.Address)
            .Except(["", writer.Address]).Take(FormerAddressesPerWriterMax));
        if (!decision.Writer.Equals(before)) _decisions.Decide(decision);
    }

    /// <summary>Records that this writer stops cleanly, so that no other writer reports it as missing. Its endpoints
    /// stay in the fleet directory.</summary>
    /// <returns>Null if this writer has not announced itself, or its stop is already recorded.</returns>
    public ClusterDecision? Leave(bool hasLines = false, ServiceDigest? services = null, long lastLinesAtMs = 0)
    {
        Self.IsExpected = false;
        Self.HasLines = hasLines;
        Self.Services = services;
        Self.LastLinesAtMs = lastLinesAtMs;
        if (_decisions.Find($"writer/{Self.Id}")?.Writer is not { IsExpected: true } own) return null;
        var left = new KnownWriter(own)
        {
            IsExpected = false, HasLines = hasLines, Services = services, LastLinesAtMs = lastLinesAtMs,
        };
        return _decisions.Decide(new() { Writer = left });
    }

    /// <summary>Forgets a writer, and lists its endpoints as removed. They leave the fleet directory unless another
    /// writer has them. If the writer starts again, it announces them again.</summary>
    public void Forget(KnownWriter writer) =>
        Announce(new KnownWriter { Id = writer.Id, Name = writer.Name, IsForgotten = true }, []);

    /// <summary>Records a move, if it is new.</summary>
    public void Move(BacklogMoved move)
    {
        var decision = new ClusterDecision { Moved = move };
        if (!move.Equals(_decisions.Find(Decisions.SubjectOf(decision))?.Moved)) _decisions.Decide(decision);
    }

    public static (string Destination, string Name) GetKey(KnownEndpoint one) => (one.Destination, one.Name);
}
