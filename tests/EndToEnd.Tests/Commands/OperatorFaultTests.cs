using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Ten faults that every operator meets, at real nodes: the page, <c>weir status</c> and <c>weir top</c> name
/// cause and remedy of each, so that nobody has to read the log.</summary>
[Needs(Need.Chromium, Need.Tmux)]
public sealed class OperatorFaultTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [Fact]
    [Needs(Need.Faketime)]
    [Trait("Kind", "Wording")]
    public async Task A_node_names_all_that_is_wrong_with_it_at_once()
    {
        Sink.Refusals = new Dictionary<string, (int, string)>
        {
            ["wrong"] = (401, "invalid credentials"),
            ["acme"] = (403, "tenant acme is not allowed"),
            ["shop"] = (429, "Maximum active stream limit exceeded when trying to create stream {user=\"7\"}"),
        };
        var log = Path.Combine(Folder, "app.log");
        await File.WriteAllTextAsync(log, "a line\n");
        // Even root may not read it.
        var closed = File.CreateSymbolicLink(Path.Combine(Folder, "closed.log"), "/proc/sys/vm/compact_memory");
        var path = Configure(Configuration(log, closed.FullName));
        var clock = Path.Combine(Folder, "clock");
        await File.WriteAllTextAsync(clock, "+0");
        await using var weir = WeirProcess.Start(path, Data,
        new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = "/usr/$LIB/faketime/libfaketimeMT.so.1",
            ["FAKETIME_TIMESTAMP_FILE"] = clock,
            ["FAKETIME_NO_CACHE"] = "1",
            ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",
        });
        var address = (await weir.AddressAsync()).Authority;

        await File.AppendAllTextAsync(path, "loki.writ \"default\" { }\n");
        await WeirCommand.RunAsync("reload", "--addr", address);
        await File.WriteAllTextAsync(clock, "-2h");

        await NamedAsync(weir,
            ("status 401: invalid credentials", "check user, password or token of the endpoint"),
            ("status 403: tenant acme is not allowed", "whether they may write for this tenant"),
            ("Maximum active stream limit exceeded", "cardinality_guard { action = \"demote\" }"),
            ("Connection refused (127.0.0.1:9)", "check that the server is running and listening"),
            ("closed.log: permission denied", "let the user that runs weir read the file"),
            ("failed to load at ", "fix the problems that `weir doctor"),
            ("it was set back by 2 h", "check its time synchronisation"));
    }

    [Fact]
    [Needs(Need.Root, Need.RabbitMq)]
    [Trait("Kind", "Wording")]
    public async Task A_node_of_a_cluster_names_what_is_wrong_around_it()
    {
        using var disk = new TinyDisk(mebibytes: 48);
        await using var broker = await RabbitMqServer.StartAsync();
        var log = Path.Combine(Folder, "app.log");
        await File.WriteAllTextAsync(log, "a line\n");
        var path = Configure($$"""
            cluster {
            	broker = "{{broker.Url}}"
            	roles  = ["agent"]
            	shards = 4
            }

            loki.source.file "app" {
            	targets    = [{__path__ = "{{log}}"}]
            	forward_to = [loki.write.default.receiver]
            }

            loki.write "default" { }
            """);
        await using var weir = WeirProcess.Start(path, disk.Folder);
        await NamedAsync(weir, (
            "no live writer has endpoints for this destination", "start a writer that has endpoints"));

        await broker.KillAsync();
        disk.Fill();
        // The files of the spool have some room left. Nothing makes these lines shorter.
        await File.AppendAllLinesAsync(log, Enumerable.Range(0, 8 * 1024).Select(_ =>
            Convert.ToBase64String(RandomNumberGenerator.GetBytes(768))));

        await NamedAsync(weir,
            ("cannot be reached: Connection refused",
                "check that RabbitMQ is running"),
            ("its disk is full", "free space on the disk"));
    }

    private string Configuration(string log, string closed) => $$"""
        loki.source.file "app" {
        	targets    = [{__path__ = "{{log}}"}]
        	forward_to = [loki.write.default.receiver]
        }

        loki.source.file "closed" {
        	targets    = [{__path__ = "{{closed}}"}]
        	forward_to = [loki.write.default.receiver]
        }

        loki.write "default" {
        	endpoint {
        		name      = "password"
        		url       = "{{Sink.PushUrl}}"
        		tenant_id = "wrong"
        	}

        	endpoint {
        		name      = "tenant"
        		url       = "{{Sink.PushUrl}}"
        		tenant_id = "acme"
        	}

        	endpoint {
        		name      = "labels"
        		url       = "{{Sink.PushUrl}}"
        		tenant_id = "shop"
        	}

        	endpoint {
        		name = "dead"
        		url  = "http://127.0.0.1:9/loki/api/v1/push"
        	}
        }

        """;

    /// <summary>Waits until the overview has all of these problems, and looks whether the others have them.</summary>
    private async Task NamedAsync(WeirProcess weir, params (string Cause, string Remedy)[] faults)
    {
        var address = (await weir.AddressAsync()).Authority;
        await OverviewAsync(weir, faults);
        var (code, status, errors) = await WeirCommand.RunAsync("status", "--addr", address);
        using var terminal = new Terminal(Folder, width: 80, height: 100);
        terminal.Type($"{WeirProcess.Binary} top --addr {address}");
        await terminal.SeenAsync([.. faults.SelectMany(fault => new[] { fault.Cause, fault.Remedy })]);
        await OnPageAsync($"http://{address}", faults);

        Assert.Equal((0, ""), (code, errors));
        Assert.All(faults, fault =>
        {
            Assert.Contains(fault.Cause, status, StringComparison.Ordinal);
            Assert.Contains(fault.Remedy, status, StringComparison.Ordinal);
        });
    }

    private static async Task OnPageAsync(string address, (string Cause, string Remedy)[] faults)
    {
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync(address);
        foreach (var text in faults.SelectMany(fault => new[] { fault.Cause, fault.Remedy }))
        {
            // Commands stand in a type of their own there, not between backticks.
            await Assertions.Expect(page.Locator(".problems")).ToContainTextAsync(
                text.Replace("`", "", StringComparison.Ordinal), new() { IgnoreCase = true });
        }
    }

    private static async Task OverviewAsync(WeirProcess weir, (string Cause, string Remedy)[] faults)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            var text = await client.GetStringAsync("api/v1/overview", CancellationToken.None);
            using var overview = JsonDocument.Parse(text);
            var problems = overview.RootElement.GetProperty("problems").EnumerateArray().ToList();
            var missing = faults.Where(fault => !problems.Exists(problem =>
                Has(problem, "cause", fault.Cause) && Has(problem, "remedy", fault.Remedy))).ToList();
            if (missing.Count == 0) return;
            Assert.False(late.IsCancellationRequested, $"not named: {string.Join(", ", missing)}\n{text}\n{weir.Log}");
            await Task.Delay(TimeSpan.FromMilliseconds(200), CancellationToken.None);
        }
    }

    private static bool Has(JsonElement problem, string property, string text) =>
        problem.GetProperty(property).GetString()!.Contains(text, StringComparison.Ordinal);
}
