using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The page of a service during an incident. Its lines are real, and its state is scripted.</summary>
[Needs(Need.Chromium)]
public sealed class ServicePageTests : SinkTrial
{
    /// <summary>More than the first page of the list.</summary>
    private const int HistoryLines = 1200;

    private static readonly string[] Trace =
        ["ERROR charge failed", "java.io.IOException: closed", "\tat shop.Store.open(Store.java:4)"];

    private readonly long _began = TimeProvider.System.GetUtcNow().AddMinutes(-10).ToUnixTimeMilliseconds();
    private readonly ConcurrentQueue<string> _complaints = new();
    private Uri _address = null!;
    private Uri _listener = null!;
    private IPage _page = null!;

    private ILocator List => _page.Locator(".found");

    /// <summary>One test, because starting the node and the browser takes longer than all steps.</summary>
    [Fact]
    public async Task The_log_fills_the_first_screen_with_events_between_its_lines_and_follows_filters_and_downloads()
    {
        await using var weir = Start(Configure($$"""
            loki.source.api "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{LoopbackPort.Pick()}}
              }
              use_incoming_timestamp = true
              forward_to             = [loki.write.sink.receiver]
            }
            loki.write "sink" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """), "--store.copy=1d");
        await using var browser = await Chromium.StartAsync();
        _address = await weir.AddressAsync();
        _listener = await weir.ListenerAsync("loki.source.api.in");
        _page = await browser.OpenAsync();
        _page.PageError += (_, error) => _complaints.Enqueue(error);
        await PushAsync("shop", 0, [.. Enumerable.Range(0, HistoryLines).Select(i => $"INFO served {i}.")]);
        await PushAsync("shop", 5000, Trace);
        await PushAsync("blog", 6000, [.. Trace, "INFO published"]);
        await ScriptIncidentAsync();

        await _page.GotoAsync($"{_address}#/services/shop/api");
        await ShowFirstScreenAsync(390, 844);
        await ShowFirstScreenAsync(1366, 768);
        await FollowAndScrollAsync();
        await FilterAndDownloadAsync();
        await CorrectFiltersAsync();
        await OpenTabsAsync();
        await ShowScopesAsync();
        await KeepPlaceAsync();

        Assert.Empty(_complaints);
    }

    private async Task ShowFirstScreenAsync(int width, int height)
    {
        await _page.SetViewportSizeAsync(width, height);

        await Expect(List.Locator("code")).ToContainTextAsync(
            ["exit code 137", "restarted", "47 more", "charge failed", "api:42", $"served {HistoryLines - 1}."]);
        await Expect(_page.Locator(".service-head")).ToContainTextAsync("port is already allocated");
        await Expect(List).Not.ToContainTextAsync("published");
        var box = (await List.BoundingBoxAsync())!;
        Assert.InRange((Math.Min(height, box.Y + box.Height) - box.Y) * box.Width, width * height / 2, width * height);
        await Usability.AssertAsync(_page);
    }

    private async Task FollowAndScrollAsync()
    {
        await PushAsync("shop", 9000, "INFO back again");
        await Expect(List.Locator("code").First).ToContainTextAsync("back again");

        await Eventually.SeeAsync("the oldest line", async () =>
        {
            await List.EvaluateAsync("list => { list.scrollTop = list.scrollHeight; }");
            return await List.GetByText("served 0.").CountAsync();
        }, count => count == 1);
    }

    private async Task FilterAndDownloadAsync()
    {
        // Small pages, so that the file has several.
        await _page.RouteAsync("**/logs?*limit=10000*", asked => asked.ContinueAsync(
            new() { Url = asked.Request.Url.Replace("limit=10000", "limit=500", StringComparison.Ordinal) }));
        Assert.Equal(HistoryLines + Trace.Length + 1, (await DownloadAsync()).Length);

        await _page.GetByLabel("Filter").FillAsync("Store.java");
        await _page.GetByLabel("Filter").PressAsync("Enter");
        await Expect(List.Locator("code:not(.event)")).ToHaveCountAsync(1);

        var file = await DownloadAsync();
        Assert.EndsWith(Trace[0], file[0], StringComparison.Ordinal);
        Assert.Equal(Trace[1..], file[1..]);
    }

    private async Task CorrectFiltersAsync()
    {
        foreach (var typed in new[] { "ERROR.*failed", "level:error", "{} |= `charge`", @"charge\s+f" })
        {
            await _page.GetByLabel("Filter").FillAsync(typed);
            await _page.GetByLabel("Filter").PressAsync("Enter");
            await _page.Locator(".advice button").ClickAsync();

            // The project blog has the same line.
            await Expect(List.Locator("code:not(.event)")).ToHaveCountAsync(1);
            await Expect(List).ToContainTextAsync("charge failed");
            await _page.GotoAsync($"{_address}#/services/shop/api");
            await Expect(List).ToContainTextAsync("back again");
        }
    }

    private async Task KeepPlaceAsync()
    {
        await _page.GotoAsync($"{_address}#/services/shop/api");
        var line = List.GetByText($"served {HistoryLines - 2}.");
        var newest = _page.Locator(".newest button");
        var follow = _page.GetByRole(AriaRole.Button, new() { Name = "Follow" });
        await line.SelectTextAsync();

        await PushAsync("shop", 590_000, "INFO one", """{"@mt":"Paid {{{Id}}} {Sum:0.0}","@r":["2.5"],"Id":7}""");
        await Expect(newest).ToContainTextAsync("2");
        await follow.PressAsync("Enter");
        await Expect(follow).ToHaveAttributeAsync("aria-pressed", "false");

        await Expect(newest).ToContainTextAsync("2");
        Assert.Equal(await line.InnerTextAsync(), await _page.EvaluateAsync<string>("`${getSelection()}`"));
        await newest.ClickAsync();
        await Expect(List.GetByText("Paid {7} 2.5")).ToBeInViewportAsync();
        await Expect(newest).ToHaveCountAsync(0);
    }

    private async Task OpenTabsAsync()
    {
        await _page.GetByLabel("Views").GetByText("Details").ClickAsync();
        await Expect(_page.Locator(".volume")).ToBeVisibleAsync();
        await Expect(_page.GetByRole(AriaRole.Table, new() { Name = "Hosts" })).ToContainTextAsync("exit code 23");
        await Expect(_page.Locator(".platforms")).ToContainTextAsync("Not checked: containers, systemd");
        await Usability.AssertAsync(_page);

        await _page.GetByLabel("Views").GetByText("Errors").ClickAsync();
        await Expect(_page.Locator(".kinds .number")).ToHaveTextAsync(["1"]);
    }

    private async Task ShowScopesAsync()
    {
        await _page.GotoAsync($"{_address}#/logs?filter=published");
        await Expect(List.Locator(".origin")).ToHaveTextAsync(["blog/api"]);
        await _page.GotoAsync($"{_address}#/logs/errors");
        await Expect(_page.Locator(".kinds .service")).ToHaveTextAsync(["blog/api", "shop/api"]);
        await _page.Locator(".kinds a").Last.ClickAsync();
        await _page.GetByText("Show all entries").ClickAsync();
        await Expect(List.Locator(".origin")).ToHaveTextAsync(["shop/api"]);

        // The row shows the current kind and its time. The more frequent kind ended nine minutes earlier.
        await PushAsync("blog", 7000, Trace);
        await PushAsync("blog", 590_000, "ERROR no theme");
        await _page.GotoAsync($"{_address}#/flow");
        var row = _page.GetByLabel("Failing services").Locator("li", new() { HasText = "blog/api" });
        await Expect(row).ToContainTextAsync("no theme");
        var link = row.Locator("small a");
        var last = await _page.EvaluateAsync<string>($"new Date({_began + 590_000}).toTimeString().slice(0, 5)");
        Assert.Contains($" {last}", await link.GetAttributeAsync("title"), StringComparison.Ordinal);
    }

    private async Task<string[]> DownloadAsync()
    {
        var download = await _page.RunAndWaitForDownloadAsync(() => _page.GetByText("Download text").ClickAsync());
        return await File.ReadAllLinesAsync(await download.PathAsync());
    }

    private async Task ScriptIncidentAsync()
    {
        var list = await GetAsync("services/status?name=shop/api");
        var row = list["services"]![0]!;
        row["state"] = "exited";
        row["trouble"] = "down";
        row["findings"] = JsonNode.Parse("""
            [{"check":"down","host":"web-1","example":"","remedy_steps":["Fix the cause."],"summary":""}]
            """);
        row["findings"]![0]!["summary"] = "api (project shop) on web-1 is down: it failed to start: driver failed "
            + "programming external connectivity on endpoint shop-api-1: Bind for 0.0.0.0:8080 failed: port is already "
            + "allocated";
        row["deploys"] = JsonNode.Parse($$"""
            [{"first_ms":{{_began + 4000}},"change":"changed from api:41 to api:42","host_count":1,"hosts":["web-1"]}]
            """);
        row["events"] = new JsonArray([.. Enumerable.Range(0, 50).Select(
            i => i % 2 == 0 ? CreateEvent("crash", 8000 - i, "137") : CreateEvent("restart", 8000 - i, ""))]);
        row["failed_run"] = CreateEvent("failed_run", 0, "23");
        await _page.RouteAsync("**/status?name=*", asked => asked.FulfillAsync(new() { Body = list.ToJsonString() }));

        JsonObject CreateEvent(string kind, int at, string code) => new()
        {
            ["kind"] = kind, ["at_ms"] = _began + at, ["host"] = "web-1", ["instance"] = "shop-api-1",
            ["exit_code"] = code,
        };
    }

    /// <param name="at">Milliseconds after the first line.</param>
    private async Task PushAsync(string project, int at, params string[] lines)
    {
        var before = await CountAsync();
        var values = lines.Select((line, i) => new[] { $"{_began + at + i}000000", line });
        var streams = new[] { new { stream = new { service = "api", project }, values } };
        using var client = new HttpClient();
        using var answer = await client.PostAsJsonAsync(new Uri(_listener, "/loki/api/v1/push"), new { streams });
        answer.EnsureSuccessStatusCode();
        await Eventually.SeeAsync("the stored lines", CountAsync, stored => stored >= before + lines.Length);

        async Task<int> CountAsync() => (int)(await GetAsync("logs/counts?spool=false"))["lines"]!;
    }

    private async Task<JsonNode> GetAsync(string path)
    {
        using var client = new HttpClient();
        return JsonNode.Parse(await client.GetStringAsync(new Uri(_address, $"/api/v1/{path}")))!;
    }
}
