using System.Text.Json;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>A test with a receiver of OTLP on a node, and a sink behind it.</summary>
public abstract class OtlpTrial : IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    protected string Folder { get; } = Directory.CreateTempSubdirectory("weir-otlp-").FullName;

    protected int GrpcPort { get; } = LoopbackPort.Pick();

    protected int HttpPort { get; } = LoopbackPort.Pick();

    protected OtlpSink Sink { get; private set; } = null!;

    /// <summary>Every signal goes to the sink over both protocols.</summary>
    protected const string Outputs =
        "[otelcol.exporter.otlp.sink.input, otelcol.exporter.otlphttp.sink.input]";

    /// <summary>The exporters that <see cref="Outputs"/> names.</summary>
    protected string Exporters => $$"""
        otelcol.exporter.otlp "sink" {
          timeout = "2s"
          client {
            endpoint = "{{Sink.GrpcEndpoint}}"
            tls {
              insecure = true
            }
          }
          retry_on_failure {
            max_interval = "500ms"
          }
        }
        otelcol.exporter.otlphttp "sink" {
          client {
            endpoint = "{{Sink.HttpEndpoint}}"
            timeout  = "2s"
          }
          retry_on_failure {
            max_interval = "500ms"
          }
        }
        """;

    public virtual async Task InitializeAsync() => Sink = await OtlpSink.StartAsync();

    public virtual async Task DisposeAsync()
    {
        await Sink.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <param name="logs">Who gets them, as Alloy writes a list; as the next two.</param>
    protected string Receiver(string logs = Outputs, string metrics = Outputs, string traces = Outputs) => $$"""
        otelcol.receiver.otlp "in" {
          grpc {
            endpoint = "127.0.0.1:{{GrpcPort}}"
          }
          http {
            endpoint = "127.0.0.1:{{HttpPort}}"
          }
          output {
            logs    = {{logs}}
            metrics = {{metrics}}
            traces  = {{traces}}
          }
        }

        """;

    /// <summary>A node with the storage of the one before that had the same name.</summary>
    protected WeirProcess Start(string configuration, string name = "node", params string[] more)
    {
        var path = Path.Combine(Folder, $"{name}.alloy");
        File.WriteAllText(path, configuration);
        return WeirProcess.Start(path, Path.Combine(Folder, $"{name}-data"), more);
    }

    /// <summary>A node that is its own Loki, <c>loki.write.store</c>, and sends metrics on to a Prometheus:
    /// <c>otelcol.exporter.prometheus.real</c> and <c>prometheus.remote_write.real</c>.</summary>
    protected WeirProcess StartWithStore(PrometheusServer prometheus, string configuration)
    {
        var port = LoopbackPort.Pick();
        var path = Path.Combine(Folder, "node.alloy");
        File.WriteAllText(path, $$"""
            {{configuration}}
            loki.write "store" {
              endpoint {
                url = "http://127.0.0.1:{{port}}/loki/api/v1/push"
              }
            }
            otelcol.exporter.prometheus "real" {
              forward_to = [prometheus.remote_write.real.receiver]
            }
            prometheus.remote_write "real" {
              endpoint {
                url = "{{prometheus.Address}}api/v1/write"
              }
            }
            """);
        return WeirProcess.Run(
            "run", path, "--storage.path", Path.Combine(Folder, "data"), "--server.http.listen-addr",
            $"127.0.0.1:{port}", "--store.enabled=true");
    }

    /// <summary>Waits until the store of a node has an answer.</summary>
    protected static async Task<IReadOnlyList<string>> LinesAsync(WeirProcess weir, string query)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            using var answer = JsonDocument.Parse(await client.GetStringAsync(
                $"/loki/api/v1/query_range?limit=1000&query={Uri.EscapeDataString(query)}", late.Token));
            string[] lines =
            [
                .. from stream in answer.RootElement.GetProperty("data").GetProperty("result").EnumerateArray()
                   from value in stream.GetProperty("values").EnumerateArray()
                   select value[1].GetString(),
            ];
            if (lines.Length > 0) return lines;
            await Task.Delay(100, late.Token); // the store gets them as any Loki does
        }
    }
}
