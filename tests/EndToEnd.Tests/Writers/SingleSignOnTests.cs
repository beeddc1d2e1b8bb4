using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The manual's recipe, in nginx. The sign-in service is a stand-in that takes the groups from a cookie.
/// </summary>
[Needs(Need.Namespaces, Need.Chromium, Need.Nginx)]
public sealed class SingleSignOnTests(ITestOutputHelper output)
{
    private const string Heading = "Single sign-on";

    [Fact]
    public Task Each_group_gets_its_rights_and_other_sites_get_none() => TrialFleet.TryAsync(output, SignInAsync);

    private static async Task SignInAsync(TrialFleet fleet)
    {
        await using var proxy = new ReverseProxy();
        await StartAsync(fleet, proxy);
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        var root = $"https://{proxy.Authority}/";

        Assert.Equal(401, (await page.GotoAsync(root))!.Status);

        await OpenAsync("devops");
        await Expect(page.Locator("h1")).ToHaveTextAsync("No access");
        Assert.Equal([403, 403], await ReadAsync("logs", "components"));

        await OpenAsync("shop");
        await Page.Menu.UnfoldAsync(page);
        await Expect(page.Locator("aside nav a"))
            .ToHaveTextAsync(["Logs", "Errors", "Services", "Alerts", "Tail", "Labels"]);
        Assert.Equal([200, 403, 403], await ReadAsync("logs", "logs?tenant=other", "components"));

        await OpenAsync("ops");
        await Expect(page.Locator(".judgement")).ToBeVisibleAsync();
        await Expect(page.Locator(".open-access")).ToHaveCountAsync(0);
        Assert.Equal([200, 200], await ReadAsync("tokens", "components"));
        Assert.Equal(200, await page.EvaluateAsync<int>("fetch('-/reload', { method: 'POST' }).then(it => it.status)"));
        await ShowFleetAsync(page);
        await ReverseProxy.AssertOtherOriginsAreRefusedAsync(page.Context, root);

        async Task OpenAsync(string group)
        {
            await page.Context.AddCookiesAsync([new Cookie { Name = "group", Value = group, Url = root }]);
            await page.GotoAsync(root);
        }

        // A token of the user's own must not replace the one that the proxy assigns.
        async Task<List<int>> ReadAsync(params string[] paths) => [.. await page.EvaluateAsync<int[]>("""
            paths => Promise.all(paths.map(async path =>
              (await fetch(`api/v1/${path}`, { headers: { 'X-Weir-Token': 'another' } })).status))
            """, paths)];
    }

    private static async Task ShowFleetAsync(IPage page)
    {
        await Expect(page.Locator(".river [href='#/shards']")).ToContainTextAsync("w0");
        await page.Locator("aside nav").GetByText("Cluster").ClickAsync();
        await Expect(page.GetByText("No hosts besides those above")).ToBeVisibleAsync();
        await Expect(page.Locator("table:not([aria-label=Shards]) td b")).ToHaveCountAsync(2); // each node once
    }

    private static async Task StartAsync(TrialFleet fleet, ReverseProxy proxy)
    {
        var writer = await fleet.AddWriterAsync();
        writer.Flags.Add($"--server.http.allowed-hosts={ReverseProxy.Name}");
        await fleet.StartAsync(writers: 1, hosts: 1);
        var tokens = new List<string>();
        foreach (var command in Guide.ReadBlocks(ReverseProxy.GuidePage, Heading, "sh")[0].Trim().Split('\n'))
            tokens.Add((await writer.ClusterAsync(command["sudo weir cluster ".Length..].Split())).Expect(0));
        var signIn = $"127.0.0.1:{LoopbackPort.Pick()}";
        var recipe = Guide.ReadBlocks(ReverseProxy.GuidePage, Heading, "nginx")[0]
            .Replace("OPERATOR_TOKEN", tokens[0]).Replace("READER_TOKEN", tokens[1]).Replace("127.0.0.1:4180", signIn);
        await proxy.StartNginxAsync($$"""
            proxy_http_version 1.1; # a Door ends with a reset, which would truncate a response of HTTP/1.0
            {{recipe}}
            server {
                listen {{signIn}};
                add_header X-Auth-Request-Groups "staff,$cookie_group" always;
                if ($cookie_group) { return 202; }
                return 401;
            }
            """, writer.Port);
    }
}
