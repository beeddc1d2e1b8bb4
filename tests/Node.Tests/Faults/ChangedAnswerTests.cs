using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.OpenTelemetry;
using Weir.Node.Tests.Platform.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>On each wire over HTTP, an ingress loses its route while the node restarts.</summary>
[Trait("Kind", "Slow")]
public sealed class ChangedAnswerTests : FaultTrial
{
    private const string Logs = "loki.write";
    private const string Samples = "prometheus.remote_write";
    private const string Otlp = "otelcol.exporter.otlphttp";

    private volatile string? _otherSite;
    private int _received;

    private bool IsEmpty => Running.Delivery.Lanes.All(lane => lane.BacklogFragments == 0);

    [Theory]
    [Provokes("endpoint.answer_changed")]
    [InlineData(Logs, "OK", false)]
    [InlineData(Samples, """{"service":"shop"}""", false)]
    [InlineData(Otlp, "", false)]
    [InlineData(Otlp, "<!-- licence --><html></html>", true)]
    public async Task Data_waits_for_the_route_or_the_operator(string component, string answer, bool isAccepted)
    {
        await using var server = await LoopbackServer.StartAsync(context => AnswerAsync(context, component));
        var block = component == Otlp
            ? $"client {{\n endpoint = \"{server.Url}\"\n timeout = \"1h\"\n }}"
            : $"endpoint {{\n url = \"{server.Url}\"\n remote_timeout = \"1h\"\n }}";
        var configuration = $"{component} \"w\" {{\n {block}\n }}";
        UsesRealClients = true;
        Step = TimeSpan.FromMilliseconds(500);
        await StartAsync(configuration);
        await SendAsync(component);
        await UntilAsync("the first delivery", () => _received == 1 && IsEmpty);
        Assert.Single(server.Seen);
        await StopAsync();

        _otherSite = answer;
        await StartAsync(configuration);
        await SendAsync(component);
        await ExpectProblemsAsync("endpoint.answer_changed");
        Assert.False(IsEmpty);

        var remedy = Regex.Match($"{Output}", "lanes accept [0-9a-f]{16}").Value.Split(' ');
        if (isAccepted) Assert.Equal(0, await AskAsync(remedy));
        else _otherSite = null;
        await UntilAsync("the backlog", () => IsEmpty);
        await ExpectHealthyAsync();
        Assert.True(isAccepted || _received >= 2);
        Assert.NotEqual(0, await AskAsync(remedy));
    }

    private async Task AnswerAsync(HttpContext context, string component)
    {
        var otherSite = _otherSite;
        if (otherSite is null) Interlocked.Increment(ref _received);
        if (otherSite is null && component != Otlp) return;

        context.Response.StatusCode = 200;
        context.Response.ContentType = otherSite is null ? "application/x-protobuf" : "text/html";
        await context.Response.WriteAsync(otherSite ?? "\n\0"); // an empty partial success
    }

    private async Task SendAsync(string component)
    {
        var labels = new LabelSets().Of([new Label(SeriesLabels.Name, "up"), new Label("job", "a")]);
        if (component == Logs)
        {
            var lines = new LogBatch(256, 4);
            lines.Add(UnixNanoseconds.Of(Time.GetUtcNow()), labels, "a line"u8, 0);
            using var inlet = Running.Delivery.ReceiverOf($"{Logs}.w").Open();
            await inlet.SendAsync(lines, default);
        }
        else if (component == Samples)
        {
            var samples = new SampleBatch();
            samples.Add(labels, Time.GetUtcNow().ToUnixTimeMilliseconds(), 1);
            using var inlet = Running.Delivery.SamplesReceiverOf($"{Samples}.w").Open();
            await inlet.SendAsync(samples, default);
        }
        else
        {
            using var inlet = Running.Delivery.TelemetryReceiverOf($"{Otlp}.w.metrics").Open();
            await inlet.SendAsync(
                TelemetryText.Batch(OtlpSignal.Metrics, "{'name':'a','gauge':{'dataPoints':[{'asInt':1}]}}"), default);
        }
    }
}
