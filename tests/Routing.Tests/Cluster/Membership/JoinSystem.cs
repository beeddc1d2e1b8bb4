using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>A model of one actor system of Akka.Cluster: joins whose welcome can be lost, gossip, heartbeats that are
/// answered for any cluster, a keep-majority resolver, and the quarantine of removed members.</summary>
internal sealed class JoinSystem(JoinWriter writer, JoinNetwork network)
{
    private const double TickSeconds = 2;

    private static readonly TimeSpan UnreachableAfter = TimeSpan.FromSeconds(8);

    /// <summary>Failure detection and <c>stable-after</c>.</summary>
    private static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(15);

    private readonly List<JoinSystem> _members = []; // the oldest first
    private readonly HashSet<JoinSystem> _removed = [];
    private readonly Dictionary<JoinSystem, TimeSpan> _heardAt = [];
    private IReadOnlyList<JoinWriter> _seeds = [];
    private TimeSpan _admittedAt = TimeSpan.MaxValue;

    public JoinWriter Writer => writer;

    public SystemStatus Status { get; private set; }

    public IReadOnlyList<JoinSystem> Members => _members;

    public IEnumerable<JoinSystem> Unreachable =>
        _members.Where(member => member != this && network.Now - _heardAt[member] >= UnreachableAfter);

    public void Join(IReadOnlyList<JoinWriter> seeds) => _seeds = seeds;

    public void Found()
    {
        _admittedAt = network.Now;
        Merge([this], []);
    }

    public void End()
    {
        Status = SystemStatus.Ended;
        _members.Clear();
        writer.NoteMembers();
    }

    public void Tick()
    {
        if (Status == SystemStatus.Ended) return;
        network.After(TickSeconds, () => writer.Run(Tick));
        if (Status == SystemStatus.Outside)
        {
            foreach (var seed in _seeds) Send(seed, other => other.OnInitJoin(this));
            return;
        }

        JoinSystem[] members = [.. _members];
        JoinSystem[] removed = [.. _removed];
        foreach (var member in members.Where(member => member != this))
            Send(member, () => member.OnHeartbeat(this, members, removed));
        Resolve();
    }

    private void Resolve()
    {
        var silent = _members.FindAll(member => member != this && network.Now - _heardAt[member] >= DownAfter);
        if (silent.Count == 0)
        {
            var isConverged = _members.TrueForAll(
                member => member == this || network.Now - _heardAt[member] <= TimeSpan.FromSeconds(2 * TickSeconds));
            if (isConverged) Status = SystemStatus.Up;
            return;
        }

        var lowest = _members.MinBy(member => member.Writer.Id, StringComparer.Ordinal)!;
        var isMinority = 2 * silent.Count > _members.Count
            || (2 * silent.Count == _members.Count && silent.Contains(lowest));
        if (isMinority) End();
        else Merge([], silent);
    }

    private void OnInitJoin(JoinSystem joiner)
    {
        if (Status == SystemStatus.Outside) return;
        Send(joiner, () =>
        {
            if (joiner.Status == SystemStatus.Outside) joiner.Send(this, () => OnJoin(joiner));
        });
    }

    private void OnJoin(JoinSystem joiner)
    {
        // The join of a new incarnation only removes the former one.
        var former = _members.FindAll(member => member.Writer == joiner.Writer && member != joiner);
        if (former.Count > 0)
        {
            Merge([], former);
            return;
        }

        if (joiner._admittedAt == TimeSpan.MaxValue) joiner._admittedAt = network.Now;
        Merge([joiner], []);
        JoinSystem[] welcome = [.. _members];
        Send(joiner, () =>
        {
            if (joiner.Status == SystemStatus.Outside) joiner.Merge(welcome, []);
        });
    }

    private void OnHeartbeat(JoinSystem sender, JoinSystem[] members, JoinSystem[] removed)
    {
        Send(sender, () => sender._heardAt[this] = network.Now);
        if (_members.Contains(sender)) Merge(members, removed);
    }

    private void Merge(IReadOnlyList<JoinSystem> members, IReadOnlyList<JoinSystem> removed)
    {
        _removed.UnionWith(removed);
        if (_removed.Contains(this))
        {
            End();
            return;
        }

        var merged = _members.Union(members).Except(_removed).OrderBy(member => member._admittedAt)
            .ThenBy(member => member.Writer.Id, StringComparer.Ordinal).ToList();
        if (merged.SequenceEqual(_members)) return;
        foreach (var member in merged.Except(_members)) _heardAt[member] = network.Now;
        _members.Clear();
        _members.AddRange(merged);
        if (Status == SystemStatus.Outside) Status = SystemStatus.Admitted;
        writer.NoteMembers();
    }

    private void Send(JoinSystem to, Action arrive) => Send(to.Writer, current =>
    {
        if (current == to) arrive();
    });

    private void Send(JoinWriter to, Action<JoinSystem> arrive) => network.Send(writer, to, JoinPort.Actor, () =>
    {
        var current = to.System;
        if (current.Status != SystemStatus.Ended && !current._removed.Contains(this)) arrive(current);
    });
}
