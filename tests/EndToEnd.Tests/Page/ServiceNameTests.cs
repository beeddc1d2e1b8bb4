using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Follows the names of services from the lists and the notifications back to their lines.</summary>
[Needs(Need.Faketime)]
public sealed partial class ServiceNameTests : SinkTrial
{
    /// <summary>Compose, a unit, and pods from Weir's chart, Promtail's and k8s-monitoring.</summary>
    private static readonly Service[] Services =
    [
        new("shop/web", "apple", "project=shop service=web container=shop-web-1"),
        new("blog/web", "birch", "service=web container=blog-web-1"),
        new("nginx.service", "cedar", "job=journal unit=nginx.service"),
        new("blog/blog", "hazel", "namespace=blog pod=blog-6d4cf56db6-x7k2p container=app"),
        new("staging/pg", "larch", "namespace=staging pod=pg-0 container=main app=postgresql"),
        new("prod/pg", "maple", "namespace=prod metadata_pod=pg-0 container=main service_name=postgresql"),
    ];

    private readonly WebhookSink _receiver = new();

    private List<JsonNode> Events => [.. _receiver.Calls.Select(call => call.Json["alerts"]![0]!)];

    public override Task DisposeAsync()
    {
        _receiver.Dispose();
        return base.DisposeAsync();
    }

    [Fact, Needs(Need.Chromium)]
    public async Task Every_printed_name_finds_the_lines_of_its_service_and_no_others()
    {
        await using var weir = await StartAsync(WeirProcess.Binary, match: ".+");
        await LearnAsync(weir);
        SetClock("+0");
        foreach (var service in Services) Log(service, $"{service.Word} failed");
        await AwaitEventsAsync(Services.Length);
        var errors = await Eventually.SeeAsync(
            "the errors", () => RunAsync(weir, "errors failed"), text => ErrorRow().Count(text) == Services.Length);
        var (_, list, _) = await WeirCommand.RunAsync("services", "--addr", $"{await weir.AddressAsync()}");

        var ofErrors = ErrorRow().Matches(errors).Select(row => row.Groups[1].Value).ToList();
        var ofList = list.Trim().Split('\n').Skip(1).Select(row => row.Split(' ', '\t')[0]).ToList();
        var ofEvents = Events.ConvertAll(ReadName);
        foreach (var names in (List<string>[])[ofErrors, ofList, ofEvents])
            Assert.Equal(Services.Select(service => service.Word), names.Select(name => Find(name).Word).Order());
        Assert.Matches("blog +web", await RunAsync(weir, "services blog"));

        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        foreach (var name in ofErrors.Union(ofList).Union(ofEvents))
        {
            var service = Find(name);
            var lines = await RunAsync(weir, $"logs service={name}");
            Assert.Equal([service], Services.Where(other => lines.Contains(other.Word, StringComparison.Ordinal)));

            await page.GotoAsync($"{await weir.AddressAsync()}#/logs?filter=failed+service%3D{name}");
            await Expect(page.Locator(".found")).ToContainTextAsync(service.Word);
            var shown = new Regex($"^({Regex.Escape(service.Path)}|{Regex.Escape(service.Path.Split('/')[^1])})$");
            await Expect(page.Locator(".found .origin b")).ToHaveTextAsync([shown]);
            await Expect(page.Locator(".facets details:has(summary:text-is('Service')) bdi")).ToHaveTextAsync([shown]);
        }

        // A tail has to pass on the pod from the metadata.
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var tail = new StreamReader(await client.GetStreamAsync("/api/v1/tail?selector=service=prod/pg"));
        var data = await Eventually.SeeAsync("a live line", async () =>
        {
            foreach (var service in Services) Log(service, "cache is cold");
            return await tail.ReadLineAsync() ?? "";
        }, text => text.StartsWith("data:", StringComparison.Ordinal));
        var line = JsonNode.Parse(data["data:".Length..])!;
        Assert.Equal("prod/pg postgresql", $"{line["scope"]}/{line["display_name"]} {line["service"]}");
    }

    [Fact, Needs(Need.FormerRelease)]
    public async Task An_upgrade_announces_no_known_error_and_keeps_ids_silences_and_receivers()
    {
        const string Match = "postgresql|web";
        List<string> ids;
        await using (var former = await StartAsync(Environment.GetEnvironmentVariable("WEIR_OLD")!, Match))
        {
            await LearnAsync(former);
            SetClock("-10m");
            Log(Find("staging/pg"), "only staging failed");
            await AwaitEventsAsync(1);
            await RunAsync(former, "alerts silence NewError service=web --for 2d");
            ids = await ListIdsAsync(former);
            await former.StopAsync();
        }

        await using var weir = await StartAsync(WeirProcess.Binary, Match);
        Assert.Equal(ids, await ListIdsAsync(weir));
        // After an upgrade, some kinds are only learned for a day.
        SetClock("+30h");
        Log(Find("prod/pg"), "only staging failed");
        foreach (var service in Services) Log(service, "cache is cold");
        foreach (var service in Services) Log(service, "disk is full");
        await AwaitEventsAsync(4);

        // The error that only staging had is new in production.
        Assert.Equal(["prod/pg", "prod/pg", "staging/pg"], Events.Skip(1).Select(ReadName).Order());
        Assert.All(_receiver.Calls.Skip(1), call => Assert.False(call.Has("cache is cold"), call.Body));
    }

    private static string ReadName(JsonNode alert) => $"{alert["annotations"]!["summary"]}".Split(' ', ':')[3];

    private static Service Find(string name) =>
        Assert.Single(Services, service => $"/{service.Path}".EndsWith($"/{name}", StringComparison.Ordinal));

    /// <summary>Runs a command in a terminal, where names have their scope.</summary>
    private static async Task<string> RunAsync(WeirProcess weir, string command)
    {
        var line = $"stty cols 160; TERM=dumb {WeirProcess.Binary} {command} --addr {await weir.AddressAsync()}";
        var (exitCode, output, _) =
            await WeirCommand.RunProgramAsync("sh", "-c", $"script -qec '{line}' /dev/null </dev/null");
        Assert.True(exitCode <= 1, output);
        return output;
    }

    private static async Task<JsonNode> GetAsync(WeirProcess weir, string path)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        return JsonNode.Parse(await client.GetStringAsync($"/api/v1/{path}"))!;
    }

    private static async Task<List<string>> ListIdsAsync(WeirProcess weir)
    {
        var rows = await Eventually.SeeAsync(
            "all errors", async () => (await GetAsync(weir, "logs/errors?since=5h&source=store"))["errors"]!.AsArray(),
            found => found.Count > Services.Length);
        return [.. rows.Select(row => $"{row!["id"]}").Order(StringComparer.Ordinal)];
    }

    private async Task<WeirProcess> StartAsync(string program, string match)
    {
        if (!Directory.Exists(Data)) SetClock("-2h");
        foreach (var service in Services) await File.AppendAllTextAsync($"{Folder}/{service.Word}.log", "");
        var targets = Services.Select(service => $"__path__={Folder}/{service.Word}.log {service.Labels}".Split(' '))
            .Select(labels => string.Join(", ", labels.Select(label => $"{label.Replace("=", " = \"")}\"")));
        var configuration = Configure($$"""
            loki.source.file "all" {
              targets    = [{ {{string.Join("}, {", targets)}} }]
              forward_to = [loki.process.pods.receiver]
            }
            loki.process "pods" {
              stage.structured_metadata { values = { pod = "metadata_pod" } }
              stage.label_drop { values = ["filename", "metadata_pod"] }
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            alerting {
              rule {
                name   = "NewError"
                filter = "level>=error"
                new    = true
              }
              receiver {
                name  = "team"
                type  = "webhook"
                url   = "{{_receiver.Url}}"
                match = { service = "{{match}}" }
              }
            }
            """);
        return WeirProcess.RunAs(
            "env", Folder, FleetNode.ClockOf("")[0], $"FAKETIME_TIMESTAMP_FILE={Folder}/clock", "FAKETIME_NO_CACHE=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1", program, "run",
            configuration, "--storage.path", Data, "--server.http.listen-addr", "127.0.0.1:0", "--store.copy", "3d");
    }

    private async Task LearnAsync(WeirProcess weir)
    {
        foreach (var service in Services) Log(service, "cache is cold");
        // Kinds are counted by the name in the labels: web, nginx.service, app and postgresql.
        await Eventually.SeeAsync(
            "the known errors", async () => $"{await GetAsync(weir, "alerts/rules")}",
            rules => rules.Contains("\"value\": 4,", StringComparison.Ordinal));
    }

    private Task<int> AwaitEventsAsync(int count) =>
        Eventually.SeeAsync("the messages", () => Task.FromResult(_receiver.Calls.Count), sent => sent >= count);

    private void Log(Service service, string error) =>
        File.AppendAllLines($"{Folder}/{service.Word}.log", [$"ERROR {error}", "INFO served"]);

    private void SetClock(string offset) =>
        File.Move(Configure(offset, "clock.new"), $"{Folder}/clock", overwrite: true);

    [GeneratedRegex(@"^[0-9a-f]{12} +(\S+)", RegexOptions.Multiline)]
    private static partial Regex ErrorRow();

    /// <param name="Word">Only its lines have it.</param>
    private sealed record Service(string Path, string Word, string Labels);
}
