using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Support;
using Writer = Weir.Routing.Tests.Cluster.Offers.HostInventoryTests.Writer;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>An ephemeral host dies together with its writer.</summary>
public sealed class BacklogReportTests
{
    private const long OverdueMs = 31_000;

    private readonly ManualTime _time = new();
    private readonly Writer _writer;
    private int _decided;

    public BacklogReportTests()
    {
        _writer = new Writer(_time);
        _writer.Inventory.Enrol(new Caller { Id = "h", Name = "web-1", Lifetime = HostLifetime.Ephemeral });
        _writer.Hear();
        _writer.Decisions.Changed += _ => _decided++;
    }

    [Theory]
    [InlineData(900, 0, "backlog")]
    [InlineData(0, 900, "dead_letters")]
    public void Overdue_data_is_a_problem_after_each_restart_until_the_host_is_forgotten(
        long backlog, long deadLetters, string fact)
    {
        Report(backlog, OverdueMs, deadLetters);
        var reportedAt = _time.GetUtcNow();

        var restarted = Restart(Restart(_writer));

        var problem = Assert.Single(restarted.Problems);
        Assert.Equal(("fleet.host_missing", "900"), (problem.Code, problem.Fault![fact]));
        Assert.Equal((reportedAt, true), (restarted.Host.LastSeen, restarted.Host.IsLowerBound));
        restarted.Inventory.Forget("h");
        Assert.Empty(restarted.Problems);
    }

    [Fact]
    public void A_backlog_that_has_cleared_leaves_no_problem()
    {
        Report(900, OverdueMs);
        Report(20, ageMs: 500);

        Assert.Equal(HostStatus.Retired, Restart(_writer).Host.Status);
    }

    [Fact]
    public void A_busy_host_that_keeps_up_causes_no_decision()
    {
        for (var round = 0; round < 100; round++) Report(backlog: 1000 * round, ageMs: 300 * round);

        Assert.Equal(0, _decided);
    }

    [Fact]
    public void A_backlog_that_grows_for_a_day_is_stored_rarely_and_to_within_a_tenth()
    {
        const int Rounds = 5760;

        for (var round = 1; round <= Rounds; round++) Report(round, OverdueMs);

        Assert.InRange(_decided, 1, 100);
        Assert.InRange(Restart(_writer).Host.BacklogBytes, Rounds * 9 / 10, Rounds);
    }

    [Fact]
    public void A_report_does_not_undo_a_goodbye_that_another_writer_has_heard()
    {
        var other = Restart(_writer);
        other.Hear();
        other.HearGoodbye(0);

        Report(900, OverdueMs);
        foreach (var decision in _writer.Decisions.All) other.Decisions.Merge(decision);

        Assert.Equal(HostStatus.Retired, other.Host.Status);
    }

    private void Report(long backlog, long ageMs, long deadLetters = 0)
    {
        _time.Advance(BacklogReports.StoreEvery);
        _writer.Hear(backlog, deadLetters: deadLetters, ageMs: ageMs);
        _writer.Inventory.RecordBacklogs();
    }

    private Writer Restart(Writer before)
    {
        var restarted = new Writer(_time, before);
        _time.Advance(MembershipLimits.HeardAgainWithin);
        restarted.Inventory.RecordBacklogs();
        return restarted;
    }
}
