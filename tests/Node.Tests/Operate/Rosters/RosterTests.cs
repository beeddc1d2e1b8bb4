using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Requests;
using Weir.Node.Watch.Alerting;
using Weir.Routing.Cluster.Paths;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Rosters;

/// <summary>Crosses each fleet-wide answer with each state of a node.</summary>
public sealed class RosterTests
{
    private const string AwayHosts = "missing foreign shared unknown rejected";
    private const string Away = $"{AwayHosts} lostwriter";
    private const string Hosts = $"alive older {AwayHosts} stopped stored backlogged olderstopped";
    private const string WithLines = $"{Away} stored backlogged olderstopped storedwriter";

    private static readonly Row[] Table =
    [
        new("logs", "searched.missing", WithLines, IsForReaders: true),
        new("logs?since=10s", "searched.missing", Away, IsForReaders: true),
        new("logs?node=n-missing", "searched.missing", "missing lostwriter storedwriter"),
        new("logs/counts", "searched.missing", WithLines, IsForReaders: true),
        new("logs/context?at=1d&stream={a=\"b\"}", "searched.missing", WithLines, IsForReaders: true),
        new("logs/errors?source=store", "basis.searched.missing", WithLines, IsForReaders: true),
        new("logs/patterns?source=store&since=1d", "basis.searched.missing", WithLines, IsForReaders: true),
        new("series", "basis.missing", Away, IsForReaders: true),
        new("tail", "", Away, IsForReaders: true),
        new("services/status", "missing", Away, IsForReaders: true),
        new("ledger", "missing", $"{Away} backlogged", IsForReaders: true),
        new("audit", "problems", $"{Away} backlogged stopped stored olderstopped"),
        new("deadletters", "", $"{Away} backlogged", IsForReaders: true),
        new("tenants/endpoints", "missing", $"{Away} backlogged", IsForReaders: true),
        new("overview", "problems", $"{Away} backlogged"),
        new("cluster", "missing", $"{Away} backlogged"),
        new("lanes/LANE/retry", "", $"{Away} backlogged"),
        new("lanes/LANE/accept", "", $"{Away} backlogged"),
        new("lanes/LANE/discard?force=true", "", $"{Away} backlogged"),
        new("lanes/LANE/tenant?to=b", "", $"{Away} backlogged"),
        new("hosts?limit=100", "hosts", Hosts),
        new("config", "hosts", Hosts),
        new("config/plan", "", Hosts),
    ];

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [Trait("Kind", "Slow")]
    public async Task Every_answer_names_the_nodes_that_it_lacks_and_asks_none_of_them(bool isRestarted, int hours)
    {
        await using var before = await RosterFleet.StartAsync();
        await using var after = isRestarted ? await before.RestartAsync() : null;
        var fleet = after ?? before;
        fleet.Pass(hours * 3600);

        await Assert.AllAsync(Table, async row =>
        {
            var wanted = row.Named.Split(' ').ToList();
            if (hours > 0 && row.Named == WithLines) wanted.Remove("olderstopped");
            AssertNames(wanted, Select(await AskAsync(fleet, $"/api/v1/{row.Path}"), row.Field));
            if (!row.IsForReaders) return;

            var seen = await AskAsync(fleet, $"/reader/api/v1/{row.Path}");
            AssertNames(wanted.Except(["foreign", "shared"]), Select(seen, row.Field));
            Assert.Contains("withheld", Select(seen, row.Field), StringComparison.Ordinal);
            Assert.DoesNotMatch(@"foreign|n-shared|\bads\b", seen);
        });

        // A table of nodes also has those that this process saw stop within the hour.
        var recent = isRestarted || hours > 0
            ? "" : " stopped stored olderstopped retired revoked stoppedwriter storedwriter retiredwriter";
        var listed = $"alive older {Away} backlogged{recent}".Split(' ');
        AssertNames(listed, await AskAsync(fleet, "/api/v1/nodes"));
        AssertNames(listed, Select(await AskAsync(fleet, "/api/v1/cluster?limit=100"), "members"));

        // The running nodes of this fleet send no report of host checks either.
        AssertNames($"alive older {Away}".Split(' '), string.Join(' ', HostCoverage.ListSilent(fleet.Roster)));

        using var unknownLane = await fleet.Api.Client.PostAsync("/api/v1/lanes/other/retry", null);
        AssertNames($"{Away} backlogged".Split(' '), await unknownLane.Content.ReadAsStringAsync());

        var configured = JsonNode.Parse(await AskAsync(fleet, "/api/v1/config?host=n-missing"))!["hosts"]![0]!;
        Assert.Equal(recent.Length > 0 ? "" : "unknown", $"{configured["revision"]}");

        // These two name only the first three nodes.
        var services = await AskAsync(fleet, "/api/v1/services/status");
        Assert.Contains("n-backlogged, n-olderstopped, n-stopped and 3 more", services, StringComparison.Ordinal);
        Assert.Matches(@"n-lostwriter, \S+ \S+ and 3 more", Select(await CheckAsync(fleet), "notes"));
        Assert.Equal(["alive", "older"], fleet.Asked.Distinct().Order());
    }

    [Theory]
    [InlineData(false, "olderstopped")]
    [InlineData(true, "olderstopped unknown lostwriter")]
    public async Task A_deploy_check_lacks_the_nodes_that_may_run_its_service(bool isRestarted, string unknown)
    {
        await using var before = await RosterFleet.StartAsync();
        await using var after = isRestarted ? await before.RestartAsync() : null;

        foreach (var node in "stopped missing stoppedwriter retired".Split(' '))
        {
            var answer = await AskAsync(after ?? before, $"/api/v1/services/status?check=true&name=of-{node}");
            AssertNames($"{unknown} {node}".Split(' ').Except(["retired"]), Select(answer, "missing"));
        }
    }

    [Fact]
    public async Task Nodes_that_have_had_no_time_to_reconnect_are_not_listed_as_gone()
    {
        await using var before = await RosterFleet.StartAsync();
        await using var fleet = await before.RestartAsync(isSettled: false);

        Assert.True(fleet.Roster.IsSettling);
        Assert.False(before.Roster.IsSettling);
        AssertNames(["missing", "foreign", "shared", "rejected", "backlogged"], await AskAsync(fleet, "/api/v1/nodes"));
        AssertNames(
            $"alive older {Away} backlogged".Split(' '), Select(await AskAsync(fleet, "/api/v1/cluster"), "missing"));
    }

    private static void AssertNames(IEnumerable<string> wanted, string text) => Assert.Equal(
        string.Join(' ', wanted.Order()),
        string.Join(' ', RosterFleet.Names.Where(name => Regex.IsMatch(text, $@"\bn-{name}\b")).Order()));

    private static string Select(string answer, string field) => field.Length == 0
        ? answer : $"{field.Split('.').Aggregate(JsonNode.Parse(answer), (node, name) => node![name])}";

    private static async Task<string> AskAsync(RosterFleet fleet, string path)
    {
        using var plan = new StringContent(
            """{"files": {"default.alloy": "loki.echo \"a\" {}"}}""", Encoding.UTF8, "application/json");
        var isPost = path == FleetPlanRoutes.Route || path.Contains("LANE", StringComparison.Ordinal);
        using var response = isPost
            ? await fleet.Api.Client.PostAsync(path.Replace("LANE", RosterFleet.Lane), plan)
            : await fleet.Api.Client.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        if (response.Headers.TryGetValues(NodeAnswers.MissingHeader, out var missing)) return string.Concat(missing);
        if (path.EndsWith("tail", StringComparison.Ordinal))
        {
            var first = new byte[4096];
            await using var tail = await response.Content.ReadAsStreamAsync();
            return Encoding.UTF8.GetString(first, 0, await tail.ReadAsync(first));
        }

        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK, text);
        return text;
    }

    private static async Task<string> CheckAsync(RosterFleet fleet)
    {
        using var started = await fleet.Api.Client.PostAsync(CheckReport.FleetRoute, null);
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (true)
        {
            var report = await AskAsync(fleet, CheckReport.FleetRoute);
            if (Select(report, "is_running") == "false") return report;
            fleet.Time.Advance(TimeSpan.FromMilliseconds(20));
            await Task.Delay(20, patience.Token);
        }
    }

    /// <param name="Field">Of the answer; "" for all of it.</param>
    private sealed record Row(string Path, string Field, string Named, bool IsForReaders = false);
}
