using System.Net.Http.Json;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A node with an embedded store, which reads the logs of three replicas, and whose webhook fails.</summary>
public abstract class StoreTrial : SinkTrial
{
    private readonly string _address = $"127.0.0.1:{LoopbackPort.Pick()}";
    private Chromium? _browser;

    protected WeirProcess Node { get; private set; } = null!;

    protected IPage Page { get; private set; } = null!;

    protected string Configuration => Path.Combine(Folder, "config.alloy");

    protected long Now { get; } = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    protected ILocator Rows => Page.Locator(".found .row");

    public override async Task DisposeAsync()
    {
        if (_browser is not null) await _browser.DisposeAsync();
        if (Node is not null) await Node.DisposeAsync();
        await base.DisposeAsync();
    }

    protected async Task StartNodeAsync()
    {
        Sink.Mood = () => SinkMood.Fail;
        foreach (var replica in "abc") await File.AppendAllTextAsync($"{Folder}/{replica}.log", "");
        if (Node is not null) await Node.DisposeAsync();
        Node = WeirProcess.Run(
            "run", Configure(CreateText()), $"--storage.path={Data}", $"--server.http.listen-addr={_address}",
            "--store.enabled");
        await Node.AddressAsync();
    }

    protected async Task OpenAsync(string screen)
    {
        _browser ??= await Chromium.StartAsync();
        Page ??= await _browser.OpenAsync();
        await Page.GotoAsync($"http://{_address}/#/{screen}");
    }

    protected ILocator Button(string name) =>
        Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    protected async Task<string> DownloadAsync(string button)
    {
        var download = await Page.RunAndWaitForDownloadAsync(() => Button(button).ClickAsync());
        return await File.ReadAllTextAsync(await download.PathAsync());
    }

    /// <summary>Stores lines that end a minute before the test began.</summary>
    /// <param name="apart">Milliseconds from one line to the next.</param>
    protected async Task PushAsync(object labels, string[] lines, int apart = 1, string tenant = "")
    {
        var end = (Now - 60) * 1000;
        var values = lines.Select((line, i) => new[] { $"{end - (lines.Length - 1 - i) * apart}000000", line });
        using var client = new HttpClient();
        if (tenant.Length > 0) client.DefaultRequestHeaders.Add("X-Scope-OrgID", tenant);
        using var answer = await client.PostAsJsonAsync(
            $"http://{_address}/loki/api/v1/push", new { streams = new[] { new { stream = labels, values } } });
        answer.EnsureSuccessStatusCode();
    }

    private string CreateText() => $$"""
        loki.source.file "api" {
          targets = [
            {__path__ = "{{Folder}}/a.log", service = "api", replica = "a"},
            {__path__ = "{{Folder}}/b.log", service = "api", replica = "b"},
            {__path__ = "{{Folder}}/c.log", service = "api", replica = "c"},
          ]
          forward_to = [loki.process.api.receiver]
        }
        loki.process "api" {
          stage.logfmt { mapping = {at = "", shard = "s"} }
          stage.timestamp {
            source = "at"
            format = "Unix"
          }
          stage.structured_metadata { values = {shard = ""} }
          stage.limit {
            rate  = 1000
            burst = 1000
            drop  = true
          }
          forward_to = [loki.relabel.api.receiver]
        }
        loki.relabel "api" {
          rule {
            action = "labeldrop"
            regex  = "filename"
          }
          forward_to = [loki.write.store.receiver]
        }
        loki.write "store" {
          endpoint { url = "http://{{_address}}/loki/api/v1/push" }
        }
        alerting {
          problems = "none"
          receiver {
            name = "hook"
            type = "webhook"
            url  = "{{Sink.PushUrl}}"
          }
          rule {
            name   = "CartSlow"
            filter = "cart"
          }
          rule {
            name   = "PaymentRefused"
            filter = "payment"
          }
        }

        """;
}
