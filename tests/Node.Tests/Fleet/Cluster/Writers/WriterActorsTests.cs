using System.Net;
using Akka.Actor;
using Akka.Streams;
using Akka.TestKit.Xunit2;
using Microsoft.Data.Sqlite;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>Akka's own part of writers, with their real settings: TLS, sharding, distributed data, a journal.</summary>
[Trait("Kind", "Slow")]
public sealed class WriterActorsTests() : TestKit("akka.test.single-expect-default = 60s"), IAsyncLifetime
{
    private readonly Authority _authority = Authority.Create(slots: 16);
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-writers-").FullName;
    private readonly List<ActorSystem> _systems = [];

    [Fact]
    public async Task Two_writers_agree_on_one_actor_for_each_slot_share_decisions_and_hand_over_at_a_stop()
    {
        var (one, other) = (Start("one"), Start("other"));
        foreach (var writer in new[] { one, other })
            Akka.Cluster.Cluster.Get(writer.System).Join(Akka.Cluster.Cluster.Get(one.System).SelfAddress);

        await AwaitAssertAsync(async () =>
        {
            var owners = await OwnersAsync(one);
            Assert.Equal(owners, await OwnersAsync(other));
            Assert.Equal(["one", "other"], owners.Distinct().Order());
            Assert.Equal(4, one.Intake.Owned.Count + other.Intake.Owned.Count);
        }, TimeSpan.FromSeconds(60));
        one.Decisions.Decide(new ClusterDecision { Revoked = new() { Id = "stolen" } });
        await AwaitAssertAsync(() => Assert.True(other.Decisions.IsRevoked("stolen")), TimeSpan.FromSeconds(60));
        _ = CoordinatedShutdown.Get(other.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);

        await AwaitAssertAsync(async () =>
        {
            Assert.Equal(["one"], (await OwnersAsync(one)).Distinct());
            Assert.Empty(other.Intake.Owned);
        }, TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task Decisions_come_back_from_the_journal_and_those_made_without_it_are_stored_when_it_is_back()
    {
        var first = Start("one");
        await RecoveredAsync(first.Health);
        first.Decisions.Decide(new ClusterDecision { Lane = new() { Id = "l", IsPaused = true } });
        first.Decisions.Decide(new ClusterDecision { Lane = new() { Id = "l", IsPaused = false } });
        first.Journal.Tell(new DecisionJournal.Flush(), TestActor);
        await ExpectMsgAsync<DecisionJournal.Flush>();
        await first.Journal.GracefulStop(Signals.Patience);
        first.Decisions.Decide(new ClusterDecision { Revoked = new() { Id = "stolen" } });
        var health = HealthOf(new RecordingLog());
        var again = first.System.ActorOf(
            DecisionJournal.CreateSupervisedProps(first.Database, first.Decisions, health));
        await RecoveredAsync(health);
        await again.Ask(new DecisionJournal.Flush(), Signals.Patience);

        var restarted = Start("one");
        await RecoveredAsync(restarted.Health);

        Assert.Equal(
            first.Decisions.All.OrderBy(Decisions.SubjectOf), restarted.Decisions.All.OrderBy(Decisions.SubjectOf));
        Assert.Equal(2, restarted.Decisions.All.Count);
    }

    [Fact]
    public async Task A_flush_that_comes_during_the_recovery_waits_for_what_the_journal_has_missed()
    {
        var (writer, decisions) = (Start("one"), new Decisions(TimeProvider.System));
        var database = writer.Database with { Id = "other" };
        var health = HealthOf(new RecordingLog());
        health.NoteFailure(new IOException("it was away")); // stays until something is stored
        decisions.Decide(new ClusterDecision { Revoked = new() { Id = "stolen" } });

        await writer.System.ActorOf(Props.Create(() => new DecisionJournal(database, decisions, health)))
            .Ask(new DecisionJournal.Flush(), Signals.Patience);

        Assert.Null(health.Trouble);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_that_the_database_has_lost_are_stored_again(bool hasLaterWrite)
    {
        var writer = Start("one");
        await RecoveredAsync(writer.Health);
        await RevokeAsync("first");
        await RevokeAsync("second");
        Assert.Equal(0, Query("count(*) from snapshot"));

        Execute("delete from journal where sequence_number = 2");
        await RevokeAsync(hasLaterWrite ? "third" : null);
        Execute("delete from snapshot"); // the repair is lost too
        await RevokeAsync(null);

        var before = writer.Decisions.All.Count;
        writer = Start("one");
        await RecoveredAsync(writer.Health);
        await RevokeAsync("after the restart");
        writer = Start("one");
        await RecoveredAsync(writer.Health);
        Assert.True(writer.Decisions.IsRevoked("second"));
        Assert.Equal(before + 1, writer.Decisions.All.Count);
        Assert.Equal(1, Query("count(*) from snapshot"));

        Task RevokeAsync(string? host)
        {
            if (host is not null) writer.Decisions.Decide(new ClusterDecision { Revoked = new() { Id = host } });
            return writer.Journal.Ask(new DecisionJournal.Flush(), Signals.Patience);
        }
    }

    [Fact]
    public async Task A_database_that_refuses_is_reported_without_waiting_for_a_stall()
    {
        Directory.CreateDirectory($"{_folder}/one/cluster/decisions.db");
        var health = new JournalHealth(new("path", "decisions.db"), new(new RecordingLog(), new()), new ManualTime());
        var writer = Start("one");

        writer.System.ActorOf(DecisionJournal.CreateSupervisedProps(writer.Database, writer.Decisions, health));

        await health.Tried.WaitAsync(Signals.Patience);
        Assert.NotNull(health.Trouble);
        Assert.False(health.HasRecovered);
    }

    [Fact]
    public async Task Snapshots_replace_old_events_and_keep_every_decision()
    {
        var first = Start("one");
        await RecoveredAsync(first.Health);
        first.Decisions.Decide(new ClusterDecision { Revoked = new() { Id = "stolen" } });

        for (var snapshots = 1; snapshots <= 2; snapshots++)
        {
            for (var i = 0; i < DecisionJournal.SnapshotEvery; i++)
                first.Decisions.Decide(new ClusterDecision { Lane = new() { Id = $"{i % 100}" } });
            await AwaitAssertAsync(() => Assert.Equal(snapshots, Query("count(*) from snapshot")), Signals.Patience);
        }

        await AwaitAssertAsync(() => Assert.True(Query("min(sequence_number) from journal") > 1), Signals.Patience);
        first.Decisions.Decide(new ClusterDecision { Lane = new() { Id = "0", IsPaused = true } });
        await first.Journal.Ask(new DecisionJournal.Flush(), Signals.Patience);
        var restarted = Start("one");
        await RecoveredAsync(restarted.Health);
        Assert.Equal(
            first.Decisions.All.OrderBy(Decisions.SubjectOf), restarted.Decisions.All.OrderBy(Decisions.SubjectOf));
    }

    [Fact]
    public async Task The_backlog_reports_of_many_hosts_share_an_event_and_come_back()
    {
        const int Hosts = 50;
        var first = Start("one");
        await RecoveredAsync(first.Health);

        for (var i = 0; i < 2 * Hosts; i++)
        {
            first.Decisions.Decide(new ClusterDecision
            {
                Enrolled = new() { Id = $"{i % Hosts}", Status = HostStatus.Alive, BacklogBytes = i / Hosts },
            });
        }

        await AwaitAssertAsync(() => Assert.True(Query("count(*) from journal") > Hosts), Signals.Patience);
        await first.Journal.Ask(new DecisionJournal.Flush(), Signals.Patience);
        var restarted = Start("one");
        await RecoveredAsync(restarted.Health);

        // On a busy machine, the timer can part the round.
        Assert.InRange(Query("count(*) from journal"), Hosts + 1, Hosts + 2);
        Assert.Equal(Hosts, restarted.Decisions.All.Sum(decision => decision.Enrolled.BacklogBytes));
    }

    [Fact]
    public async Task A_replay_puts_only_the_final_record_of_a_host_in_force()
    {
        var first = Start("one");
        await RecoveredAsync(first.Health);
        foreach (var status in (HostStatus[])[HostStatus.Alive, HostStatus.Stopped, HostStatus.Retired])
            first.Decisions.Decide(new ClusterDecision { Enrolled = new() { Id = "h", Status = status } });
        await first.Journal.Ask(new DecisionJournal.Flush(), Signals.Patience);
        await first.Journal.GracefulStop(Signals.Patience);
        var replayed = new Decisions(TimeProvider.System);
        var health = HealthOf(new RecordingLog());
        List<HostStatus> seen = [];
        replayed.Changed += decision => seen.Add(decision.Enrolled.Status);

        first.System.ActorOf(DecisionJournal.CreateSupervisedProps(first.Database, replayed, health));
        await RecoveredAsync(health);

        Assert.Equal([HostStatus.Retired], seen);
    }

    [Fact]
    public void No_message_between_writers_is_written_as_JSON()
    {
        var serialization = ((ExtendedActorSystem)Start("one").System).Serialization;

        Assert.IsType<ProtobufSerializer>(serialization.FindSerializerFor(new LocateSlot()));
        Assert.Throws<System.Runtime.Serialization.SerializationException>(() =>
            serialization.Serialize(new Version()));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var system in _systems) ((ExtendedActorSystem)system).Abort();
        await Task.WhenAll(_systems.Select(system => system.WhenTerminated)).WaitAsync(Signals.Patience);
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<string[]> OwnersAsync(Writer asked) => await Task.WhenAll(Enumerable.Range(0, 4).Select(
        async slot => (await asked.Region.Ask<SlotLocated>(
            new SlotKey(DeliveryFixture.Id, "a", "", slot).ToQuestion(), TimeSpan.FromSeconds(2))).Address));

    private static JournalHealth HealthOf(RecordingLog log) =>
        new(new("path", "decisions.db"), new(log, new()), TimeProvider.System);

    private static async Task RecoveredAsync(JournalHealth health)
    {
        await health.Tried.WaitAsync(Signals.Patience);
        Assert.Null(health.Trouble);
    }

    private long Query(string selection) => (long)Execute($"select {selection}")!;

    private object? Execute(string statement)
    {
        using var database = new SqliteConnection($"Data Source={_folder}/one/cluster/decisions.db");
        database.Open();
        using var command = new SqliteCommand(statement, database);
        return command.ExecuteScalar();
    }

    private Writer Start(string name)
    {
        var (time, log) = (TimeProvider.System, new RecordingLog());
        var member = Membership.Create(Path.Combine(_folder, name));
        Directory.CreateDirectory(member.Folder);
        member.Change(stored => (stored.Key, stored.Certificate) =
            (_authority.Key, _authority.Issue(member.PublicKey, new Caller { IsWriter = true }, time.GetUtcNow())));
        var address = new WriterAddress(new IPEndPoint(IPAddress.Loopback, 1), "127.0.0.1", 1, LoopbackPort.Pick());
        var events = new NodeEvents(log, new MetricRegistry());
        var database = JournalDatabase.Of(null, member);
        var system = new ClusterSettings(
            member.Id, address, database, new WriterKeys(member, null!, log, time),
            new(events, time)).CreateSystem(log, time);
        _systems.Add(system);
        Intake? intake = null;
        var slots = new ShardedSlots(Sys, () => new WriterActorParts(intake!, name, Sys.Materializer()));
        intake = new Intake(
            new IntakeContext(events, time, new Random(1), new(events, time)), new TenantGates(time), slots, null!,
            (_, endpoint) => endpoint, 16);
        _ = intake.ApplyAsync(
            DeliveryFixture.Id, DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient()))).AsTask();
        var (decisions, health) = (new Decisions(time), HealthOf(log));
        system.ActorOf(Props.Create(() => new DecisionGossip(decisions)));
        return new Writer(
            system, slots.Start(system), intake, decisions, health,
            system.ActorOf(DecisionJournal.CreateSupervisedProps(database, decisions, health)), database);
    }

    private sealed record Writer(
        ActorSystem System, IActorRef Region, Intake Intake, Decisions Decisions, JournalHealth Health,
        IActorRef Journal, JournalDatabase Database);
}
