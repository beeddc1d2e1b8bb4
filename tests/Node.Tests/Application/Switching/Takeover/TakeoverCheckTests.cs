using System.Net;
using System.Net.Sockets;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Collect.Sources.FileLog;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;
using Weir.Support;

namespace Weir.Node.Tests.Application.Switching.Takeover;

/// <summary>A takeover is refused while the stop of the old collector would lose data.</summary>
public sealed class TakeoverCheckTests : CommandTrial
{
    private const string Stored = """otelcol.storage.file "s" { }""";

    private readonly Queue<string> _pages = [];
    private Action _pause = () => { };

    private string Queue => Path.Combine(Folder.FullName, "otelcol.storage.file.s", "exporter_otlp_out_logs");

    [Theory]
    [InlineData(204, false)]
    [InlineData(422, false)] // Loki's answer to an empty push
    [InlineData(401, true)]
    [InlineData(404, true)]
    [InlineData(503, true)]
    public async Task The_answer_to_an_empty_push_decides(int status, bool isRefused)
    {
        using var loki = new WebhookSink { Status = status };

        var losses = await CheckAsync(ComposePromtail(loki.Url), "promtail.yaml");

        Assert.Equal(isRefused ? 1 : 0, losses.Count);
    }

    [Fact]
    public async Task Of_two_clients_the_one_that_is_down_is_named()
    {
        using var loki = new WebhookSink();
        var down = $"127.0.0.1:{LoopbackPort.Pick()}";

        var losses = await CheckAsync(ComposePromtail(loki.Url, $"http://{down}"), "promtail.yaml");

        Assert.Contains(down, Assert.Single(losses), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_test_has_the_credentials_opens_no_port_and_skips_an_unused_destination()
    {
        using var loki = new WebhookSink();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        var losses = await CheckAsync($$"""
            local.file "token" { filename = "{{Write("token", "plum")}}" }
            loki.source.syslog "s" {
              listener { address = "{{taken.LocalEndpoint}}" }
              forward_to = [loki.write.used.receiver]
            }
            loki.write "used" {
              endpoint {
                url          = "{{loki.Url}}/loki/api/v1/push"
                tenant_id    = "shop"
                bearer_token = local.file.token.content
              }
            }
            loki.write "unused" {
              endpoint { url = "http://127.0.0.1:{{LoopbackPort.Pick()}}/loki/api/v1/push" }
            }
            """);

        Assert.Empty(losses);
        await Signals.PollAsync("the push", () => loki.Calls.Count > 0);
        Assert.Contains("Bearer plum", loki.Calls[0].Headers, StringComparison.Ordinal);
        Assert.Contains("shop", loki.Calls[0].Headers, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoints_for_samples_and_telemetry_are_tested_too()
    {
        var losses = await CheckAsync($$"""
            prometheus.scrape "s" {
              targets    = []
              forward_to = [prometheus.remote_write.out.receiver]
            }
            prometheus.remote_write "out" {
              endpoint { url = "http://127.0.0.1:{{LoopbackPort.Pick()}}/api/v1/write" }
            }
            otelcol.processor.batch "b" {
              output { logs = [otelcol.exporter.otlphttp.out.input] }
            }
            otelcol.exporter.otlphttp "out" {
              client { endpoint = "http://127.0.0.1:{{LoopbackPort.Pick()}}" }
            }
            """);

        Assert.Equal(2, losses.Count);
    }

    [Theory]
    [InlineData("promtail", 3, 100, 0, 100, true)] // it backs off, although the endpoint is back
    [InlineData("loki_write", 3, 100, 0, 100, true)]
    [InlineData("promtail", 3, 100, 0, 120, false)] // it is busy, and has retried earlier
    [InlineData("promtail", 3, 100, 50, 100, false)] // it has given up
    [InlineData("promtail", 0, 100, 0, 100, false)]
    public async Task A_batch_that_waits_for_its_retry_is_a_loss(
        string prefix, int retries, int sent, int dropped, int sentLater, bool isRefused)
    {
        foreach (var bytes in new[] { sent, sentLater })
        {
            _pages.Enqueue($$"""
                # The page begins with comments.
                {{prefix}}_encoded_bytes_total{host="loki:3100"} 1.5e+02
                {{prefix}}_sent_bytes_total{host="loki:3100"} {{bytes}}
                {{prefix}}_dropped_bytes_total{host="loki:3100",reason="ingester_error",tenant=""} {{dropped}}
                {{prefix}}_dropped_bytes_total{host="loki:3100",reason="line_too_long",tenant=""} 9000
                {{prefix}}_batch_retries_total{host="loki:3100",tenant=""} {{retries}}
                """);
        }

        Assert.Equal(isRefused ? 1 : 0, (await CheckAsync(Stored)).Count);
    }

    [Theory]
    [InlineData("queue-full", "queue-full", true)]
    [InlineData("queue-full", "queue-sent", false)]
    [InlineData("queue-sent", "queue-sent", false)]
    public async Task A_stored_queue_must_become_empty(string first, string later, bool isRefused)
    {
        AlloyDatabase.Unpack(first, Queue);
        _pause = () => AlloyDatabase.Unpack(later, Queue);

        Assert.Equal(isRefused ? 1 : 0, (await CheckAsync(Stored)).Count);
    }

    private static string ComposePromtail(params string[] servers) => $$$"""
        clients: [{{{string.Join(", ", servers.Select(server => $"{{url: '{server}/loki/api/v1/push'}}"))}}}]
        scrape_configs: [{job_name: app, static_configs: [{labels: {__path__: /app.log}}]}]
        """;

    private Task<List<string>> CheckAsync(string text, string name = "config.alloy")
    {
        var reader = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat());
        var read = reader.ReadPath(Write(name, text));
        Assert.Empty(read.Errors);
        var storages = new AlloyStorages(read, new AlloyStorage(Folder.FullName));
        return new TakeoverCheck(read, storages, ReadMetricsAsync, PauseAsync).FindLossesAsync(default);
    }

    /// <summary>Serves the pages in turn, and then repeats the last.</summary>
    private Task<CollectorMetrics?> ReadMetricsAsync() => Task.FromResult(
        _pages.Count == 0 ? null : new CollectorMetrics(_pages.Count > 1 ? _pages.Dequeue() : _pages.Peek()));

    private Task PauseAsync()
    {
        _pause();
        return Task.CompletedTask;
    }
}
