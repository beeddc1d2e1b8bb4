using Google.Protobuf;
using Weir.Node.Deliver.Otlp;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Faults;

/// <summary>An OTLP endpoint answers with a partial success that has a text and a count of 0.</summary>
public sealed class OtlpWarningTests : FaultTrial
{
    private readonly WarningEndpoint _endpoint = new();

    [Theory]
    [Provokes("telemetry.endpoint_warning")]
    [InlineData("per-user series limit of 10 exceeded (err-mimir-max-series-per-user)", "rejected.series_limit", 1)]
    [InlineData("a unit is too long (err-mimir-unit-too-long)", "telemetry.endpoint_warning", 0)]
    [InlineData("this path is deprecated", "telemetry.endpoint_warning", 0)]
    public async Task It_is_a_rejection_only_with_an_error_id_and_is_never_resent(string text, string code, int letters)
    {
        _endpoint.Text = text;
        await StartAsync("""otelcol.exporter.otlphttp "o" { client { endpoint = "http://127.0.0.1:1" } }""");
        using var inlet = Running.Delivery.TelemetryReceiverOf("otelcol.exporter.otlphttp.o.metrics").Open();

        await inlet.SendAsync(
            TelemetryText.Batch(OtlpSignal.Metrics, "{'name':'a','gauge':{'dataPoints':[{'asInt':1}]}}"), default);

        await UntilAsync(code, async () => await AskAsync("status") >= 0 && $"{Output}".Contains($"[{code}]"));
        Assert.Equal(letters, await CheckAsync());
        await UntilAsync("the dead letters", () => Running.Delivery.SpoolUsage.DeadLetters == letters);
        Assert.Equal(1, _endpoint.Requests);
    }

    protected override IPushClient OpenEndpoint(string destination) => _endpoint;

    private sealed class WarningEndpoint : IPushClient
    {
        public string Text { get; set; } = "";

        public int Requests { get; private set; }

        public ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel, Func<bool>? mayLeave)
        {
            Requests++;
            var answer = new ExportAnswer { PartialSuccess = new PartialSuccess { ErrorMessage = Text } };
            return new(OtlpAnswer.FindRejected(answer.ToByteArray()) ?? ScriptedPushClient.Accepted);
        }

        public void Dispose()
        {
        }
    }
}
