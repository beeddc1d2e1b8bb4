using System.Diagnostics;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Rollouts;

/// <summary>Simulates managed hosts in steps of one second.</summary>
public sealed class ManagedRolloutTests(ITestOutputHelper output)
{
    /// <summary>Beyond its plan and its trial: a second each for order and report.</summary>
    private const int OverheadSeconds = 2;

    private const long UnknownRollout = 3;

    private static readonly Revision Previous = new([new("default.alloy", "old"), new("role=db.alloy", "same")]);
    private static readonly Revision Next = new([new("default.alloy", "new"), new("role=db.alloy", "same")]);

    private readonly List<Member> _hosts = [];
    private readonly Dictionary<string, long> _trialEnds = [];
    private readonly List<int> _waves = [];
    private Func<int, bool> _fails = _ => false;
    private bool _declines;
    private Revision _next = Next;
    private ManagedRollout _rollout = CreateRollout(Next);
    private int _seconds;

    private RolloutRecord _record = new()
    {
        Id = 2, Revision = Next.Id, PreviousId = 1, PreviousRevision = Previous.Id, TrialMs = 30_000,
        ConsentMs = 30_000,
    };

    [Fact]
    [Trait("Kind", "Slow")]
    public void Five_thousand_hosts_are_updated_within_five_minutes()
    {
        AddHosts(5000);
        _hosts[0].State.Traffic = new TrafficState { ReadLines = 1 };
        var began = Stopwatch.GetTimestamp();

        RunToEnd();

        output.WriteLine($"{_seconds} s, simulated in {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        Assert.Equal(RolloutState.Complete, _record.State);
        Assert.Equal([1, 4, 20, 100, 500, 2500, 1875], _waves);
        Assert.InRange(_seconds, 7 * 30, 300);
    }

    [Fact]
    public void A_side_of_a_partition_without_hosts_keeps_its_rollout_for_their_waves()
    {
        Assert.Equal(RolloutState.Complete, _rollout.Advance(_record, [], default).State);
        _record = _rollout.Advance(_record, [], default, hasHiddenHosts: true);
        Assert.Equal(RolloutState.Running, _record.State);

        AddHosts(30);
        RunToEnd();

        Assert.Equal([1, 4, 20, 5], _waves);
    }

    [Fact]
    public void A_new_coordinator_continues_with_the_same_waves()
    {
        AddHosts(30);

        RunToEnd(() => _rollout = CreateRollout());

        Assert.Equal([1, 4, 20, 5], _waves);
    }

    [Fact]
    public void A_new_coordinator_waits_for_a_canary_that_it_has_not_heard_from()
    {
        AddHosts(3);
        Step();
        _hosts.RemoveAt(0);
        _rollout = CreateRollout();

        RunToEnd();

        Assert.Equal([1], _waves);
        Assert.Contains("stopped reporting", _record.Reason);
    }

    [Fact]
    public void A_failure_in_a_later_wave_returns_all_hosts_without_a_trial()
    {
        AddHosts(30);
        while (_waves.Count < 3) Step();
        _hosts[9].State.Managed = new() { Rollout = 1, File = "default.alloy", FailedRollout = 2, Failure = "no port" };

        Step();

        Assert.Equal(RolloutState.RolledBack, _record.State);
        Assert.StartsWith("h0009: ", _record.Reason);
        Assert.All(_hosts, host => Assert.Equal((1L, ""), (host.State.Managed.Rollout, host.State.Managed.Failure)));
        Assert.False(_hosts[0].State.Managed.IsOnTrial);
    }

    [Theory]
    [InlineData(0, MemberCondition.Gone, false)]
    [InlineData(0, MemberCondition.Left, true)]
    [InlineData(20, MemberCondition.Gone, false)]
    [InlineData(130, MemberCondition.Gone, true)]
    [Trait("Kind", "Slow")]
    public void A_host_that_vanishes_on_trial_causes_a_rollback_unless_it_stopped_or_is_one_of_very_many(
        int host, MemberCondition condition, bool completes)
    {
        AddHosts(150);
        while (!_hosts[host].State.Managed.IsOnTrial) Step();
        _hosts[host] = _hosts[host] with { Condition = condition };

        RunToEnd();

        Assert.Equal(completes ? RolloutState.Complete : RolloutState.RolledBack, _record.State);
    }

    [Fact]
    public void The_canary_is_a_busy_online_managed_host_whose_file_changes()
    {
        AddHosts(5);
        foreach (var host in _hosts.Skip(1)) host.State.Traffic = new TrafficState { ReadLines = 10 };
        _hosts[1] = _hosts[1] with { Condition = MemberCondition.Gone };
        _hosts[2].State.Managed = null;
        _hosts[3].State.Managed = new() { Rollout = 1, File = "role=db.alloy", Attributes = { ["role"] = "db" } };

        Step();
        Assert.Equal("h0004", Assert.Single(_record.Canaries));
        RunToEnd();

        Assert.Equal([2, 1, null, 2, 2], _hosts.Select(host => host.State.Managed?.Rollout));
        var late = _rollout.FindOrder(_record, _hosts[1] with { Condition = MemberCondition.Alive })!;
        Assert.Equal(("new", _record.TrialMs), (late.Text, late.TrialMs));
    }

    [Fact]
    public void A_writer_with_old_decisions_does_not_undo_a_later_rollout()
    {
        AddHosts(1);
        (_record.State, _hosts[0].State.Managed.Rollout) = (RolloutState.Complete, UnknownRollout);

        Assert.Null(_rollout.FindOrder(_record, _hosts[0]));
    }

    [Fact]
    public void After_a_restore_hosts_keep_their_unknown_revision_until_their_wave()
    {
        AddHosts(6);
        _record.Id = UnknownRollout + 1;
        foreach (var host in _hosts) host.State.Managed.Rollout = UnknownRollout;

        RunToEnd();

        Assert.Equal([1, 4, 1], _waves);
    }

    [Theory]
    [InlineData("0", 1, false)]
    [InlineData("2", 2, true)]
    [InlineData("2", 3, false)]
    [InlineData("10%", 3, true)]
    [InlineData("9%", 3, false)]
    [InlineData("100%", 30, false)]
    public void Tolerated_hosts_keep_their_revision_unless_all_fail(string tolerated, int failing, bool completes)
    {
        AddHosts(30);
        (_record.Controls, _fails) = (RolloutPolicy.Parse([], tolerated, false), host => host * 7 % 30 < failing);

        RunToEnd(() => _rollout = CreateRollout());

        Assert.Equal(completes ? RolloutState.Complete : RolloutState.RolledBack, _record.State);
        Assert.Equal(completes ? 30 - failing : 0, CountUpdated());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(199)]
    [InlineData(200)]
    [Trait("Kind", "Slow")]
    public void Hosts_that_decline_roll_nobody_back(int declining)
    {
        AddHosts(200);
        (_fails, _declines) = (host => host < declining, true);

        RunToEnd();

        Assert.Equal([1, 1], _waves[..2]);
        Assert.Equal((200 - declining, declining < 200), (CountUpdated(), _record.State == RolloutState.Complete));
    }

    [Theory]
    [InlineData("h0007,h0008")]
    [InlineData("env=test")]
    public void Chosen_canaries_go_first_and_a_host_with_lines_follows_quiet_ones_after_the_pause(string canary)
    {
        AddHosts(30);
        _hosts[7].State.Managed.Attributes["env"] = _hosts[8].State.Managed.Attributes["env"] = "test";
        _hosts[10].State.Traffic = new TrafficState { ReadLines = 9, ReadSamples = 5, ReadSpans = 4 };
        _hosts[20].State.Traffic = new TrafficState { ReadLines = 0.2 };
        _record.Controls = RolloutPolicy.Parse([canary], null, pausesAfterCanary: true);

        Wait(300);

        Assert.True(RolloutPolicy.IsPaused(_record));
        Assert.Equal([7, 8], ListUpdated());
        Assert.Empty(_record.UntriedFiles);
        RolloutPolicy.AddPause(_record, isPaused: false, "ann", default);
        Step();
        Assert.Equal([7, 8, 20], ListUpdated());
        RunToEnd();
        Assert.Equal(30, CountUpdated());
    }

    [Fact]
    public void A_file_that_the_chosen_canary_does_not_run_is_named_at_the_pause_and_gets_a_canary_after_it()
    {
        AddStagingAndProduction(["env=test"]);

        Wait(300);

        Assert.True(RolloutPolicy.IsPaused(_record));
        Assert.Equal([7], ListUpdated());
        Assert.Equal(["default.alloy"], _record.UntriedFiles);
        RolloutPolicy.AddPause(_record, isPaused: false, "ann", default);
        RunToEnd();
        Assert.Equal([1, 1, 4, 4], _waves);
    }

    [Fact]
    public void Without_chosen_canaries_each_file_gets_one_before_the_pause()
    {
        AddStagingAndProduction([]);

        Wait(300);

        Assert.True(RolloutPolicy.IsPaused(_record));
        Assert.Equal([0, 7], ListUpdated());
        Assert.Empty(_record.UntriedFiles);
    }

    [Theory]
    [InlineData("declines")]
    [InlineData("stops")]
    public void No_other_host_replaces_a_chosen_canary_before_the_pause(string what)
    {
        AddStagingAndProduction(["env=test"]);
        _fails = host => host == 7;
        _declines = true;
        if (what == "stops") _hosts[7] = _hosts[7] with { Condition = MemberCondition.Left };

        Wait(300);

        Assert.True(RolloutPolicy.IsPaused(_record));
        Assert.Empty(ListUpdated());
        Assert.Equal(["default.alloy", "env=test.alloy"], _record.UntriedFiles);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rollout_pauses_after_its_chosen_canary_if_another_host_is_only_offline(bool hasOfflineHost)
    {
        AddHosts(hasOfflineHost ? 2 : 1);
        if (hasOfflineHost) _hosts[1] = _hosts[1] with { Condition = MemberCondition.Left };
        _record.Controls = RolloutPolicy.Parse(["h0000"], null, pausesAfterCanary: true);

        Wait(300);

        Assert.Equal(hasOfflineHost, RolloutPolicy.IsPaused(_record));
        RolloutPolicy.AddPause(_record, isPaused: false, "ann", default);
        RunToEnd();
        Assert.Equal(RolloutState.Complete, _record.State);
    }

    [Fact]
    public void Only_a_host_that_awaits_its_revision_is_told_to_keep_its_configuration()
    {
        AddHosts(2);
        _hosts[0].State.Managed.AwaitsRevision = true;

        Assert.True(ManagedRollout.FindConfirmation(_hosts[0])?.KeepsCurrent);
        Assert.Null(ManagedRollout.FindConfirmation(_hosts[1]));
    }

    [Theory]
    [InlineData(-1, 5)]
    [InlineData(3, 0)]
    public void During_a_pause_the_current_wave_ends_and_can_still_fail(int failing, int updated)
    {
        AddHosts(30);
        _fails = host => host == failing;
        while (_waves.Count < 2) Step();

        RolloutPolicy.AddPause(_record, isPaused: true, "ann", default);
        Wait(300);

        Assert.Equal((updated, updated > 0), (CountUpdated(), RolloutPolicy.IsPaused(_record)));
    }

    [Theory]
    [InlineData("", "1")]
    [InlineData("h", "-1")]
    [InlineData("h", "%")]
    [InlineData("h", "101%")]
    [InlineData("h", "99999999999")]
    public void Invalid_controls_are_rejected(string canary, string tolerated) =>
        Assert.Throws<InvalidDataException>(() => RolloutPolicy.Parse([canary], tolerated, false));

    [Fact]
    [Trait("Kind", "Wording")]
    public void The_remedy_for_held_lines_names_the_lane_as_writers_know_it()
    {
        AddHosts(1);
        _hosts[0].State.Lanes.Add(new LaneState { Destination = "d", Endpoint = "e", SpooledAs = "@1", Tenant = "t" });
        _hosts[0].State.Managed.Fault = FaultMessages.Write(
            RolloutFaults.Undeliverable.Create("d").With("tenant", "t").With("lane", "LANE").With("endpoints", "@1"));

        var lane = Routing.Delivery.Lanes.LanePauses.IdOf("d", "e", "t");
        Assert.Contains($"`weir lanes move {lane} --tenant ID`", HostFailure.Read(_hosts[0]).Remedy);
    }

    private int CountUpdated() => _hosts.Count(host => host.State.Managed.Rollout == _record.Id);

    private List<int> ListUpdated() =>
        [.. Enumerable.Range(0, _hosts.Count).Where(i => _hosts[i].State.Managed.Rollout == _record.Id)];

    /// <summary>Adds ten hosts, of which the eighth gets a file of its own.</summary>
    private void AddStagingAndProduction(string[] canaries)
    {
        AddHosts(10);
        _hosts[7].State.Managed.Attributes["env"] = "test";
        _next = new([new("default.alloy", "new"), new("env=test.alloy", "test"), new("role=db.alloy", "same")]);
        _rollout = CreateRollout();
        _record.Controls = RolloutPolicy.Parse(canaries, null, pausesAfterCanary: true);
    }

    /// <summary>Each step has a new coordinator.</summary>
    private void Wait(int seconds)
    {
        for (; seconds > 0 && _record.State == RolloutState.Running; seconds--)
        {
            _rollout = CreateRollout();
            Step();
        }
    }

    private ManagedRollout CreateRollout() => CreateRollout(_next);

    private static ManagedRollout CreateRollout(Revision next) =>
        new(next.Id, Previous.Id, id => id == next.Id ? next : Previous, rollout => rollout == UnknownRollout);

    private void AddHosts(int count) => _hosts.AddRange(Enumerable.Range(0, count).Select(i => new Member(
        $"h{i:0000}", default, MemberCondition.Alive, default,
        new NodeState { Name = $"h{i:0000}", Managed = new() { Rollout = 1, File = "default.alloy" } })));

    private void RunToEnd(Action? beforeStep = null)
    {
        while (_record.State == RolloutState.Running)
        {
            beforeStep?.Invoke();
            Step();
        }
    }

    private void Step()
    {
        Assert.True(++_seconds < 1000, "the rollout is stuck");
        foreach (var (index, host) in _hosts.Index())
        {
            if (!host.IsLive || _trialEnds.GetValueOrDefault(host.Id) != _seconds) continue;
            var state = host.State.Managed;
            (state.IsOnTrial, state.HadLines) = (false, host.State.Traffic is not null);
            if (_fails(index))
                (state.Rollout, state.FailedRollout, state.Failure, state.HasDeclined) = (1, 2, "no", _declines);
        }

        _record = _rollout.Advance(_record, _hosts, DateTimeOffset.UnixEpoch.AddSeconds(_seconds));
        var ordered = 0;
        foreach (var host in _hosts)
        {
            if (_rollout.FindOrder(_record, host) is not { } order) continue;
            host.State.Managed = new ManagedState(host.State.Managed)
            {
                Rollout = order.Rollout, File = order.File, IsOnTrial = order.TrialMs > 0, Failure = "",
            };
            // Every host waits for its first line as long as it may.
            _trialEnds[host.Id] = _seconds + (order.LineWaitMs + order.TrialMs) / 1000 + OverheadSeconds;
            ordered++;
        }

        if (ordered > 0) _waves.Add(ordered);
    }
}
