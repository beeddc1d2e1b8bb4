using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Tests.Collect.Metrics.Scraping;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Node.Tests.Collect.OpenTelemetry.TelemetryText;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>The effects of arguments on <c>otelcol.receiver.prometheus</c> and <c>otelcol.exporter.prometheus</c>.
/// </summary>
public sealed class PrometheusBridgeArgumentTests
{
    [Theory]
    [InlineData("", true, "")]
    [InlineData("honor_metadata = false", false, "")]
    [InlineData("honor_metadata = true", true, " k8s.daemonset.name=agent k8s.namespace.name=shop k8s.node.name=n1")]
    public async Task A_scrape_passes_its_target_on_until_the_target_is_removed(
        string argument, bool hasTypes, string discovered)
    {
        var output = new CollectingTelemetry();
        var bridge = new PrometheusReceiverComponent(new RecordingHost("otelcol.receiver.prometheus.t"));
        await bridge.ApplyAsync(
            (object)new PrometheusReceiverOptions { Output = new TelemetryOutputOptions { Metrics = [output] } },
            default);
        var written = ComponentText.Read<ScrapeOptions>(
            $"prometheus.scrape \"x\" {{\ntargets = []\nforward_to = []\njob_name = \"j\"\n{argument}\n}}");
        await using var rig = await ScrapeRig.StartAsync("# TYPE a counter\na 1\n", given => written with
        {
            Targets = [.. given.Targets.Select(AddDiscoveredLabels)], ForwardTo = [bridge, .. given.ForwardTo],
        });

        await rig.ScrapeAsync();
        await rig.ChangeAsync();
        await rig.ScrapeAsync();

        var resource = "service.name=j service.instance.id=/metrics server.address=/metrics url.scheme=http";
        Assert.Equal(
            [resource + discovered, resource + discovered],
            output.All<MetricsRequest>().Select(request => string.Join(' ', request.ResourceMetrics.Single()
                .Resource.Attributes.Select(pair => $"{pair.Key}={pair.Value.StringValue}"))));
        Assert.Equal(
            [hasTypes, hasTypes],
            output.Metrics.Where(metric => metric.Name == "a").Select(metric => metric.Sum is not null));
    }

    [Theory]
    [InlineData("")]
    [InlineData("convert_classic_histograms_to_nhcb = true")]
    public async Task The_exporter_keeps_the_series_of_a_classic_histogram(string argument)
    {
        var samples = new CollectingSamples();
        var exporter = new PrometheusExporterComponent(new RecordingHost("otelcol.exporter.prometheus.t"));
        var options = Load<PrometheusExporterOptions>($"forward_to = []; include_scope_labels = false; {argument}");
        await exporter.ApplyAsync((object)(options with { ForwardTo = [samples] }), default);
        using var inlet = exporter.Open();

        await inlet.SendAsync(
            Batch(OtlpSignal.Metrics,
                "{'name':'h','histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'3'}]}}"),
            default);

        Assert.Equal(["{__name__=\"h_count\"} 3 0", "{__name__=\"h_bucket\", le=\"+Inf\"} 3 0"], samples.Samples);
    }

    private static Dictionary<string, string> AddDiscoveredLabels(IReadOnlyDictionary<string, string> target) =>
        new(target)
        {
            ["__meta_kubernetes_namespace"] = "shop",
            ["__meta_kubernetes_endpoint_node_name"] = "n1",
            ["__meta_kubernetes_pod_controller_kind"] = "DaemonSet",
            ["__meta_kubernetes_pod_controller_name"] = "agent",
        };
}
