using Weir.Node.Operate.Status;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Tests.Operate.Status;

public sealed class TroubledLanesTests
{
    [Fact]
    public void Three_held_lanes_on_five_nodes_are_three_rows()
    {
        var lanes =
            from tenant in (string[])["a", "b", "c", "healthy"]
            from node in Enumerable.Range(1, 5)
            select new LaneView(
                tenant, $"n{node}", "loki.write.w", "eu", tenant, 0, tenant == "healthy" ? "sending" : "misconfigured",
                IsPaused: false, BacklogFragments: 2, BacklogBytes: 10, LagSeconds: node, 0, 0, "", null);

        var rows = TroubledLanes.Summarize(lanes, new NodeNames([("n5", "web", true)]));

        Assert.Equal(["a", "b", "c"], rows.Select(row => row.Id));
        Assert.All(rows, row => Assert.Equal(("web +4", 50, 5), (row.Node, row.BacklogBytes, row.LagSeconds)));
    }
}
