using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>One server, first healthy and then during an outage.</summary>
[Needs(Need.Chromium)]
public sealed class OverviewTests : SinkTrial
{
    private const string LastFrame = "at shop.Main.run(Main.java:9)";

    private static readonly string[] Failing = ["api", "billing", "cart", "db", "proxy", "search", "stock", "worker"];

    private readonly ConcurrentQueue<string> _complaints = new();
    private Uri _address = null!;
    private Uri _listener = null!;
    private IPage _page = null!;

    private ILocator Filter => _page.GetByLabel("Filter");

    /// <summary>One test, because starting the node and the browser takes longer than all steps.</summary>
    [Fact]
    public async Task The_first_screen_is_calm_then_shows_the_outage_and_leads_to_the_whole_trace()
    {
        await using var engine = await CrashingEngine.StartAsync(Path.Combine(Folder, "docker.sock"));
        await using var weir = Start(ConfigureServer(engine), "--store.copy=3d");
        await using var browser = await Chromium.StartAsync();
        _address = await weir.AddressAsync();
        _listener = await weir.ListenerAsync("loki.source.api.in");
        await PushHistoryAsync();
        await OpenAsync(browser, 1366, 768);

        await ShowHealthyAsync();
        await ShowDoubtAsync("**/api/v1/alerts");
        await CompleteFilterAsync();
        await CorrectFiltersAsync();

        engine.Crash("mailer", times: 5);
        await PushOutageAsync();
        await ShowOutageAsync();
        await OpenAsync(browser, 390, 844);
        await ShowOutageAsync();
        await FollowKindAsync();
        await SilenceKindAsync();

        var status = await WeirCommand.RunAsync("status", "--addr", _address.Authority);
        var check = await WeirCommand.RunAsync("status", "--check", "--addr", _address.Authority);
        Assert.Contains("OrdersFailing", status.Output, StringComparison.Ordinal);
        Assert.Equal((0, 0), (status.ExitCode, check.ExitCode));
        Assert.Empty(_complaints);
    }

    private async Task ShowHealthyAsync()
    {
        var alerts = await GetAsync("alerts");
        alerts["alerts"] = new JsonArray(); // the disks of this machine may be full
        alerts["unchecked_count"] = 2;
        await _page.RouteAsync("**/api/v1/alerts", asked => asked.FulfillAsync(new() { Body = alerts.ToJsonString() }));
        await _page.GotoAsync($"{_address}#/flow");

        await Expect(_page.Locator(".judgement.ok")).ToBeVisibleAsync();
        await Expect(_page.Locator("h1")).Not.ToContainTextAsync("running"); // no platform says so
        await Expect(_page.Locator("main")).ToContainTextAsync(new Regex(@"new errors.*cannot see 2\sparts"));
        await Expect(_page.Locator(".symptoms")).ToHaveCountAsync(0);
        await Expect(_page.Locator(".also a")).ToHaveTextAsync(["thumbs"]);
        await Expect(_page.Locator(".store")).ToContainTextAsync(new Regex(@"\d [KM]iB.* 2 days.* 3 days.*\d [MGT]iB"));
        var links = await _page.Locator("aside nav a").AllInnerTextsAsync();
        Assert.Equal(["Overview", "Logs", "Errors", "Services", "Alerts", "Tail"], links);

        await _page.Locator(".services").GetByText("cron.service", new() { Exact = true }).ClickAsync();
        await Expect(_page.Locator(".found .origin")).ToHaveTextAsync(["cron.service"]);
        await _page.GotoAsync($"{_address}#/cluster");
        await Expect(_page.Locator("aside [aria-current]")).ToHaveTextAsync("Cluster");
        await ShowProjectsAsync();
        await ShowTroubleWithoutAlertAsync(alerts);
        await ShowDoubtAsync("**/api/v1/logs/errors?*");
        await ShowSentFindingAsync(alerts);
        await _page.UnrouteAsync("**/api/v1/alerts");
    }

    /// <param name="alerts">The answer that the browser gets.</param>
    private async Task ShowSentFindingAsync(JsonNode alerts)
    {
        alerts["notes_on_findings"] = new JsonArray();
        alerts["silences"] = new JsonArray();
        alerts["alerts"] = JsonNode.Parse("""
            [{"id": "a", "name": "WorkloadCrashing", "state": "firing", "check": "workload_crashes", "labels": {},
              "annotations": {}, "since": "2026-01-01T00:00:00Z", "is_of_workload": true}]
            """);
        await _page.GotoAsync($"{_address}#/alerts");
        await _page.ReloadAsync();
        await Expect(_page.Locator(".hosts")).ToContainTextAsync("WorkloadCrashing");
        await Expect(_page.Locator(".hosts")).Not.ToContainTextAsync("WEIR_NOTIFY_ON");

        alerts["notes_on_findings"] = new JsonArray("To be notified, add `workloads` to `WEIR_NOTIFY_ON`.");
        await _page.ReloadAsync();
        await Expect(_page.Locator(".hosts code")).ToHaveTextAsync(["workloads", "WEIR_NOTIFY_ON"]);
        await _page.GotoAsync($"{_address}#/flow");
    }

    private async Task ShowProjectsAsync()
    {
        const string Route = "**/api/v1/services/status";
        var list = await GetAsync("services/status");
        var row = list["services"]![0]!;
        list["services"] = new JsonArray(
            Copy("shop", "db", "has_not_come_back"), Copy("blog", "db"), Copy("", "zen_wu"), Copy("", "probe"));
        await _page.RouteAsync(Route, asked => asked.FulfillAsync(new() { Body = list.ToJsonString() }));
        await _page.GotoAsync($"{_address}#/flow");

        await Expect(_page.Locator(".judgement.warning h1")).ToContainTextAsync("shop/db");
        await Expect(_page.Locator(".services .above")).ToContainTextAsync(["shop", "blog"]);
        await Expect(_page.Locator(".services td.name")).ToHaveCountAsync(2);
        await _page.Locator(".runs button").ClickAsync();
        await Expect(_page.Locator(".services td.name")).ToHaveCountAsync(4);
        await Usability.AssertAsync(_page);
        await _page.UnrouteAsync(Route);

        JsonNode Copy(string project, string name, string trouble = "")
        {
            var copy = row.DeepClone();
            copy["project"] = project;
            copy["name"] = name;
            copy["id"] = $"{project}/{name}";
            copy["trouble"] = trouble;
            copy["is_finished_run"] = name == "zen_wu";
            copy["is_gone"] = name == "probe";
            return copy;
        }
    }

    /// <param name="alerts">The answer that the browser gets.</param>
    private async Task ShowTroubleWithoutAlertAsync(JsonNode alerts)
    {
        const string Route = "**/api/v1/services/status";
        var list = await GetAsync("services/status");
        var row = list["services"]![0]!;
        var name = (string)row["name"]!;
        row["trouble"] = "failed";
        await _page.RouteAsync(Route, asked => asked.FulfillAsync(new() { Body = list.ToJsonString() }));
        await ExpectAsync(".judgement.warning h1", name);

        row["is_trouble_inherited"] = true;
        await ExpectAsync("main:has(.judgement.ok)", $"watched: {name}");

        row["is_trouble_inherited"] = false;
        row["is_trouble_silenced"] = true;
        alerts["silences"] = JsonNode.Parse($$"""[{"matchers": {"service": "{{name}}"} }]""");
        await ExpectAsync("main:has(.judgement.ok)", $"Silenced: {name}");

        // The silenced service is not counted, and neither are those that only log.
        row["state"] = "running";
        list["services"]![1]!["state"] = "running";
        list["services"]![2]!["ready_replicas"] = 1;
        await ExpectAsync(".judgement.ok h1", "2 services are running");
        await Expect(_page.Locator(".judgement h1 + p")).ToContainTextAsync("delivered");
        list["more"] = 1;
        await ExpectAsync(".judgement.ok h1", "At least 2");
        await _page.UnrouteAsync(Route);

        async Task ExpectAsync(string selector, string text)
        {
            await _page.ReloadAsync();
            await Expect(_page.Locator(selector)).ToContainTextAsync(text);
        }
    }

    private async Task ShowDoubtAsync(string route)
    {
        await _page.RouteAsync(route, asked => asked.FulfillAsync(new() { Status = 502, Body = "no answer" }));
        await _page.GotoAsync($"{_address}#/flow");
        await _page.ReloadAsync();

        await Expect(_page.GetByRole(AriaRole.Alert)).ToContainTextAsync("no answer");
        await Expect(_page.Locator(".judgement.warning")).ToBeVisibleAsync();
        await _page.UnrouteAsync(route);
    }

    private async Task CompleteFilterAsync()
    {
        var suggestions = _page.GetByLabel("Suggestions").GetByRole(AriaRole.Option);
        await _page.GotoAsync($"{_address}#/logs");

        await Filter.PressSequentiallyAsync("reg");
        await Expect(suggestions).ToHaveTextAsync(["region="]);
        await Filter.PressAsync("ArrowDown");
        await Filter.PressAsync("Enter");
        await Expect(suggestions).ToHaveTextAsync(["region=\"<b>north pole\""]);
        await suggestions.ClickAsync();
        await Filter.PressAsync("Enter");

        await Expect(_page.Locator(".found .origin")).ToHaveTextAsync(["api"]);
        await Filter.PressAsync("ArrowDown");
        await Expect(_page.Locator(".found")).ToBeFocusedAsync();
        await Expect(_page.Locator(".listed + .facets button").First).ToBeVisibleAsync(); // after the list, for Tab
        await _page.GotoAsync($"{_address}#/logs?filter=service%3Dapi");
        await Expect(_page.Locator(".found .origin span")).ToHaveTextAsync(["2", "1"]);
    }

    private async Task CorrectFiltersAsync()
    {
        foreach (var (typed, offered) in new[]
        {
            ("level:error", "level=error"), ("quokka OR served", "quokka|served"),
            ("shop-api-1", "container=shop-api-1"), ("service:api OR service:x NOT y", "service=api|x -y"),
        })
        {
            await Filter.FillAsync(typed);
            await Filter.PressAsync("Enter");
            await _page.Locator(".advice button", new() { HasText = offered }).ClickAsync();
            await Expect(Filter).ToHaveValueAsync(offered);
            await Expect(_page.Locator(".found")).ToBeVisibleAsync();
        }

        await _page.GotoAsync($"{_address}#/logs?filter=http://quokka:80");
        await Expect(_page.Locator(".empty")).ToBeVisibleAsync();
        await Expect(_page.Locator(".advice")).ToHaveCountAsync(0);
    }

    private async Task ShowOutageAsync()
    {
        await _page.GotoAsync($"{_address}#/flow");

        var errors = _page.GetByLabel("Failing services");
        await Expect(_page.GetByLabel("Firing alerts")).ToContainTextAsync("OrdersFailing");
        await Expect(_page.GetByLabel("Host findings").GetByText("mailer")).ToBeInViewportAsync(new() { Ratio = 1 });
        foreach (var service in Failing)
            await Expect(errors.Locator(".name", new() { HasText = service })).ToBeInViewportAsync(new() { Ratio = 1 });
        await Usability.AssertAsync(_page);

        await errors.Locator(".name", new() { HasText = "billing" }).ClickAsync();
        await Expect(_page.Locator(".kinds li")).ToHaveCountAsync(1);
        await Usability.AssertAsync(_page);
        await _page.Locator(".kinds a").ClickAsync();
        await Expect(_page.Locator(".kind pre")).ToContainTextAsync(new Regex(@"(?s)<img src=x>.*Main\.java:9"));
        await Usability.AssertAsync(_page);
    }

    private async Task FollowKindAsync()
    {
        await _page.GetByText("Show all entries").ClickAsync();
        await Expect(_page.Locator(".found .origin")).ToHaveTextAsync(["billing", "billing"]);

        await _page.GotoAsync($"{_address}#/logs/errors?filter=service%3Dapi");
        await _page.Locator(".kinds a").ClickAsync();
        var entry = await _page.Locator(".kind pre").InnerTextAsync();
        Assert.Contains($"\n\t{LastFrame}", entry, StringComparison.Ordinal);
        await _page.GetByText("Show the context").ClickAsync();
        await Expect(_page.Locator(".around .active")).ToContainTextAsync("order failed");

        await _page.GotoAsync($"{_address}#/alerts/hosts");
        await Expect(_page.GetByRole(AriaRole.Table, new() { Name = "Host findings" })).ToBeInViewportAsync();
    }

    private async Task SilenceKindAsync()
    {
        await _page.GotoAsync($"{_address}#/logs/errors?filter=service%3Dcart");
        await _page.Locator(".kinds a").ClickAsync();
        await _page.GetByText("Silence for 30 days").ClickAsync();
        await Expect(_page.GetByText("Silenced: see Alerts")).ToBeVisibleAsync();

        await _page.GotoAsync($"{_address}#/logs/errors");
        await Expect(_page.Locator("details.silenced li")).ToContainTextAsync("cart");
        await Usability.AssertAsync(_page);

        await _page.GotoAsync($"{_address}#/flow");
        await Expect(_page.GetByLabel("Failing services")).ToContainTextAsync("billing");
        await Expect(_page.GetByLabel("Failing services")).Not.ToContainTextAsync("cart");
    }

    private async Task OpenAsync(Chromium browser, int width, int height)
    {
        _page = await browser.OpenAsync();
        _page.PageError += (_, error) => _complaints.Enqueue(error);
        await _page.SetViewportSizeAsync(width, height);
        await _page.EmulateMediaAsync(new() { ColorScheme = width < height ? ColorScheme.Dark : ColorScheme.Light });
    }

    private Task PushHistoryAsync() => PushAsync(
        (new { service = "thumbs" }, TimeSpan.FromDays(2), "level=info msg=started"),
        (new { service = "thumbs" }, TimeSpan.FromMinutes(90), "level=error msg=\"bad image\""),
        (new { service = "thumbs" }, TimeSpan.FromMinutes(30), "level=error msg=\"bad image\""),
        (new { job = "journal", unit = "cron.service" }, TimeSpan.Zero, "job done"),
        (new { job = "journal", unit = "ssh.service" }, TimeSpan.Zero, "session opened"),
        (new { service = "api", container = "shop-api-1" }, TimeSpan.Zero, "served region=\"<b>north pole\""),
        (new { service = "api", container = "shop-api-2" }, TimeSpan.Zero, "served"));

    private async Task PushOutageAsync()
    {
        string[] trace = ["java.io.IOException: <img src=x>", "\tat shop.Store.open(Store.java:4)", $"\t{LastFrame}"];
        var stack = string.Join('\n', trace);
        var record = new JsonObject { ["level"] = "error", ["msg"] = "order failed", ["stack"] = stack };
        string[] billing = ["ERROR Charge failed", .. trace, "ERROR Charge failed", .. trace];
        await PushAsync([
            .. billing.Select(line => Create("billing", line)), Create("api", record.ToJsonString()),
            .. Failing.Skip(2).Select(service => Create(service, "ERROR the database is unreachable")),
        ]);

        static (object, TimeSpan, string) Create(string service, string line) => (new { service }, TimeSpan.Zero, line);
    }

    private async Task PushAsync(params (object Stream, TimeSpan Age, string Line)[] lines)
    {
        var before = (int)(await GetAsync("logs/counts?spool=false"))["lines"]!;
        var now = TimeProvider.System.GetUtcNow().AddMilliseconds(-lines.Length);
        var streams = lines.Select((one, i) => new
        {
            stream = one.Stream,
            values = new[] { new[] { $"{(now - one.Age).ToUnixTimeMilliseconds() + i}000000", one.Line } },
        });
        using var client = new HttpClient();
        using var answer = await client.PostAsJsonAsync(new Uri(_listener, "/loki/api/v1/push"), new { streams });
        answer.EnsureSuccessStatusCode();
        await Eventually.SeeAsync(
            "the stored lines", async () => (int)(await GetAsync("logs/counts?spool=false"))["lines"]!,
            stored => stored >= before + lines.Length);
    }

    private async Task<JsonNode> GetAsync(string path)
    {
        using var client = new HttpClient();
        return JsonNode.Parse(await client.GetStringAsync(new Uri(_address, $"/api/v1/{path}")))!;
    }

    private string ConfigureServer(CrashingEngine engine) => Configure($$"""
        alerting {
          problems = "none"
          rule {
            name   = "OrdersFailing"
            filter = "service=api level>=error"
          }
        }
        discovery.docker "containers" {
          host = "{{engine.Host}}"
        }
        loki.source.docker "containers" {
          host       = "{{engine.Host}}"
          targets    = discovery.docker.containers.targets
          forward_to = [loki.write.sink.receiver]
        }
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
        """);
}
