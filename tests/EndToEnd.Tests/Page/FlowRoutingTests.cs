using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Page;

[Needs(Need.Chromium)]
public sealed class FlowRoutingTests : SinkTrial
{
    [Fact]
    public async Task Flow_tells_destinations_apart_and_shows_unrouted_lines()
    {
        await File.WriteAllTextAsync($"{Folder}/shop.log", "an order\n");
        await File.WriteAllTextAsync($"{Folder}/stray.log", "nobody wants this\n");
        string Endpoint(string name) => $$"""
            endpoint {
              name          = "{{name}}"
              url           = "{{Sink.PushUrl}}"
              other_tenants = "skip"
              tenant { id = "shop" }
            }
            """;
        await using var node = Start(Configure($$"""
            loki.source.file "shop" {
              targets    = [{ __path__ = "{{Folder}}/shop.log", team = "shop" }]
              forward_to = [loki.write.main.receiver, loki.write.copy.receiver]
            }
            loki.source.file "stray" {
              targets    = [{ __path__ = "{{Folder}}/stray.log", team = "stray" }]
              forward_to = [loki.write.main.receiver]
            }
            loki.write "main" {
              tenant_label = "team"
              {{Endpoint("eu")}}
              {{Endpoint("us")}}
            }
            loki.write "copy" {
              tenant_label = "team"
              {{Endpoint("eu")}}
            }
            """));
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();

        await page.GotoAsync($"{await node.AddressAsync()}#/flow");

        foreach (var text in (string[])["main: eushop", "copy: eushop", "usshop", "Unroutedstray"])
            await Assertions.Expect(page.Locator(".river")).ToContainTextAsync(text);
        await Assertions.Expect(page.Locator(".problems .code")).ToHaveTextAsync("lane.unrouted");
    }

    [Fact]
    public async Task Flow_adds_up_the_sources_of_all_hosts_and_shows_no_empty_placeholder_lane()
    {
        await using var node = Start(ConfigureFiles("", Sink));
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync($"{await node.AddressAsync()}");

        Assert.Equal("file · 10 files, well → eu", await DrawAsync(0, 5, 5));
        Assert.Equal("file · 1,201 files, well → eu,No endpoint yet", await DrawAsync(9, 1200, 1));
        Assert.Equal("file · 5+ files, wrong → eu", await DrawAsync(0, 0, 5));

        // One host for each number of files. Without files, its source is unhealthy.
        Task<string> DrawAsync(int unassignedBytes, params int[] files) => page.EvaluateAsync<string>("""
            async ({ unassignedBytes, files }) => {
              const { riverOf } = await import('/page/screens/flow-model.js');
              const members = files.map((count, i) => ({ id: `h${i}`, name: `h${i}`, components: [
                { id: 'in', name: 'loki.source.file', references: ['out'],
                  status: Array(count).fill({ path: '/a' }), health: { state: count === 0 ? 'unhealthy' : 'healthy' } },
                { id: 'out', name: 'loki.write', references: [], exports: { receiver: '' } },
              ], edges: [{ from: 'in', to: 'out', signal: 'lines' }] }));
              const lanes = [['eu', 0], ['@writers', unassignedBytes]].map(([endpoint, backlog_bytes]) =>
                ({ id: endpoint, destination: 'out', endpoint, state: 'idle', backlog_bytes }));
              const { columns } = riverOf({ members, lanes, shards: [] }, members, new Map());
              const [{ note, mood }] = columns[1].places;
              return `${note}, ${mood} → ${columns.at(-1).places.map(place => place.label)}`;
            }
            """, new { unassignedBytes, files });
    }
}
