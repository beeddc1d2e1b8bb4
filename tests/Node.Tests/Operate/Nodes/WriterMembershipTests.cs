using Weir.Node.Features;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Tests.Fleet.Cluster;

namespace Weir.Node.Tests.Operate.Nodes;

/// <summary>The Akka cluster in <c>weir nodes</c>.</summary>
public sealed class WriterMembershipTests : OperatorTrial
{
    [Fact]
    public async Task A_writer_lists_members_with_leader_and_reachability()
    {
        var writers = new WriterMembership("a", [new("a", "w1:12348", "up", true), new("b", "w2:12348", "up", false)]);
        await using var rig = await ClusterRig.StartAsync(ties: new ClusterLinks { ReadMembership = () => writers });

        Assert.Equal(0, await RunAsync(rig, "nodes"));

        Assert.Matches($"(?m)^{Host} +up +yes +yes +w1:12348", Output.ToString());
        Assert.Matches("(?m)^b +up +no +- +w2:12348", Output.ToString());
    }

    [Fact]
    public async Task A_writer_outside_the_cluster_says_so()
    {
        await using var rig = await ClusterRig.StartAsync(
            ties: new ClusterLinks { ReadMembership = () => new WriterMembership("", []) });

        Assert.Equal(0, await RunAsync(rig, "nodes"));

        Assert.Contains("has not joined", Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standalone_node_shows_no_cluster_of_writers()
    {
        await using var rig = await ClusterRig.StartAsync();

        Assert.Equal(0, await RunAsync(rig, "nodes"));

        Assert.DoesNotContain("of writers", Output.ToString(), StringComparison.Ordinal);
        Assert.False((await rig.GetAsync("/api/v1/cluster")).TryGetProperty("writer_cluster", out _));
    }
}
