using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Tests.Collect.Metrics.Scraping;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics;

/// <summary>From the text of <c>prometheus.enrich</c> and <c>prometheus.exporter.static</c> to samples.</summary>
public sealed class EnrichAndStaticTests
{
    private const string Targets = """
        { host = "a", zone = "1", team = "red" }, { host = "a", zone = "2", team = "blue" },
        { host = "b", node = "" }, { team = "none" },
        """;

    private readonly RecordingHost _host = new("prometheus.enrich.t");
    private readonly CollectingSamples _samples = new();

    [Theory]
    [InlineData("target_match_label = `host`", "host=a", "host=a, team=blue, zone=2")]
    [InlineData("target_match_label = `host`", "host=c", "host=c")]
    [InlineData("target_match_label = `host`", "node=a", "node=a")]
    [InlineData("target_match_label = `host`", "host=b node=n", "host=b")]
    [InlineData("target_match_label = `host`\nlabels_to_copy = [`team`]", "host=a team=own", "host=a, team=blue")]
    [InlineData("target_match_label = `zone`\nmetrics_match_label = `z`", "z=1", "host=a, team=red, z=1, zone=1")]
    [InlineData("target_to_metric_match = { host = `h`, zone = `z` }\ntarget_match_label = `team`", "h=a z=1",
        "h=a, host=a, team=red, z=1, zone=1")]
    [InlineData("target_to_metric_match = { host = `h`, zone = `z` }", "h=a", "h=a")]
    public async Task A_sample_gets_the_labels_of_the_target_that_matches(string arguments, string from, string to)
    {
        var component = new SampleEnrichComponent(_host);
        await ApplyAsync(component, Targets, arguments);
        using var inlet = component.Open();

        await SendAsync(inlet, from);

        Assert.Equal($"{{{to}}} 1 0", Assert.Single(_samples.Samples).Replace("\"", "", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Known_series_follow_changed_targets_and_are_counted()
    {
        var component = new SampleEnrichComponent(_host);
        await ApplyAsync(component, Targets, "target_match_label = `host`");
        using var inlet = component.Open();
        await SendAsync(inlet, "host=a");
        Assert.Equal(2, _host.Metrics.Sum("alloy_prometheus_target_cache_size"));

        await ApplyAsync(component, "{ host = `a`, team = `green` }", "target_match_label = `host`");
        await SendAsync(inlet, "host=a");

        Assert.Equal("{host=\"a\", team=\"green\"} 1 0", _samples.Samples[1]);
        Assert.Equal(2, _host.Metrics.Sum("prometheus_forwarded_samples_total"));
        Assert.Contains(
            "prometheus_fanout_latency_count{component_id=\"prometheus.enrich.t\"} 2", _host.Metrics.Render(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_text_of_a_static_exporter_is_scraped()
    {
        const string Name = "prometheus.exporter.static.t";
        var own = new RecordingHost(Name);
        await using var rig = await ScrapeRig.StartAsync("", given => given with
        {
            Targets = (own.LastExport as DiscoveredTargets)?.Targets ?? [],
        });
        await using var exporter = await RunningComponent.StartAsync(
            new StaticExporter(own, rig.Exporters),
            ComponentText.Read<StaticExporterOptions>("""
                prometheus.exporter.static "t" {
                  text = `
                    # TYPE build gauge
                    build{version="7"} 1
                  `
                }
                """));
        await rig.ApplyAsync();

        var samples = await rig.ScrapeAsync();

        Assert.StartsWith(
            $"{{__name__=\"build\", instance=\"{Name}\", job=\"integrations/static\", version=\"7\"}} 1 ", samples[0],
            StringComparison.Ordinal);
    }

    [Fact]
    public void What_cannot_work_is_refused_at_load()
    {
        IValidated[] wrong =
        [
            new SampleEnrichOptions { MetricsMatchLabel = "a" }, new StaticExporterOptions { Text = "a 1\nb one" },
            new StaticExporterOptions { Text = "a{b=\"1\",b=\"2\"} 1" },
            new Node.Collect.Metrics.Monitors.ProbesOptions { Namespaces = ["a/b"] },
        ];

        Assert.All(wrong, options =>
        {
            var problems = new OptionProblems();
            options.Validate(problems);
            Assert.Single(problems.Items);
        });
    }

    private ValueTask ApplyAsync(IComponent component, string targets, string arguments) => component.ApplyAsync(
        ComponentText.Read<SampleEnrichOptions>($$"""
            prometheus.enrich "t" {
              forward_to = []
              targets    = [{{targets}}]
              {{arguments}}
            }
            """) with { ForwardTo = [_samples] },
        default);

    private ValueTask SendAsync(ISamplesInlet inlet, string labels)
    {
        var batch = new SampleBatch(1);
        var pairs = labels.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        batch.Add(_host.Labels.Of(pairs), 0, 1);
        return inlet.SendAsync(batch, default);
    }
}
