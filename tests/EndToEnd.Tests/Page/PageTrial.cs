using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A browser, and a node of which one endpoint takes all, one is dead, and one refuses.</summary>
public sealed class PageTrial : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-page-").FullName;
    private readonly List<WeirProcess> _nodes = [];
    private int _lines;

    public Chromium Browser { get; private set; } = null!;

    public LokiSink Sink { get; private set; } = null!;

    public WeirProcess Node => _nodes[0];

    public string Configuration => Path.Combine(_folder, "config.alloy");

    public string DeadEndpoint { get; } = $"127.0.0.1:{LoopbackPort.Pick()}";

    public async Task InitializeAsync()
    {
        if (!NeedsAttribute.Has(Need.Chromium)) return;
        Sink = await LokiSink.StartAsync();
        Sink.MoodOf = tenant => tenant == "billing" ? SinkMood.Refuse : SinkMood.Accept;
        await File.WriteAllTextAsync(Configuration, Text());
        Write();
        await StartAsync();
        Browser = await Chromium.StartAsync();
    }

    public async Task DisposeAsync()
    {
        if (NeedsAttribute.Has(Need.Chromium))
        {
            await Browser.DisposeAsync();
            foreach (var node in _nodes) await node.DisposeAsync();
            await Sink.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Another node with the same configuration.</summary>
    public async Task<WeirProcess> StartAsync(params string[] more)
    {
        var node = WeirProcess.Start(Configuration, Path.Combine(_folder, $"data{_nodes.Count}"), more);
        _nodes.Add(node);
        await node.AddressAsync();
        return node;
    }

    public string ReadGeneratedToken(WeirProcess node) =>
        File.ReadAllText(Path.Combine(_folder, $"data{_nodes.IndexOf(node)}", "spool", "ui-token-1")).Trim();

    /// <summary>A line for each source.</summary>
    public void Write()
    {
        var number = ++_lines;
        File.AppendAllText(Path.Combine(_folder, "shop.log"),
            $$$"""{"level":"error","msg":"cart {{{number}}} is lost","user":{"id":{{{number}}}}}""" + "\n");
        File.AppendAllText(Path.Combine(_folder, "billing.txt"), $"invoice {number}\n");
    }

    /// <summary>Only lines that are read while somebody looks are shown.</summary>
    public async Task WriteUntilAsync(ILocator shown)
    {
        for (var tries = 0; tries < 120 && !await shown.IsVisibleAsync(); tries++)
        {
            Write();
            await Task.Delay(500);
        }

        await Assertions.Expect(shown).ToBeVisibleAsync();
    }

    private string Text() =>
        $$"""
        loki.source.file "shop" {
        	targets    = [{ __path__ = "{{_folder}}/shop.log", service = "shop" }]
        	forward_to = [loki.process.shop.receiver]
        }

        loki.process "shop" {
        	stage.json {
        		expressions = { level = "" }
        	}

        	stage.labels {
        		values = { level = "" }
        	}

        	forward_to = [loki.write.main.receiver, loki.write.archive.receiver]
        }

        loki.source.file "billing" {
        	targets    = [{ __path__ = "{{_folder}}/billing.txt", service = "billing" }]
        	forward_to = [loki.write.billing.receiver]
        }

        loki.write "main" {
        	endpoint {
        		url       = "{{Sink.PushUrl}}"
        		tenant_id = "shop"

        		basic_auth {
        			username = "weir"
        			password = "hunter2"
        		}
        	}
        }

        loki.write "archive" {
        	endpoint {
        		url = "http://{{DeadEndpoint}}/loki/api/v1/push"
        	}
        }

        loki.write "billing" {
        	endpoint {
        		url       = "{{Sink.PushUrl}}"
        		tenant_id = "billing"
        	}
        }

        """;
}
