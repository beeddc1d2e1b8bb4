using Google.Protobuf;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Deliver.Otlp;

[Trait("Kind", "Slow")]
public sealed class TracePaceTests
{
    [Fact]
    public async Task The_backlog_of_an_outage_has_the_configured_pace()
    {
        var requests = 0;
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            if (Interlocked.Increment(ref requests) == 1) context.Response.StatusCode = 503;
            return Task.CompletedTask;
        });
        var host = new RecordingHost("otelcol.exporter.otlphttp.t");
        var spans = Enumerable.Range(0, 1100).Select(i => new Span { TraceId = ByteString.CopyFromUtf8($"{i:D16}") });
        var request = new TracesRequest
        {
            ResourceSpans = { new ResourceSpans { ScopeSpans = { new ScopeSpans { Spans = { spans } } } } },
        };

        await ExporterArgumentTests.RunAsync($"client {{ endpoint = 'http://127.0.0.1:{server.Port}' }}; "
            + "retry_on_failure { initial_interval = '1ms'; backlog_traces_per_second = 70 }", async exporter =>
        {
            using var inlet = exporter.Open();
            await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Traces, request), default);
            using var late = new CancellationTokenSource(Signals.Patience);
            while (host.Events.DeliveryNotes.ListPaces(default).Count == 0) await Task.Delay(10, late.Token);
        }, host);

        Assert.Equal("70", Assert.Single(host.Events.DeliveryNotes.ListPaces(default))["rate"]);
    }
}
