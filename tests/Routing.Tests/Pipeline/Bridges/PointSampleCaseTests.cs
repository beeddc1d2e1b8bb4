using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>Metrics as JSON of OTLP, and the samples that <c>otelcol.exporter.prometheus</c> makes of them.</summary>
public sealed class PointSampleCaseTests
{
    private static readonly PrometheusExporterOptions Plain = new() { IncludesTargetInfo = false };

    [Theory]
    [InlineData("'gauge':{'dataPoints':[{'asInt':'5'}]}", "m 5")]
    [InlineData("'gauge':{'dataPoints':[{'asInt':'-5'}]}", "m -5")]
    [InlineData("'gauge':{'dataPoints':[{'asDouble':0.25}]}", "m 0.25")]
    [InlineData("'gauge':{'dataPoints':[{'asDouble':'NaN'}]}", "m NaN")]
    [InlineData("'gauge':{'dataPoints':[{}]}", "m 0")]
    [InlineData("'gauge':{'dataPoints':[{'asInt':'5','flags':1}]}", "m NaN")]
    [InlineData("'gauge':{'dataPoints':[{'asInt':'1','attributes':[@a=x]},{'asInt':'2','attributes':[@a=y]}]}",
        "m{a='x'} 1", "m{a='y'} 2")]
    [InlineData("'gauge':{'dataPoints':[]}")]
    [InlineData("'unit':'s'")]
    [InlineData("'unit':'1','gauge':{'dataPoints':[{'asInt':'1'}]}", "m_ratio 1")]
    [InlineData("'unit':'By','gauge':{'dataPoints':[{'asInt':'1'}]}", "m_bytes 1")]
    [InlineData("'sum':{'aggregationTemporality':2,'isMonotonic':true,'dataPoints':[{'asInt':'5'}]}", "m_total 5")]
    [InlineData("'sum':{'aggregationTemporality':2,'dataPoints':[{'asInt':'5'}]}", "m 5")]
    [InlineData("'unit':'1','sum':{'aggregationTemporality':2,'dataPoints':[{'asInt':'5'}]}", "m 5")]
    [InlineData("'unit':'s','sum':{'aggregationTemporality':2,'isMonotonic':true,'dataPoints':[{'asInt':'5'}]}",
        "m_seconds_total 5")]
    [InlineData("'sum':{'aggregationTemporality':1,'isMonotonic':true,'dataPoints':[{'asInt':'5'}]}")]
    [InlineData("'sum':{'isMonotonic':true,'dataPoints':[{'asInt':'5'}]}")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'3','sum':1.5,"
        + "'bucketCounts':['1','2'],'explicitBounds':[0.5]}]}",
        "m_sum 1.5", "m_count 3", "m_bucket{le='0.5'} 1", "m_bucket{le='+Inf'} 3")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'3'}]}",
        "m_count 3", "m_bucket{le='+Inf'} 3")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'1',"
        + "'bucketCounts':['0','1','0'],'explicitBounds':[0.0000001,1000000000]}]}",
        "m_count 1", "m_bucket{le='0.0000001'} 0", "m_bucket{le='1000000000'} 1", "m_bucket{le='+Inf'} 1")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'3','flags':1}]}",
        "m_sum NaN", "m_count NaN", "m_bucket{le='+Inf'} NaN")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'flags':1,"
        + "'bucketCounts':['0','0'],'explicitBounds':[1]}]}",
        "m_sum NaN", "m_count NaN", "m_bucket{le='1'} NaN", "m_bucket{le='+Inf'} NaN")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'15',"
        + "'bucketCounts':['1','2','4','8','0'],'explicitBounds':[5,1,5,'Infinity']}]}",
        "m_count 15", "m_bucket{le='1'} 2", "m_bucket{le='5'} 7", "m_bucket{le='+Inf'} 15")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'1','attributes':[@le=x]}]}",
        "m_count{le='x'} 1", "m_bucket{le='+Inf'} 1")]
    [InlineData("'histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'2','bucketCounts':['1','0','1'],"
        + "'explicitBounds':[1,2],'exemplars':[{'asInt':'3'},{'asDouble':1}]}]}",
        "m_count 2", "m_bucket{le='1'} 1+wire", "m_bucket{le='2'} 1", "m_bucket{le='+Inf'} 2+wire")]
    [InlineData("'histogram':{'aggregationTemporality':1,'dataPoints':[{'count':'3'}]}")]
    [InlineData("'summary':{'dataPoints':[{'count':'2','sum':3,'quantileValues':[{'quantile':0.5,'value':1},"
        + "{'quantile':0.99,'value':2}]}]}",
        "m_sum 3", "m_count 2", "m{quantile='0.5'} 1", "m{quantile='0.99'} 2")]
    [InlineData("'summary':{'dataPoints':[{'flags':1,'quantileValues':[{'quantile':1,'value':1}]}]}",
        "m_sum NaN", "m_count NaN", "m{quantile='1'} NaN")]
    [InlineData("'exponentialHistogram':{'aggregationTemporality':2,'dataPoints':[{'count':'2','scale':-5}]}")]
    [InlineData("'exponentialHistogram':{'aggregationTemporality':2,'dataPoints':[{'count':'2','scale':3}]}",
        "m histogram+wire")]
    public void A_metric_becomes_samples(string metric, params string[] samples) =>
        Assert.Equal(samples, Convert(Plain, metric));

    [Theory]
    [InlineData("@http.method=GET", "http_method='GET'")]
    [InlineData("@5xx=1", "key_5xx='1'")]
    [InlineData("@_a=1", "key_a='1'")]
    [InlineData("@__a=1", "__a='1'")]
    [InlineData("@a.b=1,@a_b=2", "a_b='2'")]
    [InlineData("{'key':'a','value':{'intValue':'3'}}", "a='3'")]
    [InlineData("{'key':'a','value':{'boolValue':false}}", "a='false'")]
    [InlineData("{'key':'a','value':{'doubleValue':1.5}}", "a='1.5'")]
    [InlineData("{'key':'a','value':{'arrayValue':{'values':[{'intValue':'1'}]}}}", "a='[1]'")]
    public void Attributes_become_labels(string attributes, string labels) => Assert.Equal(
        [$"m{{{labels}}} 1"],
        Convert(Plain, $"'gauge':{{'dataPoints':[{{'asInt':'1','attributes':[{attributes}]}}]}}"));

    [Fact]
    public void Options_say_what_series_tell_of_resource_and_scope()
    {
        const string Metric = "'unit':'s','gauge':{'dataPoints':[{'asInt':'1'}]}";
        const string Scope = "otel_scope_name='lib', otel_scope_version='2'";

        Assert.Equal(
            ["target_info{region='eu'} 1", $"m_seconds{{{Scope}}} 1"], Convert(new(), Metric, hasScope: true));
        Assert.Equal([$"otel_scope_info{{{Scope}}} 1", $"m_seconds{{{Scope}}} 1"],
            Convert(Plain with { IncludesScopeInfo = true }, Metric, hasScope: true));
        Assert.Equal(["m_seconds 1"], Convert(Plain with { IncludesScopeLabels = false }, Metric, hasScope: true));
        Assert.Equal(["m 1"], Convert(Plain with { AddsSuffixes = false }, Metric));
        Assert.Equal(
            ["m_seconds{region='eu', service_name='shop'} 1"],
            Convert(Plain with { ConvertsResources = true }, Metric));
        Assert.Equal(["target_info{region='eu', service_name='shop'} 1", "m_seconds 1"],
            Convert(new() { KeepsIdentifying = true }, Metric));
    }

    [Theory]
    [InlineData("")]
    [InlineData("@region=eu", "target_info{region='eu'} 1")]
    [InlineData("@service.name=a,@service.namespace=n,@service.instance.id=i",
        "target_info{instance='i', job='n/a'} 1", "otel_scope_info{instance='i', job='n/a'} 1")]
    [InlineData("@service.name=a,@job=b", "target_info{job='b'} 1", "otel_scope_info{job='a'} 1")]
    public void A_resource_and_an_unnamed_scope_become_info_series(string resource, params string[] samples) =>
        Assert.Equal(samples, Convert(new() { IncludesScopeInfo = true }, "'unit':''", resource: resource));

    [Fact]
    public void An_exponential_point_becomes_a_native_histogram_with_these_fields()
    {
        var writer = new HistogramWriter();

        Assert.Equal(
            writer.Write(7, 2, 1, 1e-128, 1, [(3, 2), (5, 1)], [(0, 3)], 0).ToArray(),
            ConvertExponential("'count':'7','sum':2,'scale':1,'zeroCount':'1',"
                + "'positive':{'offset':2,'bucketCounts':['2','0','1']},"
                + "'negative':{'offset':-1,'bucketCounts':['3']}"));
        Assert.Equal(
            writer.Write(6, 0, 8, 0.5, 0, [(1, 1), (2, 5)], [], 0).ToArray(),
            ConvertExponential(
                "'count':'6','scale':9,'zeroThreshold':0.5,'positive':{'offset':1,'bucketCounts':['1','2','3']}"));
        Assert.Equal(
            writer.Write(0, SampleNumber.Stale, 0, 1e-128, 0, [], [], 0).ToArray(),
            ConvertExponential("'count':'1','flags':1,'positive':{'bucketCounts':['1']}"));
    }

    [Fact]
    public void Exemplars_follow_their_native_histogram_oldest_first_and_with_only_their_ids()
    {
        var series = new OtlpMessage(ConvertExponential(
            "'exemplars':[{'timeUnixNano':'2000000','asInt':'4','spanId':'0000000000000000'},"
            + "{'timeUnixNano':'1000000','asDouble':5,'spanId':'00000000000000ab','filteredAttributes':[@a=b]}]"));

        Assert.Equal(
            ["1 5 span_id=00000000000000ab", "2 4 "],
            series.Messages(3).Select(exemplar => $"{exemplar.Number(3)} {exemplar.Double(2)} "
                + string.Concat(exemplar.Messages(1).Select(label => $"{label.Text(1)}={label.Text(2)}"))));
    }

    private static byte[] ConvertExponential(string point)
    {
        using var samples = CreateSamples(
            Plain, $"'exponentialHistogram':{{'aggregationTemporality':2,'dataPoints':[{{{point}}}]}}", "", "");
        return samples.Wire(samples[0]).ToArray();
    }

    /// <returns>Samples without time and job, which all have.</returns>
    private static List<string> Convert(
        PrometheusExporterOptions options, string metric, bool hasScope = false,
        string resource = "@service.name=shop,@region=eu")
    {
        var scope = hasScope ? "'scope':{'name':'lib','version':'2'}," : "";
        using var samples = CreateSamples(options, metric, scope, resource);
        var found = new List<string>();
        foreach (ref readonly var sample in samples.Samples)
            found.Add(Shorten(CollectingSamples.Describe(samples, sample)));
        return found;
    }

    private static SampleBatch CreateSamples(
        PrometheusExporterOptions options, string metric, string scope, string resource)
    {
        var request = ShortJson.Parse(OtlpSignal.Metrics, $$"""
            {'resourceMetrics':[{'resource':{'attributes':[{{resource}}]},
            'scopeMetrics':[{ {{scope}} 'metrics':[{'name':'m',{{metric}}}]}]}]}
            """);
        var samples = new SampleBatch();
        new PointSamples(new LabelSets(), options, samples, now: 0).Convert(new OtlpMessage(request));
        return samples;
    }

    /// <summary><c>{__name__="m", a="1", job="shop"} 5 0</c> becomes <c>m{a='1'} 5</c>.</summary>
    private static string Shorten(string sample)
    {
        var end = sample.LastIndexOf('}');
        var labels = sample[1..end].Replace('"', '\'').Split(", ");
        const string Name = "__name__='";
        var name = labels.First(label => label.StartsWith(Name, StringComparison.Ordinal))[Name.Length..^1];
        var others = string.Join(", ", labels.Where(
            label => label != "job='shop'" && !label.StartsWith(Name, StringComparison.Ordinal)));
        return name + (others.Length > 0 ? $"{{{others}}}" : "") + sample[(end + 1)..sample.LastIndexOf(' ')];
    }
}
