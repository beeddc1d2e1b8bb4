using System.CommandLine;
using System.Net;
using System.Text.RegularExpressions;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Top;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using LaneState = Weir.Protocol.Cluster.LaneState;

namespace Weir.Node.Tests.Operate;

/// <summary><c>weir status</c> on a writer with more hosts than anybody reads.</summary>
[Trait("Kind", "Slow")]
public sealed class LargeFleetTests : OperatorTrial
{
    private const int Hosts = 2000;

    [Fact]
    public async Task Status_lists_writers_and_hosts_in_trouble_and_counts_the_others()
    {
        await using var rig = await StartAsync(Hosts, (number, host) =>
        {
            if (number == 5) host.Degraded.Add("discovery.relabel.c: 0 of 5 targets kept");
            if (number == 6) host.Spool.IsHealthy = false;
            if (number == 7) host.Lanes[0].State = "retrying";
            if (number == 8) host.UnhealthyCount = 1;
        });

        Assert.Equal(0, await RunAsync(rig, "status"));

        var text = Output.ToString();
        Assert.Contains("\n2001 nodes, 1 writer\n", text, StringComparison.Ordinal);
        Assert.Matches($"(?m)^{Host} +alive +agent,writer ", text);
        Assert.Equal(["web-5", "web-6", "web-7", "web-8"], ListedHosts());
        Assert.Matches(@"\nand 1996 more: `weir nodes --addr \S+` lists all\n", text);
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
        Assert.Contains(
            $"\nand {more} more, {more} of them with problems: `weir nodes --addr", text, StringComparison.Ordinal);
        Assert.Matches(@"(?m)^[0-9a-f]{16} +web-1999 \+99 ", text);
        Assert.Matches(@"\nand 1900 more: `weir lanes --addr \S+` lists all\n\z", text);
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

    [Theory]
    [InlineData("limit=2", 251, "web-7", null)]
    [InlineData("limit=2&offset=2&filter=WEB-1", 111, "web-11", "web-12")]
    [InlineData("limit=2&offset=999&filter=web-1", 111, "web-199", null)]
    [InlineData("limit=2&node=h9", 1, "web-9", null)]
    public async Task A_page_is_cut_from_the_filtered_and_sorted_fleet(
        string query, int matched, string first, string? second)
    {
        await using var rig = await StartAsync(250, (number, host) => host.UnhealthyCount = number == 7 ? 1 : 0);

        var answer = await rig.GetAsync($"/api/v1/cluster?{query}");

        var names = answer.GetProperty("members").EnumerateArray().Select(one => $"{one.GetProperty("name")}").ToList();
        Assert.InRange(names.Count, 1, 2);
        Assert.Equal(first, names[0]);
        if (second is not null) Assert.Equal(second, names[1]);
        Assert.Equal(matched, answer.GetProperty("page").GetProperty("matched").GetInt32());
        Assert.Equal(0, answer.GetProperty("lanes").GetArrayLength());
        Assert.False((await rig.GetAsync("/api/v1/cluster")).TryGetProperty("page", out _));
    }

    [Theory]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=1&offset=-1", "offset")]
    [InlineData("limit=1&list=shards", "list")]
    [InlineData("limit=1&sort=lag", "sort")]
    public async Task An_invalid_page_parameter_is_rejected(string query, string parameter)
    {
        await using var rig = await StartAsync(0, (_, _) => { });
        using var http = new HttpClient();

        using var answer = await http.GetAsync(new Uri(rig.Admin.Address, $"/api/v1/cluster?{query}"));

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.StartsWith(parameter, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(450, "2", "rows 1 to 200 of 450", " web-0 ", 200)]
    [InlineData(450, "2n", "rows 201 to 400 of 450", " web-200 ", 200)]
    [InlineData(450, "2nnnnb", "rows 201 to 400 of 450", " web-200 ", 200)]
    [InlineData(450, "2sssss", "rows 1 to 200 of 450", " web-449 ", 200)]
    [InlineData(450, "3n/web-449", "/web-449", " web-449 ", 1)]
    [InlineData(3, "2n/web-2", "/web-2", " web-2 ", 3)]
    public async Task Top_reads_one_page_of_a_long_list_and_all_of_a_short_one(
        int hosts, string keys, string head, string selected, int rowsRead)
    {
        await using var rig = await StartAsync(hosts, (number, host) => host.Lanes[0].OldestAgeMs = number * 1000);
        var (options, command, state) = (new AdminClient.Options(), new Command("top"), new TopState());
        TopData? data = null;
        IReadOnlyList<string> lines = [];
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            foreach (var key in $"1{keys}")
            {
                state.Press(new ConsoleKeyInfo(key, default, false, false, false));
                data = await TopData.ReadAsync(client, state.View, TopPaging.CreateQuery(state, data), token);
                lines = new TopFrame(state, (160, 24), hasColour: false).Render(data, "");
            }

            return 0;
        }, cancel));

        Assert.Equal(0, await InvokeAsync([command], ["top", "--addr", Address(rig)]));

        Assert.Contains(lines, line => line.Contains(head, StringComparison.Ordinal));
        Assert.Contains(selected, Assert.Single(lines, line => line.StartsWith('›')), StringComparison.Ordinal);
        Assert.Equal(rowsRead, data!.Cluster.Members.Count + data.Cluster.Lanes.Count);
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
