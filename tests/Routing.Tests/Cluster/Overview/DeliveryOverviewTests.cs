using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using static Weir.Routing.Tests.Cluster.Overview.ClusterOverviewTests;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>Problems of delivery that the overview derives from the states and ledgers of nodes.</summary>
public sealed class DeliveryOverviewTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeMilliseconds(NodeNamed("").ClockMs);

    [Theory]
    [InlineData(1, 2000)]
    [InlineData(-1, 1999)]
    public void Losses_need_no_ledger_and_outlast_their_node_until_the_hour_is_over(int minutesLeft, int nodes)
    {
        var loss = Losses.CreateFault("loki.write.w", DropReason.BacklogFull, 2)
            .With("until_ms", Now.AddMinutes(minutesLeft).ToUnixTimeMilliseconds());
        var members = Enumerable.Range(0, 2000).Select(number => Create($"n{number}")).ToArray();
        foreach (var member in members) member.State.Spool.Losses.Add(FaultMessages.Write(loss));
        members[^1] = members[^1] with { Condition = MemberCondition.Left };

        var problem = Assert.Single(Judge(null, members).Problems);

        Assert.Equal((nodes - 1, $"{2 * nodes}"), (problem.MoreNodes, problem.Fault!["count"]));
    }

    [Fact]
    [Provokes("loss.unaccounted")]
    public void The_ledger_shows_unaccounted_lines_while_another_node_is_silent()
    {
        var overview = Judge(CreateLedger(lost: 1) with { IsPartial = true }, Create("a"));

        Assert.Equal(["loss.unaccounted"], overview.Problems.Select(one => one.Code));
        Assert.Null(overview.Lines);
    }

    [Fact]
    public void A_loss_of_more_than_an_hour_ago_is_not_blamed_on_rules() => Assert.EndsWith(
        "are delivered or dropped as backlog_full.", Judge(CreateLedger(lost: 0), Create("a")).Sentence);

    [Theory]
    [InlineData(799, 0)]
    [InlineData(800, 0, "spool.nearly_full")]
    [InlineData(0, 1000, "endpoint.queries_rejected")]
    [Provokes("spool.nearly_full", "endpoint.queries_rejected")]
    public void Warnings_follow_from_the_figures_of_a_node(int spoolBytes, int lookupsOffForMs, params string[] codes)
    {
        var node = NodeNamed("a");
        node.Lanes.Add(Lane("idle", null, 0, TimeSpan.Zero));
        (node.Spool.Bytes, node.Lanes[0].LookupsOffForMs) = (spoolBytes, lookupsOffForMs);

        Assert.Equal(codes, Of(node).Problems.Select(problem => problem.Code));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Kind", "Wording")]
    public void The_remedy_of_a_full_spool_warns_against_a_restart_while_deleted_files_are_open(bool hasDeleted)
    {
        var node = NodeNamed("a");
        node.Spool.Faults.Add(FaultMessages.Write(SpoolFaults.AtReserve.Create().With("is_whole", true)));
        if (hasDeleted) node.Faults.Add(FaultMessages.Write(FileFaults.DeletedUnread.Create("a.log"), "s"));

        var remedy = Assert.Single(Of(node).Problems).Remedy;

        Assert.Equal(hasDeleted, remedy.Contains("1 deleted file", StringComparison.Ordinal));
    }

    private static RecentLines CreateLedger(long lost) => new(Now.AddHours(-2), Now,
        [new() { Key = "s", Node = "a", Read = new(9, 0), Dropped = [new(DropReason.BacklogFull, 8)], Lost = lost }]);

    private static Member Create(string name) => new(name, Now, MemberCondition.Alive, Now, NodeNamed(name));

    private static ClusterOverview Judge(RecentLines? ledger, params Member[] members) =>
        ClusterOverview.Of(members[0].Id, members, new LanePauses(new ManualTime()), Now, ledger);
}
