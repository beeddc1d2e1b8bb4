using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>A <c>faro.receiver</c> from its text, behind a real socket, on a clock that the test moves.</summary>
public abstract class FaroTrial : IAsyncLifetime
{
    protected const string Id = "faro.receiver.web";
    protected const string OneLog = """{"logs":[{"message":"hello"}]}""";

    protected FaroTrial()
    {
        Graph = new ConfiguredGraph(Time);
        Graph.Makers["otelcol.exporter.debug"] = host => new Consumer(host, () => TracesTo ?? Traces);
    }

    private protected ManualTime Time { get; } = new();

    private protected ConfiguredGraph Graph { get; }

    private protected CollectingTelemetry Traces { get; } = new();

    /// <summary>Gets the traces instead.</summary>
    private protected ITelemetryReceiver? TracesTo { get; set; }

    private protected HttpClient Client { get; } = new() { Timeout = Signals.Patience };

    private protected Uri Address => ((ApiStatus)Graph[Id].Status!).Address!;

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        Client.Dispose();
        await Graph.DisposeAsync();
    }

    protected static string TextOf(string body, string server = "") => $$"""
        faro.receiver "web" {
          {{body}}
          server {
            {{(server.Contains("listen_port") ? "" : "listen_port = 0")}}
            {{server}}
          }
          output {
            logs   = [OUT]
            traces = [otelcol.exporter.debug.out.input]
          }
        }
        otelcol.exporter.debug "out" { }
        """;

    protected async Task ListenAsync(string body = "", string server = "")
    {
        await Graph.LoadAsync(TextOf(body, server));
        await Graph.HealthAsync(Id, "listens");
    }

    protected async Task<HttpStatusCode> PostAsync(string json, params string[] headers)
    {
        using var answer = await SendAsync(HttpMethod.Post, Encoding.UTF8.GetBytes(json), headers);
        return answer.StatusCode;
    }

    /// <param name="headers">As <c>Name: value</c>.</param>
    protected async Task<HttpResponseMessage> SendAsync(HttpMethod method, byte[] body, params string[] headers)
    {
        using var request = new HttpRequestMessage(method, new Uri(Address, "/collect"));
        request.Content = new ByteArrayContent(body);
        foreach (var header in headers.Where(one => one.Length > 0).Select(one => one.Split(": ")))
        {
            HttpHeaders to = header[0].StartsWith("Content-", StringComparison.Ordinal)
                ? request.Content.Headers : request.Headers;
            to.Add(header[0], header[1]);
        }

        request.Content.Headers.ContentType ??= new MediaTypeHeaderValue("application/json");
        return await Client.SendAsync(request);
    }

    /// <summary>Moves the clock until a request has its answer.</summary>
    protected async Task<T> AdvanceUntilAsync<T>(Task<T> answer)
    {
        await Graph.UntilAsync("an answer", () =>
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            return answer.IsCompleted;
        });
        return await answer;
    }

    /// <param name="labels">All but the component's.</param>
    protected void AssertMetric(string name, string labels, long value) => Assert.Contains(
        $"{name}{{component_id=\"{Id}\"{(labels.Length > 0 ? "," : "")}{labels.Replace('\'', '"')}}} {value}\n",
        Graph.Metrics.Render());

    private sealed class Consumer(IComponentHost host, Func<ITelemetryReceiver> input)
        : Component<DebugExporterOptions>(host)
    {
        protected override ValueTask ApplyAsync(DebugExporterOptions options, CancellationToken cancel)
        {
            Host.Export(new TelemetryExports { Input = input() });
            return ValueTask.CompletedTask;
        }
    }
}
