using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Tests.Relabeling;

public sealed class PrometheusRelabelTests
{
    private readonly ManualTime _time = new();
    private readonly RecordingHost _host;
    private readonly CollectingSamples _receiver = new();

    public PrometheusRelabelTests() => _host = new RecordingHost("prometheus.relabel.test", _time);

    [Fact]
    public async Task Samples_are_relabelled_dropped_and_counted_and_markers_of_staleness_follow_their_series()
    {
        var component = new PrometheusRelabelComponent(_host);
        await component.ApplyAsync(Options(Drop("up"), Copy("job", "team")), default);
        using var inlet = component.Open();
        var batch = new SampleBatch();
        batch.Add(Series("up"), 1000, 1);
        batch.Add(Series("load"), 1000, 0.5);
        batch.Add(Series("load"), 2000, BitConverter.UInt64BitsToDouble(0x7ff0000000000002));

        await inlet.SendAsync(batch, default);

        const string Load = "{__name__=\"load\", job=\"node\", team=\"node\"}";
        Assert.Equal([$"{Load} 0.5 1000", $"{Load} NaN 2000"], _receiver.Samples);
        var metrics = _host.Metrics.Render();
        Assert.Contains("prometheus_relabel_metrics_processed{component_id=\"prometheus.relabel.test\"} 3", metrics);
        Assert.Contains("prometheus_relabel_metrics_written{component_id=\"prometheus.relabel.test\"} 2", metrics);
        Assert.Contains("prometheus_relabel_cache_misses{component_id=\"prometheus.relabel.test\"} 2", metrics);
        Assert.Contains("prometheus_relabel_cache_size{component_id=\"prometheus.relabel.test\"} 2", metrics);
    }

    [Fact]
    public async Task What_the_rules_came_to_is_forgotten_after_cache_ttl()
    {
        var component = new PrometheusRelabelComponent(_host);
        await component.ApplyAsync(Options() with { CacheTtl = TimeSpan.FromMinutes(1) }, default);
        using var inlet = component.Open();

        foreach (var minutes in (int[])[0, 1, 1])
        {
            _time.Advance(TimeSpan.FromMinutes(minutes) + TimeSpan.FromSeconds(1));
            var batch = new SampleBatch();
            batch.Add(Series("up"), 1000, 1);
            await inlet.SendAsync(batch, default);
        }

        Assert.Contains("prometheus_relabel_cache_misses{component_id=\"prometheus.relabel.test\"} 3",
            _host.Metrics.Render());
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 100)]
    public async Task Only_series_that_have_ended_leave_the_cache(bool haveEnded, int size)
    {
        var component = new PrometheusRelabelComponent(_host);
        await component.ApplyAsync(Options(), default);
        using var inlet = component.Open();
        var batch = new SampleBatch();
        for (var i = 0; i < 100; i++)
        {
            batch.Add(Series($"job_{i}"), 1000, 1);
            batch.Add(Series($"job_{i}"), 2000, haveEnded ? SampleNumber.Stale : SampleNumber.NotANumber);
        }

        await inlet.SendAsync(batch, default);

        Assert.Contains($"cache_size{{component_id=\"prometheus.relabel.test\"}} {size}\n", _host.Metrics.Render());
    }

    private static RuleOptions Copy(string from, string to) => new() { SourceLabels = [from], TargetLabel = to };

    private static RuleOptions Drop(string name) =>
        new() { Action = RelabelAction.Drop, SourceLabels = [SeriesLabels.Name], Regex = name };

    private PrometheusRelabelOptions Options(params RuleOptions[] rules) =>
        new() { ForwardTo = [_receiver], Rules = rules };

    private LabelSet Series(string name) =>
        _host.Labels.Of([new Label(SeriesLabels.Name, name), new Label("job", "node")]);
}
