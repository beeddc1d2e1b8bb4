using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class HostInventoryTests
{
    private static readonly ByteString Ledger = new LedgerTotals { LastHour = 1 }.ToByteString();

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(HostLifetime.Permanent, true, 0, HostStatus.Missing, HostStatus.Missing)]
    [InlineData(HostLifetime.Permanent, false, 0, HostStatus.Stopped, HostStatus.Stopped)]
    [InlineData(HostLifetime.Permanent, false, 9, HostStatus.Stopped, HostStatus.Stopped)]
    [InlineData(HostLifetime.Ephemeral, true, 0, HostStatus.Retired, HostStatus.Retired)]
    [InlineData(HostLifetime.Ephemeral, false, 0, HostStatus.Retired, HostStatus.Retired)]
    [InlineData(HostLifetime.Ephemeral, true, 9, HostStatus.Missing, HostStatus.Missing)]
    [InlineData(HostLifetime.Ephemeral, false, 9, HostStatus.Stopped, HostStatus.Stopped)]
    [InlineData(HostLifetime.Unspecified, true, 0, HostStatus.Missing, HostStatus.Retired)]
    [InlineData(HostLifetime.Unspecified, true, 9, HostStatus.Missing, HostStatus.Missing)]
    [Provokes("fleet.host_missing", "fleet.host_stopped")]
    internal void A_host_that_goes_has_its_status_at_once_and_a_day_after_a_restart_of_the_writer(
        HostLifetime lifetime, bool crashes, long backlog, HostStatus atOnce, HostStatus later)
    {
        var writer = StartWithHost(lifetime, backlog);

        if (crashes) writer.Lose();
        else writer.HearGoodbye(backlog);
        var (first, problems) = (writer.Host, writer.Problems);
        var restarted = new Writer(_time, writer);
        _time.Advance(TimeSpan.FromDays(1));

        Assert.Equal((atOnce, later, backlog), (first.Status, restarted.Host.Status, restarted.Host.BacklogBytes));
        Assert.Equal(atOnce == HostStatus.Missing || backlog > 0 ? 1 : 0, problems.Count);
        Assert.All(problems, one => Assert.Equal(crashes ? "fleet.host_missing" : "fleet.host_stopped", one.Code));
        Assert.Equal(later == HostStatus.Missing || backlog > 0 ? 1 : 0, restarted.Problems.Count);
    }

    [Fact]
    public void A_restarted_writer_gives_hosts_time_to_reconnect_and_then_misses_them()
    {
        var restarted = new Writer(_time, StartWithHost());
        Assert.Empty(restarted.Problems);
        Assert.Single(restarted.Roster.Awaited);

        _time.Advance(MembershipLimits.HeardAgainWithin);
        Assert.Equal("web-1", Assert.Single(restarted.Problems).Node);

        restarted.Hear();
        Assert.Empty(restarted.Problems);
        Assert.Empty(restarted.Roster.Awaited);
    }

    [Fact]
    public void The_backlog_of_a_running_host_is_listed_but_is_no_problem_of_the_inventory()
    {
        var host = StartWithHost(backlog: 9).Host;

        Assert.Equal((HostStatus.Alive, 9, false), (host.Status, host.BacklogBytes, host.IsProblem));
    }

    [Fact]
    public void A_stopped_host_is_expected_back_until_it_is_revoked()
    {
        var writer = StartWithHost();
        writer.HearGoodbye(0);
        Assert.Single(writer.Roster.Hosts);

        writer.Inventory.Revoke("h", "web-1");

        Assert.Empty(writer.Roster.Hosts);
    }

    [Fact]
    public void The_remedy_clears_the_problem_and_a_forgotten_host_that_returns_is_listed_again()
    {
        var writer = StartWithHost(backlog: 9);
        writer.Lose();
        Assert.Equal("h", Assert.Single(writer.Problems).Fault!["id"]);

        writer.Inventory.Forget("h");
        Assert.Empty(writer.Problems);
        Assert.Empty(writer.Inventory.Current);

        writer.Hear();
        Assert.Equal(HostStatus.Alive, Assert.Single(writer.Inventory.Current).Status);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(0, 9)]
    public void The_last_goodbye_replaces_the_backlog_of_the_last_report(long reported, long left)
    {
        var writer = StartWithHost(backlog: reported);

        writer.HearGoodbye(left);

        Assert.Equal((left, left > 0), (writer.Host.BacklogBytes, writer.Problems.Count > 0));
    }

    [Theory]
    [InlineData("dead_letters", HostLifetime.Permanent)]
    [InlineData("dead_letters", HostLifetime.Ephemeral)]
    [InlineData("held_lines", HostLifetime.Ephemeral)]
    [InlineData("lag", HostLifetime.Ephemeral)]
    internal void What_a_stopped_host_leaves_is_a_problem_until_it_returns(string fact, HostLifetime lifetime)
    {
        var writer = StartWithHost(lifetime);
        writer.Hear(fault: fact == "lag" ? ComponentFaults.Lagging.Create().With("lag", 70) : null);

        writer.HearGoodbye(0, new HostRemainder
        {
            DeadLetters = fact == "dead_letters" ? 70 : 0, HeldLines = fact == "held_lines" ? 70 : 0,
        });
        var restarted = new Writer(_time, writer);

        var problem = Assert.Single(restarted.Problems);
        Assert.Equal(("fleet.host_stopped", "70"), (problem.Code, problem.Fault![fact]));
        restarted.Hear();
        Assert.Empty(restarted.Problems);
        writer.Inventory.Forget("h");
        Assert.Empty(writer.Problems);
    }

    [Theory]
    [InlineData("stops", null)]
    [InlineData("stops with release 0.4.0", "fleet.host_stopped")]
    [InlineData("crashes", "fleet.host_missing")]
    public void Reported_dead_letters_count_unless_the_goodbye_has_a_later_number(string end, string? code)
    {
        var writer = StartWithHost(HostLifetime.Ephemeral);
        writer.Hear(deadLetters: 3);

        if (end == "crashes") writer.Lose();
        else writer.HearGoodbye(0, end == "stops" ? new HostRemainder() : null);

        Assert.Equal(code, writer.Problems.SingleOrDefault()?.Code);
    }

    [Fact]
    public void A_busy_host_that_was_not_lagging_stops_without_a_problem()
    {
        var writer = StartWithHost(HostLifetime.Ephemeral);
        writer.Hear(backlog: 9, readLagMs: 20_000);

        writer.HearGoodbye(0, new HostRemainder());

        Assert.Equal(HostStatus.Retired, writer.Host.Status);
    }

    [Fact]
    public void A_writer_that_missed_the_goodbye_does_not_contradict_one_that_heard_it()
    {
        var one = StartWithHost();
        var other = new Writer(_time, one);
        other.Hear();

        one.HearGoodbye(0);
        foreach (var decision in one.Decisions.All) other.Decisions.Merge(decision);
        other.Lose();

        Assert.Equal(HostStatus.Stopped, other.Host.Status);
        Assert.Empty(other.Problems);
    }

    [Fact]
    public void Reports_and_reconnections_are_not_journaled()
    {
        var writer = new Writer(_time, StartWithHost());
        var decided = 0;
        writer.Decisions.Changed += _ => decided++;

        for (var backlog = 0; backlog < 5; backlog++) writer.Hear(backlog);

        Assert.Equal(0, decided);
    }

    [Fact]
    public void A_host_that_had_gone_before_the_upgrade_raises_no_alarm()
    {
        var writer = new Writer(_time);

        writer.Decisions.Decide(new ClusterDecision { Enrolled = new() { Id = "h", Name = "web-1" } });
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(HostStatus.Unknown, writer.Host.Status);
        Assert.Empty(writer.Problems);
    }

    [Fact]
    public void A_host_that_reports_before_its_enrolment_has_arrived_is_recorded_then()
    {
        var writer = new Writer(_time);
        writer.Hear();

        writer.Decisions.Decide(new ClusterDecision { Enrolled = new() { Id = "h", Name = "web-1" } });

        Assert.Equal(HostStatus.Alive, writer.Decisions.Find("host/h")!.Enrolled.Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crashed_writer_is_a_problem_until_it_is_forgotten(bool isForgottenAtOnce)
    {
        var writer = new Writer(_time);
        writer.Hear(role: NodeSelf.Writer);
        writer.Decisions.Decide(new ClusterDecision { Writer = new() { Id = "h", IsForgotten = isForgottenAtOnce } });

        writer.Lose();

        Assert.Equal(isForgottenAtOnce ? 0 : 1, writer.Problems.Count(one => one.Fault!["id"] == "h"));
        writer.Decisions.Decide(new ClusterDecision { Writer = new() { Id = "h", IsForgotten = true } });
        Assert.Empty(writer.Problems);
    }

    [Theory]
    [InlineData("crashes", true)]
    [InlineData("stops", false)]
    [InlineData("is forgotten", false)]
    [InlineData("runs", false)]
    [InlineData("has an older release", false)]
    public void A_restarted_writer_still_misses_another_one_that_crashed(string other, bool isMissing)
    {
        var journal = new Writer(_time);
        var known = new KnownWriters(
            new KnownWriter { Id = "h", Name = "w2", IsExpected = other != "has an older release" }, journal.Decisions);
        known.Announce(known.Self, []);
        if (other == "stops") known.Leave();
        if (other == "is forgotten") known.Forget(known.Self);

        var restarted = new Writer(_time, journal);
        Assert.Empty(restarted.Problems);
        if (other == "runs") restarted.Hear(role: NodeSelf.Writer);
        _time.Advance(MembershipLimits.HeardAgainWithin);

        Assert.Equal(isMissing ? ["w2"] : [], restarted.Problems.Select(problem => problem.Node));
    }

    [Fact]
    [Provokes("fleet.host_rejected")]
    public void A_host_that_calls_with_an_outdated_certificate_is_rejected_and_not_stopped()
    {
        var writer = StartWithHost();
        writer.HearGoodbye(0);

        writer.Inventory.Rejected.Add("h");
        Assert.Equal(HostStatus.Rejected, Assert.Single(writer.Roster.Awaited).Status);
        Assert.Equal("fleet.host_rejected", writer.Inventory.Rejected.Review(_ => false)?.Code);

        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(HostStatus.Stopped, writer.Host.Status);
    }

    [Fact]
    public void A_revoked_host_is_not_missed()
    {
        var writer = StartWithHost();

        writer.Decisions.Decide(new ClusterDecision { Revoked = new() { Id = "h", Name = "web-1" } });
        writer.Lose();

        Assert.Empty(writer.Problems);
    }

    [Fact]
    public void The_last_reported_ledger_outlasts_a_crash_a_restart_and_a_revocation_but_not_a_return()
    {
        var writer = StartWithHost();
        writer.Lose();
        var restarted = new Writer(_time, writer);

        writer.Hear();
        restarted.Inventory.Revoke("h", "web-1");

        Assert.Empty(writer.Inventory.ReadLedgers(default));
        Assert.Equal("web-1", Assert.Single(restarted.Inventory.ReadLedgers(default)).Host.Name);
    }

    [Fact]
    public void Only_the_latest_departures_keep_their_ledgers()
    {
        var writer = StartWithHost();
        for (var i = 0; i < StoredLedgers.HostsMax; i++)
            writer.Decisions.Merge(new ClusterDecision { AtMs = i, Revoked = new() { Id = $"{i}", Ledger = Ledger } });

        writer.Lose();

        var kept = writer.Inventory.ReadLedgers(default).Select(one => one.Host.Id).ToList();
        Assert.Equal((StoredLedgers.HostsMax, "h", "1"), (kept.Count, kept[0], kept[^1]));
        Assert.True(writer.Decisions.IsRevoked("0"));
    }

    private Writer StartWithHost(HostLifetime lifetime = HostLifetime.Permanent, long backlog = 0)
    {
        var writer = new Writer(_time);
        writer.Inventory.Enrol(new Caller { Id = "h", Name = "web-1", Lifetime = lifetime });
        writer.Hear(backlog);
        return writer;
    }

    internal sealed class Writer
    {
        private const long HostStartedAt = 1;

        private readonly ManualTime _time;
        private readonly Members _members;

        /// <param name="journal">Whose decisions it starts with.</param>
        public Writer(ManualTime time, Writer? journal = null)
        {
            (_time, Decisions) = (time, new Decisions(time));
            Inventory = new HostInventory(Decisions, time);
            _members = new Members(
                new NodeSelf("w", "w", [NodeSelf.Writer], "1", time.GetUtcNow()),
                new NodeEvents(new RecordingLog(), new MetricRegistry()), time) { AreLinked = true };
            Inventory.Follow(_members);
            foreach (var decision in journal?.Decisions.All ?? []) Decisions.Merge(decision);
            Inventory.NoteReady();
        }

        public Decisions Decisions { get; }

        public HostInventory Inventory { get; }

        public Roster Roster => Roster.Read(_members);

        public InventoryHost Host => Inventory.Describe(Decisions.Find("host/h")!);

        public IReadOnlyList<Problem> Problems => ClusterOverview.Of(
            "w", new ClusterFacts(Roster, new LanePauses(_time), _time.GetUtcNow()))
            .Problems.Where(problem => problem.Subject == "node").ToList();

        public void Hear(
            long backlog = 0, string role = NodeSelf.Agent, long deadLetters = 0, long readLagMs = 0,
            Fault? fault = null, long ageMs = 0)
        {
            var state = new NodeState
            {
                Name = "web-1", Roles = { role }, Ledger = Ledger, ReadLagMs = readLagMs,
                Spool = new SpoolState { IsHealthy = true, DeadLetters = deadLetters },
            };
            state.Lanes.Add([new() { State = "retrying", BacklogBytes = backlog, OldestAgeMs = ageMs }]);
            if (fault is not null) state.Faults.Add(FaultMessages.Write(fault, "loki.source.file.app"));
            _members.Take(new NodeMessage { From = "h", StartedAtMs = HostStartedAt, State = state }, 100);
        }

        public void HearGoodbye(long backlog, HostRemainder? remainder = null)
        {
            foreach (var goodbye in (Goodbye[])[new(), new() { BacklogBytes = backlog, Remainder = remainder }])
                _members.Leave(new NodeMessage { From = "h", StartedAtMs = HostStartedAt, Goodbye = goodbye });
        }

        public void HearGoodbye(Goodbye goodbye) =>
            _members.Leave(new NodeMessage { From = "h", StartedAtMs = HostStartedAt, Goodbye = goodbye });

        public void HearNewRun(string id, string name)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            var state = new NodeState { Name = name, Roles = { NodeSelf.Agent } };
            var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
            _members.Take(new NodeMessage { From = id, StartedAtMs = now, State = state }, 100);
        }

        public void Lose()
        {
            _members.Leave(Members.LossOf("h", HostStartedAt));
            for (var second = 0; second <= MembershipLimits.GoneAfter.TotalSeconds; second++)
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                _members.Expire();
            }
        }
    }
}
