using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Cluster.Membership;

// Not split: one lock protects the states of the nodes, and the lists of writers that follow from them.
/// <summary>The latest state of every node that this node knows, including itself. Thread-safe.</summary>
public sealed class Members(NodeSelf self, NodeEvents events, TimeProvider time) : ILiveWriters, IWorkSharing
{
    private readonly MembershipEvents _events = new(events);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, KnownNode> _known = new(StringComparer.Ordinal);
    private IReadOnlyList<string> _writers = [];
    private ILookup<string, string> _writersOf = Array.Empty<string>().ToLookup(id => id);
    private string[] _defined = [];
    private readonly ChangeSignal _writersChanged = new();
    private long _stateBytes;
    private int _shardCount; // the shard count that this node is configured with
    private long _deafAt; // when this node last had broker trouble; 0 for never
    private long _expiredAt = time.GetTimestamp();

    /// <summary>Raised under the lock when a managed host appears or reports another revision.</summary>
    internal event Action? ManagedHostChanged;

    /// <summary>If true, a node is present while its link is open, and reports only changes. If false, a node is
    /// present as long as it keeps reporting.</summary>
    internal bool AreLinked { get; init; }

    /// <summary>The durable list of hosts. Null unless this node is a writer of a fleet without a broker.</summary>
    internal IHostInventory? Inventory { get; set; }

    public IReadOnlyList<string> Writers => Volatile.Read(ref _writers);

    public IReadOnlyList<string> WritersOf(string destination) => [.. Volatile.Read(ref _writersOf)[destination]];

    /// <summary>All nodes in the order of their ids, including those that departed recently.</summary>
    public IReadOnlyList<Member> All
    {
        get
        {
            Member[] all;
            lock (_gate) all = [.. _known.Values.Select(Describe)];

            // Sort outside the lock, so that the reports of hosts do not wait for it.
            Array.Sort(Array.ConvertAll(all, member => member.Id), all, StringComparer.Ordinal);
            return all;
        }
    }

    /// <summary>The number of nodes in <see cref="All"/>.</summary>
    internal int Count
    {
        get
        {
            lock (_gate) return _known.Count;
        }
    }

    public NodeNames Names => new(All.Select(member => (member.Id, member.State.Name, member.IsLive)));

    /// <summary>Whether another node is present, or may be present while this node is cut off.</summary>
    public bool HasOthers
    {
        get
        {
            lock (_gate)
            {
                foreach (var known in _known.Values)
                    if (known.Id != self.Id && (known.IsHere || known.IsUnheard)) return true;
                return false;
            }
        }
    }

    internal DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Whether this node may send requests to a node. A host knows the hosts that share its work, but may ask
    /// only itself.</summary>
    internal bool CanAsk(string id) => !AreLinked || id == self.Id || self.Roles.Contains(NodeSelf.Writer);

    public Member? Find(string id)
    {
        lock (_gate) return _known.TryGetValue(id, out var known) ? Describe(known) : null;
    }

    public async ValueTask<IReadOnlyList<string>> ChangedAsync(
        IReadOnlyList<string> known, CancellationToken cancel)
    {
        while (true)
        {
            var version = _writersChanged.Version;
            var now = Writers;
            if (!ReferenceEquals(now, known)) return now;
            await _writersChanged.WaitAsync(version, cancel);
        }
    }

    public int CountServing(string destination, string endpoint, string tenant)
    {
        lock (_gate)
        {
            var count = 0;
            foreach (var known in _known.Values)
                if (TakesShards(known) && Serves(known.State, destination, endpoint, tenant)) count++;
            return Math.Max(count, 1);
        }
    }

    public string HeldBackBy(string destination, string tenant, int shard)
    {
        lock (_gate)
        {
            foreach (var known in _known.Values)
            {
                if (!known.IsHere) continue;
                foreach (var lane in known.HoldingBack)
                    if (lane.Partition == shard && lane.Tenant == tenant && lane.Destination == destination)
                        return lane.Endpoint;
            }
        }

        return "";
    }

    /// <inheritdoc/>
    /// <remarks>Uses rendezvous hashing. A node that went silent while this node is cut off keeps its share.</remarks>
    public bool IsOurs(string component, ulong work)
    {
        var (best, most) = ("", 0UL);
        lock (_gate)
        {
            foreach (var known in _known.Values)
            {
                if (!(known.IsHere || known.IsUnheard) || known.State.IsDraining || known.IsBehindLostWriter
                    || !known.State.Clustered.Contains(component)) continue;
                var weight = Mix(work ^ known.Hash);
                if (best.Length == 0 || weight > most) (best, most) = (known.Id, weight);
            }
        }

        return best.Length == 0 || best == self.Id;
    }

    /// <summary>Stores the state that a node has reported.</summary>
    /// <param name="bytes">The size of the message.</param>
    /// <returns>True if the node is new or has restarted, and so does not know this node yet.</returns>
    public bool Take(NodeMessage message, int bytes)
    {
        var state = message.State;
        bool isNew;
        lock (_gate)
        {
            _known.TryGetValue(message.From, out var known);
            var run = (message.StartedAtMs, state.Sequence);
            // Ignore a state that is not newer than the stored one. A departed node is exempt, because the clock of its
            // earlier run may have been ahead. Linked nodes are exempt too, because a writer has already filtered their
            // outdated states out.
            if (known is { IsHere: true } && !AreLinked
                && run.CompareTo((known.StartedAtMs, known.State.Sequence)) <= 0)
                return false;
            if (!HasRoom(known, bytes)) return false;
            isNew = known is not { IsHere: true } || known.StartedAtMs != message.StartedAtMs;
            _stateBytes += bytes - (known?.Bytes ?? 0);
            if (message.From == self.Id) NoteSelf(state);
            _known[message.From] = new KnownNode(
                message.From, message.StartedAtMs, state, bytes, time.GetTimestamp(), time.GetUtcNow())
            {
                IsLinked = AreLinked,
            };
            RecountFor(_known[message.From]);
            if (state.Managed is { } managed && (isNew || !managed.Equals(known?.State.Managed)))
                ManagedHostChanged?.Invoke();
        }

        if (isNew && message.From != self.Id) _events.MemberJoined(message.From, state.Name, state.Version);
        if (isNew) Record(message.From);
        return isNew;
    }

    /// <summary>Creates a goodbye on behalf of a node whose link has broken.</summary>
    internal static NodeMessage LossOf(string node, long startedAtMs, string writer = "") =>
        new() { From = node, StartedAtMs = startedAtMs, Goodbye = new Goodbye { IsLost = true, LostWriter = writer } };

    /// <summary>Handles a node's goodbye, or the loss of its link.</summary>
    public void Leave(NodeMessage message)
    {
        var last = message.Goodbye is { HasBacklogBytes: true } ? message.Goodbye : null;
        KnownNode? known;
        bool wasHere;
        lock (_gate)
        {
            if (!_known.TryGetValue(message.From, out known) || known.StartedAtMs != message.StartedAtMs) return;
            wasHere = known.IsHere;
            if (!wasHere && last is null) return;
            known.Unlink(time);
            known.LostWriter = known.IsWriter ? "" : message.Goodbye?.LostWriter ?? "";
            if (message.Goodbye is { IsLost: true }) return;
            known.HasLeft = true;
            known.LastGoodbye = last;
            known.IsUnheard = false;
            RecountFor(known);
        }

        if (wasHere && message.From != self.Id) _events.MemberLost(message.From, known.State.Name, hasLeft: true);
        Record(message.From, last);
    }

    internal bool HasRunning(string name, long startedAfterMs)
    {
        lock (_gate)
        {
            return _known.Values
                .Any(node => node.IsHere && node.StartedAtMs > startedAfterMs && node.State.Name == name);
        }
    }

    /// <summary>Stops showing a node that went silent, because it is not expected back.</summary>
    internal void Dismiss(string id)
    {
        lock (_gate)
            if (_known.TryGetValue(id, out var known) && known is { IsGone: true, HasLeft: false }) Forget(known);
    }

    /// <summary>Marks nodes as gone that have been silent for too long.</summary>
    /// <returns>The time until the next node can expire.</returns>
    public TimeSpan Expire()
    {
        var next = MembershipLimits.GoneAfter;
        List<KnownNode> gone = [];
        lock (_gate)
        {
            // Skip this check if this node was itself suspended or starved: the others' reports may still be queued.
            var wasAway = time.GetElapsedTime(_expiredAt) >= MembershipLimits.GoneAfter;
            _expiredAt = time.GetTimestamp();
            if (wasAway) return MembershipLimits.PublishEvery;
            NoteIsolation();
            foreach (var known in _known.Values)
            {
                if (known.Id == self.Id || known.IsLinked) continue;
                var silent = time.GetElapsedTime(known.SeenAt);
                var isHidden = IsDeaf || Inventory?.IsUnreachable(known.LostWriter) == true;
                if ((known.IsHere && silent >= MembershipLimits.GoneAfter) || (known.IsUnheard && !isHidden))
                {
                    // Mark it as gone even if its condition is unknown, so that another writer can take its shards.
                    known.IsGone = true;
                    known.IsUnheard = isHidden;
                    if (!known.IsUnheard) gone.Add(known);
                }
                else if (known.IsHere && MembershipLimits.GoneAfter - silent < next)
                    next = MembershipLimits.GoneAfter - silent;
                else if (!known.IsHere && !known.IsBehindLostWriter && silent >= MembershipLimits.ShownAfter)
                    Forget(known);
            }

            Recount();
        }

        foreach (var known in gone)
        {
            _events.MemberLost(known.Id, known.State.Name, hasLeft: false);
            Record(known.Id);
        }

        return next;
    }

    internal static ulong Mix(ulong hash)
    {
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
        return hash ^ (hash >> 33);
    }

    private static bool Serves(NodeState state, string destination, string endpoint, string tenant)
    {
        foreach (var lane in state.Lanes)
        {
            if (lane.BacklogFragments + lane.InFlightFragments > 0 && lane.Destination == destination
                && lane.Endpoint == endpoint && lane.Tenant == tenant) return true;
        }

        return false;
    }

    /// <summary>Whether a node can own shards. Its shard count must match this node's, unless either is 0.</summary>
    private bool TakesShards(KnownNode known) => known.IsHere && !known.State.IsDraining
        && known.IsWriter
        && (known.State.ShardCount == _shardCount || known.State.ShardCount == 0 || _shardCount == 0);

    /// <summary>Whether this node cannot receive reports because of broker trouble, or has only just
    /// recovered.</summary>
    private bool IsDeaf => _deafAt != 0 && time.GetElapsedTime(_deafAt) < MembershipLimits.HeardAgainWithin;

    private void Record(string id, Goodbye? last = null)
    {
        if (Inventory is { } inventory && Find(id) is { } node) inventory.Record(node, last);
    }

    /// <summary>Detects that this writer has lost its links to all other nodes, including another writer, at about the
    /// same time. This writer is then probably cut off, and its hosts use the other writer. So their condition becomes
    /// unknown instead of gone.</summary>
    private void NoteIsolation()
    {
        if (Inventory is null || _known.Values.Any(known => known.IsLinked && known.Id != self.Id)) return;
        var lost = _known.Values.Where(known => known is { IsLinked: false, HasLeft: false }
            && time.GetElapsedTime(known.SeenAt) < MembershipLimits.LostTogetherWithin).ToList();
        if (lost.Find(known => known.IsWriter && Inventory.IsUnreachable(known.Id)) is not { } writer) return;
        foreach (var host in lost.Where(known => !known.IsWriter && known.LostWriter.Length == 0))
        {
            host.LostWriter = writer.Id;
            host.IsUnheard = host.IsGone;
        }
    }

    private void NoteSelf(NodeState state)
    {
        _shardCount = state.ShardCount;
        if (state.Broker is { TroubledSinceMs: not 0 }) _deafAt = time.GetTimestamp();
    }

    /// <summary>Makes room for a state by forgetting the nodes that departed first. Call it under the lock.</summary>
    private bool HasRoom(KnownNode? known, int bytes)
    {
        if (bytes > MembershipLimits.StateBytesMax)
        {
            _events.NodeMessageSkipped("too_large", $"a state of {bytes} bytes");
            return false;
        }

        var (countMax, bytesMax) = AreLinked
            ? (MembershipLimits.LinkedMembersMax, MembershipLimits.LinkedStatesBytesMax)
            : (MembershipLimits.MembersMax, MembershipLimits.StatesBytesMax);
        while (known is null && _known.Count >= countMax || _stateBytes + bytes - (known?.Bytes ?? 0) > bytesMax)
        {
            var gone = _known.Values.Where(one => !one.IsHere && one != known).MinBy(one => one.SeenAt);
            if (gone is null)
            {
                _events.NodeMessageSkipped("too_many_members", $"{_known.Count} nodes are known");
                return false;
            }

            Forget(gone);
        }

        return true;
    }

    private void Forget(KnownNode known)
    {
        _known.Remove(known.Id);
        _stateBytes -= known.Bytes;
    }

    /// <summary>Updates the list of writers and the gauges after a node has changed, unless that node is another host
    /// that reports over a link. Thousands of such hosts can change at once, and they own no shards, so the next
    /// <see cref="Expire"/> counts them.</summary>
    private void RecountFor(KnownNode changed)
    {
        if (!AreLinked || changed.IsWriter || changed.Id == self.Id) Recount();
    }

    private void Recount()
    {
        var writers = _known.Values.Where(TakesShards).OrderBy(known => known.Id, StringComparer.Ordinal).ToArray();
        _events.MembersCounted(_known.Values.Count(known => known.IsHere), writers.Length);
        string[] defined = [.. writers.SelectMany(known => known.Defined.Select(id => $" {id}").Prepend(known.Id))];
        if (defined.SequenceEqual(_defined)) return;
        _defined = defined;
        Volatile.Write(ref _writersOf, writers
            .SelectMany(known => known.Defined.Select(destination => (known.Id, Destination: destination)))
            .ToLookup(one => one.Destination, one => one.Id, StringComparer.Ordinal));
        Volatile.Write(ref _writers, [.. writers.Select(known => known.Id)]);
        _writersChanged.Set();
    }

    private Member Describe(KnownNode known)
    {
        var age = time.GetElapsedTime(known.SeenAt);
        var silent = known.Id == self.Id || known.IsLinked ? TimeSpan.Zero : age;
        var condition = known.HasLeft ? MemberCondition.Left
            : known.IsUnheard ? MemberCondition.Unknown
            : known.IsGone || (silent >= MembershipLimits.GoneAfter && known.LostWriter is "") ? MemberCondition.Gone
            : silent >= MembershipLimits.LateAfter ? MemberCondition.Late : MemberCondition.Alive;
        return new Member(
            known.Id, DateTimeOffset.FromUnixTimeMilliseconds(known.StartedAtMs), condition, known.LastSeen,
            known.State)
        {
            Age = known.IsLinked ? age : TimeSpan.Zero,
            LostWriter = known.IsUnheard ? known.LostWriter : "",
            LastGoodbye = known.LastGoodbye,
        };
    }
}
