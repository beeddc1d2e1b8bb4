using Weir.EndToEnd.Tests.Otlp;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary><c>otelcol.exporter.loadbalancing</c> and <c>from_context</c> in a fleet.</summary>
[Needs(Need.Namespaces)]
public sealed class TelemetryFleetTests(ITestOutputHelper output)
{
    private readonly int _port = LoopbackPort.Pick();

    [Fact]
    public Task A_host_pushes_to_its_backends_itself_and_writers_pass_on_its_tenant() =>
        TrialFleet.TryAsync(output, TryAsync);

    /// <summary>The same on all nodes, but for the backend.</summary>
    private static string Exporters(OtlpSink collector, string backend) => $$"""
        otelcol.auth.headers "tenant" {
          header {
            key          = "X-Scope-OrgID"
            from_context = "Team"
          }
        }
        otelcol.exporter.otlp "sink" {
          client {
            endpoint = "{{collector.GrpcEndpoint}}"
            auth     = otelcol.auth.headers.tenant.handler
            tls { insecure = true }
          }
        }
        otelcol.exporter.loadbalancing "tier" {
          resolver {
            static { hostnames = ["{{backend}}"] }
          }
          protocol {
            otlp {
              client {
                tls { insecure = true }
              }
            }
          }
        }

        """;

    private static int PortOf(OtlpSink sink) => new Uri($"http://{sink.GrpcEndpoint}").Port;

    private async Task TryAsync(TrialFleet fleet)
    {
        const string Outputs = "[otelcol.exporter.otlp.sink.input, otelcol.exporter.loadbalancing.tier.input]";
        await using var collector = await OtlpSink.StartAsync();
        await using var backend = await OtlpSink.StartAsync();
        await fleet.GrowAsync(writers: 2, hosts: 1);
        // Only writers reach the collector, and only the host its backend.
        foreach (var writer in fleet.Writers)
        {
            writer.Machine.LetOut(PortOf(collector));
            writer.Configuration += Exporters(collector, $"127.0.0.1:{LoopbackPort.Pick()}");
        }

        var host = fleet.Hosts[0];
        host.Machine.LetIn(_port);
        host.Machine.LetOut(PortOf(backend));
        host.Configuration += Exporters(collector, backend.GrpcEndpoint) + $$"""
            otelcol.receiver.otlp "in" {
              grpc {
                endpoint         = "127.0.0.1:{{_port}}"
                include_metadata = true
              }
              output {
                logs    = {{Outputs}}
                metrics = {{Outputs}}
                traces  = {{Outputs}}
              }
            }
            """;
        await fleet.StartAsync(writers: 2, hosts: 1);
        using var sender = new NumberedTelemetry(_port, isGrpc: true);
        sender.Headers.Add("Team", "shop");

        await sender.SendAsync(2);

        foreach (var sink in (OtlpSink[])[collector, backend])
        {
            await Eventually.SeeAsync("all records",
                () => Task.FromResult(sender.Sent.Except(sink.Arrivals.Select(one => one.Id)).Count()),
                missing => missing == 0);
        }

        Assert.All(collector.Arrivals, one => Assert.Equal("shop", one.Tenant));
        await fleet.Writers[0].ShowsAsync("members", "name", fleet.Writers[1].Name, "condition", "alive");
        Assert.All(fleet.Writers, writer => Assert.DoesNotContain("the same endpoints", writer.Log));
    }
}
