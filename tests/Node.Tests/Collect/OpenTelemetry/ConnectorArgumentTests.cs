using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Connectors;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Node.Tests.Collect.OpenTelemetry.TelemetryText;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>What the arguments of connectors make of a trace.</summary>
public sealed class ConnectorArgumentTests
{
    private const long Second = 1_000_000_000;
    private const string Trace = "7bba9f33312b3dbb8b2c2c62bb7abe2d";
    private const string Shop = "@service.name=shop,@zone=z";
    private const string Explicit = "histogram { explicit { } }";

    /// <summary>A root of 3 ms that failed, and its call of 1 s to a service that sends no spans.</summary>
    private const string Spans = $$"""
        {'traceId':'{{Trace}}','spanId':'0000000000000001','name':'a','kind':2,'endTimeUnixNano':'3000000',
         'status':{'code':2},'attributes':[@verb=GET],'events':[{'attributes':[@why=busy]}]},
        {'traceId':'{{Trace}}','spanId':'0000000000000002','parentSpanId':'0000000000000001','name':'b','kind':3,
         'endTimeUnixNano':'1000000000','attributes':[@store=orders]}
        """;

    private readonly CollectingTelemetry _receiver = new();

    [Theory]
    [InlineData("")]
    [InlineData("name = 'a'; glob = 'a*'")]
    [InlineData("glob = 'a*'; default = 'b'")]
    [InlineData("glob = '[a'")]
    public void A_dimension_has_a_name_or_a_valid_glob(string body) =>
        Assert.Throws<InvalidDataException>(() => Load<SpanMetricsOptions>($"dimension {{ {body} }}; {Explicit}"));

    [Theory]
    [InlineData("roots = true", "span=a dur=3000000ns status=Error svc=shop tid=T [traces=root]")]
    [InlineData("processes = true; process_attributes = ['zone']", "svc=shop zone=z tid=T [traces=process]")]
    [InlineData("events = true; event_attributes = ['why']; labels = ['why']",
        "span=a dur=3000000ns status=Error svc=shop tid=T why=busy [traces=event why=busy]")]
    [InlineData("spans = true; span_attributes = ['store']", "span=a dur=3000000ns status=Error svc=shop tid=T "
        + "[traces=span]|span=b dur=1000000000ns store=orders svc=shop tid=T [traces=span]")]
    [InlineData("roots = true; overrides { logs_instance_tag = 'k'; service_key = 's'; span_name_key = 'n' }",
        "n=a dur=3000000ns status=Error s=shop tid=T [k=root]")]
    [InlineData("roots = true; overrides { status_key = 's'; duration_key = 'd'; trace_id_key = 't' }",
        "span=a d=3000000ns s=Error svc=shop t=T [traces=root]")]
    public async Task Span_logs_say_what_is_asked_for(string arguments, string expected)
    {
        var connector = new SpanLogsComponent(new RecordingHost("otelcol.connector.spanlogs.t"));
        await connector.ApplyAsync((object)(Load<SpanLogsOptions>(arguments) with { Output = To(_receiver) }), default);
        using var inlet = connector.Open();

        await inlet.SendAsync(Batch(OtlpSignal.Traces, Spans, Shop), default);

        Assert.Equal(expected, string.Join('|', _receiver.Records.Select(record =>
            $"{record.Body.StringValue.Replace(Trace, "T")} [{Describe(record.Attributes)}]")));
    }

    [Theory]
    [InlineData("namespace = 'own'; " + Explicit, "own_calls_total", "traces_span")]
    [InlineData("exclude_dimensions = ['span.kind']; " + Explicit, "span_name=a", "span_kind")]
    [InlineData("dimension { name = 'verb'; default = 'none' }; " + Explicit, "verb=none", "zone")]
    [InlineData("dimension { glob = '{z,v}*' }; dimension { name = 'verb' }; " + Explicit, "verb=GET zone=z", "store")]
    [InlineData("exclude_dimensions = ['service.name']; dimension { glob = 's*' }; " + Explicit, "store=", "service_")]
    [InlineData("exclude_dimensions = ['service.name']; dimension { glob = 's**' }; " + Explicit, "service_", "zone")]
    [InlineData("calls_dimension { glob = 'z*' }; " + Explicit, "zone=z} 1", "zone=z} 1000")]
    [InlineData("events { enabled = true; dimension { glob = 'wh?' } }; " + Explicit, "why=busy} 1", "zone")]
    [InlineData("calls_dimension { name = 'zone' }; " + Explicit, "zone=z} 1", "zone=z} 1000")]
    [InlineData("aggregation_cardinality_limit = 1; " + Explicit, "otel_metric_overflow=true", "span_name=b")]
    [InlineData("include_collector_instance_id = true; " + Explicit, "collector_instance_id=", "zone")]
    [InlineData("include_instrumentation_scope = ['lib']; " + Explicit, "span_instrumentation_scope_version=2", "zone")]
    [InlineData("events { enabled = true; dimension { name = 'why' } }; " + Explicit, "why=busy} 1", "zone")]
    [InlineData("events { enabled = true; dimension { name = 'why' } }; " + Explicit,
        "traces_span_metrics_events_total job=shop", "zone")]
    [InlineData("histogram { disable = true; explicit { } }", "calls_total", "duration")]
    [InlineData("histogram { explicit { buckets = ['7ms'] } }", "le=7", "le=2")]
    [InlineData("histogram { unit = 's'; explicit { } }", "duration_seconds_sum", "milliseconds")]
    public void Span_metrics_have_the_series_that_are_asked_for(string arguments, string present, string absent)
    {
        var samples = SamplesOf(Load<SpanMetricsOptions>(arguments).Create(), now: 2 * Second);

        Assert.Contains(present, samples);
        Assert.DoesNotContain(absent, samples);
    }

    // Two resources of one service send; the second report comes ten seconds later.
    [Theory]
    [InlineData("", 2, 2)]
    [InlineData("resource_metrics_key_attributes = ['service.name']", 1, 1)]
    [InlineData("resource_metrics_cache_size = 1", 2, 1)]
    [InlineData("metrics_expiration = '1s'", 2, 0)]
    [InlineData("series_expiration = '1s'", 2, 0)]
    [InlineData("aggregation_temporality = 'DELTA'", 2, 0)]
    public void Span_metrics_remember_resources_as_they_may(string arguments, int first, int second)
    {
        var metrics = Load<SpanMetricsOptions>($"{arguments}; {Explicit}").Create();
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), Second);
        metrics.Add(Request(OtlpSignal.Traces, Spans, "@service.name=shop,@zone=y"), Second);

        Assert.Equal(first, Collect(metrics, 3 * Second).Count(metric => metric.Sum is not null));
        Assert.Equal(second, Collect(metrics, 13 * Second).Count(metric => metric.Sum is not null));
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("metric_timestamp_cache_size = 1", 1)]
    public void A_difference_begins_where_the_last_one_ended_if_that_is_remembered(string arguments, int continued)
    {
        var metrics = Load<SpanMetricsOptions>($"aggregation_temporality = 'DELTA'; {arguments}; {Explicit}").Create();
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), Second);
        metrics.Collect(2 * Second);
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), 3 * Second);

        var points = Collect(metrics, 4 * Second).Single(metric => metric.Sum is not null).Sum.DataPoints;

        Assert.Equal(continued, points.Count(point => point.StartTimeUnixNano == 2 * Second));
    }

    [Fact]
    public void Exemplars_and_exponential_buckets_keep_to_their_limits()
    {
        var metrics = Load<SpanMetricsOptions>("exclude_dimensions = ['span.name', 'span.kind', 'status.code']; "
            + "exemplars { enabled = true; max_per_data_point = 1 }; histogram { exponential { max_size = 3 } }")
                .Create();
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), Second);

        var point = Collect(metrics, 2 * Second).Single(metric => metric.ExponentialHistogram is not null)
            .ExponentialHistogram.DataPoints.Single();

        Assert.Equal(2UL, point.Count);
        Assert.Single(point.Exemplars);
        Assert.InRange(point.Positive.BucketCounts.Count, 1, 3);
    }

    [Theory]
    [InlineData("", "traces_service_graph_unpaired_spans_total} 2", "virtual_node=")]
    [InlineData("", "traces_service_graph_request_failed_total client=user", "dropped")]
    [InlineData("", "traces_service_graph_request_total client=shop", "server=orders")]
    [InlineData("dimensions = ['verb']", "server_verb=GET", "client_verb")]
    [InlineData("latency_histogram_buckets = ['7ms']", "le=0.007", "le=0.002")]
    [InlineData("", "traces_service_graph_request_client_seconds_sum client=shop", "le=0.007")]
    [InlineData("", "traces_service_graph_request_server_seconds_sum client=user", "le=0.007")]
    [InlineData(
        "database_name_attributes = ['store']", "connection_type=database failed=false server=orders", "unknown")]
    [InlineData("database_name_attribute = 'store'", "connection_type=database failed=false server=orders", "unknown")]
    [InlineData("virtual_node_peer_attributes = ['store']", "virtual_node failed=false server=orders", "unknown")]
    [InlineData("virtual_node_extra_label = true", "virtual_node=client", "dropped")]
    [InlineData("store { max_items = 1 }", "traces_service_graph_dropped_spans_total} 1", "client=shop")]
    [InlineData("store { ttl = '1m'; max_items = 1 }", "dropped_spans_total} 1", "unpaired")]
    [Trait("Kind", "Slow")]
    public void The_service_graph_has_the_series_that_are_asked_for(string arguments, string present, string absent)
    {
        var samples = SamplesOf(Load<ServiceGraphOptions>(arguments).Create(), now: 10 * Second);

        Assert.Contains(present, samples);
        Assert.DoesNotContain(absent, samples);
    }

    [Fact]
    public void The_service_graph_has_exponential_histograms_on_request()
    {
        var metrics = Load<ServiceGraphOptions>("exponential_histogram_max_size = 4").Create();
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), Second);

        var latencies = Collect(metrics, 10 * Second).FindAll(metric => metric.Sum is null);

        Assert.Equal(2, latencies.Count);
        Assert.All(latencies, metric => Assert.Equal(2, metric.ExponentialHistogram.DataPoints.Count));
    }

    [Theory]
    [InlineData("iss = 'me'", "not supported")]
    [InlineData("tls { iss = 'me' }", "unrecognized")]
    [Trait("Kind", "Wording")]
    public void An_argument_that_only_Alloy_has_is_not_called_a_typo(string arguments, string expected) =>
        Assert.Contains(expected, Assert.Throws<InvalidDataException>(
            () => Load<SpanMetricsOptions>(Explicit, $"otelcol.auth.oauth2 {{ {arguments} }}")).Message);

    [Fact]
    public async Task By_default_a_host_is_named_by_its_id()
    {
        var options = Load<HostInfoOptions>("metrics_flush_interval = '7s'");

        await ReportAsync(
            host => new HostInfoComponent(host), options with { Output = To(_receiver) },
            resource: "@k8s.node.name=n,@host.id=i");

        Assert.Equal("grafana.host.id=i", Describe(_receiver.Metrics.Single().Gauge.DataPoints.Single().Attributes));
    }

    [Fact]
    public async Task Span_metrics_are_reported_after_their_interval()
    {
        var options = Load<SpanMetricsOptions>($"metrics_flush_interval = '7s'; {Explicit}");

        await ReportAsync(
            host => new TraceMetricsComponent<SpanMetricsOptions>(host), options with { Output = To(_receiver) });

        Assert.Contains(_receiver.Metrics, metric => metric.Name == "traces.span.metrics.calls");
    }

    [Fact]
    public async Task The_service_graph_is_reported_after_its_interval()
    {
        var options = Load<ServiceGraphOptions>("metrics_flush_interval = '7s'");

        await ReportAsync(
            host => new TraceMetricsComponent<ServiceGraphOptions>(host), options with { Output = To(_receiver) });

        Assert.Contains(_receiver.Metrics, metric => metric.Name == "traces_service_graph_request_total");
    }

    [Fact]
    public async Task An_interval_of_a_year_is_waited_for_as_long_as_timers_can()
    {
        var options = Load<HostInfoOptions>("metrics_flush_interval = '8760h'; host_identifiers = ['zone']");

        await ReportAsync(
            host => new HostInfoComponent(host), options with { Output = To(_receiver) }, WaitAttribute.Max);

        Assert.Single(_receiver.Metrics);
    }

    [Fact]
    public async Task Hosts_are_reported_by_their_attribute_after_the_interval()
    {
        var options = Load<HostInfoOptions>("metrics_flush_interval = '7s'; host_identifiers = ['none', 'zone']");

        await ReportAsync(host => new HostInfoComponent(host), options with { Output = To(_receiver) });

        Assert.Equal("grafana.host.id=z", Describe(_receiver.Metrics.Single().Gauge.DataPoints.Single().Attributes));
    }

    /// <summary>What an exporter to Prometheus makes of the report, without quotes and commas.</summary>
    private static string SamplesOf(ITraceMetrics metrics, long now)
    {
        metrics.Add(Request(OtlpSignal.Traces, Spans, Shop), Second);
        using var samples = new SampleBatch();
        var options = new PrometheusExporterOptions { IncludesTargetInfo = false, IncludesScopeLabels = false };
        var points = new PointSamples(new LabelSets(), options, samples, now);
        foreach (var request in metrics.Collect(now)) points.Convert(request);
        var found = new List<string>();
        foreach (ref readonly var sample in samples.Samples) found.Add(CollectingSamples.Describe(samples, sample));
        return string.Join('\n', found).Replace("\"", "").Replace(",", "");
    }

    private static List<Metric> Collect(ITraceMetrics metrics, long now)
    {
        var found = new List<Metric>();
        foreach (var request in metrics.Collect(now))
        {
            using var batch = new TelemetryBatch(OtlpSignal.Metrics, request);
            found.AddRange(MetricsRequest.Parser.ParseFrom(batch.Request).ResourceMetrics
                .SelectMany(resource => resource.ScopeMetrics).SelectMany(scope => scope.Metrics));
        }

        return found;
    }

    private async Task ReportAsync<T>(
        Func<IComponentHost, T> make, object options, TimeSpan? interval = null, string resource = Shop)
        where T : IComponent, ITelemetryReceiver
    {
        var time = new ManualTime();
        await using var connector = make(new RecordingHost("otelcol.connector.x.t", time));
        await connector.ApplyAsync(options, default);
        using var stop = new CancellationTokenSource();
        var running = connector.RunAsync(stop.Token);
        using var inlet = connector.Open();
        await inlet.SendAsync(Batch(OtlpSignal.Traces, Spans, resource), default);

        var due = await time.ArmedAsync().WaitAsync(Signals.Patience);
        Assert.Equal(interval ?? TimeSpan.FromSeconds(7), due);
        time.Advance(due);
        await _receiver.UntilAsync("the report", seen => seen.Metrics.Count > 0);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
