using Weir.Node.Application.Wiring;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>From the text of <c>prometheus.remote_write</c> to what a server gets.</summary>
public sealed class RemoteWriteWireTests
{
    private const string Up = "{__name__=\"up\"}";

    private readonly RecordingHost _host = new("prometheus.remote_write.t");

    [Theory]
    [InlineData("", "prometheus.WriteRequest", $"{Up} 1+wire 1000")]
    [InlineData("send_exemplars = false", "prometheus.WriteRequest", $"{Up} 1 1000")]
    [InlineData(
        "send_native_histograms = true", "prometheus.WriteRequest", $"{Up} 1+wire 1000,{Up} histogram+wire 3000")]
    [InlineData(
        "protobuf_message = `io.prometheus.write.v2.Request`\nsend_native_histograms = true",
        "io.prometheus.write.v2.Request", $"{Up} 1+wire 1000,{Up} histogram+wire 3000")]
    public async Task A_receiver_of_one_version_gets_what_the_endpoint_is_to_get(
        string arguments, string accepted, string expected)
    {
        var (host, samples) = (new RecordingHost("prometheus.receive_http.r"), new CollectingSamples());
        var receiver = new ReceiveHttpSource(host, new MemoryPositions());
        await using var receiving = await RunningComponent.StartAsync(
            receiver, ComponentText.Read<ReceiveHttpOptions>($$"""
                prometheus.receive_http "r" {
                  forward_to                              = []
                  accepted_remote_write_protobuf_messages = ["{{accepted}}"]
                }
                """) with { ForwardTo = [samples], Http = new ApiHttpOptions { Address = "127.0.0.1", Port = 0 } });
        await host.ReportedAsync(HealthState.Healthy, "listens");
        var url = new Uri(((ApiStatus)receiver.Status!).Address!, "/api/v1/metrics/write");

        await PushAsync(url, arguments, () => samples.UntilAsync(1));

        Assert.Equal(expected, string.Join(',', samples.Samples));
    }

    [Fact]
    public async Task A_push_has_the_headers_and_credentials_and_is_repeated_after_the_timeout()
    {
        var signals = new Signals();
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            signals.Raise();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });

        await PushAsync(server.Url, """
            headers        = { "X-Scope-OrgID" = "shop" }
            bearer_token   = "t0ken"
            remote_timeout = "300ms"
            """, () => signals.UntilAsync("a second push", () => server.Seen.Count > 1));

        var headers = server.Seen.First().Headers;
        Assert.Equal("shop Bearer t0ken", $"{headers["X-Scope-OrgID"]} {headers.Authorization}");
    }

    /// <summary>Sends a sample with an exemplar, and a histogram.</summary>
    private async Task PushAsync(Uri url, string arguments, Func<Task> arrived)
    {
        var (log, time) = (new ProcessLog(TextWriter.Null, _host.Time), _host.Time);
        await using var delivery = new NodeDelivery(new MemorySpool(), _host.Labels, _host.Events, time, new Random(1));
        await delivery.StartAsync(default);
        using var factory = new ComponentFactory(
            log, new OwnLogSource(log, _host.Labels, time, _host.Metrics), new AdminAccess(new HttpBlockOptions()),
            delivery, time);
        await using var running = await RunningComponent.StartAsync(
            factory.Make("prometheus.remote_write", _host), ComponentText.Read<RemoteWriteOptions>($$"""
                prometheus.remote_write "t" {
                  endpoint {
                    url = "{{url}}"
                    queue_config { batch_send_deadline = "1ms" }
                    {{arguments}}
                  }
                }
                """));
        var (batch, series) = (new SampleBatch(), _host.Labels.Of([new Label(SeriesLabels.Name, "up")]));
        batch.Add(series, 1000, 1);
        batch.Attach([0x1a, 2, 0x18, 7], isHistogram: false);
        batch.Add(series, 3000, 0);
        batch.Attach([0x22, 3, 0x78, 0xb8, 0x17], isHistogram: true);
        using var inlet = ((RemoteWriteExports)_host.LastExport!).Receiver.Open();
        await inlet.SendAsync(batch, default);
        await arrived();
    }
}
