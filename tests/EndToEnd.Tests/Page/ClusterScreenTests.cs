using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Three nodes on a broker, seen and steered from one of them.</summary>
[Needs(Need.Chromium, Need.RabbitMq)]
public sealed class ClusterScreenTests(PageTrial trial) : IClassFixture<PageTrial>
{
    [Fact]
    public async Task One_node_shows_all_and_drains_another()
    {
        await using var broker = await RabbitMqServer.StartAsync();
        var nodes = await Task.WhenAll(new[] { "web-1", "web-2", "writer-1" }.Select(name => trial.StartAsync(
            $"--cluster.broker={broker.Url}", $"--cluster.node-name={name}", "--cluster.shards=2",
            $"--cluster.roles={name.Split('-')[0].Replace("web", "agent", StringComparison.Ordinal)}")));
        var page = await trial.Browser.OpenAsync();
        await page.GotoAsync($"{await nodes[0].AddressAsync()}#/cluster");

        await Expect(page.GetByRole(AriaRole.Table, new() { Name = "Nodes" }).Locator("tbody")).ToHaveCountAsync(3);
        await Expect(page.GetByRole(AriaRole.Table, new() { Name = "Shards" })).ToContainTextAsync("writer-1");
        await page.GetByRole(AriaRole.Button, new() { Name = "Rebalance" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Status)).ToContainTextAsync("already balanced");
        var row = page.Locator("tbody").Filter(new() { HasText = "agent" }).Filter(new() { HasText = "web-2" });
        await row.GetByRole(AriaRole.Button, new() { Name = "Drain" }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Drain and stop" })
            .ClickAsync();

        await nodes[1].ExitedAsync();
        await Expect(row).ToContainTextAsync("Stopped");
        await page.CloseAsync();
    }
}
