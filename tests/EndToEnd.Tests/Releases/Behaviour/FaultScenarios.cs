using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>An endpoint fails one request. Observes what arrives, and how many requests the recovery takes.</summary>
internal static class FaultScenarios
{
    private const int Lines = 20;
    private const int Series = 300;
    private const int Scrapes = 10;

    private static readonly SinkMood[] Faults =
        [SinkMood.Fail, SinkMood.StoreThenFail, SinkMood.StoreHalfThenFail, SinkMood.Throttle, SinkMood.Refuse];

    /// <summary>Each fault has a tenant of its name, and hits that tenant's first push.</summary>
    public static async Task PlayLokiAsync(ComparedNode node)
    {
        await using var sink = await LokiSink.StartAsync();
        var requests = new ConcurrentDictionary<string, int>();
        sink.MoodOf = tenant => requests.AddOrUpdate(tenant, 1, (_, count) => count + 1) == 1
            ? Enum.Parse<SinkMood>(tenant) : SinkMood.Accept;
        await using var file = new FileSender(node, "app");
        await file.WriteAsync(
            [.. from fault in Faults from line in Enumerable.Range(1, Lines) select $"tenant={fault} line={line}"]);
        await node.StartAsync(ComparedNode.DescribeEndpoint(sink.PushUrl) + file.Describe("""
            stage.logfmt { mapping = { tenant = "" } }
            stage.tenant { source = "tenant" }
            """));
        await sink.WaitAsync(() => requests.Count == Faults.Length, Eventually.Patience, () => node.Process.Log);
        // The recovery is over when a later line has arrived.
        await file.WriteAsync([.. Faults.Select(fault => $"tenant={fault} line=fresh")]);
        var fresh = sink.Arrivals.Where(entry => entry.Line.EndsWith("fresh", StringComparison.Ordinal));
        await sink.WaitAsync(() => fresh.Count() >= Faults.Length, Eventually.Patience, () => node.Process.Log);
        await node.SettleAsync(() => Task.FromResult(requests.Values.Sum()), int.MaxValue);

        foreach (var tenant in requests.Keys)
        {
            var lines = sink.Arrivals.Where(entry => entry.Tenant == tenant).Select(entry => entry.Line).ToList();
            node.Observe($"{tenant}/entries", $"{lines.Count}, of which {lines.Distinct().Count()} differ");
            node.Observe($"{tenant}/requests", requests[tenant]);
        }

        await ObserveHealthAsync(node);
    }

    /// <summary>After an outage, a push with several samples of each series is stored, but answered with 504.</summary>
    public static async Task PlayPrometheusAsync(ComparedNode node)
    {
        using var prometheus = new SampleEndpoint();
        var port = LoopbackPort.Pick();
        await node.StartAsync($$"""
            prometheus.receive_http "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{LoopbackPort.Pick()}}
              }
              forward_to = [prometheus.remote_write.out.receiver]
            }
            prometheus.remote_write "out" {
              endpoint {
                url = "http://127.0.0.1:{{port}}/api/v1/write"
                queue_config { batch_send_deadline = "200ms" }
              }
            }
            """);
        var listener = await node.Process.ListenerAsync("prometheus.receive_http.in");
        using var sender = new SampleSender(new Uri(listener, "/api/v1/metrics/write"), Series, minutesAgo: 1);
        await sender.SendAsync(Scrapes);

        var timedOut = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var gateway = await StartGatewayAsync(port, prometheus, timedOut);
        await timedOut.Task.WaitAsync(Eventually.Patience);
        await sender.SendAsync(1);
        await Eventually.SeeAsync(
            "all samples", () => Task.FromResult(prometheus.Stored.Count), count => count == sender.Sent * Series);
        await node.SettleAsync(() => Task.FromResult(prometheus.Pushes.Count), int.MaxValue);

        // The exact number varies with the batching.
        node.Observe("requests", prometheus.Pushes.Count < Series ? "fewer than series" : "one or more per series");
        await ObserveHealthAsync(node);
    }

    private static async Task<WebApplication> StartGatewayAsync(
        int port, SampleEndpoint prometheus, TaskCompletionSource timedOut)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        var gateway = builder.Build();
        gateway.Run(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            var block = body.ToArray();
            var answer = await prometheus.PushAsync([block], "", context.RequestAborted);
            var isLost = SampleEndpoint.Decode(block).Count >= 2 * Series && timedOut.TrySetResult();
            context.Response.StatusCode = isLost ? StatusCodes.Status504GatewayTimeout : answer.Status;
            if (answer.Detail.Length > 0) await context.Response.WriteAsync(answer.Detail);
        });
        await gateway.StartAsync();
        return gateway;
    }

    private static async Task ObserveHealthAsync(ComparedNode node)
    {
        node.Observe("dead-letters", (await node.GetAsync("api/v1/deadletters")).AsArray().Count);
        node.ObserveSet("problems", await node.ListProblemsAsync());
    }
}
