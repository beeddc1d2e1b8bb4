using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Application.Wiring;

/// <summary>Components that people put behind each other, joined by the text of their <c>forward_to</c>.</summary>
public sealed class ChainTests
{
    [Fact]
    public async Task A_line_of_a_file_is_enriched_and_loses_its_secret()
    {
        await using var graph = new ConfiguredGraph();
        graph.Write("app.log", "paid with tok_abcdef\n");
        graph.Write("rules.toml", "[[rules]]\nid = \"token\"\nregex = 'tok_[a-z]+'\n");

        await graph.LoadAsync("""
            loki.source.file "app" {
              targets    = [{__path__ = "FOLDER/app.log", host = "h1"}]
              forward_to = [loki.enrich.racks.receiver]
            }
            loki.enrich "racks" {
              targets            = [{host = "h1", rack = "r7"}]
              target_match_label = "host"
              forward_to         = [loki.secretfilter.tokens.receiver]
            }
            loki.secretfilter "tokens" {
              gitleaks_config = "FOLDER/rules.toml"
              redact_with     = "hidden"
              forward_to      = [loki.echo.out.receiver]
            }
            """);

        var entry = Assert.Single(await graph.EntriesAsync());
        Assert.StartsWith("paid with hidden {", entry, StringComparison.Ordinal);
        Assert.Contains("rack=r7", entry, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scraped_samples_become_telemetry_and_samples_again()
    {
        await using var graph = new ConfiguredGraph();
        var samples = new CollectingSamples();
        graph.Makers["prometheus.echo"] = host => new Output(host, samples);

        await graph.LoadAsync("""
            prometheus.exporter.self "own" { }
            prometheus.scrape "own" {
              targets         = prometheus.exporter.self.own.targets
              scrape_interval = "1s"
              scrape_timeout  = "1s"
              forward_to      = [otelcol.receiver.prometheus.bridge.receiver]
            }
            otelcol.receiver.prometheus "bridge" {
              output { metrics = [otelcol.exporter.prometheus.back.input] }
            }
            otelcol.exporter.prometheus "back" {
              forward_to = [prometheus.echo.kept.receiver]
            }
            prometheus.echo "kept" { }
            """);

        await samples.UntilAsync("the sample up", all => all.Any(sample => sample.Contains("__name__=\"up\"")));
    }

    private sealed class Output(IComponentHost host, CollectingSamples samples) : Component<PrometheusEchoOptions>(host)
    {
        protected override ValueTask ApplyAsync(PrometheusEchoOptions options, CancellationToken cancel)
        {
            Host.Export(new PrometheusEchoExports { Receiver = samples });
            return ValueTask.CompletedTask;
        }
    }
}
