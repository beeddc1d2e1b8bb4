using System.Net.Sockets;
using Akka.Actor;
using Grpc.Core;
using Weir.Node.Cluster.Hosts;
using Weir.Node.Features;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Cluster.Writers;

/// <summary>Keeps a writer in the cluster of writers. It joins those that it remembers, or founds a cluster when none
/// answers. When it is downed, cannot join, meets a larger cluster, gets a new key or needs another address family, it
/// begins again with a new actor system.</summary>
/// <param name="remembered">Addresses at which writers have been.</param>
/// <seealso href="docs/decisions/0060-fleet.md"/>
internal sealed class WriterCluster(
    ClusterSettings settings, ShardedSlots slots, Decisions decisions, JournalHealth journal, WriterCalls calls,
    Func<IEnumerable<string>> remembered, NodeEvents events, TimeProvider time)
{
    private static readonly Backoff LookPause = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(10);

    /// <summary>A writer that has not joined after so long is shown.</summary>
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(30);

    /// <summary>How long one actor system tries to join. If the welcome of a cluster is lost, that cluster removes the
    /// new member and quarantines its actor system, which can then never join.</summary>
    private static readonly Backoff JoinPatience = new(JoinWithin, TimeSpan.FromMinutes(5));

    private readonly Signal _changed = new();
    private readonly ulong _incarnation = (ulong)Random.Shared.NextInt64() | 1;
    private volatile IReadOnlyList<WriterMember> _members = [];
    private volatile string _actorAddress = "";
    private volatile IActorRef? _journal;
    private volatile ActorSystem? _system;
    private volatile Outside? _outside = new(time.GetUtcNow(), "");
    private AddressFamily _nameFamily = settings.NameFamily;
    private int _failedJoins; // in a row

    /// <summary>A new actor system is about to join the cluster.</summary>
    public event Action<ActorSystem>? Starting;

    /// <summary>The members are others now.</summary>
    public event Action<IReadOnlyList<WriterMember>>? MembersChanged;

    /// <summary>A writer has been heard of, a member or not.</summary>
    public event Action<WriterMember>? Met;

    /// <summary>The cluster has given up a member: its id.</summary>
    public event Action<string>? Lost;

    public IReadOnlyList<WriterMember> Members => _members;

    public CopyWatch Copies { get; } = new(time);

    public Introduction Self => new()
    {
        Protocol = OfferLimits.Protocol, Id = settings.Id, Address = settings.Address.Advertised,
        ActorAddress = _actorAddress, Members = { _members.Select(member => member.Id) }, Incarnation = _incarnation,
        Key = new() { Stage = settings.Keys.Authority.Stage, Fingerprint = settings.Keys.Authority.Trust.Fingerprint },
    };

    /// <summary>Null while it is a member of a cluster.</summary>
    public Fault? Trouble =>
        _outside is { } outside && time.GetUtcNow() - outside.Since >= JoinWithin
            ? FleetFaults.WriterIsolated.Create(outside.Target).With("port", settings.Address.ActorPort)
                with { Since = outside.Since }
            : null;

    /// <summary>The Akka cluster's current state; it has no members between two actor systems.</summary>
    public WriterMembership ReadMembership() => _actorAddress.Length > 0 && _system is { } system
        ? MemberWatcher.Describe(Akka.Cluster.Cluster.Get(system).State) : new WriterMembership("", []);

    /// <summary>Another writer has introduced itself.</summary>
    public void Meet(Introduction other)
    {
        Copies.Compare(Self, other);
        if (other.Id == settings.Id) return;
        Note(other);
        if (_members.Count > 0 && ClusterChoice.Choose(Self, [other]) is not null) _changed.Set();
    }

    /// <summary>Of the two writers, the one with the older cluster key then fetches the newer one.</summary>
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

    /// <returns>False when the decisions that are in force are not stored within some seconds.</returns>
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

    /// <summary>Fetches the decisions of writers of an older release, which only offer distributed data.</summary>
    public async Task<bool> TryReadDecisionsAsync(CancellationToken cancel) =>
        _members.Count > 1 && await DecisionGossip.TryReadAllAsync(_system!, decisions, cancel);

    /// <summary>Leaves the cluster when it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        // The names of the other writers probably resolve like this writer's own name.
        await FollowNamesAsync([settings.Address.Advertised], cancel);
        while (true)
        {
            // Akka checks a certificate only when a connection opens, and cannot replace its own.
            var superseded = settings.Keys.Superseded;
            await using var waking = superseded.Register(_changed.Set);
            var current = settings with { NameFamily = _nameFamily };
            var system = await Task.Run(() => current.CreateSystem(events.Log, time), cancel);
            try
            {
                Start(system);
                await FollowAsync(system, superseded, cancel);
            }
            finally
            {
                await EndAsync(system);
            }
        }
    }

    private void Start(ActorSystem system)
    {
        _system = system;
        _journal = system.ActorOf(
            DecisionJournal.CreateSupervisedProps(settings.Database.Id, decisions, journal), "journal");
        system.ActorOf(Props.Create(() => new DecisionGossip(decisions)), "gossip");
        Starting?.Invoke(system);
        var region = slots.Start(system);
        Action<IReadOnlyList<WriterMember>> changed = members => NoteMembers(members, region);
        Action<string> lost = id => Lost?.Invoke(id);
        system.ActorOf(Props.Create(() => new MemberWatcher(changed, lost, events.Log)), "members");
        system.RegisterOnTermination(_changed.Set);
        _actorAddress = Akka.Cluster.Cluster.Get(system).SelfAddress.ToString();
    }

    /// <summary>Returns when the writer has to begin again.</summary>
    private async Task FollowAsync(ActorSystem system, CancellationToken superseded, CancellationToken cancel)
    {
        var (cluster, wasMember) = (Akka.Cluster.Cluster.Get(system), false);
        var (lastMembers, began) = (_members, time.GetTimestamp());
        for (var looks = 1; !cluster.IsTerminated && !(wasMember && _members.Count == 0); looks++)
        {
            if (_members is { Count: > 0 } members) lastMembers = members;
            string[] strangers =
                [.. remembered().Except(_members.Select(one => one.Address).Append(settings.Address.Advertised))];
            var others = (await Task.WhenAll(strangers.Select(one => IntroduceAsync(one, cancel))))
                .OfType<Introduction>().Where(other => other.ActorAddress.Length > 0).ToList();
            var peers = _members.Select(one => one.Address).Union(others.Select(one => one.Address));
            if (await FollowNamesAsync(peers.Except([settings.Address.Advertised]), cancel)) return;
            var self = Self;
            wasMember |= self.Members.Count > 0;
            if (wasMember) _failedJoins = 0;
            else if (time.GetElapsedTime(began) >= JoinPatience.Delay(_failedJoins + 1))
            {
                _failedJoins++;
                events.Log.Write(LogSeverity.Warn, "cluster",
                    "this writer could not join the other writers: trying again, and still serving hosts");
                return;
            }

            if (ClusterChoice.Choose(self, others) is { } chosen)
            {
                if (wasMember) break;
                if (_outside is { } outside) _outside = outside with { Target = chosen.ActorAddress };
                cluster.Join(Address.Parse(chosen.ActorAddress));
            }

            var pause = strangers.Length == 0 && wasMember ? Timeout.InfiniteTimeSpan
                : LookPause.Delay(wasMember ? looks : Math.Min(looks, 4));
            if (await _changed.WaitAsync(pause, time, cancel)) looks = 0;
            if (superseded.IsCancellationRequested) return;
        }

        // A downed writer is not told whom it has lost, and pings would need 40 s to find the dead links.
        foreach (var member in lastMembers.Except(_members)) Lost?.Invoke(member.Id);
        events.Log.Write(LogSeverity.Warn, "cluster",
            "this writer was cut off from other writers: rejoining, and still serving hosts");
    }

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
        if (other.Key?.Stage > settings.Keys.Authority.Stage) _ = settings.Keys.FetchAsync(other.Address);
    }

    private void NoteMembers(IReadOnlyList<WriterMember> members, IActorRef? region)
    {
        if (members.SequenceEqual(_members)) return;
        _members = members;
        _outside = members.Count > 0 ? null : _outside ?? new Outside(time.GetUtcNow(), "");
        slots.Use(members.Count > 0 ? region : null);
        MembersChanged?.Invoke(members);
        _changed.Set();
    }

    private async Task EndAsync(ActorSystem system)
    {
        _actorAddress = "";
        slots.Use(null);
        // A writer alone has nobody to hand over to.
        if (_members.Count > 1)
        {
            Task leaving = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
            await leaving.WaitAsync(LeaveWithin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (journal.Tried.IsCompleted && journal.Trouble is null && !system.WhenTerminated.IsCompleted)
            await FlushAsync();

        ((ExtendedActorSystem)system).Abort();
        await system.WhenTerminated.WaitAsync(LeaveWithin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        NoteMembers([], null);
    }

    /// <param name="Target">The actor address that it tries to join.</param>
    private sealed record Outside(DateTimeOffset Since, string Target);
}
