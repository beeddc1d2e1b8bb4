using System.Text.RegularExpressions;
using Weir.Node.Cluster;
using Weir.Node.Operations.Nodes;
using Weir.Node.Tests.Cluster;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using LaneState = Weir.Protocol.Cluster.LaneState;

namespace Weir.Node.Tests.Operations;

/// <summary><c>weir status</c> on a writer with more hosts than anybody reads.</summary>
public sealed class LargeFleetTests : OperatorTrial
{
    private const int Hosts = 2000;

    [Fact]
    public async Task Status_lists_writers_and_hosts_in_trouble_and_counts_the_others()
    {
        await using var rig = await StartAsync(Hosts, (number, host) =>
        {
            if (number == 5) host.Degraded.Add("discovery.relabel.c: 0 of 5 targets go on");
            if (number == 6) host.Spool.IsHealthy = false;
            if (number == 7) host.Lanes[0].State = "retrying";
            if (number == 8) host.UnhealthyCount = 1;
        });

        Assert.Equal(0, await RunAsync(rig, "status"));

        var text = Output.ToString();
        Assert.Contains("\n2001 nodes, 1 writer\n", text, StringComparison.Ordinal);
        Assert.Matches($"(?m)^{Host} +alive +agent,writer ", text);
        Assert.Equal(["web-5", "web-6", "web-7", "web-8"], ListedHosts());
        Assert.Contains("\nand 1996 more: `weir nodes` lists all\n", text, StringComparison.Ordinal);
        Assert.Matches("(?m)^[0-9a-f]{16} +web-7 .* retrying ", text);
        Assert.Equal(Hosts + 1, (await rig.GetAsync("/api/v1/cluster")).GetProperty("members").GetArrayLength());
    }

    [Fact]
    public async Task Where_all_are_in_trouble_it_lists_those_that_lag_most()
    {
        await using var rig = await StartAsync(Hosts, (number, host) =>
            (host.UnhealthyCount, host.Lanes[0].State, host.Lanes[0].OldestAgeMs) = (1, "retrying", number * 1000));

        Assert.Equal(0, await RunAsync(rig, "status"));

        var (text, listed) = (Output.ToString(), ListedHosts());
        Assert.Contains("web-1999", listed);
        Assert.InRange(listed.Count, BriefCluster.TroubledMax, 2 * BriefCluster.TroubledMax);
        var more = Hosts - listed.Count;
        Assert.Contains($"\nand {more} more, {more} of them in trouble: `weir nodes`", text, StringComparison.Ordinal);
        Assert.EndsWith("\nand 1980 more: `weir lanes` lists all\n", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(BriefCluster.WholeMax - 1, BriefCluster.WholeMax - 1)]
    [InlineData(BriefCluster.WholeMax, 0)]
    public async Task A_fleet_that_a_broker_could_carry_is_listed_whole(int hosts, int listed)
    {
        await using var rig = await StartAsync(hosts, (_, _) => { });

        Assert.Equal(0, await RunAsync(rig, "status"));

        Assert.Contains($"\n{hosts + 1} nodes, 1 writer\n", Output.ToString(), StringComparison.Ordinal);
        Assert.Equal(listed, ListedHosts().Count);
    }

    private List<string> ListedHosts() =>
        [.. Regex.Matches(Output.ToString(), @"(?m)^web-\d+(?= +alive )").Select(row => row.Value)];

    private static async Task<ClusterRig> StartAsync(int hosts, Action<int, NodeState> spoil)
    {
        var rig = await ClusterRig.StartAsync(ties: new ClusterLinks { IsLinked = true });
        for (var number = 0; number < hosts; number++)
        {
            var state = new NodeState
            {
                Name = $"web-{number}", Roles = { NodeSelf.Agent }, Spool = new SpoolState { IsHealthy = true },
                Lanes = { new LaneState { Destination = ClusterRig.Destination, Endpoint = "loki", State = "idle" } },
            };
            spoil(number, state);
            rig.Part.Participation.Members.Take(new NodeMessage { From = $"h{number}", State = state }, bytes: 100);
        }

        return rig;
    }
}
