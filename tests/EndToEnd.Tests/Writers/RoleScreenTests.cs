using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The web UI of a writer that has a token of its own.</summary>
[Needs(Need.Namespaces, Need.Chromium)]
public sealed class RoleScreenTests(ITestOutputHelper output)
{
    private const string NodeToken = "the-token-of-this-node";

    [Fact]
    public Task Every_role_opens_every_screen_of_its_menu_and_stays_signed_in() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        var writer = await fleet.AddWriterAsync();
        writer.Variables.Add($"WEIR_TOKEN={NodeToken}");
        writer.Flags.Add("--store.copy=1d");
        await writer.StartAsync("cluster", "create");
        await using var browser = await Chromium.StartAsync();

        await BrowseAsync(NodeToken, screens: 15);
        await BrowseAsync(await CreateAsync("--operator", "--name=ops"), screens: 15, "X-ray", "Configuration");
        await BrowseAsync(await CreateAsync("--reader", "--name=all"), screens: 11);
        await BrowseAsync(await CreateAsync("--reader", "--name=one", "--tenant=t1"), screens: 6);

        async Task<string> CreateAsync(params string[] flags) =>
            (await writer.ClusterAsync(["token", .. flags])).Expect(0);

        async Task BrowseAsync(string token, int screens, params string[] closed)
        {
            var page = await browser.OpenAsync();
            await page.GotoAsync($"http://127.0.0.1:{writer.Port}/");
            await page.GetByLabel("Token").FillAsync(token);
            await page.GetByLabel("Token").PressAsync("Enter");
            await OpenScreensAsync(page, screens, closed);
            await page.CloseAsync();
        }
    });

    /// <param name="closed">The titles of the screens that need the node's own token.</param>
    private static async Task OpenScreensAsync(IPage page, int screens, string[] closed)
    {
        var links = page.Locator("aside nav a");
        await Page.Menu.UnfoldAsync(page);
        await Expect(links).ToHaveCountAsync(screens);
        foreach (var link in await links.AllAsync())
        {
            await link.DispatchEventAsync("click");
            await Expect(link).ToHaveAttributeAsync("aria-current", "page");
            await Expect(page.Locator("main .waiting[aria-busy]")).ToHaveCountAsync(0);

            var title = await link.InnerTextAsync();
            var isClosed = closed.Contains(title.Trim());
            await Expect(page.Locator("main .failure")).ToHaveCountAsync(isClosed ? 1 : 0);
            await Expect(page.Locator("main h1")).ToHaveCountAsync(isClosed ? 0 : 1);
            await Expect(page.Locator(".locked")).ToHaveCountAsync(0);
        }
    }
}
