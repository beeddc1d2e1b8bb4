using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>Telemetry from an agent over the broker to a writer, which has the endpoints.</summary>
[Needs(Need.RabbitMq)]
public sealed class OtlpFleetTests : OtlpTrial
{
    [Fact]
    public async Task Every_record_arrives_although_agent_and_writer_are_killed()
    {
        var broker = await SharedBroker.AddVirtualHostAsync();
        using var sender = new NumberedTelemetry(GrpcPort, isGrpc: true);
        var agent = StartAgent();
        var writer = StartWriter();
        try
        {
            for (var kill = 0; kill < 4; kill++)
            {
                var sending = sender.SendAsync(15);
                if (kill % 2 == 0)
                {
                    await agent.DisposeAsync();
                    agent = StartAgent();
                }
                else
                {
                    await writer.DisposeAsync();
                    writer = StartWriter();
                }

                await sending;
            }

            await Sink.ArrivedAsync(sender.Sent, Patience, () => $"{agent.Log}\n----\n{writer.Log}");
        }
        finally
        {
            await agent.DisposeAsync();
            await writer.DisposeAsync();
        }

        // An agent only names its destinations.
        WeirProcess StartAgent() => Start(Member("agent") + Receiver() + """
            otelcol.exporter.otlp "sink" { }
            otelcol.exporter.otlphttp "sink" { }
            """, "agent");

        WeirProcess StartWriter() => Start(Member("writer") + Exporters, "writer");

        string Member(string role) => $$"""
            cluster {
              brokers   = ["{{broker}}"]
              roles     = ["{{role}}"]
              shards    = 4
              node_name = "{{role}}"
            }

            """;
    }
}
