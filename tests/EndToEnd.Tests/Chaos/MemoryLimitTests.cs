using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Weir.EndToEnd.Tests.Support;
using Weir.Support.Otlp;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>Nodes with the heap limit that the runtime derives from a container limit of 128 MiB.</summary>
public sealed class MemoryLimitTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_backlog_in_2000_files_is_delivered_completely()
    {
        const int Files = 2000, Lines = 400;
        for (var file = 0; file < Files; file++)
        {
            await File.WriteAllLinesAsync($"{Folder}/{file}.log",
                Enumerable.Range(file * Lines, Lines).Select(line => $"{line} ".PadRight(199, '.')));
        }

        Sink.Census = new LineCensus(Files * Lines);

        await using var weir = StartLimited(ConfigureFiles("", Sink));

        await AssertDeliveredAsync(weir, Files * Lines);
        Assert.Equal(Files * Lines, await weir.MetricAsync("loki_source_file_read_lines_total"));
    }

    [Fact]
    public async Task A_push_of_two_million_short_lines_is_delivered_completely()
    {
        const int Lines = 2_000_000;
        Sink.Census = new LineCensus(Lines);
        await using var weir = StartListener("api", "http {\nlisten_address = \"127.0.0.1\"\nlisten_port = 0\n}");
        using var client = new HttpClient { BaseAddress = await weir.ListenerAsync("loki.source.api.t") };
        using var body = new StringContent(string.Join('\n', Enumerable.Range(0, Lines)));

        using var answer = await client.PostAsync("/loki/api/v1/raw", body);

        // A slow machine answers before the lines are durable, and delivers them all the same.
        Assert.True(answer.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.ServiceUnavailable, $"{answer}");
        await AssertDeliveredAsync(weir, Lines);
    }

    [Fact]
    public async Task A_thousand_syslog_connections_are_served()
    {
        const int Connections = 1000;
        Sink.Census = new LineCensus(Connections);
        await using var weir = StartListener("syslog", "listener {\naddress = \"127.0.0.1:0\"\n}");
        var port = (await weir.ListenerAsync("loki.source.syslog.t")).Port;
        var clients = Enumerable.Range(0, Connections).Select(_ => new TcpClient()).ToList();
        try
        {
            foreach (var (number, client) in clients.Index())
            {
                await client.ConnectAsync(IPAddress.Loopback, port);
                await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"<14>1 - web shop - - - {number}\n"));
            }

            await AssertDeliveredAsync(weir, Connections);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task A_push_that_cannot_fit_is_rejected_for_good_and_a_smaller_one_is_delivered()
    {
        const int Lines = 20_000;
        Sink.Census = new LineCensus(Lines);
        await using var weir = StartListener("api", "http {\nlisten_address = \"127.0.0.1\"\nlisten_port = 0\n}");
        using var client = new HttpClient { BaseAddress = await weir.ListenerAsync("loki.source.api.t") };
        using var large = CreateJsonPush(3 * Lines);
        using var smaller = CreateJsonPush(Lines);

        using var refusal = await client.PostAsync("/loki/api/v1/push", large);
        using var answer = await client.PostAsync("/loki/api/v1/push", smaller);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, refusal.StatusCode);
        await weir.ShowsProblemAsync("listener.too_large_for_memory");
        await AssertDeliveredAsync(weir, Lines);
    }

    [Fact]
    public async Task An_OTLP_request_of_17_MiB_passes_a_processor_once()
    {
        const int Records = 42_000;
        Sink.Census = new LineCensus(Records);
        await using var weir = StartLimited(Configure($$"""
            otelcol.receiver.otlp "t" {
              http { endpoint = "127.0.0.1:0" }
              output { logs = [otelcol.processor.transform.t.input] }
            }

            otelcol.processor.transform "t" {
              log_statements {
                context    = "log"
                statements = [`set(attributes["loki.format"], "raw")`]
              }
              output { logs = [otelcol.exporter.loki.t.input] }
            }

            otelcol.exporter.loki "t" { forward_to = [loki.write.sink.receiver] }

            loki.write "sink" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """));
        using var client = new HttpClient { BaseAddress = await weir.ListenerAsync("otelcol.receiver.otlp.t") };
        var attributes = Enumerable.Range(0, 20).Select(key => new KeyValue { Key = $"k{key}", Value = new() });
        var records = Enumerable.Range(0, Records).Select(number => new LogRecord
        {
            Body = new AnyValue { StringValue = $"{number} ".PadRight(240, '.') }, Attributes = { attributes },
        });
        using var body = new ByteArrayContent(new LogsRequest
        {
            ResourceLogs = { new ResourceLogs { ScopeLogs = { new ScopeLogs { LogRecords = { records } } } } },
        }.ToByteArray());
        body.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");

        using var answer = await client.PostAsync("/v1/logs", body);

        Assert.True(answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable, $"{answer}");
        await AssertDeliveredAsync(weir, Records);
    }

    [Fact]
    public async Task Thousands_of_tenants_end_neither_the_node_nor_its_next_run()
    {
        const int Tenants = 4000;
        var configuration = Configure($$"""
            loki.source.file "t" {
              targets    = [{__path__ = "{{Folder}}/tenants.log", job = "t"}]
              forward_to = [loki.process.t.receiver]
            }

            loki.process "t" {
              stage.logfmt { mapping = {tenant = ""} }
              stage.tenant { source = "tenant" }
              forward_to = [loki.write.unreachable.receiver]
            }

            loki.write "unreachable" {
              endpoint { url = "http://127.0.0.1:1/loki/api/v1/push" }
            }
            """);
        for (var run = 0; run < 2; run++)
        {
            await File.AppendAllLinesAsync(
                $"{Folder}/tenants.log", Enumerable.Range(run * Tenants, Tenants).Select(id => $"tenant=t{id}"));
            await using var weir = StartLimited(configuration);

            await weir.ShowsProblemAsync("component.memory_limit");

            Assert.Equal(0, await weir.StopAsync());
            Assert.DoesNotContain("OutOfMemory", weir.Log);
        }
    }

    /// <summary>Creates a push of numbered lines, with about 1 KB for each.</summary>
    private static StringContent CreateJsonPush(int lines)
    {
        var values = Enumerable.Range(0, lines).Select(line => $"[\"1\",\"{$"{line} ".PadRight(1000, '.')}\"]");
        var json = $$"""{"streams":[{"stream":{"job":"t"},"values":[{{string.Join(',', values)}}]}]}""";
        return new StringContent(json, Encoding.UTF8, "application/json");
    }

    private WeirProcess StartLimited(string configuration) =>
        WeirProcess.Start(configuration, Data, [KeyValuePair.Create("DOTNET_GCHeapHardLimit", $"{96 << 20:x}")]);

    private WeirProcess StartListener(string kind, string block) => StartLimited(Configure($$"""
        loki.source.{{kind}} "t" {
          forward_to = [loki.write.sink.receiver]
          {{block}}
        }

        loki.write "sink" {
          external_labels = {host = "web"}
          endpoint {
            url = "{{Sink.PushUrl}}"
          }
        }
        """));

    private async Task AssertDeliveredAsync(WeirProcess weir, int lines)
    {
        await Sink.WaitAsync(
            () => Sink.Census!.Different == lines, Patience, () => $"{lines} lines; the node logged: {weir.Log}");
        Assert.Equal(0, Sink.Census!.Again);
        Assert.False(weir.Log.Contains("OutOfMemory", StringComparison.Ordinal), weir.Log);
    }
}
