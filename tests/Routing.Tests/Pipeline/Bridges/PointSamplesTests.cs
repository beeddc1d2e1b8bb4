using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>What <c>otelcol.exporter.prometheus</c> makes of data points.</summary>
public sealed class PointSamplesTests
{
    private const ulong Time = 2_000_000_000;

    private static readonly PrometheusExporterOptions Plain = new() { IncludesTargetInfo = false };

    [Fact]
    public void Numbers_are_counters_and_gauges_by_what_they_are()
    {
        var point = new NumberPoint { TimeUnixNano = Time, AsInt = 5, Attributes = { Pair("http.method", "GET") } };

        Assert.Equal(
        [
            "{__name__=\"hits_total\", http_method=\"GET\", job=\"shop\"} 5 2000",
            "{__name__=\"open\", http_method=\"GET\", job=\"shop\"} 5 2000",
            "{__name__=\"load_ratio\", http_method=\"GET\", job=\"shop\"} 5 2000",
        ], Convert(Plain,
            new Metric { Name = "hits", Sum = SumOf(point, isMonotonic: true) },
            new Metric { Name = "open", Sum = SumOf(point, isMonotonic: false) },
            new Metric { Name = "load", Unit = "1", Gauge = new Gauge { DataPoints = { point } } }));
    }

    [Fact]
    public void A_histogram_becomes_buckets_that_count_all_below_them() => Assert.Equal(
    [
        "{__name__=\"t_seconds_sum\", job=\"shop\"} 1.5 2000",
        "{__name__=\"t_seconds_count\", job=\"shop\"} 6 2000",
        "{__name__=\"t_seconds_bucket\", job=\"shop\", le=\"0.005\"} 1 2000",
        "{__name__=\"t_seconds_bucket\", job=\"shop\", le=\"10\"} 3 2000",
        "{__name__=\"t_seconds_bucket\", job=\"shop\", le=\"+Inf\"} 6 2000",
    ], Convert(Plain, new Metric { Name = "t", Unit = "s", Histogram = HistogramOf(2) }));

    [Fact]
    public void A_summary_keeps_its_quantiles() => Assert.Equal(
    [
        "{__name__=\"t_sum\", job=\"shop\"} 3 2000", "{__name__=\"t_count\", job=\"shop\"} 2 2000",
        "{__name__=\"t\", job=\"shop\", quantile=\"0.5\"} 1 2000",
    ], Convert(Plain, new Metric
    {
        Name = "t",
        Summary = new Summary
        {
            DataPoints =
            {
                new SummaryPoint
                {
                    TimeUnixNano = Time,
                    Count = 2,
                    Sum = 3,
                    QuantileValues = { new Quantile { Quantile_ = 0.5, Value = 1 } },
                },
            },
        },
    }));

    [Fact]
    public void An_exponential_histogram_becomes_a_native_one() => Assert.Equal(
        ["{__name__=\"t\", job=\"shop\"} histogram+wire 2000"],
        Convert(Plain, new Metric
        {
            Name = "t",
            ExponentialHistogram = new ExponentialHistogram
            {
                AggregationTemporality = 2,
                DataPoints = { new ExponentialPoint { TimeUnixNano = Time, Count = 3, Scale = 20 } },
            },
        }));

    [Fact]
    public void Differences_have_no_form_in_Prometheus() =>
        Assert.Empty(Convert(Plain, new Metric { Name = "t", Histogram = HistogramOf(1) }));

    [Fact]
    public void Resources_are_told_by_a_series_of_their_own_or_by_every_one()
    {
        var metric = new Metric
        {
            Name = "up", Gauge = new Gauge { DataPoints = { new NumberPoint { TimeUnixNano = Time, AsDouble = 1 } } },
        };

        Assert.Equal(
            ["{__name__=\"target_info\", job=\"shop\", region=\"eu\"} 1 9", "{__name__=\"up\", job=\"shop\"} 1 2000"],
            Convert(new PrometheusExporterOptions(), metric));
        Assert.Equal(
            ["{__name__=\"up\", job=\"shop\", region=\"eu\", service_name=\"shop\"} 1 2000"],
            Convert(Plain with { ConvertsResources = true }, metric));
    }

    [Fact]
    public void A_point_without_a_value_ends_its_series() => Assert.Equal(
        ["{__name__=\"up\", job=\"shop\"} NaN 2000"],
        Convert(Plain, new Metric
        {
            Name = "up", Gauge = new Gauge { DataPoints = { new NumberPoint { TimeUnixNano = Time, Flags = 1 } } },
        }));

    private static Sum SumOf(NumberPoint point, bool isMonotonic) =>
        new() { IsMonotonic = isMonotonic, AggregationTemporality = 2, DataPoints = { point } };

    private static Histogram HistogramOf(int temporality) => new()
    {
        AggregationTemporality = temporality,
        DataPoints =
        {
            new HistogramPoint
            {
                TimeUnixNano = Time, Count = 6, Sum = 1.5, BucketCounts = { 1, 2, 3 }, ExplicitBounds = { 0.005, 10 },
            },
        },
    };

    private static List<string> Convert(PrometheusExporterOptions options, params Metric[] metrics) => Convert(
        options, CollectingTelemetry.Batch(OtlpSignal.Metrics, new MetricsRequest
        {
            ResourceMetrics =
            {
                new ResourceMetrics
                {
                    Resource = new Resource { Attributes = { Pair("service.name", "shop"), Pair("region", "eu") } },
                    ScopeMetrics = { new ScopeMetrics { Metrics = { metrics } } },
                },
            },
        }).Open());

    private static List<string> Convert(PrometheusExporterOptions options, OtlpMessage request)
    {
        using var samples = new SampleBatch();
        new PointSamples(new LabelSets(), options, samples, now: 9_000_000).Convert(request);
        var found = new List<string>();
        foreach (ref readonly var sample in samples.Samples) found.Add(CollectingSamples.Describe(samples, sample));
        return found;
    }

    private static KeyValue Pair(string key, string value) =>
        new() { Key = key, Value = new AnyValue { StringValue = value } };
}
