using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Samples from an agent over the broker to a writer, which has the endpoint.</summary>
[Needs(Need.Prometheus, Need.RabbitMq)]
public sealed class SampleFleetTests : IAsyncLifetime
{
    private const int Series = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-sample-fleet-");
    private readonly int _port = LoopbackPort.Pick();
    private string _broker = "";
    private PrometheusServer _prometheus = null!;

    public async Task InitializeAsync()
    {
        _broker = await SharedBroker.AddVirtualHostAsync();
        _prometheus = await PrometheusServer.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _prometheus.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Every_sample_arrives_once_and_in_order_although_agent_and_writer_are_killed()
    {
        using var sender = new SampleSender(new Uri($"http://127.0.0.1:{_port}/api/v1/metrics/write"), Series);
        var agent = StartAgent();
        var writer = StartWriter();
        try
        {
            for (var kill = 0; kill < 4; kill++)
            {
                var sending = sender.SendAsync(20);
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

            await _prometheus.ArrivedAsync(sender, Series, Patience, () => $"{agent.Log}\n----\n{writer.Log}");
        }
        finally
        {
            await agent.DisposeAsync();
            await writer.DisposeAsync();
        }
    }

    private WeirProcess StartAgent() => Start("agent", $$"""
        prometheus.receive_http "in" {
          http {
            listen_address = "127.0.0.1"
            listen_port    = {{_port}}
          }
          forward_to = [prometheus.remote_write.out.receiver]
        }
        prometheus.remote_write "out" { }
        """);

    private WeirProcess StartWriter() => Start("writer", $$"""
        prometheus.remote_write "out" {
          endpoint {
            url = "{{_prometheus.Address}}api/v1/write"
          }
        }
        """);

    private WeirProcess Start(string role, string configuration)
    {
        var path = Path.Combine(_folder.FullName, $"{role}.alloy");
        File.WriteAllText(path, $$"""
            cluster {
              brokers   = ["{{_broker}}"]
              roles     = ["{{role}}"]
              shards    = 4
              node_name = "{{role}}"
            }
            {{configuration}}
            """);
        return WeirProcess.Start(path, Path.Combine(_folder.FullName, $"{role}-data"));
    }
}
