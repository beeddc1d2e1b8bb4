using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Stack traces that a file source stores line by line, on the Logs and Tail screens.</summary>
[Needs(Need.Chromium)]
public sealed class EntryTests : SinkTrial
{
    private const string Python = """
        2026-01-31 08:00:01,000 ERROR receipt not sent
        Traceback (most recent call last):
          File "/app/db.py", line 31, in connect
            return open(DSN)
        OSError: no route

        The above exception was the direct cause of the following exception:

        Traceback (most recent call last):
          File "/app/tasks.py", line 88, in send
        shop.Unavailable: order 7
        """;

    private const string Warning = """
        2026-01-31 08:00:02,000 WARN retrying
        java.io.IOException: busy
            at shop.Pool.open(Pool.java:1)
        """;

    private const string Last = "2026-01-31 08:00:03,000 INFO done";

    private static readonly string Java = string.Join('\n',
    [
        "2026-01-31 08:00:04,000 ERROR not charged", "shop.ChargeException: declined",
        .. Enumerable.Range(0, 147).Select(i => $"\tat shop.Frame{i}.run(Frame.java:1)"), "Caused by: shop.Down",
    ]);

    private IPage _page = null!;

    private ILocator Rows => _page.GetByRole(AriaRole.Listbox).GetByRole(AriaRole.Option);

    private string Log => Path.Combine(Folder, "app.log");

    [Fact]
    public async Task A_trace_is_one_row_and_opens_top_down_in_search_follow_and_tail()
    {
        await File.WriteAllLinesAsync(Log, [Python, Warning, Last]);
        await using var weir = Start(ConfigureFiles("", Sink), "--store.copy", "1d");
        await using var browser = await Chromium.StartAsync();
        await weir.SaidAsync("delivered the first lines");
        var address = await weir.AddressAsync();
        using var client = new HttpClient { BaseAddress = address };
        await Eventually.SeeAsync("the copy", () => client.GetStringAsync("/api/v1/logs"), text => text.Contains(Last));
        _page = await browser.OpenAsync();

        await _page.GotoAsync($"{address}#/logs?filter=level%3Derror");
        await Expect(Rows).ToContainTextAsync(["receipt not sent"]);
        await Expect(Rows).ToHaveCountAsync(1);
        await Rows.Locator("time").ClickAsync();
        await Expect(_page.Locator(".around .row")).ToHaveCountAsync(3);
        Assert.Equal(Python, await _page.Locator(".opened pre").TextContentAsync());

        await _page.GotoAsync($"{address}#/logs?filter=File%7CPool");
        await Expect(Rows.Locator(".level")).ToHaveTextAsync(["warn", "error"]);
        await _page.GetByLabel("Oldest first").ClickAsync();
        await Expect(Rows.Locator(".level")).ToHaveTextAsync(["error", "warn"]);

        await _page.GotoAsync($"{address}#/logs?filter=Frame146%7Cready&follow=on");
        await WriteTraceAsync(Rows);
        await Rows.GetByText("150 lines").ClickAsync();
        Assert.Equal(Java, await Rows.First.Locator("code").TextContentAsync());

        await _page.GotoAsync($"{address}#/tail");
        await WriteTraceAsync(_page.Locator(".tail .line"));
        await Expect(_page.Locator(".tail code").First).ToContainTextAsync("not charged … shop.ChargeException");
        await _page.Locator(".tail").GetByText("150 lines").ClickAsync();
        Assert.Equal(Java, await _page.Locator(".tail pre").TextContentAsync());
    }

    /// <summary>First writes single lines until the tail shows one, and with that is open.</summary>
    private async Task WriteTraceAsync(ILocator rows)
    {
        await Eventually.SeeAsync("a line of the tail", async () =>
        {
            await File.AppendAllLinesAsync(Log, ["2026-01-31 08:00:03,500 INFO ready"]);
            return await rows.Filter(new() { HasText = "ready" }).CountAsync();
        }, count => count > 0);
        await File.AppendAllLinesAsync(Log, [Java]);
    }
}
