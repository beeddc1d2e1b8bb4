using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>From a notification or the first screen to the cause.</summary>
[Needs(Need.Chromium)]
public sealed class CauseTests : SinkTrial
{
    private const string Cause = "Error: the mail server of the shop does not allow a login as REMOVED";

    private readonly int _port = LoopbackPort.Pick();

    private string Address => $"127.0.0.1:{_port}";

    [Theory]
    [InlineData("", "", true)]
    [InlineData("example_lines = false", "", false)]
    [InlineData("", "other", false)]
    public async Task Without_a_store_a_crash_has_its_error_where_example_lines_are_allowed(
        string setting, string secondTenant, bool isShown)
    {
        using var hook = new WebhookSink();
        await using var engine = await CrashingEngine.StartAsync($"{Folder}/docker.sock");
        await using var weir = await RunAsync(DescribeFiles(secondTenant) + DescribeAlerts(engine, hook, setting));

        var notes = (await CrashAsync(engine, hook))["annotations"]!;

        Assert.Equal(isShown ? Cause : null, (string?)notes["example"]);
        Assert.Contains("`docker logs", $"{notes["remedy"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_crash_and_an_error_lead_to_their_causes()
    {
        using var hook = new WebhookSink();
        await using var engine = await CrashingEngine.StartAsync($"{Folder}/docker.sock");
        await using var weir = await RunAsync(DescribeFiles() + DescribeAlerts(engine, hook, ""), "--store.copy=1d");
        var alert = await CrashAsync(engine, hook);
        var remedy = $"{alert["annotations"]!["remedy"]}".Split('`')[1]["weir".Length..];
        var lines = await WeirCommand.RunProgramAsync("sh", "-c", $"'{WeirProcess.Binary}'{remedy} --addr {Address}");
        Assert.Contains(Cause, lines.Output, StringComparison.Ordinal);
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync(isPhone: true);

        await page.GotoAsync($"{alert["generatorURL"]}");
        await Expect(page.Locator(".hosts .example")).ToHaveTextAsync(Cause);
        await Expect(page.Locator(".empty")).ToHaveCountAsync(0);
        await page.GetByRole(AriaRole.Link, new() { Name = "ContainerCrashing" }).ClickAsync();
        await Expect(page.Locator(".found .row").First).ToContainTextAsync("starting");
        await Expect(page.Locator(".histogram i.error").First).ToBeVisibleAsync();
        await Expect(page.Locator(".histogram i.unknown")).ToHaveCountAsync(0);

        await WriteAsync("mailer", ["INFO DROP TABLE orders", .. Enumerable.Range(0, 200).Select(i => $"INFO at {i}")]);
        await WriteAsync("weir", "level=info msg=listening");
        await WriteAsync("shop", "ERROR order 1 failed", "INFO recovering", "ERROR order 2 failed");
        await page.GotoAsync($"http://{Address}/#/logs?filter=order+failed&follow");
        await Expect(page.Locator(".found .origin")).ToHaveTextAsync(["shop.logweb-1", "shop.logweb-1"]);
        await page.GotoAsync($"http://{Address}/");
        var cause = page.GetByLabel("Host findings").Locator("code");
        await Expect(cause).ToHaveTextAsync(Cause);
        Assert.True(await cause.EvaluateAsync<bool>("code => code.scrollWidth <= code.clientWidth"));
        var row = page.Locator(".symptoms li", new() { HasText = "shop.log on web-1" });
        await Expect(row.GetByText(" ago")).ToBeVisibleAsync();
        await row.Locator(".what a").ClickAsync();
        await page.GetByText("Show how it began").ClickAsync();
        var lists = page.Locator(".onset ol");
        await Expect(lists.First.Locator(".active")).ToContainTextAsync("order 1");
        await Expect(lists.First.Locator(".active + li")).ToContainTextAsync("recovering");
        await Expect(lists.First).Not.ToContainTextAsync("mailer");
        await Expect(lists.Last.GetByText("DROP TABLE")).ToBeVisibleAsync();
        await Expect(lists.First).ToBeInViewportAsync();
        await Expect(page.Locator(".onset")).Not.ToContainTextAsync("listening");
        await page.GetByText("Show the context").ClickAsync();
        await Expect(page.Locator(".around .active")).ToContainTextAsync("order 1");
        await page.GetByRole(AriaRole.Button, new() { Name = "Follow" }).ClickAsync();
        foreach (var order in new[] { "order 3", "order 4" })
        {
            await WriteAsync("shop", $"ERROR {order} failed");
            await Expect(page.Locator(".found")).ToContainTextAsync(order);
        }

        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_store_that_no_longer_gets_the_lines_gives_no_all_clear()
    {
        var toStore = $"loki.write \"store\" {{ endpoint {{ url = \"http://{Address}/loki/api/v1/push\" }} }}\n";
        var toBoth = DescribeFiles().Replace("sink.receiver]", "sink.receiver, loki.write.store.receiver]");
        await using var weir = await RunAsync(toBoth + toStore, "--store.enabled");
        await WriteAsync("shop", "INFO started");
        await Eventually.SeeAsync("no errors", ListErrorsAsync, code => code == 1);

        foreach (var configuration in new[] { DescribeFiles() + toStore, DescribeFiles() })
        {
            Configure(configuration);
            await WeirCommand.RunAsync("reload", "--addr", Address);
            Assert.Equal(2, await ListErrorsAsync());
        }

        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync($"http://{Address}/");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("--store.copy");
        await Expect(page.Locator(".judgement.ok")).ToHaveCountAsync(0);
        await Eventually.SeeAsync("the sampled error", async () =>
        {
            await WriteAsync("shop", "ERROR payment refused");
            return await page.GetByLabel("Failing services").GetByText("payment refused").CountAsync();
        }, rows => rows == 1);
        await Expect(page.Locator(".services [data-name='Errors/h']")).ToHaveTextAsync("unknown");
        await Expect(page.Locator("main > .judgement:first-child")).ToBeVisibleAsync();

        async Task<int> ListErrorsAsync() =>
            (await WeirCommand.RunAsync("errors", "--seconds=1", "--addr", Address)).ExitCode;
    }

    [Theory]
    [InlineData("loki.write.store", 0)]
    [InlineData("loki.process.filter", 2)]
    public async Task Another_service_name_elsewhere_makes_errors_partial_only_if_the_store_can_miss_lines(
        string towardsStore, int exitCode)
    {
        var configuration = DescribeFiles().Replace("loki.write.sink.receiver]", "loki.process.fork.receiver]") + $$"""

            loki.process "fork" {
              stage.drop { expression = "DEBUG" }
              forward_to = [loki.process.rename.receiver, {{towardsStore}}.receiver]
            }
            loki.process "rename" {
              stage.static_labels { values = { service_name = "archive" } }
              forward_to = [loki.write.sink.receiver]
            }
            loki.process "filter" {
              stage.drop { expression = "audit" }
              forward_to = [loki.write.store.receiver]
            }
            loki.write "store" { endpoint { url = "http://{{Address}}/loki/api/v1/push" } }
            """;
        await using var weir = await RunAsync(configuration, "--store.enabled");
        await WriteAsync("shop", "ERROR payment refused", "ERROR audit failed");

        await Eventually.SeeAsync(
            "the stored error", () => WeirCommand.RunAsync("errors", "--seconds=1", "--addr", Address),
            result => result.ExitCode == exitCode && result.Output.Contains("refused", StringComparison.Ordinal));
    }

    private async Task<WeirProcess> RunAsync(string configuration, params string[] flags)
    {
        await WriteAsync("mailer");
        await WriteAsync("shop");
        await WriteAsync("weir");
        var weir = WeirProcess.Run(
            ["run", Configure(configuration), "--storage.path", Data, "--server.http.listen-addr", Address, .. flags]);
        await weir.AddressAsync();
        return weir;
    }

    /// <returns>The alert in the first notification.</returns>
    private async Task<JsonNode> CrashAsync(CrashingEngine engine, WebhookSink hook)
    {
        await WriteAsync("mailer", "INFO starting", "ERROR an earlier one", "INFO connecting");
        await WriteAsync("mailer", Cause.Replace("REMOVED", "quokka"), "    at load (/app/config.js:14:11)");
        await WriteAsync("shop", "ERROR of another service");
        engine.Crash("mailer", times: 3);
        var call = await Eventually.SeeAsync(
            "the notification", () => Task.FromResult(hook.Calls.FirstOrDefault(one => one.Has("ContainerCrashing"))),
            found => found is not null);
        return call!.Json["alerts"]![0]!;
    }

    private async Task WriteAsync(string name, params string[] lines)
    {
        var expected = Sink.Arrivals.Count() + lines.Length;
        await File.AppendAllLinesAsync($"{Folder}/{name}.log", lines);
        await Eventually.SeeAsync("the lines", () => Task.FromResult(Sink.Arrivals.Count()), seen => seen >= expected);
    }

    private string DescribeAlerts(CrashingEngine engine, WebhookSink hook, string setting) => $$"""
        discovery.docker "containers" { host = "{{engine.Host}}" }
        alerting {
          problems     = "none"
          external_url = "http://{{Address}}"
          {{setting}}
          host_checks { }
          receiver {
            name = "ops"
            type = "webhook"
            url  = "{{hook.Url}}"
          }
        }
        """;

    private string DescribeFiles(string tenantOfShop = "") => $$"""
        loki.source.file "all" {
          targets = [
            {__path__ = "{{Folder}}/mailer.log", container = "mailer"},
            {__path__ = "{{Folder}}/weir.log", component = "weir"},
            {__path__ = "{{Folder}}/shop.log", job = "varlogs", host = "web-1", team = "{{tenantOfShop}}"},
          ]
          forward_to = [loki.process.all.receiver]
        }
        loki.process "all" {
          stage.tenant { label = "team" }
          stage.replace {
            expression = "(quokka)"
            replace    = "REMOVED"
          }
          forward_to = [loki.write.sink.receiver]
        }
        loki.write "sink" {
          endpoint { url = "{{Sink.PushUrl}}" }
        }

        """;
}
