using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The Logs screen, as a new user meets it and as one whose endpoint is down.</summary>
[Needs(Need.Chromium)]
public sealed class LogsTests : SinkTrial
{
    private const string Hostile = "=1+1;@x <img src=x onerror=alert(1)>";

    private readonly ConcurrentQueue<string> _complaints = new();
    private IPage _page = null!;

    private ILocator Rows => _page.GetByRole(AriaRole.Listbox).GetByRole(AriaRole.Option);

    private ILocator Filter => _page.GetByLabel("Filter");

    [Fact]
    public async Task After_the_first_command_a_word_finds_its_line_and_the_address_shows_it_again()
    {
        await using var weir = WeirProcess.Start(null, Data, new Dictionary<string, string>
        {
            ["DOCKER_HOST"] = $"unix://{Path.Combine(Folder, "none.sock")}",
        });
        await using var browser = await Chromium.StartAsync();
        await weir.SaidAsync("delivered the first lines");
        await PushAsync(await weir.AddressAsync(), "level=info before", "level=error the Quokka is lost", Hostile);
        await OpenAsync(browser, weir, "logs");
        await Expect(Rows.First).ToBeVisibleAsync();

        await _page.Keyboard.TypeAsync("/quokka\n");
        await Expect(Rows.Locator("mark")).ToHaveTextAsync("Quokka");
        await _page.GetByRole(AriaRole.Listbox).PressAsync("Enter");
        await Expect(_page.Locator(".around code")).ToHaveTextAsync(
            [Hostile, "level=error the Quokka is lost", "level=info before"]);
        await _page.ReloadAsync();

        await Expect(Filter).ToHaveValueAsync("quokka");
        await Expect(_page.Locator(".around .active")).ToContainTextAsync("is lost");
        await Expect(_page.Locator(".opened pre")).ToHaveTextAsync("level=error the Quokka is lost");
        await Expect(_page.Locator(".logs img")).ToHaveCountAsync(0);
        await AssertAccessibleAsync();
        await NarrowAndDownloadAsync();
        Assert.Empty(_complaints);
    }

    [Fact]
    public async Task Lines_that_wait_are_counted_paged_through_and_followed()
    {
        var random = new Random(24);
        var log = Path.Combine(Folder, "app.log");
        await File.WriteAllLinesAsync(log, Enumerable.Range(0, 30_000).Select(i =>
            $"n={i} {random.GetHexString(150)}"));
        await Sink.LeaveAsync();
        await using var weir = Start(ConfigureFiles("", Sink));
        await using var browser = await Chromium.StartAsync();
        await OpenAsync(browser, weir, "flow");
        await Expect(_page.Locator(".legend .owed dd")).ToHaveTextAsync("30,000");
        var stored = await _page.APIRequest.GetAsync($"{await weir.AddressAsync()}api/v1/logs?spool=false");
        Assert.Equal(0, (await stored.JsonAsync())!.Value.GetProperty("lines").GetArrayLength());

        await _page.GetByRole(AriaRole.Link, new() { Name = "Logs", Exact = true }).ClickAsync();
        await Expect(_page.Locator("figcaption")).ToContainTextAsync("30,000 lines");
        await Expect(Rows.First).ToContainTextAsync(new Regex("n=29999 .*waiting"));
        for (var thousands = 1; thousands <= 10; thousands++)
        {
            await Expect(_page.Locator(".summary")).ToContainTextAsync($"The newest {thousands},000 lines");
            await _page.GetByRole(AriaRole.Listbox).PressAsync("End");
        }

        await Expect(_page.Locator(".found .active")).ToContainTextAsync("n=20000 ");
        Assert.InRange(await Rows.CountAsync(), 1, 100);
        var download = await _page.RunAndWaitForDownloadAsync(() => Button("Download CSV").ClickAsync());
        var rows = await File.ReadAllLinesAsync(await download.PathAsync());
        Assert.Equal((30_001, 30_001), (rows.Length, rows.Distinct().Count()));
        await Filter.FillAsync("fresh");
        await Filter.PressAsync("Enter");
        await Expect(_page.Locator(".empty")).ToContainTextAsync("--store.copy");
        await Button("Follow").ClickAsync();
        for (var tries = 0; tries < 240 && !await Rows.First.IsVisibleAsync(); tries++)
        {
            await File.AppendAllLinesAsync(log, ["fresh"]);
            await Task.Delay(250);
        }

        await Expect(Rows.First).ToContainTextAsync("fresh");
        Assert.Empty(_complaints);
    }

    [Fact]
    public async Task Flow_counts_errors_that_only_the_text_tells_and_leads_to_them()
    {
        await File.WriteAllLinesAsync(Path.Combine(Folder, "app.log"), ["a", "b", "c", "d", "lvl=fatal no disk"]);
        await using var weir = Start(ConfigureFiles("", Sink), "--store.copy", "1d");
        await using var browser = await Chromium.StartAsync();
        await weir.SaidAsync("delivered the first lines");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        await Eventually.SeeAsync(
            "the copy", () => client.GetStringAsync("/api/v1/logs/counts"), text => text.Contains("\"lines\": 5"));

        await OpenAsync(browser, weir, "flow");
        await _page.Locator(".services").GetByRole(AriaRole.Link, new() { Name = "1", Exact = true }).ClickAsync();

        await Expect(_page.Locator(".kinds a")).ToContainTextAsync("no disk");
    }

    [Theory]
    [InlineData(1400, 900)]
    [InlineData(390, 844)]
    public async Task Long_coloured_and_multiline_entries_are_readable(int width, int height)
    {
        await using var weir = Start(ConfigureFiles("", Sink), "--store.enabled");
        await using var browser = await Chromium.StartAsync();
        await PushAsync(
            await weir.AddressAsync(), $"\e[31mERROR\e[0m {Hostile} code=7", "crashed code=7", "\tat a.B.c(B.java:1)",
            "\tat a.B.d(B.java:2)", $"{new string('x', 3000)} an IOException code=8");
        await OpenAsync(browser, weir, "logs");
        await _page.SetViewportSizeAsync(width, height);

        await Expect(Rows).ToHaveCountAsync(3);
        await Expect(Rows.Locator(".ansi-red")).ToHaveTextAsync("ERROR");
        await Rows.GetByText("3 lines").ClickAsync();
        await Expect(Rows.Nth(1)).ToContainTextAsync("crashed code=7 at a.B.c(B.java:1) at a.B.d(B.java:2)");
        await AssertAccessibleAsync();
        var download = await _page.RunAndWaitForDownloadAsync(() => Button("Download CSV").ClickAsync());
        var csv = await File.ReadAllBytesAsync(await download.PathAsync());
        Assert.Equal([0xef, 0xbb, 0xbf], csv[..3]);
        Assert.DoesNotContain((byte)0x1b, csv);

        await _page.Locator(".facets summary", new() { HasText = "code" }).ClickAsync();
        await _page.GetByTitle("7", new() { Exact = true }).ClickAsync();
        await Expect(Rows).ToHaveCountAsync(2);
        await Filter.FillAsync("exception");
        await Filter.PressAsync("Enter");
        await Expect(Rows.Locator("mark", new() { HasText = "Exception" })).ToBeInViewportAsync();
        await Button("Whole words").ClickAsync();
        await Expect(_page.Locator(".empty")).ToContainTextAsync("Whole words");

        await _page.GetByLabel("Time", new() { Exact = true }).SelectOptionAsync("other");
        await _page.GetByLabel("From").FillAsync("2024-01-15 12:00");
        await _page.GetByLabel("From").PressAsync("Enter");
        await Expect(_page).ToHaveURLAsync(new Regex("since=2024-01-1.T.*Z"));
        Assert.Empty(_complaints);
    }

    private async Task NarrowAndDownloadAsync()
    {
        await _page.Locator(".facets").GetByRole(AriaRole.Button, new() { Name = "zoo" }).ClickAsync();
        await Expect(Filter).ToHaveValueAsync("quokka service=zoo");
        await Filter.FillAsync("service=zoo");
        await Filter.PressAsync("Enter");
        await Expect(_page.Locator("figcaption")).ToContainTextAsync("3 lines");
        var bars = (await _page.GetByRole(AriaRole.Slider).BoundingBoxAsync())!;
        await _page.Mouse.MoveAsync(bars.X + 1, bars.Y + 9);
        await _page.Mouse.DownAsync();
        await _page.Mouse.MoveAsync(bars.X + bars.Width - 1, bars.Y + 9);
        await _page.Mouse.UpAsync();
        await Expect(_page.GetByLabel("Time", new() { Exact = true })).ToHaveValueAsync("other");
        await Expect(Rows).ToHaveCountAsync(3);

        var download = await _page.RunAndWaitForDownloadAsync(() => Button("Download CSV").ClickAsync());

        Assert.EndsWith(
            ",\"'=1+1;'@x <img src=x onerror=alert(1)>\"\n", await File.ReadAllTextAsync(await download.PathAsync()),
            StringComparison.Ordinal);
    }

    private async Task AssertAccessibleAsync()
    {
        await Expect(_page.Locator(".facets button").First).ToBeVisibleAsync();
        using var axe = new StreamReader(typeof(LogsTests).Assembly.GetManifestResourceStream("axe.min.js")!);
        await _page.EvaluateAsync(await axe.ReadToEndAsync());
        foreach (var scheme in new[] { ColorScheme.Dark, ColorScheme.Light })
        {
            await _page.EmulateMediaAsync(new() { ColorScheme = scheme });
            Assert.Equal("", string.Join('\n', await _page.EvaluateAsync<string[]>(
                "async () => (await axe.run()).violations.map(fault => `${fault.id}: ${fault.nodes[0].html}`)")));
        }
    }

    private async Task OpenAsync(Chromium browser, WeirProcess weir, string screen)
    {
        _page = await browser.OpenAsync();
        _page.PageError += (_, error) => _complaints.Enqueue(error);
        await _page.GotoAsync(new Uri(await weir.AddressAsync(), $"/#/{screen}").ToString());
    }

    private static async Task PushAsync(Uri node, params string[] lines)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var values = lines.Select((line, i) => new[] { $"{now - lines.Length + i}000000", line });
        using var client = new HttpClient();
        using var answer = await client.PostAsJsonAsync(
            new Uri(node, "/loki/api/v1/push"),
            new { streams = new[] { new { stream = new { app = "zoo" }, values } } });
        answer.EnsureSuccessStatusCode();
    }

    private ILocator Button(string name) => _page.GetByRole(AriaRole.Button, new() { Name = name });
}
