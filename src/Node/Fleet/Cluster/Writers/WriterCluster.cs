using System.Net.Sockets;
using Akka.Actor;
using Grpc.Core;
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
/// <see cref="ClusterJoin"/>. It replaces the cluster's actor system when those steps ask for a restart, when the
/// cluster key changes, and when the writers' names need another address family (IPv4 or IPv6).</summary>
/// <param name="remembered">Lists the writer addresses that are known, including former ones.</param>
/// <seealso href="docs/decisions/0060-fleet.md"/>
internal sealed class WriterCluster(
    ClusterSettings settings, ShardedSlots slots, Decisions decisions, JournalHealth journal, WriterCalls calls,
    Func<IEnumerable<string>> remembered, NodeEvents events, TimeProvider time)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(10);

    private readonly Signal _changed = new();
    private readonly ClusterJoin _join = new();
    private readonly SplitWatch _watch = new(settings.Address.ActorPort, time);
    private readonly ulong _incarnation = (ulong)Random.Shared.NextInt64() | 1;
    private volatile IReadOnlyList<WriterMember> _members = [];
    private volatile string _actorAddress = "";
    private volatile IActorRef? _journal;
    private volatile ActorSystem? _system;
    private AddressFamily _nameFamily = settings.NameFamily;

    /// <summary>A new actor system is about to join the cluster.</summary>
    public event Action<ActorSystem>? Starting;

    /// <summary>Raised when the list of members changes.</summary>
    public event Action<IReadOnlyList<WriterMember>>? MembersChanged;

    /// <summary>Raised when a writer introduces itself or answers, whether or not it is a member.</summary>
    public event Action<WriterMember>? Met;

    /// <summary>Raised with the id of a member that the cluster has downed.</summary>
    public event Action<string>? Lost;

    public IReadOnlyList<WriterMember> Members => _members;

    public CopyWatch Copies { get; } = new(time);

    public Introduction Self => new()
    {
        Protocol = OfferLimits.Protocol, Id = settings.Id, Address = settings.Address.Advertised,
        ActorAddress = _actorAddress, Members = { _members.Select(member => member.Id) }, Incarnation = _incarnation,
        Key = new() { Stage = settings.Keys.Authority.Stage, Fingerprint = settings.Keys.Authority.Trust.Fingerprint },
    };

    /// <inheritdoc cref="SplitWatch.FindFault"/>
    public Fault? Trouble => _watch.FindFault();

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>The Akka cluster's current state; it has no members between two actor systems.</summary>
    public WriterMembership ReadMembership() => _actorAddress.Length > 0 && _system is { } system
        ? MemberWatcher.Describe(Akka.Cluster.Cluster.Get(system).State) : new WriterMembership("", []);

    /// <summary>Handles the message in which another writer tells its id and the members of its Akka cluster. If that
    /// is a separate cluster to which this writer has to move, such as a larger one, the join loop is woken.</summary>
    public void Meet(Introduction other)
    {
        var self = Self;
        Copies.Compare(self, other);
        if (other.Id == settings.Id) return;
        Note(other);
        if (self.Members.Count > 0 && ClusterChoice.Outranks(other, self)) _changed.Set();
    }

    /// <summary>Exchanges introductions with another writer. The one with the older cluster key then fetches the newer
    /// key.</summary>
    /// <returns>Null when the other writer does not answer, or refuses this one.</returns>
    public async Task<Introduction?> IntroduceAsync(string address, CancellationToken cancel)
    {
        try
        {
            var other = await new Links.LinksClient(calls.ChannelTo(address).Grpc).IntroduceAsync(
                Copies.AddAlerts(Self), deadline: (time.GetUtcNow() + AnswerWithin).UtcDateTime,
                cancellationToken: cancel);
            Copies.Compare(Self, other);
            if (other.Id != settings.Id) Note(other);
            return other;
        }
        catch (RpcException failure)
        {
            cancel.ThrowIfCancellationRequested();
            if (failure.StatusCode == StatusCode.DeadlineExceeded) calls.NoteTimeout(address);
            if (failure.StatusCode == StatusCode.PermissionDenied) await settings.Keys.FetchAsync(address);
            return null;
        }
    }

    /// <returns>False if the current decisions are not stored within a few seconds.</returns>
    public async Task<bool> FlushAsync()
    {
        try
        {
            return _journal is { } actor && await actor.Ask(new DecisionJournal.Flush(), AnswerWithin) is not null;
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
            // Replace the actor system when the key changes. Akka checks a certificate only when a connection opens,
            // and has no other way to close the connections that were opened with the old key.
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
        system.RegisterOnTermination(_changed.Set);
        _actorAddress = Akka.Cluster.Cluster.Get(system).SelfAddress.ToString();
    }

    /// <summary>Follows the cluster, and returns when the writer needs a new actor system.</summary>
    private async Task FollowAsync(ActorSystem system, CancellationToken superseded, CancellationToken cancel)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        var lastMembers = _members;
        _join.OnStarted(Now);
        while (!superseded.IsCancellationRequested)
        {
            if (_members is { Count: > 0 } members) lastMembers = members;
            var asked = ListAddressesToAsk();
            var replies = await Task.WhenAll(asked.Select(address => IntroduceAsync(address, cancel)));
            var answers = replies.OfType<Introduction>().ToList();
            var peers = _members.Select(member => member.Address).Union(answers.Select(answer => answer.Address));
            if (await FollowNamesAsync(peers.Except([settings.Address.Advertised]), cancel)) return;

            var self = Self;
            switch (_join.Next(new JoinFacts(self, ReadStatus(cluster, self), answers, asked.Count), Now))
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
                case JoinStep.Restart restart:
                    // Report the former members as lost, so that the links to them are closed. Akka does not report
                    // them after a downing, and keep-alive pings would need 40 s to detect the dead links.
                    foreach (var member in lastMembers.Except(_members)) Lost?.Invoke(member.Id);
                    events.Log.Write(LogSeverity.Warn, "cluster", Describe(restart.Reason));
                    return;
            }
        }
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

    private static string Describe(RestartReason reason) => reason == RestartReason.JoinTimedOut
        ? "this writer could not join the other writers: trying again, and still serving hosts"
        : "this writer was cut off from other writers: rejoining, and still serving hosts";

    /// <returns>Whether these writers need another address family than the one in use.</returns>
    private async Task<bool> FollowNamesAsync(IEnumerable<string> addresses, CancellationToken cancel)
    {
        var before = _nameFamily;
        _nameFamily = await NameFamilies.FindRequiredAsync(addresses, time, cancel) ?? before;
        return _nameFamily != before;
    }

    private void Note(Introduction other)
    {
        Met?.Invoke(new WriterMember(other.Id, other.Address));
        if (_watch.NoteIntroduction(Self, other)) _changed.Set();
        if (other.Key?.Stage > settings.Keys.Authority.Stage) _ = settings.Keys.FetchAsync(other.Address);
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
