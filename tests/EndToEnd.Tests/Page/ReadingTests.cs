using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A reader outside UTC, at the start of an outage in a cluster with long workload names.</summary>
[Needs(Need.Chromium)]
public sealed class ReadingTests : SinkTrial
{
    private const string Workload = "checkout-payment-gateway";

    private static readonly string[] Others = ["notification-worker", "inventory-service", "db", "search", "proxy"];

    private static readonly string[] Trace =
        ["ERROR charge failed", "java.io.IOException: closed", "\tat shop.Store.open(Store.java:4)"];

    private HttpClient _client = null!;
    private Uri _listener = null!;
    private IPage _page = null!;

    /// <summary>One test, because starting the node and the browser takes longer than all steps.</summary>
    [Fact]
    public async Task The_screens_show_what_happens_now_with_whole_names_and_local_times()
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
            """), "--store.copy=30d");
        await using var browser = await Chromium.StartAsync();
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        _client = client;
        _listener = await weir.ListenerAsync("loki.source.api.in");
        _page = await browser.OpenAsync();
        var session = await _page.Context.NewCDPSessionAsync(_page);
        await session.SendAsync("Emulation.setTimezoneOverride", new() { ["timezoneId"] = "Asia/Kolkata" });
        await PushAsync(Workload, "x7k2p", TimeSpan.FromDays(20), "INFO installed");
        await PushAsync(
            Workload, "x7k2p", TimeSpan.FromMinutes(30), [.. Enumerable.Repeat("ERROR the price list is missing", 20)]);
        await PushAsync(Workload, "b4n9q", TimeSpan.Zero, Trace);
        foreach (var other in Others) await PushAsync(other, "x7k2p", TimeSpan.Zero, "ERROR no database");
        // Both have a known and a new error. In db the known one has just returned, and in search it is routine.
        foreach (var service in (string[])["db", "search"])
        {
            await PushAsync(service, "b4n9q", TimeSpan.FromHours(3), "ERROR no database");
            await PushAsync(service, "b4n9q", TimeSpan.FromMinutes(30), "ERROR the index is broken");
        }

        await PushAsync("search", "b4n9q", TimeSpan.FromMinutes(35), "ERROR no database");
        await Eventually.SeeAsync(
            "the stored lines", () => client.GetFromJsonAsync<JsonNode>("/api/v1/logs/counts?spool=false"),
            counts => (int)counts!["lines"]! == 34);

        await ShowCurrentErrorAsync();
        await ShowLocalTimesAsync();
        await CorrectErrorFilterAsync();
        await ShowHistogramAsync();
        await ShowUsageAsync();
        await ShowLiveRowsAsync("logs?filter=service%3Dcart&follow=on", ".found .row");
        await ShowLiveRowsAsync("tail", ".tail .line");
    }

    private async Task ShowCurrentErrorAsync()
    {
        await _page.SetViewportSizeAsync(390, 844);
        await _page.GotoAsync($"{_client.BaseAddress}#/flow");

        var rows = _page.GetByLabel("Failing services").Locator("li");
        await Expect(rows).ToHaveCountAsync(1 + Others.Length);
        await Expect(rows.First).ToContainTextAsync("IOException");
        await Expect(rows.Filter(new() { HasText = "db" })).ToContainTextAsync("no database");
        await Expect(rows.Filter(new() { HasText = "search" })).ToContainTextAsync("the index is broken");
        Assert.Empty(await rows.Locator(".name").EvaluateAllAsync<string[]>(
            "names => names.filter(name => name.scrollWidth > name.clientWidth).map(name => name.textContent)"));
        await Usability.AssertAsync(_page);
        await rows.First.Locator(".what a").ClickAsync();
    }

    private async Task ShowLocalTimesAsync()
    {
        var clock = await _page.Locator(".onset .active time").InnerTextAsync();

        var exact = $"{clock.Split(' ')[^1]} UTC+05:30";
        await Expect(_page.Locator(".kind h3 small")).ToContainTextAsync([exact, exact]);
        await _page.GetByText("All errors").ClickAsync();
        await Expect(_page.Locator(".summary")).ToContainTextAsync(new Regex(@"line is from [\d-]+ \d\d:\d\d,"));
    }

    private async Task CorrectErrorFilterAsync()
    {
        await _page.GotoAsync($"{_client.BaseAddress}#/logs/errors?filter=service%3Dproxyy");

        await _page.Locator(".advice button").ClickAsync();

        await Expect(_page.GetByLabel("Kinds of errors").Locator("li")).ToContainTextAsync(["no database"]);
    }

    private async Task ShowHistogramAsync()
    {
        await _page.GotoAsync($"{_client.BaseAddress}#/logs");

        await Expect(_page.Locator(".histogram")).ToContainTextAsync("31 lines");
        await Expect(_page.Locator(".bars > :first-child i.error")).ToBeVisibleAsync();
        await Usability.AssertAsync(_page);
        await _page.Locator(".histogram").GetByText("3 older lines").ClickAsync();
        await Expect(_page.Locator(".found code")).ToContainTextAsync(["no database", "no database", "installed"]);
    }

    private async Task ShowUsageAsync()
    {
        var list = (await _client.GetFromJsonAsync<JsonNode>("/api/v1/services/status?name=db"))!;
        var seconds = 0;
        long? secondMemory = 20 << 20;
        await _page.RouteAsync("**/status?name=db", asked =>
        {
            seconds += 10;
            list["services"]![0]!["containers"] = new JsonArray(Create("a", 100 << 20), Create("b", secondMemory));
            return asked.FulfillAsync(new() { Body = list.ToJsonString() });
        });

        await _page.GotoAsync($"{_client.BaseAddress}#/services/db");
        await Expect(_page.Locator(".usage span")).ToHaveTextAsync(["CPU 20.0 %", "Memory 120 MiB"]);
        await Usability.AssertAsync(_page);
        secondMemory = null;
        await Expect(_page.Locator(".usage span")).ToHaveTextAsync(["CPU 20.0 %"]);

        JsonObject Create(string name, long? memory) => new()
        {
            ["name"] = name, ["host"] = "one", ["state"] = "running", ["uptime_seconds"] = seconds,
            ["cpu_seconds"] = seconds / 10, ["memory_bytes"] = memory,
        };
    }

    /// <summary>Searches find nothing here, so every row is from the tail.</summary>
    private async Task ShowLiveRowsAsync(string screen, string selector)
    {
        var nothing = await _client.GetStringAsync("/api/v1/logs?filter=absent");
        await _page.RouteAsync("**/api/v1/logs?*", asked => asked.FulfillAsync(new() { Body = nothing }));
        await _page.GotoAsync($"{_client.BaseAddress}#/{screen}");
        var rows = _page.Locator(selector);
        await Eventually.SeeAsync("a line of the tail", async () =>
        {
            await PushAsync("cart", "x7k2p", TimeSpan.Zero, "INFO ready");
            return await rows.CountAsync();
        }, count => count > 0);

        await PushAsync("cart", "b4n9q", TimeSpan.Zero, Trace);

        var failed = rows.Filter(new() { HasText = "charge failed … java.io.IOException: closed" });
        await Expect(failed.Locator(".origin span")).ToHaveTextAsync("b4n9q app");
        await Expect(rows.Last.Locator(".origin span")).ToHaveTextAsync("x7k2p app");
    }

    private async Task PushAsync(string workload, string replica, TimeSpan age, params string[] lines)
    {
        var time = (TimeProvider.System.GetUtcNow() - age).ToUnixTimeMilliseconds();
        var stream = new { @namespace = "shop", pod = $"{workload}-7d9f8b6c5d-{replica}", container = "app" };
        var values = lines.Select((line, i) => new[] { $"{time}{i:D6}", line });
        using var answer = await _client.PostAsJsonAsync(
            new Uri(_listener, "/loki/api/v1/push"), new { streams = new[] { new { stream, values } } });
        answer.EnsureSuccessStatusCode();
    }
}
