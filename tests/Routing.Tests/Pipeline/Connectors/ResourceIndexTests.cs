using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Connectors;
using Weir.Support.Otlp;
using static Weir.Routing.Tests.Pipeline.Connectors.TraceFigures;

namespace Weir.Routing.Tests.Pipeline.Connectors;

/// <summary>Span metrics of processes that Prometheus cannot tell apart.</summary>
public sealed class ResourceIndexTests
{
    private const long Minute = 60 * Second;

    private static readonly SpanMetricsOptions Plain = new() { Histogram = new() { Explicit = new() } };

    [Theory]
    [InlineData("", 1000, 1)]
    [InlineData(",@service.instance.id=pod", 1000, Minute - 1)]
    [InlineData("", 2, Second)]
    public void Restarting_workers_are_counted_exactly_in_few_series(string instance, int resourcesMax, long offset)
    {
        var metrics = (Plain with { ResourcesMax = resourcesMax }).Create();
        var samples = new List<string>();

        for (var minute = 1; minute <= 100; minute++)
        {
            for (var worker = 0; worker < 3; worker++)
            {
                var resource = $"@service.name=shop,@process.pid={worker}-{minute / 10}{instance}";
                metrics.Add(Traces(resource, Span("a", 2, 1)), minute * Minute + Second / 2000 + offset);
            }

            samples.AddRange(Samples(metrics, (minute + 1) * Minute + Second / 2000));
        }

        Assert.Equal(300, SumIncreases(samples, "calls_total"));
        Assert.Equal(299, SumIncreases(samples, "milliseconds_count")); // the very first histogram has no zero
    }

    [Theory]
    [InlineData("@service.name=bank", false)]
    [InlineData("@service.name=shop,@service.namespace=eu", false)]
    [InlineData("@service.name=shop,@service.instance.id=2", false)]
    [InlineData("@service.name=shop,@pod=2", false)]
    [InlineData("@service.name=shop,@service.instance.id=", true)]
    [InlineData("@service.name=shop,@host=2", true)]
    public void Only_a_colliding_series_gets_an_index_and_resources_are_unchanged(string second, bool collides)
    {
        var metrics = (Plain with { Dimensions = [new() { Name = "pod" }] }).Create();
        metrics.Add(Traces("@service.name=shop", Span("a", 2, 1)), Second);
        metrics.Add(Traces(second, Span("a", 2, 1)), Second);

        using var batch = new TelemetryBatch(OtlpSignal.Metrics, metrics.Collect(Minute).Single());

        var resources = MetricsRequest.Parser.ParseFrom(batch.Request).ResourceMetrics;
        Assert.Equal([false, collides], resources.Select(resource => HasIndex(resource.ScopeMetrics[0].Metrics[0])));
        Assert.Equal(second.Replace("@", "").Replace(',', ' '), Describe(resources[1].Resource.Attributes));
    }

    [Fact]
    public void Deltas_keep_their_index_from_report_to_report()
    {
        var metrics = (Plain with { Temporality = SpanMetricsTemporality.Delta }).Create();
        metrics.Add(Traces("@service.name=shop,@pid=1", Span("a", 2, 1)), Second);
        metrics.Add(Traces("@service.name=shop,@pid=2", Span("a", 2, 1)), Second);
        metrics.Collect(Minute);

        metrics.Add(Traces("@service.name=shop,@pid=2", Span("a", 2, 1)), Minute + Second);

        Assert.True(HasIndex(Metrics(metrics, 2 * Minute)[0]));
    }

    private static bool HasIndex(Metric calls) =>
        calls.Sum.DataPoints[^1].Attributes.Any(attribute => attribute.Key == "resource.index");

    /// <summary>Counts as Prometheus does: a series has one sample per time, and a decrease is a reset.</summary>
    private static long SumIncreases(List<string> samples, string metric)
    {
        var all = samples.Where(sample => sample.Contains(metric)).Select(sample => sample.Split("} ")).ToLookup(
            parts => parts[0],
            parts => Array.ConvertAll(parts[1].Split(' '), text => long.Parse(text, CultureInfo.InvariantCulture)));
        Assert.InRange(all.Count, 3, 6);
        var sum = 0L;
        foreach (var series in all)
        {
            Assert.Distinct(series.Select(sample => sample[1]));
            var values = series.OrderBy(sample => sample[1]).Select(sample => sample[0]).ToList();
            sum += values.Zip(values.Skip(1), (before, value) => value >= before ? value - before : value).Sum();
        }

        return sum;
    }
}
