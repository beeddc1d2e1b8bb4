using Google.Protobuf;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary><c>otelcol.exporter.loadbalancing</c> and <c>from_context</c> on nodes that are killed.</summary>
public sealed class BalancingChaosTests : OtlpTrial
{
    private const int Traces = 40;
    private const string Balancer = "[otelcol.exporter.loadbalancing.tier.input]";

    [Fact]
    public async Task Every_record_arrives_although_a_backend_goes_with_each_kill()
    {
        await using var second = await OtlpSink.StartAsync();
        await using var broken = await OtlpSink.StartAsync();
        await using var silent = await OtlpSink.StartAsync();
        (broken.Mood, silent.Mood) = (() => SinkMood.Fail, () => SinkMood.Hang);
        using var sender = new NumberedTelemetry(GrpcPort, isGrpc: true);
        // In the second run, the backlog of the broken one is on its way to the silent one.
        OtlpSink[][] runs = [[Sink, broken, silent], [Sink, second, silent], [second, broken], [Sink, second]];
        var weir = Start(Receiver(Balancer, Balancer, Balancer) + Exporter(runs[0]));
        try
        {
            foreach (var backends in runs[1..])
            {
                await sender.SendAsync(5);
                var sending = sender.SendAsync(5);
                await weir.KillAsync();
                await weir.DisposeAsync();
                weir = Start(Receiver(Balancer, Balancer, Balancer) + Exporter(backends));
                await sending;
            }

            var (read, delivered) = await weir.BalanceAsync();

            Assert.Equal(((long)sender.Sent.Count, (long)sender.Sent.Count), (read, delivered));
            Assert.Empty(sender.Sent.Except(Sink.Arrivals.Concat(second.Arrivals).Select(one => one.Id)));
        }
        finally
        {
            await weir.DisposeAsync();
        }
    }

    /// <param name="isAgent">The node is in a fleet, whose broker is away.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Traces_stay_together_and_keep_their_tenant_over_a_kill(bool isAgent)
    {
        await using var second = await OtlpSink.StartAsync();
        await using var broken = await OtlpSink.StartAsync();
        broken.Mood = () => SinkMood.Fail;
        var start = $$"""
            otelcol.receiver.otlp "in" {
              http {
                endpoint         = "127.0.0.1:{{HttpPort}}"
                include_metadata = true
              }
              output { traces = {{Balancer}} }
            }

            """ + (!isAgent ? "" : $$"""
            cluster {
              brokers = ["amqp://127.0.0.1:{{LoopbackPort.Pick()}}"]
              roles   = ["agent"]
            }

            """);
        await using (var first = Start(start + Exporter(broken)))
        {
            await SendAsync(first, "before");
            await first.KillAsync();
        }

        await using var weir = Start(start + Exporter(Sink, second));
        await SendAsync(weir, "after");

        Assert.Equal((2L * Traces, 2L * Traces), await weir.BalanceAsync());
        OtlpSink[] sinks = [Sink, second];
        Assert.All(Enumerable.Range(1, Traces), trace => Assert.Equal(
            ["", "after before"],
            sinks.Select(sink => string.Join(' ', sink.SpansOf($"{trace:x32}").Order())).Order()));
        Assert.All(sinks, sink => Assert.Equal(
            ["after after", "before before"],
            sink.Arrivals.Select(one => $"{one.Id} {one.Tenant}").Distinct().Order()));
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        Assert.DoesNotMatch("\"isDefined\": ?false", await client.GetStringAsync("/api/v1/destinations"));
    }

    private static string Exporter(params OtlpSink[] backends) => $$"""
        otelcol.auth.headers "tenant" {
          header {
            key          = "X-Scope-OrgID"
            from_context = "X-Scope-OrgID"
          }
        }
        otelcol.exporter.loadbalancing "tier" {
          resolver {
            static { hostnames = [{{string.Join(", ", backends.Select(one => $"\"{one.GrpcEndpoint}\""))}}] }
          }
          protocol {
            otlp {
              client {
                auth = otelcol.auth.headers.tenant.handler
                tls { insecure = true }
              }
            }
          }
        }
        """;

    /// <summary>Sends a span of each trace, which is named as its tenant.</summary>
    private async Task SendAsync(WeirProcess weir, string tenant)
    {
        var scope = new ScopeSpans();
        scope.Spans.Add(Enumerable.Range(1, Traces).Select(trace =>
            new Span { Name = tenant, TraceId = ByteString.CopyFrom(Convert.FromHexString($"{trace:x32}")) }));
        var body = new TracesRequest { ResourceSpans = { new ResourceSpans { ScopeSpans = { scope } } } };
        using var client = new HttpClient { DefaultRequestHeaders = { { "X-Scope-OrgID", tenant } } };
        await weir.AddressAsync();
        await Eventually.SeeAsync("a node that takes spans", TrySendAsync, isTaken => isTaken);

        async Task<bool> TrySendAsync()
        {
            try
            {
                using var request = OtlpRequests.Http(HttpPort, "/v1/traces", body.ToByteArray());
                using var answer = await client.SendAsync(request);
                return answer.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false; // the receiver does not listen yet
            }
        }
    }
}
