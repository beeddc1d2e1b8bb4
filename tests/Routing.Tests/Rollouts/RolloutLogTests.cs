using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Rollouts;
using Weir.Support;

namespace Weir.Routing.Tests.Rollouts;

public sealed class RolloutLogTests
{
    private readonly ManualTime _time = new();
    private readonly RolloutLog _log;

    public RolloutLogTests() => _log = new RolloutLog(new Decisions(_time), _time);

    [Fact]
    public void A_second_rollback_goes_further_back_and_never_to_a_failed_revision()
    {
        Apply("a");
        Apply("b");
        Apply("failed", RolloutState.RolledBack);
        Apply("c");

        Assert.Equal(("b", "a", ""), (RollBack(""), RollBack(""), RollBack("")));
        Assert.Contains("before local", Assert.Throws<InvalidDataException>(() => RollBack("")).Message);
        Assert.Throws<InvalidDataException>(() => RollBack("failed"));
        Assert.Equal(("c", ""), (RollBack("c"), RollBack("local")));
    }

    [Fact]
    public void A_rollback_after_a_failed_rollout_keeps_the_last_good_revision()
    {
        Apply("a");
        Apply("b");
        Apply("failed", RolloutState.RolledBack);

        Assert.Equal(("b", "a"), (RollBack(""), RollBack("")));
    }

    [Fact]
    public void A_rollback_wins_over_the_later_progress_of_a_partitioned_coordinator()
    {
        var record = Apply("a", RolloutState.Running);
        RollBack("");
        _time.Advance(TimeSpan.FromMinutes(1));

        _log.Decide(new RolloutRecord(record) { State = RolloutState.Complete });

        Assert.Equal(RolloutState.RolledBack, _log.Latest!.State);
    }

    [Theory]
    [Provokes("rollout.displaced")]
    [InlineData(RolloutState.Running, "theirs", "ours")]
    [InlineData(RolloutState.Complete, "ours", "theirs")]
    internal void Both_rollouts_of_a_partition_stay_in_the_history(RolloutState ours, string winner, string loser)
    {
        Decisions[] sides = [new(_time), new(_time)];
        var logs = sides.Select(side => new RolloutLog(side, _time)).ToList();
        logs[0].Decide(new RolloutRecord(logs[0].DraftApply("ours", "ci", 0)) { State = ours });
        _time.Advance(TimeSpan.FromMinutes(1));
        logs[1].Decide(logs[1].DraftApply("theirs", "ops", 0));

        foreach (var from in (int[])[0, 1, 0])
            foreach (var decision in sides[from].All) sides[1 - from].Merge(decision);

        Assert.All(logs, log => Assert.Equal(
            [(winner, ""), (loser, "rollout.displaced")], log.History.Select(one => (one.Revision, one.Code))));
        Assert.All(logs, log => Assert.Equal(winner, Assert.Single(log.All).Revision));
    }

    [Fact]
    public void The_history_is_bounded_and_keeps_the_revision_that_hosts_run()
    {
        Apply("good");

        for (var i = 0; i < 2 * Decisions.RolloutsMax; i++) Apply($"bad{i}", RolloutState.RolledBack);

        Assert.Equal(Decisions.RolloutsMax, _log.All.Count);
        Assert.Equal("good", RolloutLog.GetStable(_log.Latest).Revision);
        Assert.Contains("good", _log.RevisionIds);
    }

    [Fact]
    public void Only_a_rollout_after_the_stable_one_and_outside_the_history_is_unknown()
    {
        Assert.True(_log.IsUnknown(1));
        var (good, bad) = (Apply("good").Id, Apply("bad", RolloutState.RolledBack).Id);

        Assert.Equal(bad + 1, Assert.Single(new[] { 0, 1, good, bad, bad + 1 }, _log.IsUnknown));
    }

    [Fact]
    public void Abandoning_a_failed_rollout_gives_no_consent_to_the_revision_before_it()
    {
        _log.Decide(new(_log.DraftApply("a", "ci", 5)) { State = RolloutState.Complete, ConsentMs = 5 });

        Assert.Equal(5, Apply("bad", RolloutState.RolledBack).PreviousConsentMs);
        Assert.Equal(5, _log.DraftRollback("", "ci").ConsentMs);
        Assert.Equal(0, _log.DraftRollback("local", "ci").ConsentMs);
    }

    private RolloutRecord Apply(string revision, RolloutState state = RolloutState.Complete) =>
        _log.Decide(new RolloutRecord(_log.DraftApply(revision, "ci", 0)) { State = state }).Rollout;

    private string RollBack(string wanted) => _log.Decide(_log.DraftRollback(wanted, "ci")).Rollout.Revision;
}
