using Microsoft.Playwright;
using Weir.Cluster.Tests.Support;
using Weir.Support;

namespace Weir.Cluster.Tests.Page;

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
        await Assertions.Expect(page.Locator(".problems li")).ToContainTextAsync("skips this tenant");
    }
}
