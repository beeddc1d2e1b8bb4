using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The web UI of a writer follows one request across two hosts.</summary>
[Needs(Need.Namespaces, Need.Chromium)]
public sealed class RequestLinesTests(ITestOutputHelper output)
{
    private const string Id = "7f3a9c01d2";
    private const int TabsMax = 80;

    [Fact]
    public Task Two_clicks_lead_from_an_error_to_its_request_with_mouse_keyboard_and_touch() =>
        TrialFleet.TryAsync(output, BrowseAsync);

    private static async Task BrowseAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 2);
        foreach (var host in fleet.Hosts) host.Flags.Add("--store.copy=1d");
        await fleet.StartAsync(writers: 1, hosts: 2);
        await File.AppendAllLinesAsync(fleet.Lines.PathOf("h0", "t1"),
            [$$"""{"level":"error","http":{"status":504},"request_id":"{{Id}}","event":"no payment"}"""]);
        await File.AppendAllLinesAsync(fleet.Lines.PathOf("h1", "t1"),
            [$"msg=slow requestId={Id} http.status=200", $"POST /pay {Id}", $"msg=other request_id={Id}0"]);
        await Eventually.SeeAsync(
            "the lines of both hosts", () => fleet.Writers[0].GetAsync($"/api/v1/logs/counts?filter={Id}*"),
            answer => answer.Text.Contains("\"lines\": 4", StringComparison.Ordinal));
        await using var browser = await Chromium.StartAsync();
        var address = $"http://127.0.0.1:{fleet.Writers[0].Port}/#/logs?filter=level%3Derror+payment&node=h0";

        await FollowAsync(await browser.OpenAsync(), address, target => target.ClickAsync());
        await FollowAsync(await browser.OpenAsync(), address, PressWithKeysAsync);
        await FollowAsync(await browser.OpenAsync(isPhone: true), address, target => target.TapAsync());
    }

    private static async Task FollowAsync(IPage page, string address, Func<ILocator, Task> press)
    {
        var rows = page.Locator(".found .row");
        var error = rows.Filter(new() { HasText = "no payment" });
        await page.GotoAsync(address);

        await press(error);
        await press(page.Locator(".fields").GetByRole(AriaRole.Button, new() { Name = Id }));

        await Expect(rows).ToHaveCountAsync(3);
        await Expect(rows.Locator(".origin").GetByText("h1", new() { Exact = true })).ToHaveCountAsync(2);

        await press(error);
        await press(page.GetByLabel("Show http.status as a column"));
        await page.ReloadAsync();

        await Expect(rows.Locator(".column")).ToHaveCountAsync(3);
        Assert.Equal(["", "200", "504"], (await rows.Locator(".column").AllTextContentsAsync()).Order());
        await Expect(page.Locator(".fields")).ToBeVisibleAsync();
        Assert.Equal(page.ViewportSize!.Width, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        await page.CloseAsync();
    }

    private static async Task PressWithKeysAsync(ILocator target)
    {
        const string nextKey = """
            target => target.matches(':focus, .found:focus .active') ? 'Enter'
              : target.matches('.found:focus .row') ? 'ArrowDown' : 'Tab'
            """;
        for (var (key, presses) = ("", 0); key != "Enter"; presses++)
        {
            Assert.True(presses < TabsMax, $"the keyboard does not reach {target}");
            await target.Page.Keyboard.PressAsync(key = await target.EvaluateAsync<string>(nextKey));
        }
    }
}
