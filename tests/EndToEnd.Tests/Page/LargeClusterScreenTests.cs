using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The Cluster screen of a standalone node, and with its answer replaced by that of a large fleet.</summary>
[Needs(Need.Chromium)]
public sealed class LargeClusterScreenTests(PageTrial trial) : IClassFixture<PageTrial>
{
    [Fact]
    public async Task A_standalone_node_has_no_pager_and_no_cluster_of_writers()
    {
        var node = await trial.StartAsync();
        var page = await trial.Browser.OpenAsync();

        await page.GotoAsync($"{await node.AddressAsync()}#/cluster");

        await Expect(page.GetByText("One node. No other has joined it.")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Next" })).ToHaveCountAsync(0);
        await Expect(page.GetByText("Cluster of writers")).ToHaveCountAsync(0);
        await page.CloseAsync();
    }

    [Fact]
    public async Task A_large_fleet_is_paged_and_filtered()
    {
        var address = await (await trial.StartAsync()).AddressAsync();
        var page = await trial.Browser.OpenAsync();
        await page.GotoAsync($"{address}#/cluster");
        await Expect(page.GetByText("One node. No other has joined it.")).ToBeVisibleAsync();
        using var http = new HttpClient();
        var alone = await http.GetStringAsync(new Uri($"{address}api/v1/cluster?limit=1"));
        // Playwright swallows exceptions in a route's handler.
        Assert.NotEmpty(CreateAnswer(alone, new Uri(address, "?limit=1")));
        await page.RouteAsync(url => url.Contains("/api/v1/cluster?", StringComparison.Ordinal), route =>
            route.FulfillAsync(new() { Body = CreateAnswer(alone, new Uri(route.Request.Url)) }));
        await page.RouteAsync("**/api/v1/hosts?*", route =>
            route.FulfillAsync(new() { Body = CreateInventory(new Uri(route.Request.Url)) }));
        var rows = page.GetByRole(AriaRole.Table, new() { Name = "Nodes" }).Locator("tbody");

        await page.ReloadAsync();

        await Expect(rows).ToHaveCountAsync(100);
        var writers = page.GetByRole(AriaRole.Table, new() { Name = "Cluster of writers" }).Locator("tbody");
        await Expect(writers.First).ToContainTextAsync("Leader");
        await Expect(writers.Last).ToContainTextAsync("Unreachable");
        await page.GetByRole(AriaRole.Button, new() { Name = "Next" }).First.ClickAsync();
        await Expect(page.GetByText("101 to 200 of 250")).ToBeVisibleAsync();
        await Expect(rows.First).ToContainTextAsync("web-100");
        var search = page.GetByPlaceholder("Name, version or role");
        await search.PressSequentiallyAsync("web-249", new() { Delay = 30 });
        await Expect(rows).ToHaveCountAsync(1);
        await Expect(search).ToBeFocusedAsync();

        var inventory = page.GetByRole(AriaRole.Region, new() { Name = "Host inventory" });
        await Expect(inventory).ToContainTextAsync("Stopped with a backlog");
        await Expect(inventory).ToContainTextAsync("weir cluster forget 7f");
        await inventory.GetByRole(AriaRole.Button, new() { Name = "Next" }).ClickAsync();
        await Expect(inventory).ToContainTextAsync("26 to 50 of 60");
        await inventory.GetByRole(AriaRole.Searchbox).FillAsync("db");
        await inventory.GetByRole(AriaRole.Checkbox).CheckAsync();
        await Expect(inventory).ToContainTextAsync("filter=db&all=true&offset=0");
        await page.CloseAsync();
    }

    [Fact]
    public async Task The_paths_of_a_check_are_drawn_and_failing_ones_are_marked()
    {
        var address = await (await trial.StartAsync()).AddressAsync();
        var page = await trial.Browser.OpenAsync();
        await page.GotoAsync($"{address}#/cluster");
        await Expect(page.GetByText("One node. No other has joined it.")).ToBeVisibleAsync();
        using var http = new HttpClient();
        var alone = await http.GetStringAsync(new Uri($"{address}api/v1/cluster?limit=1"));
        var report = new CheckReport(null, IsRunning: false, 0, 0);
        PathView[] paths =
        [
            new(PathKind.Writer, "w1", "w1:12346", PathState.Working, ""),
            new(PathKind.Writer, "w2", "w2:12346", PathState.Failing, "<b>timeout</b>"),
        ];
        await page.RouteAsync(url => url.Contains("/api/v1/cluster?", StringComparison.Ordinal), route =>
            route.FulfillAsync(new() { Body = CreateAnswer(alone, new Uri(route.Request.Url)) }));
        await page.RouteAsync($"**{CheckReport.FleetRoute}", route =>
        {
            if (route.Request.Method == "POST") report = report with { Groups = [new(false, 212, ["web-1"], paths)] };
            return route.FulfillAsync(new() { Body = JsonText.Write(report) });
        });

        await page.ReloadAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Test all paths" }).ClickAsync();

        var drawn = page.GetByRole(AriaRole.List, new() { Name = "Paths from 212 hosts" });
        await Expect(drawn.Locator(".working")).ToContainTextAsync("w1:12346");
        await Expect(drawn.Locator(".failing")).ToContainTextAsync("Failing: <b>timeout</b>");
        await page.CloseAsync();
    }

    /// <summary>The host's name repeats the query.</summary>
    private static string CreateInventory(Uri request) => $$"""
        {"offset": {{System.Web.HttpUtility.ParseQueryString(request.Query)["offset"]}}, "matched": 60, "hosts": [
          {"id": "7f", "name": "{{request.Query}}", "status": "stopped", "backlog_bytes": 2048,
           "last_seen": "2026-01-01T00:00:00Z"}]}
        """;

    private static string CreateAnswer(string alone, Uri request)
    {
        var answer = JsonNode.Parse(alone)!.AsObject();
        var query = System.Web.HttpUtility.ParseQueryString(request.Query);
        var names = Enumerable.Range(0, 250).Select(number => $"web-{number}").ToList();
        names = names.FindAll(name => name.Contains(query["filter"] ?? "", StringComparison.Ordinal));
        var (offset, limit) = ((int)JsonNode.Parse(query["offset"] ?? "0")!, (int)JsonNode.Parse(query["limit"]!)!);
        var page = answer["page"]!;
        (page["offset"], page["matched"], page["nodes"]) = (offset, names.Count, 250);
        names = [.. names.Skip(offset).Take(limit)];

        var template = answer["members"]![0]!;
        answer["members"] = new JsonArray([.. names.Select(name =>
        {
            var member = template.DeepClone();
            (member["id"], member["name"]) = (name, name);
            return member;
        })]);
        answer["writer_cluster"] = JsonNode.Parse("""
            {"leader": "a", "members": [
              {"id": "a", "name": "w1", "address": "w1:12348", "status": "up", "is_reachable": true},
              {"id": "b", "name": "w2", "address": "w2:12348", "status": "up", "is_reachable": false}]}
            """);
        return answer.ToJsonString();
    }
}
