using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>An application in a container, with OpenTelemetry's SDK for traces and metrics and a log on
/// stdout.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker, Need.Npm, Need.Prometheus)]
public sealed partial class ShopTests(EngineFixture engine) : OtlpTrial
{
    [Fact]
    public async Task Line_metric_and_trace_of_a_container_lead_to_each_other()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        var page = LoopbackPort.Pick();
        await using var weir = StartWithStore(prometheus, Configuration(page));
        await weir.AddressAsync();

        await engine.StartProgramAsync(
            "shop", "node", await JavaScriptSdk.LocateAsync("shop.js"), $"{HttpPort}", $"{page}");

        var line = Assert.Single(await LinesAsync(weir, """{container="shop"}"""));
        var trace = Link().Match(line).Groups[1].Value;
        await Sink.ArrivedAsync(["sell"], Patience, () => weir.Log);
        Assert.Equal(["sell"], Sink.SpansOf(trace));
        Assert.Equal([line], await LinesAsync(weir, $$"""{container="shop"} |= "{{trace}}" """));
        await prometheus.UntilAsync("sold_total{job=\"shop\"}", 1, Patience, () => weir.Log);
        await prometheus.UntilAsync("paid_total", 1, Patience, () => weir.Log);
        Assert.Equal([$$"""{"trace_id":"{{trace}}"}"""], (await prometheus.ExemplarsAsync("paid_total")).Distinct());
        await prometheus.UntilAsync("count(node_memory_MemTotal_bytes)", 1, Patience, () => weir.Log);
    }

    public override async Task DisposeAsync()
    {
        await engine.RemoveAsync("shop");
        await base.DisposeAsync();
    }

    /// <summary>What makes a line's trace a link in Grafana, as deploy/grafana sets it up.</summary>
    private static Regex Link() => new(DerivedField().Match(
        File.ReadAllText(Path.Combine(Repository.Root, "deploy", "grafana", "datasources.yaml"))).Groups[1].Value);

    private string Configuration(int page) => $$"""
        {{Receiver(metrics: "[otelcol.exporter.prometheus.real.input]")}}
        {{Exporters}}
        discovery.docker "all" {
          host = "{{engine.Host}}"
        }
        discovery.relabel "all" {
          targets = discovery.docker.all.targets
          rule {
            source_labels = ["__meta_docker_container_name"]
            regex         = "/(.*)"
            target_label  = "container"
          }
        }
        loki.source.docker "all" {
          host       = "{{engine.Host}}"
          targets    = discovery.relabel.all.output
          forward_to = [loki.write.store.receiver]
        }
        prometheus.exporter.unix "host" { }
        prometheus.scrape "all" {
          targets         = array.concat(prometheus.exporter.unix.host.targets, [{__address__ = "127.0.0.1:{{page}}"}])
          scrape_interval = "1s"
          scrape_timeout  = "1s"
          forward_to      = [prometheus.remote_write.real.receiver]
        }
        """;

    [GeneratedRegex("matcherRegex: '(.+)'")]
    private static partial Regex DerivedField();
}
