using System.Net.Sockets;
using Akka.Actor;
using Weir.Node.Features;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Keeps a writer in the cluster of writers: it queries the other writers, and executes the steps of
/// <see cref="ClusterJoin"/>, which include replacing the cluster's actor system.</summary>
/// <param name="remembered">Lists the writer addresses that are known, including former ones.</param>
/// <seealso href="docs/decisions/0060-fleet.md"/>
internal sealed class WriterCluster(
    ClusterSettings settings, ShardedSlots slots, Decisions decisions, JournalHealth journal, WriterCalls calls,
    Func<IEnumerable<string>> remembered, NodeEvents events, TimeProvider time)
{
    private static readonly TimeSpan FlushWithin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(10);

    private readonly Signal _changed = new();
    private readonly ClusterJoin _join = new();
    private readonly SplitWatch _watch = new(settings.Address.ActorPort, time);
    private readonly ulong _incarnation = (ulong)Random.Shared.NextInt64() | 1;
    private volatile IReadOnlyList<WriterMember> _members = [];
    private volatile string _actorAddress = "";
    private volatile IActorRef? _journal;
    private volatile ActorSystem? _system;
    private volatile bool _hasHandedOver;
    private Introductions? _introductions;
    private AddressFamily _nameFamily = settings.NameFamily;

    /// <summary>A new actor system is about to join the cluster.</summary>
    public event Action<ActorSystem>? Starting;

    /// <summary>Raised when the list of members changes.</summary>
    public event Action<IReadOnlyList<WriterMember>>? MembersChanged;

    /// <summary>Raised with the id of a member that the cluster has downed.</summary>
    public event Action<string>? Lost;

    public IReadOnlyList<WriterMember> Members => _members;

    public Introductions Introductions => LazyInitializer.EnsureInitialized(
        ref _introductions, () => new Introductions(settings, calls, () => Self, NoteIntroduction, time));

    public Introduction Self => new()
    {
        Protocol = OfferLimits.Protocol, Id = settings.Id, Address = settings.Address.Advertised,
        ActorAddress = _actorAddress, Members = { _members.Select(member => member.Id) }, Incarnation = _incarnation,
        Unreachable = { ReadMembership().Members.Where(member => !member.IsReachable).Select(member => member.Id) },
        Key = new() { Stage = settings.Keys.Authority.Stage, Fingerprint = settings.Keys.Authority.Trust.Fingerprint },
    };

    /// <inheritdoc cref="SplitWatch.FindFault"/>
    public Fault? Trouble => _watch.FindFault();

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>The Akka cluster's current state; it has no members between two actor systems.</summary>
    public WriterMembership ReadMembership() => _actorAddress.Length > 0 && _system is { } system
        ? MemberWatcher.Describe(Akka.Cluster.Cluster.Get(system).State) : new WriterMembership("", []);

    /// <returns>False if the current decisions are not stored within a few seconds.</returns>
    public async Task<bool> FlushAsync()
    {
        try
        {
            return _journal is { } actor && await actor.Ask(new DecisionJournal.Flush(), FlushWithin) is not null;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    /// <summary>Runs the writer's cluster membership, and leaves the cluster when it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        // The names of the other writers probably resolve like this writer's own name.
        await FollowNamesAsync([settings.Address.Advertised], cancel);
        while (true)
        {
            var superseded = settings.Keys.Superseded;
            await using var waking = superseded.Register(_changed.Set);
            var current = settings with { NameFamily = _nameFamily };
            var system = await Task.Run(() => current.CreateSystem(events.Log, time), cancel);
            var gate = new ShutdownGate(system);
            try
            {
                Start(system);
                await FollowAsync(system, superseded, cancel);
            }
            finally
            {
                await EndAsync(system, gate);
            }
        }
    }

    private void Start(ActorSystem system)
    {
        _system = system;
        _hasHandedOver = false;
        _journal = system.ActorOf(
            DecisionJournal.CreateSupervisedProps(settings.Database, decisions, journal), "journal");
        system.ActorOf(Props.Create(() => new DecisionGossip(decisions)), "gossip");
        Starting?.Invoke(system);
        var region = slots.Start(system);
        Action<IReadOnlyList<WriterMember>> changed = members =>
        {
            // Ignore late events from an actor system that has been replaced.
            if (_system == system) NoteMembers(members, region);
        };
        Action<string> lost = id => Lost?.Invoke(id);
        system.ActorOf(Props.Create(() => new MemberWatcher(changed, lost, events.Log)), "members");
        Action handedOver = () =>
        {
            if (_system == system) _hasHandedOver = true;
            _changed.Set();
        };
        system.ActorOf(Props.Create(() => new SingletonWatcher(handedOver)), "singletons");
        system.RegisterOnTermination(_changed.Set);
        _actorAddress = Akka.Cluster.Cluster.Get(system).SelfAddress.ToString();
    }

    /// <summary>Follows the cluster, and returns when the writer needs a new actor system.</summary>
    private async Task FollowAsync(ActorSystem system, CancellationToken superseded, CancellationToken cancel)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        var lastMembers = _members;
        _join.OnStarted(Now);
        while (true)
        {
            if (_members is { Count: > 0 } members) lastMembers = members;
            var facts = await GatherFactsAsync(cluster, superseded, cancel);
            switch (_join.Next(facts, Now))
            {
                case JoinStep.Join join:
                    _watch.NoteJoin(join.Seeds);
                    cluster.JoinSeedNodes(join.Seeds.Select(Address.Parse));
                    break;
                case JoinStep.Found:
                    cluster.Join(cluster.SelfAddress);
                    break;
                case JoinStep.Wait wait:
                    await _changed.WaitAsync(wait.Duration, time, cancel);
                    break;
                case JoinStep.Restart { Reason: RestartReason.NewKey or RestartReason.OtherFamily }:
                    return; // routine, and the other writers are still reachable
                case JoinStep.Restart restart:
                    // Report the former members as lost, so that the links to them are closed. Akka does not report
                    // them after a downing, and keep-alive pings would need 40 s to detect the dead links.
                    foreach (var member in lastMembers.Except(_members)) Lost?.Invoke(member.Id);
                    events.Log.Write(LogSeverity.Warn, "cluster", Describe(restart.Reason));
                    return;
            }
        }
    }

    private async Task<JoinFacts> GatherFactsAsync(
        Akka.Cluster.Cluster cluster, CancellationToken superseded, CancellationToken cancel)
    {
        // With a new key, no answer could change the next step, and connections with the old key must end soon.
        var asked = superseded.IsCancellationRequested ? [] : ListAddressesToAsk();
        var replies = await Task.WhenAll(asked.Select(address => Introductions.IntroduceAsync(address, cancel)));
        var answers = replies.OfType<Introduction>().ToList();
        var peers = _members.Select(member => member.Address).Union(answers.Select(answer => answer.Address));
        var needsOtherFamily = await FollowNamesAsync(peers.Except([settings.Address.Advertised]), cancel);
        var self = Self;
        return new JoinFacts(self, ReadStatus(cluster, self), answers, asked.Count)
        {
            HasNewKey = superseded.IsCancellationRequested, NeedsOtherFamily = needsOtherFamily,
            HasHandedOver = _hasHandedOver,
        };
    }

    /// <summary>Lists the addresses to query: known writers that are not members, and members whose membership is not
    /// confirmed yet. Akka monitors the rest.</summary>
    private List<string> ListAddressesToAsk() =>
    [
        .. remembered().Except(_members.Select(member => member.Address)).Union(_watch.ListUnsettled())
            .Except([settings.Address.Advertised]),
    ];

    private static SystemStatus ReadStatus(Akka.Cluster.Cluster cluster, Introduction self)
    {
        if (cluster.IsTerminated) return SystemStatus.Ended;
        if (self.Members.Count == 0) return SystemStatus.Outside;
        return cluster.SelfMember.Status == Akka.Cluster.MemberStatus.Up ? SystemStatus.Up : SystemStatus.Admitted;
    }

    private static string Describe(RestartReason reason) => reason switch
    {
        RestartReason.JoinTimedOut =>
            "this writer could not join the other writers: trying again, and still serving hosts",
        RestartReason.HandedOver =>
            "a writer that was cut off has claimed this writer's duties: rejoining, and still serving hosts",
        _ => "this writer was cut off from other writers: rejoining, and still serving hosts",
    };

    /// <returns>Whether these writers need another address family than the one in use.</returns>
    private async Task<bool> FollowNamesAsync(IEnumerable<string> addresses, CancellationToken cancel)
    {
        var before = _nameFamily;
        _nameFamily = await NameFamilies.FindRequiredAsync(addresses, time, cancel) ?? before;
        return _nameFamily != before;
    }

    /// <summary>Wakes the join loop if the introduction is news, or if a caller reports a cluster to which this writer
    /// has to move. The loop itself reads the answers to its own calls.</summary>
    private void NoteIntroduction(Introduction other, bool isCaller)
    {
        var self = Self;
        var isNews = _watch.NoteIntroduction(self, other);
        var mustMove = isCaller && self.Members.Count > 0 && ClusterChoice.Outranks(other, self);
        if (isNews || mustMove) _changed.Set();
    }

    private void NoteMembers(IReadOnlyList<WriterMember> members, IActorRef? region)
    {
        if (members.SequenceEqual(_members)) return;
        _members = members;
        _watch.NoteMembers(members.Count);
        slots.Use(members.Count > 0 ? region : null);
        MembersChanged?.Invoke(members);
        _changed.Set();
    }

    private async Task EndAsync(ActorSystem system, ShutdownGate gate)
    {
        _actorAddress = "";
        slots.Use(null);
        // Leave gracefully only if there is another writer to hand over to.
        if (_members.Count > 1)
            await gate.LeaveAsync().WaitAsync(LeaveWithin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        else if (journal.Tried.IsCompleted && journal.Trouble is null && !system.WhenTerminated.IsCompleted)
            await FlushAsync();

        ((ExtendedActorSystem)system).Abort();
        await system.WhenTerminated.WaitAsync(LeaveWithin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        NoteMembers([], null);
    }
}
