using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Whether dashboards show something: their queries, asked of a real Prometheus with the metrics of real
/// nodes.</summary>
[Needs(Need.Prometheus)]
public sealed class DashboardQueryTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly string Deploy = Path.Combine(Repository.Root, "deploy");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-dashboards-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    [Needs(Need.RabbitMq)]
    public async Task Every_query_of_our_dashboards_and_of_Alloy_s_has_an_answer()
    {
        var starting = SharedBroker.AddVirtualHostAsync();
        await using var prometheus = await PrometheusServer.StartAsync();
        await using var loki = await LokiSink.StartAsync();
        var broker = await starting;
        var path = Path.Combine(_folder.FullName, "node.alloy");
        await File.WriteAllTextAsync(path, Configuration(broker, loki, prometheus));
        await using var weir = WeirProcess.Start(path, Path.Combine(_folder.FullName, "data"));
        await weir.AddressAsync();
        var (port, actorPort) = (LoopbackPort.Pick(), LoopbackPort.Pick());
        var expired = await PrepareAsync(port, "1ms");
        await using var writer = await StartMemberAsync(
            "writers", $"endpoint {{ url = \"{prometheus.Address}api/v1/write\" }}",
            $"--cluster.listen-addr=127.0.0.1:{port}", $"--cluster.actor-port={actorPort}");
        await PrepareAsync(port, "1h");
        await using var host = await StartMemberAsync("hosts", "");
        await host.SaidAsync("connected to a writer");

        var dashboards = Dashboards.List().Where(name => name != HostDashboardTests.Dashboard);
        List<string> silent = [.. dashboards.SelectMany(Dashboards.ReadQueries), .. AlloyMixin.Queries];
        using var late = new CancellationTokenSource(Patience);
        for (var line = 0; silent.Count > 0; line++)
        {
            Assert.False(late.IsCancellationRequested, $"no answer to\n{string.Join('\n', silent)}\n{weir.Log}");
            await File.AppendAllTextAsync(Path.Combine(_folder.FullName, "a.log"), $"line {line}\nunwanted {line}\n");
            await Task.Delay(TimeSpan.FromSeconds(1));
            // A second has passed, so the writer has a refusal to show.
            if (line == 0) await RunAsync("cluster", "join", expired, "--no-start", $"--storage.path={PathOf("late")}");
            var answers = await Task.WhenAll(silent.Select(prometheus.HasAnswerAsync));
            silent = [.. silent.Where((_, i) => !answers[i])];
        }
    }

    [Fact]
    public async Task A_node_with_a_file_of_Promtail_has_its_metrics_too()
    {
        await using var loki = await LokiSink.StartAsync();
        var path = Path.Combine(_folder.FullName, "promtail.yaml");
        await File.WriteAllTextAsync(path, $$"""
            clients:
              - url: {{loki.PushUrl}}
            scrape_configs:
              - job_name: logs
                static_configs:
                  - labels:
                      job: logs
                      __path__: {{_folder.FullName}}/*.log
            """);
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "a.log"), "one\ntwo\n");
        await using var weir = WeirProcess.Start(path, Path.Combine(_folder.FullName, "data"));
        await loki.WaitAsync(arrivals => arrivals.Count() == 2, Patience, "two lines");
        await weir.SaidAsync("delivered the first lines");

        Assert.Equal(2, await weir.MetricAsync("promtail_sent_entries_total"));
        Assert.Equal(2, await weir.MetricAsync("promtail_read_lines_total"));
        Assert.Equal(8, await weir.MetricAsync("promtail_read_bytes_total"));
        Assert.Equal(1, await weir.MetricAsync("promtail_build_info"));
        Assert.Equal(1, await weir.MetricAsync("promtail_config_reload_success_total"));
        Assert.Equal(1, await weir.MetricAsync("promtail_request_duration_seconds_count"));
    }

    [Theory]
    [InlineData("check", "config", "prometheus.yml")]
    [InlineData("check", "rules", "weir-alerts.yaml")]
    [InlineData("test", "rules", "weir-alerts-tests.yaml")]
    public async Task Promtool_takes_the_alerts_and_each_says_what_it_should(params string[] arguments)
    {
        using var promtool = Process.Start(new ProcessStartInfo("promtool", arguments)
        {
            WorkingDirectory = Path.Combine(Deploy, "prometheus"),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = promtool.StandardError.ReadToEndAsync();
        var said = await promtool.StandardOutput.ReadToEndAsync() + await errors;
        await promtool.WaitForExitAsync();

        Assert.True(promtool.ExitCode == 0, said);
    }

    private static async Task RunAsync(params string[] arguments)
    {
        await using var command = WeirProcess.Run(arguments);
        await command.ExitedAsync();
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <returns>The token for hosts.</returns>
    private async Task<string> PrepareAsync(int port, string life)
    {
        await RunAsync("cluster", "prepare", PathOf("tokens"), $"--address=127.0.0.1:{port}", $"--expires={life}");
        return await File.ReadAllTextAsync(PathOf("tokens/hosts/token"));
    }

    /// <summary>A node of a fleet that scrapes itself. It is the build beside the tests, which can be a
    /// writer.</summary>
    /// <param name="kind">The folder of its token.</param>
    private async Task<WeirProcess> StartMemberAsync(string kind, string endpoint, params string[] flags)
    {
        await File.WriteAllTextAsync(PathOf($"{kind}.alloy"), $$"""
            prometheus.exporter.self "weir" { }

            discovery.relabel "weir" {
              targets = prometheus.exporter.self.weir.targets

              rule {
                target_label = "instance"
                replacement  = "{{kind}}"
              }
            }

            prometheus.scrape "weir" {
              targets         = discovery.relabel.weir.output
              scrape_interval = "1s"
              scrape_timeout  = "1s"
              forward_to      = [prometheus.remote_write.default.receiver]
            }

            prometheus.remote_write "default" {
              {{endpoint}}
            }
            """);
        return WeirProcess.RunAs(
            FleetNode.OrdinaryBuild, _folder.FullName,
            [
                "run", $"{kind}.alloy", $"--storage.path={kind}", "--server.http.listen-addr=127.0.0.1:0",
                $"--cluster.token-file=tokens/{kind}/token", .. flags,
            ]);
    }

    /// <summary>A node with a broker and every source that dashboards ask about, which scrapes itself.</summary>
    private string Configuration(string broker, LokiSink loki, PrometheusServer prometheus) => $$"""
        cluster {
          broker = "{{broker}}"
          shards = 1
        }

        loki.source.file "logs" {
          targets    = [{__path__ = "{{_folder.FullName}}/a.log", job = "logs"}]
          forward_to = [loki.process.logs.receiver]
        }

        loki.source.journal "system" {
          path       = "{{_folder.CreateSubdirectory("journal").FullName}}"
          forward_to = [loki.process.logs.receiver]
        }

        loki.source.docker "containers" {
          host       = "unix://{{_folder.FullName}}/docker.sock"
          targets    = []
          forward_to = [loki.process.logs.receiver]
        }

        loki.source.syslog "devices" {
          listener {
            address = "127.0.0.1:0"
          }
          forward_to = [loki.process.logs.receiver]
        }

        loki.process "logs" {
          stage.drop {
            expression = "unwanted"
          }
          forward_to = [loki.write.default.receiver]
        }

        loki.write "default" {
          endpoint {
            url = "{{loki.PushUrl}}"
          }
        }

        prometheus.exporter.self "weir" { }

        prometheus.scrape "weir" {
          targets         = prometheus.exporter.self.weir.targets
          scrape_interval = "1s"
          scrape_timeout  = "1s"
          forward_to      = [prometheus.remote_write.default.receiver]
        }

        prometheus.remote_write "default" {
          endpoint {
            url = "{{prometheus.Address}}api/v1/write"
          }
        }
        """;
}
