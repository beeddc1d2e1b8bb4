using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Tests.Cluster.Overview;

public sealed class WriterClockTests
{
    [Fact]
    public void The_hosts_of_a_writer_with_a_wrong_clock_are_not_blamed()
    {
        var time = new ManualTime();
        var now = time.GetUtcNow();
        var notice = FaultMessages.Write(LinkFaults.Clock.Create().With("behind", 3600), "cluster.clock");
        NodeState[] nodes =
        [
            new() { Name = "w", Roles = { NodeSelf.Writer }, ClockMs = now.AddHours(1).ToUnixTimeMilliseconds() },
            new() { Name = "a", Faults = { notice }, ClockMs = now.ToUnixTimeMilliseconds() },
            new() { Name = "b", Faults = { notice }, ClockMs = now.ToUnixTimeMilliseconds() },
        ];
        var members = nodes.Select(state => new Member(state.Name, now, MemberCondition.Alive, now, state)).ToList();

        var overview = ClusterOverview.Of("w", members, new LanePauses(time), now, null);

        var problem = Assert.Single(overview.Problems);
        Assert.Equal("w", problem.Node);
        Assert.NotEqual("true", problem.Fault!["is_pair"]);
    }

    [Theory]
    [InlineData(1, "ahead")]
    [InlineData(-1, "behind")]
    public void The_only_host_of_a_writer_is_compared_with_the_writer(int hours, string direction)
    {
        var time = new ManualTime();
        var now = time.GetUtcNow();
        NodeState[] nodes =
        [
            new() { Name = "w", Roles = { NodeSelf.Writer }, ClockMs = now.ToUnixTimeMilliseconds() },
            new() { Name = "a", ClockMs = now.AddHours(hours).ToUnixTimeMilliseconds() },
        ];
        var members = nodes.Select(state => new Member(state.Name, now, MemberCondition.Alive, now, state)).ToList();

        var overview = ClusterOverview.Of("w", members, new LanePauses(time), now, null);

        var problem = Assert.Single(overview.Problems);
        Assert.Equal(("a", "3600", "true"), (problem.Node, problem.Fault![direction], problem.Fault["is_pair"]));
    }
}
