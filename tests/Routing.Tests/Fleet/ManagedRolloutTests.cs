using System.Diagnostics;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Fleet;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Fleet;

/// <summary>Simulates managed hosts in steps of one second.</summary>
public sealed class ManagedRolloutTests(ITestOutputHelper output)
{
    /// <summary>Beyond its trial: a busy host's baseline of 3 s, and a second each for order and report.</summary>
    private const int OverheadSeconds = 5;

    private const long UnknownRollout = 3;

    private static readonly Revision Previous = new([new("default.alloy", "old"), new("role=db.alloy", "same")]);
    private static readonly Revision Next = new([new("default.alloy", "new"), new("role=db.alloy", "same")]);

    private readonly List<Member> _hosts = [];
    private readonly Dictionary<string, long> _trialEnds = [];
    private readonly List<int> _waves = [];
    private ManagedRollout _rollout = CreateRollout();
    private int _seconds;

    private RolloutRecord _record = new()
    {
        Id = 2, Revision = Next.Id, PreviousId = 1, PreviousRevision = Previous.Id, TrialMs = 30_000,
    };

    [Fact]
    public void Five_thousand_hosts_are_updated_within_five_minutes()
    {
        AddHosts(5000);
        var began = Stopwatch.GetTimestamp();

        RunToEnd();

        output.WriteLine($"{_seconds} s, simulated in {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        Assert.Equal(RolloutState.Complete, _record.State);
        Assert.Equal([1, 4, 20, 100, 500, 2500, 1875], _waves);
        Assert.InRange(_seconds, 7 * 30, 300);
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

        Assert.Equal((RolloutState.RolledBack, "h0009: no port"), (_record.State, _record.Reason));
        Assert.All(_hosts, host => Assert.Equal((1L, ""), (host.State.Managed.Rollout, host.State.Managed.Failure)));
        Assert.False(_hosts[0].State.Managed.IsOnTrial);
    }

    [Theory]
    [InlineData(0, MemberCondition.Gone, false)]
    [InlineData(0, MemberCondition.Left, true)]
    [InlineData(20, MemberCondition.Gone, false)]
    [InlineData(130, MemberCondition.Gone, true)]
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

    private static ManagedRollout CreateRollout() =>
        new(Next.Id, Previous.Id, id => id == Next.Id ? Next : Previous, rollout => rollout == UnknownRollout);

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
        foreach (var host in _hosts.Where(one => one.IsLive && _trialEnds.GetValueOrDefault(one.Id) == _seconds))
            host.State.Managed.IsOnTrial = false;
        _record = _rollout.Advance(_record, _hosts, DateTimeOffset.UnixEpoch.AddSeconds(_seconds));
        var ordered = 0;
        foreach (var host in _hosts)
        {
            if (_rollout.FindOrder(_record, host) is not { } order) continue;
            host.State.Managed = new ManagedState(host.State.Managed)
            {
                Rollout = order.Rollout, File = order.File, IsOnTrial = order.TrialMs > 0, Failure = "",
            };
            _trialEnds[host.Id] = _seconds + order.TrialMs / 1000 + OverheadSeconds;
            ordered++;
        }

        if (ordered > 0) _waves.Add(ordered);
    }
}
