using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics;

/// <summary>From the text of <c>prometheus.relabel</c> to what a <c>prometheus.echo</c> behind it prints.</summary>
public sealed class SampleRelabelArgumentTests
{
    private readonly ManualTime _time = new();
    private readonly RecordingHost _relabel;
    private readonly RecordingHost _echo = new("prometheus.echo.e");

    public SampleRelabelArgumentTests() => _relabel = new RecordingHost("prometheus.relabel.r", _time);

    [Theory]
    [InlineData("", "", "up{job=\"a\"} 1 1500")]
    [InlineData("", "format = `openmetrics`", "up{job=\"a\"} 1 1.5")]
    [InlineData("rule {\nsource_labels = [`__name__`, `job`]\nseparator = `/`\ntarget_label = `job`\n}", "",
        "up{job=\"up/a\"} 1 1500")]
    // The MD5 of "a" ends in 31c399e269772661.
    [InlineData("rule {\naction = `hashmod`\nsource_labels = [`job`]\nmodulus = 256\ntarget_label = `job`\n}", "",
        "up{job=\"97\"} 1 1500")]
    public async Task Samples_are_relabelled_and_printed(string rules, string echo, string expected)
    {
        await SendAsync(rules, echo, "a");

        var line = Assert.Single(_echo.Log.Lines).Replace("\\", "", StringComparison.Ordinal).TrimEnd('"');
        Assert.EndsWith(expected, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 3)]
    [InlineData("max_cache_size = 1", 4)]
    [InlineData("cache_ttl = `90s`", 4)]
    [Trait("Kind", "Slow")]
    public async Task Results_are_remembered_as_far_as_size_and_time_allow(string argument, int misses)
    {
        await SendAsync(argument, "", "a", "b", "c", "a");

        Assert.Equal(misses, _relabel.Metrics.Sum("prometheus_relabel_cache_misses"));
    }

    /// <summary>Sends a sample of each job, a minute apart.</summary>
    private async Task SendAsync(string arguments, string echoArguments, params string[] jobs)
    {
        var echo = $"prometheus.echo \"e\" {{ {echoArguments} }}\n";
        await using var printing = await RunningComponent.StartAsync(
            new PrometheusEchoComponent(_echo), ComponentText.Read<PrometheusEchoOptions>(echo));
        await using var relabelling = await RunningComponent.StartAsync(
            new PrometheusRelabelComponent(_relabel), ComponentText.Read<PrometheusRelabelOptions>(echo + $$"""
                prometheus.relabel "r" {
                  forward_to = [prometheus.echo.e.receiver]
                  {{arguments}}
                }
                """, _echo.LastExport));
        using var inlet = ((PrometheusRelabelExports)_relabel.LastExport!).Receiver.Open();
        foreach (var job in jobs)
        {
            var batch = new SampleBatch();
            batch.Add(_relabel.Labels.Of([new Label(SeriesLabels.Name, "up"), new Label("job", job)]), 1500, 1);
            await inlet.SendAsync(batch, default);
            _time.Advance(TimeSpan.FromMinutes(1));
        }
    }
}
