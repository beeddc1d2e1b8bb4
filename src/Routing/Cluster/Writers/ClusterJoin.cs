using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The Akka cluster status of the writer's current actor system.</summary>
internal enum SystemStatus
{
    /// <summary>In no cluster.</summary>
    Outside,

    /// <summary>Counted as a member, but not yet by all members: Akka's Joining or WeaklyUp.</summary>
    Admitted,
    Up,
    Ended,
}

/// <summary>Everything that a writer knows after it has asked the other writers once.</summary>
/// <param name="Answers">The introductions of the writers that have answered. Through a load balancer, this writer's
/// own can be among them.</param>
/// <param name="Asked">The number of addresses that were asked.</param>
internal sealed record JoinFacts(
    Introduction Self, SystemStatus Status, IReadOnlyList<Introduction> Answers, int Asked)
{
    /// <summary>The cluster key has changed since the actor system started.</summary>
    public bool HasNewKey { get; init; }

    /// <summary>The writers' names resolve only in the address family (IPv4 or IPv6) that the actor system does not
    /// use.</summary>
    public bool NeedsOtherFamily { get; init; }

    /// <summary>The actor system has handed over a cluster singleton, and cannot run it again.</summary>
    public bool HasHandedOver { get; init; }
}

internal enum JoinState
{
    /// <summary>The actor system is new, and has tried no cluster.</summary>
    Searching,

    /// <summary>The actor system has asked to join a cluster or has founded one, and is not yet up.</summary>
    Joining,
    Member,

    /// <summary>The writer is a member, but another writer reports a better cluster. Akka gets time to resolve
    /// that.</summary>
    Disputed,
}

/// <summary>Decides how a writer gets into the one cluster of writers, and stays there. No I/O; one caller.</summary>
/// <remarks>An actor system tries to join only one cluster, and is replaced before the writer tries another. The reason
/// is that an actor system answers the heartbeats of every cluster that has ever admitted it. If a cluster's welcome
/// message was lost, that cluster would keep the writer as a member for ever, even after the writer had founded its
/// own. Every state except <see cref="JoinState.Member"/> has a time limit.</remarks>
/// <seealso href="docs/decisions/0060-fleet.md"/>
internal sealed class ClusterJoin
{
    /// <summary>The longest pause between two rounds of querying the other writers.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    /// <summary>How long a writer waits for a writer with a lower id to found the cluster.</summary>
    public static readonly TimeSpan FoundWithin = TimeSpan.FromSeconds(10);

    /// <summary>How long a dispute may last. Akka needs about 17 s to detect and remove a member that has
    /// gone.</summary>
    public static readonly TimeSpan DisputeWithin = TimeSpan.FromSeconds(20);

    /// <summary>How long one actor system tries to join before it is replaced. The limit is needed because a cluster
    /// quarantines an actor system that it has removed, and never admits it again. Later attempts get more time, for
    /// slow machines, but a second attempt still leaves time to recover within 90 s.</summary>
    public static readonly Backoff JoinWithin = new(TimeSpan.FromSeconds(25), TimeSpan.FromSeconds(40));

    private static readonly Backoff MemberPause = new(TimeSpan.FromMilliseconds(250), PauseMax);
    private static readonly Backoff OutsidePause = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(2));

    private TimeSpan _enteredAt;
    private Introduction? _target; // a member of the cluster that this actor system has asked to join
    private List<string> _seeds = []; // all seed addresses that this actor system has tried
    private int _timeouts; // consecutive join timeouts
    private string[] _members = [];
    private int _waits; // pauses since the state or the members last changed

    public JoinState State { get; private set; }

    /// <summary>A new actor system has started.</summary>
    public void OnStarted(TimeSpan now)
    {
        _target = null;
        Enter(JoinState.Searching, now);
    }

    /// <param name="now">The time on a monotonic clock.</param>
    public JoinStep Next(JoinFacts facts, TimeSpan now)
    {
        // Akka checks a certificate only when a connection opens, and has no other way to close the connections that
        // were opened with the old key.
        if (facts.HasNewKey) return new JoinStep.Restart(RestartReason.NewKey);
        if (facts.NeedsOtherFamily) return new JoinStep.Restart(RestartReason.OtherFamily);
        if (facts.Status == SystemStatus.Ended) return new JoinStep.Restart(RestartReason.Downed);
        if (facts.HasHandedOver) return new JoinStep.Restart(RestartReason.HandedOver);
        if (!_members.SequenceEqual(facts.Self.Members))
        {
            _members = [.. facts.Self.Members];
            _waits = 0;
        }

        if (State == JoinState.Joining && facts.Status == SystemStatus.Up)
        {
            _timeouts = 0;
            Enter(JoinState.Member, now);
        }

        var others = facts.Answers.Where(other => other.Id != facts.Self.Id).ToList();
        return State switch
        {
            JoinState.Searching => Search(facts.Self, others, now),
            JoinState.Joining => AwaitJoin(facts, others, now),
            _ => Stay(facts, others, now),
        };
    }

    private JoinStep Search(Introduction self, List<Introduction> others, TimeSpan now)
    {
        if (ClusterChoice.FindBest(others) is { } best)
        {
            _target = best;
            Enter(JoinState.Joining, now);
            _seeds = ListSeeds(self, best, others);
            return new JoinStep.Join(_seeds);
        }

        // Of the writers that start together, the one with the lowest id founds the cluster.
        var isFirst = others.TrueForAll(other => string.CompareOrdinal(self.Id, other.Id) < 0);
        if (!isFirst && now - _enteredAt < FoundWithin) return Pause(OutsidePause);
        Enter(JoinState.Joining, now);
        return new JoinStep.Found();
    }

    private JoinStep AwaitJoin(JoinFacts facts, List<Introduction> others, TimeSpan now)
    {
        if (now - _enteredAt >= JoinWithin.Delay(_timeouts + 1))
        {
            _timeouts++;
            return new JoinStep.Restart(RestartReason.JoinTimedOut);
        }

        if (facts.Status != SystemStatus.Outside || _target is null) return Pause(OutsidePause);
        var heir = ClusterChoice.FindBest(others.Where(other => ClusterChoice.Overlap(other, _target)));
        if (heir is null)
        {
            // Restart only if an answer shows that the target cluster is gone. If it is silent, Akka may still reach
            // it.
            var isObsolete = others.Exists(other => ClusterChoice.IsMember(other) || other.Id == _target.Id);
            return isObsolete ? new JoinStep.Restart(RestartReason.OtherCluster) : Pause(OutsidePause);
        }

        // Join again if there are new seeds: they may be the only members with an open actor port.
        var seeds = ListSeeds(facts.Self, heir, others);
        if (seeds.TrueForAll(_seeds.Contains)) return Pause(OutsidePause);
        _seeds = [.. _seeds.Union(seeds)];
        return new JoinStep.Join(seeds);
    }

    /// <summary>Lists all answering members of the cluster as seeds. Any member can admit a writer, so one closed port
    /// does not keep it out.</summary>
    private static List<string> ListSeeds(Introduction self, Introduction member, List<Introduction> others) =>
    [
        .. others.Where(ClusterChoice.IsMember)
            .Where(other => other.Id == member.Id || ClusterChoice.AreTogether(other, member))
            .Select(other => other.ActorAddress).Except([self.ActorAddress]),
    ];

    private JoinStep Stay(JoinFacts facts, List<Introduction> others, TimeSpan now)
    {
        if (facts.Status == SystemStatus.Outside) return new JoinStep.Restart(RestartReason.Downed);
        var better = others.FindAll(other => ClusterChoice.Outranks(other, facts.Self));
        if (better.Count == 0)
        {
            if (State == JoinState.Disputed) Enter(JoinState.Member, now);
            return facts.Asked > 0 ? Pause(MemberPause) : new JoinStep.Wait(Timeout.InfiniteTimeSpan);
        }

        if (State == JoinState.Member) Enter(JoinState.Disputed, now);
        var isSeparate = better.Exists(other => !ClusterChoice.Overlap(other, facts.Self));
        if (isSeparate || now - _enteredAt >= DisputeWithin) return new JoinStep.Restart(RestartReason.OtherCluster);
        return Pause(OutsidePause);
    }

    private JoinStep.Wait Pause(Backoff backoff) => new(backoff.Delay(++_waits));

    private void Enter(JoinState state, TimeSpan now)
    {
        State = state;
        _enteredAt = now;
        _waits = 0;
    }
}
