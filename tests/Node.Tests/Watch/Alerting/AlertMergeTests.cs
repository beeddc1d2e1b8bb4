using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Overview;
using static Weir.Node.Tests.Watch.Alerting.SimulatedFleet;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Two writers evaluate apart from each other, and then exchange their states.</summary>
public sealed class AlertMergeTests
{
    private SimulatedFleet _winner = new(SendTo(Receiver("webhook")));
    private SimulatedFleet _loser = new(SendTo(Receiver("webhook")));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_alert_of_the_other_evaluator_is_adopted_without_a_message_and_then_resolved(bool isOlderRelease)
    {
        _loser.Problems.Add(CreateProblem("a"));
        RunBoth(200);

        Merge(isOlderRelease ? AsOlderRelease(_loser.Snapshot) : _loser.Snapshot);
        _winner.FailOver();
        _winner.Problems.Add(CreateProblem("a"));
        RunBoth(600);
        Assert.Empty(_winner.Sent);

        _winner.Problems.Clear();
        RunBoth(200);
        Assert.Equal(["resolved a"], _winner.Told(label: "node"));
    }

    [Fact]
    public void A_replica_keeps_and_reports_an_alert_that_the_evaluator_lacks()
    {
        _loser.Problems.Add(CreateProblem("a"));
        RunBoth(200);
        _loser.State.EndTerm();
        _winner.Problems.Add(CreateProblem("b"));
        RunBoth(200);

        _loser.State.Merge(AsOlderRelease(_winner.Snapshot), isFromEvaluator: true, sentAt: 0);

        Assert.Equal(2, _loser.Firing.Count);
        Assert.True(_loser.State.TakeNews());
        _loser.FailOver();
        _loser.Problems.Clear();
        _loser.Run(200);
        Assert.Equal(["a", "b"], _loser.Sent[^1].Alerts.Select(alert => alert.Labels["node"]).Order());
        Assert.Empty(_loser.Firing);
    }

    [Fact]
    public void States_that_agree_cause_no_save_and_no_answer()
    {
        _winner.Problems.Add(CreateProblem("a"));
        _loser.State.EndTerm();
        RunBoth(200);
        _loser.State.Merge(_winner.Snapshot, isFromEvaluator: true, sentAt: 0);
        _winner.Save(isLast: true);

        Merge(_loser.Snapshot);

        Assert.False(_loser.State.TakeNews());
        _winner.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Null(_winner.State.TakeChanges());
    }

    [Fact]
    public void An_adopted_rule_alert_lasts_until_its_lines_have_left_the_window()
    {
        const string Expression = "sum(count_over_time({app=\"shop\"}[10m])) > 0";
        _winner = new SimulatedFleet(Expression);
        _loser = new SimulatedFleet(Expression);
        RunBoth(30);
        _loser.Write(0, ["error"]);
        RunBoth(30);

        Merge(_loser.Snapshot);
        RunBoth(500);
        Assert.Single(_winner.Firing);

        RunBoth(150);
        Assert.Equal(["resolved"], _winner.Told());
    }

    [Fact]
    public void An_alert_that_the_other_evaluator_has_resolved_fires_again_at_once_if_its_cause_remains()
    {
        _winner.Problems.Add(CreateProblem("a"));
        RunBoth(200);
        _loser.State.Merge(_winner.Snapshot, isFromEvaluator: true, sentAt: 0);
        RunBoth(200);
        Assert.Equal(["resolved critical"], _loser.Told());

        Merge(_loser.Snapshot);
        RunBoth(10);

        Assert.Equal(["firing critical", "firing critical"], _winner.Told());
    }

    [Theory]
    [InlineData(0, 0, false)] // it is in the history
    [InlineData(AlertLimits.HistoryMax, 0, false)] // only its id is left
    [InlineData(AlertLimits.HistoryMax, 8, false)] // the id has expired
    [InlineData(AlertLimits.HistoryMax, 0, true)] // the release has kept no id
    public void An_outdated_state_brings_no_resolved_alert_back(int later, int days, bool isOlderRelease)
    {
        _winner.Problems.Add(CreateProblem("a"));
        _winner.Run(200);
        var outdated = _winner.Snapshot;
        _winner.Problems.Clear();
        _winner.Run(200);
        _winner.Time.Advance(TimeSpan.FromDays(days));
        for (var round = 0; round < later / 50; round++)
        {
            _winner.Problems.AddRange(Enumerable.Range(0, 50).Select(i => CreateProblem($"n{round}-{i}")));
            _winner.Run(100);
            _winner.Problems.Clear();
            _winner.Run(100);
        }

        Assert.Equal(later > 0 && days == 0, _winner.Snapshot.Closed.Count > 0);
        if (isOlderRelease) _winner.Restart(downSeconds: 0, snapshot => AsOlderRelease(snapshot));
        else _winner.FailOver();
        _winner.Sent.Clear();

        Merge(isOlderRelease ? AsOlderRelease(outdated) : outdated);

        Assert.Empty(_winner.Firing);
        _winner.Run(200);
        Assert.Empty(_winner.Sent);
    }

    [Fact]
    public void A_message_that_was_delayed_like_a_clock_skew_neither_revives_nor_ends_an_alert()
    {
        _winner.Problems.Add(CreateProblem("a"));
        _winner.Run(200);
        var firing = _winner.Snapshot;
        _winner.Problems.Clear();
        _winner.Run(100);
        var resolved = _winner.Snapshot;
        _winner.Problems.Add(CreateProblem("a"));
        _winner.Run(200);

        _winner.State.Merge(firing, isFromEvaluator: false, sentAt: firing.SavedAt);
        _winner.State.Merge(resolved, isFromEvaluator: false, sentAt: resolved.SavedAt);
        _winner.Run(200);

        Assert.Equal(["firing critical", "resolved critical", "firing critical"], _winner.Told());
    }

    [Fact]
    public void A_new_error_that_waits_for_its_receiver_is_sent_once()
    {
        var waiting = new AlertSnapshot
        {
            SavedAt = 1,
            Events = { new AlertRecord { Key = "e", Name = "New", IsEvent = true, FiredAt = 1, Owed = { "webhook" } } },
        };

        Merge(waiting.Clone());
        _winner.Run();
        Merge(waiting.Clone());
        _winner.Run();

        Assert.Single(_winner.Sent);
    }

    internal static Problem CreateProblem(string node, ProblemLevel level = ProblemLevel.Error) =>
        new(level, node, "node", "", "", "", null) { Code = "fleet.host_unknown" };

    /// <summary>Removes what release 0.11.0 does not write.</summary>
    private static AlertSnapshot AsOlderRelease(AlertSnapshot snapshot)
    {
        snapshot.Closed.Clear();
        snapshot.ForgottenUntil = 0;
        snapshot.ClosedSavedAt = 0;
        foreach (var alert in snapshot.Active.Values.Concat(snapshot.Resolved))
        {
            alert.Incident = 0;
            alert.ToldAt.Clear();
        }

        return snapshot;
    }

    private void Merge(AlertSnapshot other) => _winner.State.Merge(other, isFromEvaluator: false, sentAt: 0);

    private void RunBoth(int seconds) => _winner.Run(seconds, () => _loser.Run());
}
