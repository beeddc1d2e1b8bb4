using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>Scrapes, and the points that <c>otelcol.receiver.prometheus</c> converts them to.</summary>
public sealed class PrometheusReceiverTests
{
    private const string H = "# TYPE h histogram|";
    private const string S = "# TYPE s summary|";
    private const string WholeH = H + "h_bucket{le='1'} 2|h_bucket{le='+Inf'} 5|h_sum 9|h_count 5";
    private const string WholeS = S + "s{quantile='0.5'} 3|s_sum 9|s_count 5";
    private const string Web = "service.name=j,service.instance.id=web:80,server.address=web,server.port=80";

    [Theory]
    [InlineData("a{x='y'} 1.5", "gauge a{x=y} 1.5")]
    [InlineData("# TYPE a gauge|a NaN", "gauge a NaN")]
    [InlineData("# TYPE a_total counter|a_total 3", "counter a_total 3")]
    [InlineData("# TYPE a counter|a_total 3", "counter a_total 3")]
    [InlineData("# TYPE a counter|a_total 3|a_created 10.5", "counter a_total 3 start=10500000000")]
    [InlineData("# TYPE a counter|a_created 10", "gauge a_created 10")]
    [InlineData("# TYPE a_total counter|a_total 3|# TYPE a_created gauge|a_created 10",
        "counter a_total 3", "gauge a_created 10")]
    [InlineData("# TYPE a gauge|a 1|a_count 2", "gauge a 1", "gauge a_count 2")]
    [InlineData("# TYPE a info|a_info{v='2'} 1", "sum a_info{v=2} 1")]
    [InlineData("# TYPE a stateset|a{a='on'} 1|a{a='off'} 0", "sum a{a=on} 1", "sum a{a=off} 0")]
    [InlineData("# TYPE a gaugehistogram|a_bucket{le='+Inf'} 4|a_gcount 4",
        "gauge a_bucket{le=+Inf} 4", "gauge a_gcount 4")]
    [InlineData("a_bucket{le='1'} 1|a_bucket{le='2'} 3", "gauge a_bucket{le=1} 1", "gauge a_bucket{le=2} 3")]
    [InlineData("# TYPE a counter|a_total{quantile='x'} 1", "counter a_total{quantile=x} 1")]
    [InlineData("a{__scheme__='x',__metrics_path__='/',__unit__='s'} 1", "gauge a{__unit__=s} 1")]
    [InlineData("a 1 0.1|a 2 0.2", "gauge a 1", "gauge a 2")]
    [InlineData(WholeH, "histogram h count=5 sum=9 [1]=[2 3]")]
    [InlineData(WholeH + "|h_created 7", "histogram h count=5 sum=9 [1]=[2 3] start=7000000000")]
    [InlineData(H + "h_count 5|h_bucket{le='2'} 4|h_bucket{le='-1'} 1", "histogram h count=5 [-1 2]=[1 3 1]")]
    [InlineData(H + "h_bucket{le='1'} 2|h_bucket{le='+Inf'} 5", "histogram h count=5 [1]=[2 3]")]
    [InlineData(H + "h_bucket{le='+Inf'} 4|h_count 5", "histogram h count=5 []=[5]")]
    [InlineData(H + "h_sum 9|h_count 5", "histogram h count=5 sum=9 []=[5]")]
    [InlineData(H + "h_bucket{le='1'} 2|h_sum 9", "gauge h_bucket{le=1.0} 2", "gauge h_sum 9")]
    [InlineData(H + "h_bucket{le='1'} 3|h_bucket{le='2'} 2|h_bucket{le='3'} 9|h_count 5",
        "histogram h count=5 [1 2 3]=[3 0 2 0]")]
    [InlineData(H + "h_bucket 1|h_bucket{le='x'} 2|h 3", "gauge h_bucket 1", "gauge h_bucket{le=x} 2", "gauge h 3")]
    [InlineData(H + "h_count{quantile='a'} 1|h_count{quantile='b'} 2",
        "histogram h{quantile=a} count=1 []=[1]", "histogram h{quantile=b} count=2 []=[2]")]
    [InlineData(H + "h_count{z='a'} 1|h_count{z='b'} 2|other 0|h_sum{z='a'} 3",
        "histogram h{z=a} count=1 sum=3 []=[1]", "histogram h{z=b} count=2 []=[2]", "gauge other 0")]
    [InlineData(H + "h_count 5 0.1|h_sum 9 0.2", "histogram h count=5 []=[5]", "gauge h_sum 9")]
    [InlineData(WholeS + "|s_created 7", "summary s count=5 sum=9 0.5=3 start=7000000000")]
    [InlineData(S + "s{quantile='0.9'} NaN|s{quantile='0.1'} 1|s_count 5", "summary s count=5 sum=0 0.1=1 0.9=NaN")]
    [InlineData(S + "s_count{le='a'} 5|s_sum{le='a'} 9", "summary s{le=a} count=5 sum=9")]
    [InlineData(S + "s{quantile='0.5'} 3|s 4", "gauge s{quantile=0.5} 3", "gauge s 4")]
    [InlineData("# TYPE a counter|a_total 3 # {trace_id='0102030405060708090a0b0c0d0e0f10',span_id='0a0b',u='v'} 2 0.5",
        "counter a_total 3 # 2@500000000 0102030405060708090a0b0c0d0e0f10 0000000000000a0b {u=v}")]
    [InlineData("a 3 # {Span_ID='0102030405060708ff',trace_id='abc'} 2",
        "gauge a 3 # 2@1000000000 0102030405060708 {trace_id=abc}")]
    [InlineData(H + "h_bucket{le='1'} 1 # {span_id='zz'} 0.5|h_bucket{le='+Inf'} 2 # {} 7",
        "histogram h count=2 [1]=[1 1] # 0.5@1000000000 {span_id=zz} # 7@1000000000")]
    [InlineData("target_info{a='b'} 1|otel_scope_info{otel_scope_name='lib'} 1")]
    public async Task A_scrape_becomes_points(string page, params string[] points)
    {
        using var rig = await BridgeRig.CreateAsync();

        Assert.Equal(points, await rig.ScrapeAsync(page));
        Assert.Empty(rig.Host.Codes);
    }

    [Theory]
    [InlineData("a{le='1'} 1", null, "gauge a{le=1} stale")]
    [InlineData("# TYPE a counter|a_total 3|a_created 10", null, "counter a_total stale")]
    [InlineData(WholeH, null, "histogram h stale [1]=[0 0]")]
    [InlineData(WholeS, null, "summary s stale 0.5=0")]
    [InlineData(S + "s{quantile='0.5'} 3", null, "gauge s{quantile=0.5} stale")]
    [InlineData(WholeH, "# TYPE a gauge|a 1", "gauge a 1", "histogram h stale [1]=[0 0]")]
    [InlineData(WholeH, H + "h_bucket{le='2'} 4|h_count 6",
        "histogram h count=6 [2]=[4 2]", "gauge h_bucket{le=1} stale")]
    [InlineData(WholeS, S + "s_sum 9|s_count 5", "summary s count=5 sum=9", "gauge s{quantile=0.5} stale")]
    [InlineData(H + "h_count 1", "h_count 2", "gauge h_count 2")]
    public async Task Series_that_end_become_points_without_a_value(string first, string? next, params string[] points)
    {
        using var rig = await BridgeRig.CreateAsync();
        await rig.ScrapeAsync(first);

        Assert.Equal(points, await rig.ScrapeAsync(next));
    }

    [Theory]
    [InlineData("# TYPE a counter|# HELP a Text.|# UNIT a seconds|a_total 1", "Text.", "s", "counter")]
    [InlineData("# TYPE a gauge|# UNIT a bytes_per_second|a 1", "", "By/s", "gauge")]
    [InlineData("# TYPE a gauge|# UNIT a ratio|a 1", "", "1", "gauge")]
    [InlineData("# UNIT a apples_per_tree|a 1", "", "apples/tree", "unknown")]
    [InlineData("# TYPE a stateset|a 1", "", "", "stateset")]
    [InlineData("scrape_duration_seconds 1", "How long the scrape took.", "s", "gauge")]
    public async Task A_metric_has_the_metadata_of_its_family(string page, string help, string unit, string type)
    {
        using var rig = await BridgeRig.CreateAsync();

        await rig.ScrapeAsync(page);

        var metric = rig.Output.Metrics.Single();
        Assert.Equal(
            (help, unit, $"{{prometheus.type={type}}}"),
            (metric.Description, metric.Unit, BridgeRig.Describe(metric.Metadata)));
    }

    [Theory]
    [InlineData("Web.example:80", ",server.address=Web.example,server.port=80")]
    [InlineData("web", ",server.address=web")]
    [InlineData("[2001:db8::1]:80", ",server.address=2001:db8::1,server.port=80")]
    [InlineData("2001:db8::1", ",server.address=2001:db8::1")]
    [InlineData("0", ",server.address=0")]
    [InlineData("localhost:80", ",server.port=80")]
    [InlineData("127.0.0.2:80", ",server.port=80")]
    [InlineData("0.0.0.0:80", ",server.port=80")]
    [InlineData("[::1]:80", ",server.port=80")]
    public async Task The_instance_gives_the_address_of_the_resource(string instance, string address)
    {
        using var rig = await BridgeRig.CreateAsync(instance);

        await rig.ScrapeAsync("a 1");

        Assert.Equal([$"{{service.name=j,service.instance.id={instance}{address},url.scheme=https}}"], Resources(rig));
    }

    [Fact]
    public async Task A_series_without_job_or_instance_belongs_to_its_target()
    {
        using var rig = await BridgeRig.CreateAsync();

        await rig.ScrapeAsync("a{job='',instance=''} 1|b{job='batch',instance=''} 1");

        Assert.Equal(
            [$"{{{Web},url.scheme=https}}", $"{{{Web.Replace("=j", "=batch")},url.scheme=https}}"], Resources(rig));
    }

    [Fact]
    public async Task Target_info_describes_every_request_of_its_scrape_and_the_stale_markers()
    {
        using var rig = await BridgeRig.CreateAsync();
        var series = string.Concat(Enumerable.Range(0, 5000).Select(index => $"a{{index='{index}'}} 1|"));

        await rig.ScrapeAsync(series + "target_info{le='old'} 1");
        var first = Resources(rig);
        await rig.ScrapeAsync(series + "target_info{le='new'} 1");
        await rig.ScrapeAsync(null);

        Assert.True(first.Count > 1);
        Assert.Equal([$"{{{Web},url.scheme=https,le=old}}"], first.Distinct());
        Assert.Equal([$"{{{Web},url.scheme=https,le=new}}"], Resources(rig).Skip(first.Count).Distinct());
    }

    [Fact]
    public async Task Scope_labels_and_otel_scope_info_become_the_scope()
    {
        const string Scope = "otel_scope_name='lib',otel_scope_version='2',otel_scope_schema_url='u'";
        using var rig = await BridgeRig.CreateAsync();

        var points = await rig.ScrapeAsync($"a{{{Scope},x='y'}} 1|a 2|otel_scope_info{{{Scope},k='v'}} 1");

        Assert.Equal(["gauge a{x=y} 1", "gauge a 2"], points);
        Assert.Equal(
            ["lib/2/u/{k=v}", "///"],
            rig.Output.All<MetricsRequest>().Single().ResourceMetrics.Single().ScopeMetrics.Select(group =>
                $"{group.Scope.Name}/{group.Scope.Version}/{group.SchemaUrl}/"
                + BridgeRig.Describe(group.Scope.Attributes)));
    }

    [Fact]
    [Provokes("telemetry.samples_duplicated")]
    public async Task Of_series_that_relabeling_has_merged_the_last_value_wins()
    {
        using var rig = await BridgeRig.CreateAsync(
            rules: new RuleOptions { Action = RelabelAction.LabelDrop, Regex = "pod" });
        await rig.ScrapeAsync("a{pod='1'} 1|a{pod='2'} 1");

        Assert.Equal(["gauge a 3"], await rig.ScrapeAsync("a{pod='3'} 3"));
        Assert.Empty(rig.Host.Codes);
        Assert.Equal(["gauge a 4"], await rig.ScrapeAsync("a{pod='3'} 3|a{pod='4'} 4"));
        Assert.Equal(["telemetry.samples_duplicated"], rig.Host.Codes);
    }

    [Fact]
    public async Task A_scrape_is_sent_also_if_relabeling_drops_its_whole_last_batch()
    {
        using var rig = await BridgeRig.CreateAsync(
            rules: new RuleOptions { Action = RelabelAction.Drop, SourceLabels = ["__name__"], Regex = "a" });
        var dropped = string.Concat(Enumerable.Range(0, 3000).Select(index => $"|a{{index='{index}'}} 1"));

        Assert.Equal(["histogram h count=5 sum=9 [1]=[2 3]"], await rig.ScrapeAsync(WholeH + dropped));
    }

    [Theory]
    [InlineData(0, 2048)]
    [InlineData(1, 952)]
    public async Task A_part_of_a_scrape_is_counted_as_lost_and_does_not_affect_the_next(int batch, int lost)
    {
        using var rig = await BridgeRig.CreateAsync();
        var page = string.Join('|', Enumerable.Range(0, 3000).Select(index => $"a{{index='{index}'}} 1"));

        Assert.Empty(await rig.SendAsync(rig.Read(page)[batch]));
        Assert.Equal(3000, (await rig.ScrapeAsync(page)).Count);
        Assert.Equal(lost, rig.Lost);
    }

    [Fact]
    [Provokes("telemetry.samples_without_target")]
    public async Task Pushed_samples_need_job_and_instance_and_get_their_separate_exemplars()
    {
        using var rig = await BridgeRig.CreateAsync();
        var exemplar = new FieldBuffer();
        exemplar.Bytes(3, [0x18, 2]);
        var batch = new SampleBatch();
        batch.Add(Series(rig, "a"), 1000, 1);
        batch.Add(rig.Host.Labels.Without(Series(rig, "b"), "instance"), 1000, 1);
        batch.Add(Series(rig, "a"), 2, 0).IsExemplar = true;
        batch.Attach(exemplar.Written, isHistogram: false);

        Assert.Equal(["gauge a 1 # 0@2000000"], await rig.SendAsync(batch));
        Assert.Equal([$"{{{Web}}}"], Resources(rig));
        Assert.Equal("b", (await rig.Host.ReportedAsync("telemetry.samples_without_target"))["metric"]);
    }

    [Fact]
    public async Task Native_histograms_become_exponential_or_explicit_ones()
    {
        using var rig = await BridgeRig.CreateAsync();
        var writer = new HistogramWriter();
        var batch = new SampleBatch();
        AddNative(rig, batch, "a", writer.Write(10, 2.5, 3, 0.01, 1, [(2, 3), (5, 4)], [(-1, 2)], 1000));
        AddNative(rig, batch, "b", writer.Write(0, SampleNumber.Stale, 3, 0, 0, [], [], 1000));
        AddNative(rig, batch, "c", CreateCustomHistogram(5, 9, [-1, 2], [(0, 1), (2, 4)]));
        AddNative(rig, batch, "d", CreateCustomHistogram(0, SampleNumber.Stale, [1], [(0, 1)]));
        AddNative(rig, batch, "e", CreateFloatHistogram());

        Assert.Equal(
        [
            "exponential a count=10 sum=2.5 scale=3 zero=1<0.01 +1:[3 0 0 4] --2:[2]", "exponential b stale",
            "histogram c count=5 sum=9 [-1 2]=[1 0 4]", "histogram d stale [1]=[0 0]",
            "exponential e count=4 sum=0 scale=0 zero=1<0 +-1:[2]",
        ], await rig.SendAsync(batch));
    }

    [Fact]
    public async Task The_plain_stale_marker_of_a_native_histogram_ends_an_exponential_one()
    {
        using var rig = await BridgeRig.CreateAsync();
        await rig.ScrapeAsync(WholeH);
        var batch = new SampleBatch();
        batch.Add(Series(rig, "h"), 2000, SampleNumber.Stale);

        Assert.Equal(["exponential h stale"], await rig.SendAsync(batch));
    }

    [Fact]
    [Provokes("telemetry.histogram_invalid")]
    public async Task A_native_histogram_with_impossible_buckets_is_dropped_and_reported()
    {
        using var rig = await BridgeRig.CreateAsync();
        var writer = new HistogramWriter();
        var batch = new SampleBatch();
        AddNative(rig, batch, "a", writer.Write(2, 2, 8, 0, 0, [(0, 1), (NativePoint.BucketsMax, 1)], [], 1000));
        AddNative(rig, batch, "b", CreateCustomHistogram(1, 1, [1], [(2, 1)]));

        Assert.Empty(await rig.SendAsync(batch));
        Assert.Equal(["telemetry.histogram_invalid"], rig.Host.Codes);
    }

    private static byte[] CreateCustomHistogram(ulong count, double sum, double[] bounds, (int, long)[] buckets)
    {
        var withoutBounds = new FieldReader(
            new HistogramWriter().Write(count, sum, HistogramWriter.CustomBucketsSchema, 0, 0, buckets, [], 1000));
        Assert.True(withoutBounds.TryRead());
        var boundsField = new FieldBuffer();
        boundsField.Bytes(16, [.. bounds.SelectMany(BitConverter.GetBytes)]);
        var series = new FieldBuffer();
        series.Bytes(withoutBounds.Field, [.. withoutBounds.Bytes, .. boundsField.Written]);
        return series.Written.ToArray();
    }

    private static ReadOnlySpan<byte> CreateFloatHistogram()
    {
        var histogram = new FieldBuffer();
        histogram.Double(2, 4.5);
        histogram.Double(7, 1.75);
        histogram.Bytes(11, [0x10, 1]); // one bucket at index 0
        histogram.Double(13, 2.75);
        var field = new FieldBuffer();
        field.Bytes(4, histogram.Written);
        return field.Written;
    }

    private static void AddNative(BridgeRig rig, SampleBatch batch, string name, ReadOnlySpan<byte> histogram)
    {
        batch.Add(Series(rig, name), 1000, 0);
        batch.Attach(histogram, isHistogram: true);
    }

    private static LabelSet Series(BridgeRig rig, string name) =>
        rig.Host.Labels.Of([new Label("__name__", name), new Label("job", "j"), new Label("instance", "web:80")]);

    private static List<string> Resources(BridgeRig rig) =>
    [
        .. rig.Output.All<MetricsRequest>().SelectMany(request => request.ResourceMetrics)
            .Select(group => BridgeRig.Describe(group.Resource.Attributes)),
    ];
}
