using System.Net;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>What a writer knows of its hosts: their pauses, their backlog, and their absence.</summary>
[Needs(Need.Namespaces)]
public sealed class FleetAnswerTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_writer_reports_and_lifts_the_pause_of_a_host_and_a_host_names_that_of_a_writer() =>
        TrialFleet.TryAsync(output, PauseAsync);

    [Fact]
    public Task A_reader_scrapes_the_backlog_the_problems_and_the_missing_hosts_from_a_writer() =>
        TrialFleet.TryAsync(output, ScrapeAsync);

    [Fact]
    public Task The_same_silence_is_stored_once_and_a_longer_one_replaces_it() =>
        TrialFleet.TryAsync(output, SilenceAsync);

    private static async Task PauseAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var writer = fleet.Writers[0];
        var host = fleet.Hosts[0];
        var own = $"{(await host.ShowsAsync("lanes", "tenant", "t0"))["id"]}";

        (await host.AskAsync("lanes", "pause", own)).Expect(0, "paused on h0 only");
        fleet.Lines.Write(host.Name, 5, "t0");
        var shared = $"{(await writer.ShowsAsync("lanes", "is_paused", "true", "backlog_fragments", "1"))["id"]}";
        (await writer.AskAsync("status", "--check")).Expect(1, "[lane.paused]", "on its host");
        (await writer.AskAsync("lanes", "resume", shared)).Expect(0, "resumed");
        await fleet.Lines.ArrivedAsync();

        (await writer.AskAsync("lanes", "pause", shared)).Expect(0, "paused on all nodes");
        fleet.Lines.Write(host.Name, 5, "t0");
        await host.ShowsAsync("lanes", "id", own, "is_paused", "true");
        (await host.AskAsync("lanes", "resume", own)).Expect(1, "was paused on the writers");
        (await writer.AskAsync("lanes", "resume", shared)).Expect(0);
        await fleet.Lines.ArrivedOnceAsync();
    }

    private static async Task ScrapeAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 1, hosts: 2);
        var writer = fleet.Writers[0];
        var all = (await writer.ClusterAsync("token", "--reader", "--name=all")).Expect(0).Trim();
        var one = (await writer.ClusterAsync("token", "--reader", "--name=one", "--tenant=t1")).Expect(0).Trim();
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{writer.Port}") };

        await fleet.Sinks[1].LeaveAsync();
        fleet.Lines.Write("h0", 5);
        await fleet.Hosts[1].Process.KillAsync();

        client.DefaultRequestHeaders.Authorization = new("Bearer", all);
        string[] expected =
        [
            """weir_fleet_backlog_bytes{component_id="loki.write.default",endpoint="e1",tenant="t2",state="failing"}""",
            """weir_fleet_problems{code="fleet.host_missing",""",
            """weir_fleet_missing_nodes{node_name="h1",role="host"} 1""",
        ];
        var page = await Eventually.SeeAsync(
            "the fleet's metrics", () => client.GetStringAsync("/metrics"), text => expected.All(text.Contains));
        Assert.DoesNotMatch("weir_fleet_backlog.*(@endpoint|\"e0\".*failing)", page);
        (await writer.AskAsync("nodes")).Expect(0, "missing");

        client.DefaultRequestHeaders.Authorization = new("Bearer", one);
        using var limited = await client.GetAsync("/metrics");
        Assert.Equal(HttpStatusCode.Forbidden, limited.StatusCode);
        (await writer.AskAsync("cluster", "tokens", "revoke", "all")).Expect(0);
        client.DefaultRequestHeaders.Authorization = new("Bearer", all);
        using var revoked = await client.GetAsync("/metrics");
        Assert.Equal(HttpStatusCode.Forbidden, revoked.StatusCode);
    }

    private static async Task SilenceAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var writer = fleet.Writers[0];

        foreach (var duration in (string[])["1h", "1h", "2h", "1h"])
            (await writer.AskAsync("alerts", "silence", "node=h0", "--for", duration)).Expect(0);
        (await writer.AskAsync("alerts", "silence", "node=h1", "--for", "1h")).Expect(0);

        var silences = JsonNode.Parse((await writer.GetAsync("/api/v1/alerts")).Text)!["silences"]!.AsArray();
        var hours = silences.Select(
            silence => ((DateTimeOffset)silence!["ends_at"]! - (DateTimeOffset)silence["starts_at"]!).TotalHours);
        Assert.Equal([1, 2], hours.Order());
    }
}
