using System.Text.Json;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Nodes;

/// <summary>Nodes of other versions: one that is below the minimum, and those of the last release.</summary>
public sealed class UpgradeNeededTests : OperatorTrial
{
    [Fact]
    public async Task A_search_names_a_node_below_the_minimum_as_missing()
    {
        await using var rig = await StartAsync();

        var searched = (await rig.GetAsync("/api/v1/logs?filter=timeout")).GetProperty("searched");

        Assert.True(searched.GetProperty("is_partial").GetBoolean());
        Assert.Contains("node old needs an upgrade", $"{searched.GetProperty("missing")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_backlog_of_a_node_below_the_minimum_is_not_discarded()
    {
        await using var rig = await StartAsync();
        var lane = LanePauses.IdOf(ClusterRig.Destination, "loki", "");

        using var answer = await rig.Admin.Client.PostAsync($"/api/v1/lanes/{lane}/discard", null);

        Assert.Contains("node old needs an upgrade", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public void Answers_have_the_flags_that_the_last_release_reads()
    {
        AssertFlags(new SearchPart(IsDone: true), "has_operators", "has_entries", "has_error_kinds", "has_scopes");
        AssertFlags(new ErrorPart([], 0, 0, IsCopy: false), "has_whole_history");
        AssertFlags(new ConfigStatus(null, [], []), "supports_controls");
        AssertFlags(new StreamCounts([], 0), "covers_late_lines");

        static void AssertFlags<T>(T answer, params string[] flags)
            where T : notnull
        {
            using var json = JsonDocument.Parse(JsonText.ToBytes(answer));
            Assert.All(flags, flag => Assert.True(json.RootElement.GetProperty(flag).GetBoolean(), flag));
        }
    }

    private static async Task<ClusterRig> StartAsync()
    {
        var rig = await ClusterRig.StartAsync(time: new ManualTime());
        var lane = new Protocol.Cluster.LaneState
        {
            Destination = ClusterRig.Destination, Endpoint = "loki", State = "orphaned", BacklogFragments = 1,
        };
        var state = new NodeState { Name = "old", Version = "0.11.0+cb3b110", Lanes = { lane } };
        rig.Part.Participation.Members.Take(new NodeMessage { From = "old", State = state }, bytes: 100);
        return rig;
    }
}
