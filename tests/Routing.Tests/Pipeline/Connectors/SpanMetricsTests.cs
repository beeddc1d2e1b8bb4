using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Connectors;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Routing.Tests.Pipeline.Connectors.TraceFigures;

namespace Weir.Routing.Tests.Pipeline.Connectors;

/// <summary>What <c>otelcol.connector.spanmetrics</c> counts, and when it reports it.</summary>
public sealed class SpanMetricsTests
{
    private const string Failed = ",'status':{'code':2}";

    private static readonly SpanMetricsOptions Plain = new()
    {
        Histogram = new SpanHistogramOptions
        {
            Explicit = new ExplicitBucketsOptions
            {
                Buckets = [TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(5)],
            },
        },
    };

    [Fact]
    public void Calls_and_durations_have_the_names_that_dashboards_ask_for()
    {
        var metrics = Plain.Create();

        metrics.Add(Traces("@service.name=shop", Span("pay", 2, 3), Span("pay", 2, 5), Span("pay", 2, 2000, Failed)),
            now: Second);

        const string Ok = "service_name=\"shop\", span_kind=\"SPAN_KIND_SERVER\", span_name=\"pay\", "
            + "status_code=\"STATUS_CODE_UNSET\"}";
        const string Error = "service_name=\"shop\", span_kind=\"SPAN_KIND_SERVER\", span_name=\"pay\", "
            + "status_code=\"STATUS_CODE_ERROR\"}";
        const string Duration = "{__name__=\"traces_span_metrics_duration_milliseconds";
        Assert.Equal(new[]
        {
            $"{{__name__=\"traces_span_metrics_calls_total\", job=\"shop\", {Error} 0 1000",
            $"{{__name__=\"traces_span_metrics_calls_total\", job=\"shop\", {Error} 1 61000",
            $"{{__name__=\"traces_span_metrics_calls_total\", job=\"shop\", {Ok} 0 1000",
            $"{{__name__=\"traces_span_metrics_calls_total\", job=\"shop\", {Ok} 2 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"+Inf\", {Error} 1 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"+Inf\", {Ok} 2 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"1000\", {Error} 0 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"1000\", {Ok} 2 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"5\", {Error} 0 61000",
            $"{Duration}_bucket\", job=\"shop\", le=\"5\", {Ok} 2 61000",
            $"{Duration}_count\", job=\"shop\", {Error} 1 61000",
            $"{Duration}_count\", job=\"shop\", {Ok} 2 61000",
            $"{Duration}_sum\", job=\"shop\", {Error} 2000 61000",
            $"{Duration}_sum\", job=\"shop\", {Ok} 8 61000",
        }.Order(StringComparer.Ordinal), Samples(metrics, now: 61 * Second));
    }

    [Fact]
    public void Durations_in_seconds_say_so()
    {
        var metrics = (Plain with { Histogram = Plain.Histogram with { Unit = SpanDurationUnit.Seconds } }).Create();

        metrics.Add(Traces("@service.name=shop", Span("pay", 2, 5)), now: Second);

        var samples = Samples(metrics, now: 61 * Second);
        Assert.Contains(samples, one => one.Contains("duration_seconds_bucket\", job=\"shop\", le=\"0.005\"")
            && one.EndsWith(" 1 61000"));
    }

    [Fact]
    public void Cumulative_figures_go_on_and_differences_begin_anew()
    {
        var sum = Plain.Create();
        var difference = (Plain with { Temporality = SpanMetricsTemporality.Delta }).Create();
        var traces = Traces("@service.name=shop", Span("pay", 2, 3));

        var reports = new List<string>();
        foreach (var metrics in new[] { sum, difference })
        {
            for (var time = 1; time <= 3; time++)
            {
                if (time != 2) metrics.Add(traces, time * 10 * Second);
                if (Metrics(metrics, (time * 10 + 5) * Second).FirstOrDefault()?.Sum is not { } calls) continue;
                var point = calls.DataPoints[^1];
                reports.Add($"{calls.AggregationTemporality}: {point.StartTimeUnixNano / Second}"
                    + $" to {point.TimeUnixNano / Second}: {point.AsInt}");
            }
        }

        Assert.Equal(
            ["2: 10 to 15: 1", "2: 10 to 25: 1", "2: 10 to 35: 2", "1: 10 to 15: 1", "1: 15 to 35: 1"], reports);
        Assert.False(sum.IsQuiet);
        Assert.True(difference.IsQuiet);
    }

    [Fact]
    public void Dimensions_come_from_the_span_then_its_resource_then_the_default()
    {
        var metrics = (Plain with
        {
            Dimensions =
            [
                new() { Name = "verb", Default = "GET" }, new() { Name = "region" }, new() { Name = "missing" },
            ],
            CallsDimensions = [new() { Name = "user" }],
            ExcludedDimensions = ["span.kind", "status.code"],
            IncludedScopes = ["lib"],
        }).Create();

        metrics.Add(Traces("@service.name=shop,@region=eu", Span("a", 2, 1, ",'attributes':[@region=us,@user=x]"),
            Span("b", 2, 1, ",'attributes':[@verb=PUT]")), now: 1);

        const string Scope = "span.instrumentation.scope.name=lib span.instrumentation.scope.version=2";
        var found = Metrics(metrics, now: 2);
        Assert.Equal(
        [
            $"service.name=shop span.name=a {Scope} verb=GET region=us user=x",
            $"service.name=shop span.name=b {Scope} verb=PUT region=eu",
        ], found[0].Sum.DataPoints.Select(point => Describe(point.Attributes)).Distinct());
        Assert.Equal(
        [
            $"service.name=shop span.name=a {Scope} verb=GET region=us",
            $"service.name=shop span.name=b {Scope} verb=PUT region=eu",
        ], found[1].Histogram.DataPoints.Select(point => Describe(point.Attributes)));
    }

    [Fact]
    public void Events_are_counted_by_their_own_attributes_too()
    {
        var metrics = (Plain with
        {
            Events = new SpanEventsOptions { IsEnabled = true, Dimensions = [new() { Name = "reason" }] },
        }).Create();

        const string Retry = "{'name':'retry','attributes':[@reason=busy]}";
        metrics.Add(Traces("@service.name=shop", Span("pay", 2, 1, $",'events':[{Retry},{Retry}]")), now: 1);

        var events = Metrics(metrics, now: 2).Single(metric => metric.Name == "traces.span.metrics.events");
        Assert.Equal(2, events.Sum.DataPoints[^1].AsInt);
        Assert.EndsWith("reason=busy", Describe(events.Sum.DataPoints[^1].Attributes));
    }

    [Fact]
    public void Above_the_limit_one_series_counts_the_rest()
    {
        var metrics = (Plain with { SeriesMax = 2 }).Create();

        metrics.Add(Traces("@service.name=shop",
            Span("a", 2, 1), Span("b", 2, 1), Span("c", 2, 1), Span("d", 2, 1), Span("a", 2, 1)), now: Second);

        var calls = Samples(metrics, now: 2 * Second)
            .Where(one => one.Contains("calls_total") && one.EndsWith(" 2000")).ToList();
        Assert.Equal(3, calls.Count);
        Assert.Single(calls, one => one.Contains("otel_metric_overflow=\"true\"") && one.EndsWith("} 2 2000"));
    }

    [Fact]
    public void What_is_quiet_too_long_is_forgotten()
    {
        var metrics = (Plain with
        {
            ResourceExpiration = TimeSpan.FromSeconds(100),
            SeriesExpiration = TimeSpan.FromSeconds(10),
        }).Create();
        metrics.Add(Traces("@service.name=shop", Span("a", 2, 1)), now: Second);
        metrics.Add(Traces("@service.name=bank", Span("a", 2, 1)), now: Second);

        Assert.Equal(4, Metrics(metrics, 2 * Second).Length);
        metrics.Add(Traces("@service.name=shop", Span("b", 2, 1)), now: 11 * Second);
        Assert.Equal(4, Metrics(metrics, 11 * Second).Length); // what ends now is told once more

        Assert.Equal(2, Metrics(metrics, 12 * Second).Length);
        Assert.False(metrics.IsQuiet);
        Metrics(metrics, 200 * Second);
        Assert.True(metrics.IsQuiet);
    }

    [Fact]
    public void Resources_are_the_same_in_any_order_of_attributes_and_too_many_are_forgotten()
    {
        var metrics = (Plain with { ResourcesMax = 1 }).Create();
        metrics.Add(Traces("@service.name=shop,@pod=1", Span("a", 2, 1)), now: 1);
        metrics.Add(Traces("@pod=1,@service.name=shop", Span("a", 2, 1)), now: 2);
        metrics.Add(Traces("@pod=2,@service.name=shop", Span("a", 2, 1)), now: 3);
        metrics.Add(Traces("@pod=3", Span("a", 2, 1)), now: 4);

        var counts = Metrics(metrics, now: 5).Where(one => one.Name.EndsWith("calls"));

        Assert.Equal([2L, 1L], counts.Select(one => one.Sum.DataPoints[^1].AsInt));
        Assert.Equal(2, Metrics(metrics, now: 6).Length);
    }

    [Fact]
    public void Points_name_some_of_their_spans()
    {
        var metrics = (Plain with { Exemplars = new SpanExemplarsOptions { IsEnabled = true, CountMax = 1 } }).Create();
        metrics.Add(Traces("@service.name=shop", Span("a", 2, 4, id: 7), Span("a", 2, 9)), now: 1);

        var found = Metrics(metrics, now: 2);

        var exemplar = Assert.Single(found[1].Histogram.DataPoints.Single().Exemplars);
        Assert.Equal(4, exemplar.AsDouble);
        Assert.Equal(7, exemplar.SpanId[7]);
        Assert.Empty(Metrics(metrics, now: 3)[1].Histogram.DataPoints.Single().Exemplars);
    }

    [Fact]
    public void Exponential_buckets_become_wider_when_they_are_too_many()
    {
        var metrics = (Plain with
        {
            Histogram = new SpanHistogramOptions { Exponential = new ExponentialBucketsOptions { SizeMax = 4 } },
        }).Create();

        // Above 1 ms and up to 2, 4, 8, 16 ms: four buckets with a factor of 2.
        metrics.Add(Traces("@service.name=shop", Span("a", 2, 16), Span("a", 2, 3), Span("a", 2, 2), Span("a", 2, 4),
            Span("a", 2, 5), Span("a", 2, 0)), now: 1);

        var point = Metrics(metrics, now: 2)[1].ExponentialHistogram.DataPoints.Single();
        Assert.Equal((6UL, 30.0, 1UL, 0), (point.Count, point.Sum, point.ZeroCount, point.Scale));
        Assert.Equal(0, point.Positive.Offset);
        Assert.Equal([1UL, 2UL, 1UL, 1UL], point.Positive.BucketCounts);
    }

    [Fact]
    public void A_known_series_takes_spans_without_allocating()
    {
        var metrics = (Plain with { Dimensions = [new() { Name = "verb", Default = "GET" }] }).Create();
        var traces = Traces("@service.name=shop", Span("a", 2, 1), Span("b", 2, 1, ",'attributes':[@verb=PUT]"));

        Allocations.AssertNone(() => metrics.Add(traces, now: 1));
    }

    [Fact]
    public void Arguments_that_contradict_each_other_are_refused()
    {
        var problems = new OptionProblems();

        new SpanHistogramOptions().Validate(problems);
        new SpanEventsOptions { IsEnabled = true }.Validate(problems);
        (Plain with { Dimensions = [new() { Name = "span.name" }] }).Validate(problems);

        Assert.Equal([null, null], problems.Items.Select(item => item.Name));
        Assert.Equal("dimension", Assert.Single(problems.Warnings).Name);
    }

    [Fact]
    public async Task Figures_are_reported_each_interval_and_go_on_when_only_their_receivers_change()
    {
        var time = new ManualTime();
        var (first, second) = (new CollectingTelemetry(), new CollectingTelemetry());
        await using var connector = new TraceMetricsComponent<SpanMetricsOptions>(
            new RecordingHost("otelcol.connector.spanmetrics.a", time));
        await ApplyAsync(first);
        using var stop = new CancellationTokenSource();
        var run = connector.RunAsync(stop.Token);
        using var inlet = connector.Open();
        var request = TracesRequest.Parser.ParseFrom(Traces("@service.name=shop", Span("a", 2, 1)));

        await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Traces, request), default);
        Assert.Equal(TimeSpan.FromSeconds(60), await time.ArmedAsync());
        time.Advance(TimeSpan.FromSeconds(60));
        await first.UntilAsync("the first report", seen => seen.Metrics.Count == 2);
        await ApplyAsync(second);
        await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Traces, request), default);
        time.Advance(await time.ArmedAsync());
        await second.UntilAsync("the second report", seen => seen.Metrics.Count == 2);

        Assert.Equal(2, second.Metrics[0].Sum.DataPoints.Single().AsInt);
        await stop.CancelAsync();
        await Task.WhenAny(run); // cancelled

        ValueTask ApplyAsync(CollectingTelemetry taker) => ((IComponent)connector).ApplyAsync(
            Plain with { Output = new TelemetryOutputOptions { Metrics = [taker] } }, default);
    }
}
