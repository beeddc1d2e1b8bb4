using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>A writer replaces an actor system that cannot join, and keeps one that works.</summary>
[Trait("Kind", "Slow")]
public sealed class WriterClusterTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-join-").FullName;
    private readonly ManualTime _time = new(TimeProvider.System.GetUtcNow());
    private readonly ConcurrentQueue<DateTimeOffset> _starts = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private Func<bool> _evaluatesAlerts = () => false;
    private volatile int _looks;
    private volatile ActorSystem? _system;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await AdvanceUntilAsync("the writer's end", () => _running.IsCompleted);
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task A_writer_that_cannot_join_begins_again_and_waits_longer_each_time()
    {
        var cluster = Start(stuckSystems: 2);

        await AdvanceUntilAsync("the problem", () => cluster.Trouble?.Code == "fleet.writer_isolated");
        await AdvanceUntilAsync("the third actor system", () => _starts.Count >= 3);
        await Signals.PollAsync("the writer has joined", () => cluster.Members.Count == 1 && cluster.Trouble is null);

        var starts = _starts.ToArray();
        Assert.True(starts[1] - starts[0] >= ClusterJoin.JoinWithin.Min);
        Assert.True(starts[2] - starts[1] >= ClusterJoin.JoinWithin.Max);
    }

    [Fact]
    public async Task A_member_keeps_its_actor_system()
    {
        var cluster = Start(stuckSystems: 0);
        await UpAsync(cluster);

        _time.Advance(TimeSpan.FromMinutes(10));
        await LookTwiceAsync(cluster);

        Assert.Single(_starts);
    }

    [Fact]
    public async Task A_failed_handshake_does_not_end_the_actor_system()
    {
        var cluster = Start(stuckSystems: 0);
        await UpAsync(cluster);
        using var forwarder = new TcpListener(IPAddress.Loopback, 0);
        forwarder.Start();

        _system!.ActorSelection($"akka.ssl.tcp://writers@{forwarder.LocalEndpoint}/user").Tell(new Identify(1));
        (await forwarder.AcceptSocketAsync().WaitAsync(Signals.Patience)).Dispose();
        var shutdown = CoordinatedShutdown.Get(_system);
        await Signals.PollAsync("Akka has begun its shutdown", () => shutdown.ShutdownReason is not null);
        var until = _time.GetUtcNow().AddMinutes(2);
        await AdvanceUntilAsync("the timeouts of all its phases", () => _time.GetUtcNow() >= until);

        Assert.Single(_starts);
        Assert.Equal("up", Assert.Single(cluster.ReadMembership().Members).Status);
    }

    [Theory]
    [InlineData("/user/alerts", "singleton")]
    [InlineData("/system/sharding/writerCoordinator", "singleton/coordinator")]
    public async Task A_singleton_that_a_stranger_has_claimed_runs_again(string manager, string singleton)
    {
        var cluster = Start(stuckSystems: 0);
        await UpAsync(cluster);
        await Signals.PollAsync("the singleton", IsRunning);
        var request = typeof(ClusterSingletonManager).Assembly.GetType("Akka.Cluster.Tools.Singleton.HandOverToMe")!;
        var stranger = _system!.ActorOf(Props.Empty);

        _system.ActorSelection(manager).Tell(Activator.CreateInstance(request, nonPublic: true), stranger);

        await AdvanceUntilAsync("a new actor system", () => _starts.Count > 1);
        await Signals.PollAsync("the singleton and the alerts", () => IsRunning() && _evaluatesAlerts());

        bool IsRunning() => ((ExtendedActorSystem)_system!).Provider
            .ResolveActorRef($"akka://writers{manager}/{singleton}") is ActorRefWithCell;
    }

    /// <summary>Waits until the join loop has seen that the writer is up, and so no longer has a time limit.</summary>
    private async Task UpAsync(WriterCluster cluster)
    {
        await Signals.PollAsync("the writer is up",
            () => cluster.Members.Count == 1 && cluster.ReadMembership().Members is [{ Status: "up" }]);
        await LookTwiceAsync(cluster);
    }

    /// <summary>Makes the join loop run one whole round.</summary>
    private Task LookTwiceAsync(WriterCluster cluster)
    {
        var looks = _looks;
        return Signals.PollAsync("it has looked for other writers twice", () =>
        {
            // With the writer's own address, which it does not call.
            cluster.Introductions.Answer(new Introduction
            {
                Id = "a", Address = cluster.Self.Address, ActorAddress = "a", Members = { "a", "b" },
            });
            return _looks >= looks + 2;
        });
    }

    /// <param name="stuckSystems">So many of its first actor systems ignore every request to join.</param>
    private WriterCluster Start(int stuckSystems)
    {
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var member = Membership.Create(_folder);
        Directory.CreateDirectory(member.Folder);
        var authority = Authority.Create(16);
        member.Change(stored => (stored.Key, stored.Certificate) =
            (authority.Key, authority.Issue(member.PublicKey, new Caller { IsWriter = true }, _time.GetUtcNow())));
        var address = new WriterAddress(new IPEndPoint(IPAddress.Loopback, 1), "127.0.0.1", 1, LoopbackPort.Pick());
        var database = JournalDatabase.Of(null, member);
        var settings = new ClusterSettings(
            member.Id, address, database, new WriterKeys(member, null!, events.Log, _time), new(events, _time));
        var cluster = new WriterCluster(
            settings, new ShardedSlots(null!, () => null!), new Decisions(_time),
            new JournalHealth(database.Location, events, _time), null!, Remember, events, _time);
        cluster.Starting += system =>
        {
            _system = system;
            _starts.Enqueue(_time.GetUtcNow());
            if (_starts.Count <= stuckSystems) SuspendClusterDaemon((ExtendedActorSystem)system);
        };
        _evaluatesAlerts = AlertSingleton.Register(cluster, Task.CompletedTask);
        _running = cluster.RunAsync(_stop.Token);
        return cluster;
    }

    private string[] Remember()
    {
        _looks++;
        return [];
    }

    private static void SuspendClusterDaemon(ExtendedActorSystem system) =>
        ((IInternalActorRef)system.Provider.ResolveActorRef(system.SystemGuardian.Path / "cluster")).Suspend();

    private Task AdvanceUntilAsync(string what, Func<bool> holds) => Signals.PollAsync(what, () =>
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return holds();
    });
}
