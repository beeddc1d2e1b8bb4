using System.Net;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Faults;

public sealed class TraceBacklogTests : ReceiverTrial
{
    private const string Code = "delivery.traces_unverified";

    private volatile int _status = 503;
    private volatile bool _hasFailed;

    [Theory]
    [InlineData("", false)]
    [InlineData("backlog_traces_per_second = 500", true)]
    [Provokes("delivery.traces_unverified")]
    public async Task A_large_backlog_is_unverified_for_an_hour_also_after_a_restart(string setting, bool isFullPace)
    {
        var configuration = $$"""
            otelcol.receiver.otlp "in" {
              http { endpoint = "127.0.0.1:{{Port}}" }
              output { traces = [otelcol.exporter.otlphttp.tempo.input] }
            }
            otelcol.exporter.otlphttp "tempo" {
              client { endpoint = "http://127.0.0.1:1" }
              retry_on_failure { {{setting}} }
            }
            """;
        await ListenAsync(configuration);
        await SendTracesAsync(first: 1, count: 2500);
        await UntilAsync("the outage", () => _hasFailed);
        Time.Skip(TimeSpan.FromMinutes(20));
        await SendTracesAsync(first: 2501, count: 1); // the pace spans the first trace to the last
        _status = 200;

        await UntilAsync("the note", () => PrintsAsync(Code, "status"));
        Assert.DoesNotContain("delivered", Output.ToString().Split('\n')[0], StringComparison.Ordinal);
        Assert.Equal(isFullPace, Assert.Single(Events.DeliveryNotes.ListPaces(default))["rate"] == "500");
        await StopAsync();
        await ListenAsync(configuration);

        await UntilAsync("the stored note", () => PrintsAsync(Code, "status"));
        Assert.True(await PrintsAsync("unverified: 2500", "ledger"), $"{Output}");
        await ExpectHealthyAsync();
        Time.Skip(TimeSpan.FromHours(1));
        await UntilAsync("the end of the note", async () => !await PrintsAsync(Code, "status"));
    }

    protected override IPushClient OpenEndpoint(string destination) =>
        new OtlpEndpoint(OtlpSignal.Traces) { Gateway = (_, _) => ScriptedPushClient.Status(TakeStatus()) };

    private int TakeStatus()
    {
        var status = _status;
        if (status != 200) _hasFailed = true;
        return status;
    }

    private Task SendTracesAsync(int first, int count)
    {
        var spans = Enumerable.Range(first, count).Select(i => $$"""{"traceId":"{{i:x32}}","spanId":"{{i:x16}}"}""");
        var json = $$"""{"resourceSpans":[{"scopeSpans":[{"spans":[{{string.Join(',', spans)}}]}]}]}""";
        var content = new StringContent(json, Encoding.UTF8, "application/json");
        return SendAsync("/v1/traces", content, "", HttpVersion.Version11);
    }

    private async Task<bool> PrintsAsync(string text, string command)
    {
        await AskAsync(command);
        return Output.ToString().Contains(text, StringComparison.Ordinal);
    }
}
