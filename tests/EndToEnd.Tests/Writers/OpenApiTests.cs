using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Checks real responses of every route against the OpenAPI description, while one tenant is delivered, one is
/// rejected and one waits.</summary>
[Needs(Need.Namespaces)]
public sealed class OpenApiTests(ITestOutputHelper output)
{
    private static readonly string Published =
        File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "openapi.json"));

    [Fact]
    public Task A_standalone_node_answers_as_described() => TrialFleet.TryAsync(output, CallNodeAsync);

    [Fact]
    public Task A_fleet_answers_every_route_as_described() => TrialFleet.TryAsync(output, CallFleetAsync);

    [Theory]
    [InlineData("""{"resent": 1}""", 0)]
    [InlineData("""{"resent": "1"}""", 1)]
    [InlineData("""{"resent": null}""", 1)]
    [InlineData("""{"resend": 1}""", 2)]
    public void The_check_finds_wrong_missing_and_undescribed_fields(string json, int mistakes)
    {
        using var api = new DescribedApi(JsonNode.Parse(Published)!);
        var schema = new JsonObject { ["$ref"] = "#/components/schemas/ResendAnswer" };

        Assert.Equal(mistakes, api.Check(JsonNode.Parse(json), schema, "").Count());
    }

    private static async Task CallNodeAsync(TrialFleet fleet)
    {
        var node = await AddNodeAsync(fleet);
        await node.StartAsync();
        using var api = new DescribedApi(JsonNode.Parse(Published)!) { Port = node.Port };

        await FeedAsync(fleet, node, api);
        await ReadAsync(node, api);
        await ActAsync(fleet, node, api);
        await RejectUnknownAsync(api);
        await api.CallAsync("drainNode", NameOf(node));
    }

    private static async Task CallFleetAsync(TrialFleet fleet)
    {
        var writer = await AddNodeAsync(fleet);
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var host = fleet.Hosts[0];
        host.Flags.Add("--cluster.managed");
        await fleet.JoinAsync(writers: 1, hosts: 1);
        using var api = new DescribedApi(JsonNode.Parse(Published)!) { Port = host.Port };
        await writer.ShowsAsync("/api/v1/hosts", "name", host.Name, "status", "alive");
        await api.CallAsync("checkOwnPaths");
        Assert.Equal("forbidden", $"{(await api.CallAsync("listHosts", status: 403))!["code"]}");

        // A host forwards these requests to the writer.
        api.Token = (await writer.ClusterAsync("token", "--operator", "--name=ci")).Expect(0);
        await FeedAsync(fleet, host, api);
        await ManageAsync(fleet, host, api);
        await api.CallAsync("getOwnToken");
        await api.CallAsync("listHosts", "?other=1", status: 400);
        await api.CallAsync("revokeToken", "ci");

        (api.Port, api.Token) = (writer.Port, "");
        await FeedAsync(fleet, writer, api);
        await ReadAsync(writer, api);
        await ActAsync(fleet, writer, api);
        await host.StopAsync();
        var id = (await writer.ShowsAsync("/api/v1/hosts", "name", host.Name, "status", "stopped"))["id"];
        await api.CallAsync("getLedger", "?by=node");
        await api.CallAsync("getOverview");
        var forgotten = await api.CallAsync("forgetHosts", $"?id={id}&id=nobody");
        Assert.Equal("nobody", $"{Assert.Single(forgotten!["unknown_ids"]!.AsArray())}");
        await api.CallAsync("forgetNode", host.Name);
        await api.CallAsync("revokeHost", host.Name);
        await api.CallAsync("listHistory");
        await RejectUnknownAsync(api, except: "checkOwnPaths");
        await api.CallAsync("drainNode", writer.Name);

        Assert.Empty(api.Operations.Keys.Except(api.Served));
    }

    private static string NameOf(FleetNode node) => Membership.Read(node.Storage) is null ? HostName.Short : node.Name;

    /// <summary>Adds a node that both reads files and has the endpoints.</summary>
    private static async Task<FleetNode> AddNodeAsync(TrialFleet fleet)
    {
        var node = await fleet.AddWriterAsync();
        node.Configuration += fleet.DescribeFiles(node.Name);
        node.Flags.Add("--store.copy=1d");
        fleet.Lines.Write(node.Name, 0);
        fleet.Sinks[0].MoodOf = tenant =>
            tenant switch { "t1" => SinkMood.Refuse, "t2" => SinkMood.Fail, _ => SinkMood.Accept };
        // A move omits the lines that its target has accepted, and removes a lane that is left empty.
        fleet.Sinks[1].MoodOf = tenant => tenant == "t2" ? SinkMood.Fail : SinkMood.Accept;
        return node;
    }

    private static async Task FeedAsync(TrialFleet fleet, FleetNode node, DescribedApi api)
    {
        foreach (var tenant in FleetLines.Tenants)
            await File.AppendAllLinesAsync(fleet.Lines.PathOf(node.Name, tenant), ["INFO served 1", "ERROR failed 2"]);
        await Eventually.SeeAsync(
            "a dead letter", () => api.CallAsync("listDeadLetters", $"?node={NameOf(node)}"),
            letters => letters!.AsArray().Count > 0);
        await Eventually.SeeAsync(
            "the backlog as a problem", () => api.CallAsync("getOverview"),
            overview => $"{overview!["problems"]}".Contains("tenant t2", StringComparison.Ordinal));
    }

    private static async Task ReadAsync(FleetNode node, DescribedApi api)
    {
        Assert.Equal(Published, (await node.GetAsync("/api/v1/openapi.json")).Text);
        const string Plain = "getOpenApi getCluster listNodes listShards listTenants listTenantEndpoints tail "
            + "listDestinations getStoreUsage getActors countServiceLines listServices getOwnLog getCardinality "
            + "listOwnLanes listAlerts listAlertRules getConfiguration getPlanSetup listComponents getLedger countLogs";
        foreach (var id in Plain.Split(' ')) await api.CallAsync(id);
        await api.CallAsync("getCluster", "?limit=1&list=lanes");
        await api.CallAsync("getConfiguration", "?built_in=true");
        await api.CallAsync("getLedger", "?by=service&tenant=t2");
        await api.CallAsync("audit", "?timeout=3s");
        await api.CallAsync("getNode", NameOf(node));
        await api.CallAsync("getNode", "nobody", status: 404);
        await api.CallAsync("getComponent", "loki.source.file.logs");
        await api.CallAsync("observeSeries", "?seconds=1");
        await api.CallAsync("getFilterAdvice", "?filter=hots=w0&empty=true");

        var line = (await api.CallAsync("searchLogs", "?entries=true"))!["lines"]![0]!;
        await api.CallAsync("getLogContext", $$"""?at={{line["timestamp"]}}&stream={host="{{node.Name}}"}""");
        await api.CallAsync("listServices", $"?name={line["service"]}");
        var error = (await api.CallAsync("listErrors", "?source=store"))!["errors"]![0]!;
        await api.CallAsync("listErrors", $"?source=store&id={error["id"]}");
        var pattern = (await api.CallAsync("listPatterns", "?source=store"))!["patterns"]![0]!;
        await api.CallAsync("getPatternStage", $"?source=store&id={pattern["id"]}&expression=served");
    }

    private static async Task ActAsync(TrialFleet fleet, FleetNode node, DescribedApi api)
    {
        var letter = (await api.CallAsync("listDeadLetters", $"?node={NameOf(node)}"))![0]!;
        var chosen = new { ids = new[] { (long)letter["id"]! }, node = NameOf(node) };
        await api.CallAsync("getDeadLetter", $"{letter["id"]}");
        await api.CallAsync("resendDeadLetters", body: chosen);
        await api.CallAsync("discardDeadLetters", body: chosen);

        var lane = $"{(await node.ShowsAsync("lanes", "endpoint", "e0", "tenant", "t2"))["id"]}";
        foreach (var id in (string[])["pauseLane", "resumeLane", "retryLane", "acceptLaneResponse"])
            await api.CallAsync(id, lane);
        await api.CallAsync("discardStreams", $$"""{{lane}}?preview=true&selector={tenant="t2"}""");
        await api.CallAsync("moveLaneToTenant", $"{lane}?to=t0");
        await api.CallAsync("discardLane", lane, status: 409);
        await api.CallAsync("moveLane", $"{lane}?to=e1");
        var other = (await node.ShowsAsync("lanes", "endpoint", "e1", "tenant", "t2"))["id"];
        await api.CallAsync("discardLane", $"{other}?force=true");

        foreach (var id in (string[])["rebalanceShards", "testEndpoints", "testAlertReceivers"])
            await api.CallAsync(id);
        var silence = await api.CallAsync("silenceAlerts", $"?match=node={node.Name}&for=1h");
        await api.CallAsync("listAlerts");
        await api.CallAsync("endSilence", $"?id={silence!["id"]}");
        var entry = new { line = "text", timestamp = "1", labels = new { tenant = "t0" } };
        await api.CallAsync("traceLine", body: new { component = "loki.process.tenants", entry });
        var files = new Dictionary<string, string> { ["node.alloy"] = node.Configuration };
        await api.CallAsync("planNode", body: new { files, sample_seconds = 1 });
        var path = fleet.Lines.PathOf(node.Name, "t0");
        var file = new { component = "loki.source.file.logs", path, from = "end" };
        await api.CallAsync("restartFile", NameOf(node), file);
    }

    private static async Task ManageAsync(TrialFleet fleet, FleetNode host, DescribedApi api)
    {
        foreach (var id in (string[])["listHosts", "listTokens", "startClusterCheck"]) await api.CallAsync(id);
        await api.CallAsync("listHosts", "?limit=5");
        await Eventually.SeeAsync(
            "the check ends", () => api.CallAsync("getClusterCheck"), check => !(bool)check!["is_running"]!);
        Assert.True((bool)(await api.CallAsync("limitTenant", "t9?rate=1000000"))!["is_unknown"]!);
        Assert.False((bool)(await api.CallAsync("limitTenant", "t0?rate=1000000"))!["is_unknown"]!);

        var text = fleet.DescribeFiles(host.Name) + "loki.write \"default\" { }\n// managed\n";
        var files = new Dictionary<string, string> { ["default.alloy"] = text };
        await api.CallAsync("planFleet", body: new { files, sample_seconds = 1 });
        await api.CallAsync("applyConfig", body: new { files, trial_seconds = 600 });
        await api.CallAsync("getRolloutDiff", "1");
        foreach (var id in (string[])["pauseRollout", "resumeRollout", "rollBackConfig"])
            await api.CallAsync(id, body: new { user = "ci" });
        foreach (var id in (string[])["getConfigStatus", "listRollouts"]) await api.CallAsync(id);
    }

    private static async Task RejectUnknownAsync(DescribedApi api, string except = "")
    {
        foreach (var id in api.Served.Except([except]).ToList())
        {
            var error = await api.CallAsync(id, "1?other=1", status: 400);
            Assert.Equal("unknown_parameter", $"{error!["code"]}");
        }
    }
}
