using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Processors;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Node.Tests.Collect.OpenTelemetry.TelemetryText;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

public sealed class DeltaToCumulativeTests : IAsyncLifetime
{
    private const string Exponential = "exponentialHistogram";

    private readonly ManualTime _time = new();
    private readonly CollectingTelemetry _receiver = new();
    private readonly RecordingHost _host;
    private readonly DeltaToCumulativeComponent _component;

    public DeltaToCumulativeTests()
    {
        _host = new RecordingHost("otelcol.processor.deltatocumulative.t", _time);
        _component = new DeltaToCumulativeComponent(_host);
    }

    private IEnumerable<long> Totals =>
        _receiver.Metrics.SelectMany(metric => metric.Sum.DataPoints).Select(point => point.AsInt);

    public Task InitializeAsync() => ApplyAsync("");

    public async Task DisposeAsync() => await _component.DisposeAsync();

    [Theory]
    [InlineData("sum", "'asInt':5", "'asInt':-7", "'asInt':-2")]
    [InlineData("sum", "'asDouble':0.5", "'asInt':2", "'asDouble':2.5")]
    [InlineData("sum", "'asDouble':1", "'asDouble':'NaN'", "'asDouble':1")]
    [InlineData("histogram", "'count':1,'sum':1,'min':1,'max':1,'bucketCounts':[1,0],'explicitBounds':[2]",
        "'count':2,'sum':9,'min':2,'max':7,'bucketCounts':[1,1],'explicitBounds':[2]",
        "'count':3,'sum':10,'min':1,'max':7,'bucketCounts':[2,1],'explicitBounds':[2]")]
    [InlineData("histogram", "'count':1", "'count':1,'sum':4", "'count':2")]
    [InlineData("histogram", "'count':1,'sum':4,'min':4", "'count':0,'min':0", "'count':1,'sum':4,'min':4")]
    [InlineData("histogram", "'count':1,'bucketCounts':[1,0],'explicitBounds':[2]",
        "'count':1,'bucketCounts':[0,1],'explicitBounds':[3]",
        "'count':1,'bucketCounts':[0,1],'explicitBounds':[3]", 2)]
    [InlineData(Exponential, "'count':7,'zeroCount':1,'scale':1,'positive':{'offset':-1,'bucketCounts':[1,2,3]}",
        "'count':5,'positive':{'bucketCounts':[4]},'negative':{'offset':2,'bucketCounts':[1]}",
        "'count':12,'zeroCount':1,'positive':{'offset':-1,'bucketCounts':[1,9]},"
        + "'negative':{'offset':2,'bucketCounts':[1]}")]
    [InlineData(Exponential, "'count':1,'scale':5,'positive':{'bucketCounts':[1]}", "'count':1,'zeroCount':1",
        "'count':2,'zeroCount':1,'scale':5,'positive':{'bucketCounts':[1]}")]
    public async Task Two_deltas_add_up(string kind, string first, string second, string total, int start = 1)
    {
        await SendAsync(Point(2, first, kind));
        await SendAsync(Point(3, second, kind));

        var expected = MetricsRequest.Parser.ParseFrom(Request(OtlpSignal.Metrics, Point(3, total, kind, 2, start)));
        Assert.Equal(expected, _receiver.All<MetricsRequest>()[1]);
    }

    [Fact]
    public async Task Distant_exponential_buckets_reduce_the_scale()
    {
        await SendAsync(Point(2, "'scale':20,'positive':{'offset':-2147483648,'bucketCounts':[1]}", Exponential));
        await SendAsync(Point(3, "'scale':20,'positive':{'offset':2147483647,'bucketCounts':[2]}", Exponential));

        var total = _receiver.Metrics[1].ExponentialHistogram.DataPoints[0];
        Assert.Equal((-5, -64), (total.Scale, total.Positive.Offset));
        Assert.Equal([1UL, .. new ulong[126], 2UL], total.Positive.BucketCounts.ToArray());
    }

    [Fact]
    public async Task Each_stream_has_its_own_total_and_cumulative_metrics_pass()
    {
        const string Value = "'asInt':1,'attributes':[@a=1,@b=2]";

        await SendAsync(Point(2, Value));
        await SendAsync(Point(3, "'asInt':1,'attributes':[@a=2,@b=1]"));
        await SendAsync(Point(4, Value), resource: "@pid=2");
        await SendAsync(Point(5, Value).Replace("orders", "visits"));
        await SendAsync(Point(6, Value), tenant: "other");
        await SendAsync(Point(7, Value, temporality: 2));
        await SendAsync(Point(8, "'asInt':1,'attributes':[@b=2,@a=1]"));

        Assert.Equal([1, 1, 1, 1, 1, 1, 2], Totals);
        Assert.Empty(_host.Codes);
    }

    [Fact]
    [Provokes("telemetry.delta_out_of_order")]
    public async Task A_retry_is_not_added_twice_and_a_reload_keeps_the_total()
    {
        await SendAsync(Point(2));
        await SendAsync(Point(2));
        await ApplyAsync("max_streams = 9223372036854775807");
        await SendAsync(Point(3));

        Assert.Equal([1, 2], Totals);
        Assert.Equal(["telemetry.delta_out_of_order"], _host.Codes);
        Assert.Equal(1, _host.Events.Ledger.Drops.Others);
    }

    [Fact]
    [Provokes("telemetry.delta_stream_limit")]
    public async Task At_the_limit_known_streams_continue_and_stale_ones_make_room()
    {
        await ApplyAsync("max_streams = 1; max_stale = '10s'");

        await SendAsync(Point(2));
        await SendAsync(Point(2, "'asInt':50"), "@pid=2");
        _time.Advance(TimeSpan.FromSeconds(9));
        await SendAsync(Point(3));
        _time.Advance(TimeSpan.FromSeconds(10));
        await SendAsync(Point(4, "'asInt':70"), "@pid=2");

        Assert.Equal([1, 2, 70], Totals);
        Assert.Equal(["telemetry.delta_stream_limit"], _host.Codes);
    }

    [Fact]
    public void Memory_limits_the_streams_without_max_streams()
    {
        var points = Enumerable.Range(0, 100).Select(id => Point(2, $"'asInt':1,'attributes':[@id={id}]"));
        using var batch = Batch(OtlpSignal.Metrics, string.Join(',', points));

        var result = new DeltaStreams(bytesMax: 2000).Accumulate(batch, new(), TimeSpan.Zero);

        Assert.InRange(batch.Count, 5, 20);
        Assert.Equal(100 - batch.Count, result.OverLimit);
    }

    [Fact]
    [Provokes("telemetry.delta_dropped")]
    public async Task The_Prometheus_exporter_has_a_note_while_it_gets_deltas()
    {
        var exporter = new PrometheusExporterComponent(_host);
        await using var running = await RunningComponent.StartAsync(exporter, new PrometheusExporterOptions());
        using var inlet = exporter.Open();
        await inlet.SendAsync(Batch(OtlpSignal.Metrics, Point(2, temporality: 2)), default);
        Assert.Empty(_host.Codes);

        await inlet.SendAsync(Batch(OtlpSignal.Metrics, Point(2)), default);

        Assert.Equal("orders", (await _host.ReportedAsync("telemetry.delta_dropped"))["metric"]);
        var cleared = _host.UntilCodesAsync();
        while (await Task.WhenAny(cleared, _time.ArmedAsync()) != cleared) _time.AdvanceToNext();
        await cleared;
    }

    [Theory]
    [Provokes("telemetry.delta_series_shared")]
    [InlineData("process.pid", 1, 3, true)]
    [InlineData("process.pid", 1, 1, false)] // Prometheus sees this restart
    [InlineData("process.pid", 2, 3, false)]
    [InlineData("service.instance.id", 1, 3, false)]
    public async Task Runs_whose_totals_hide_each_other_in_one_series_get_a_note(
        string attribute, int temporality, int second, bool hasNote)
    {
        var exporter = new PrometheusExporterComponent(_host);
        await using var running = await RunningComponent.StartAsync(exporter, new PrometheusExporterOptions());
        await _component.ApplyAsync(new DeltaToCumulativeOptions { Output = new() { Metrics = [exporter] } }, default);

        Task CountAsync(int time, int value, int run) => SendAsync(
            Point(time, $"'asInt':{value}", temporality: temporality).Replace("'sum':{", "'sum':{'isMonotonic':true,"),
            $"@service.name=shop,@{attribute}={run}");

        await CountAsync(time: 2, value: 1, run: 1);
        await CountAsync(time: 3, value: 2, run: 1);
        Assert.Empty(_host.Codes);
        await CountAsync(time: 4, second, run: 2);

        Assert.Equal(hasNote ? ["telemetry.delta_series_shared"] : [], _host.Codes);
        if (!hasNote) return;
        var note = await _host.ReportedAsync("telemetry.delta_series_shared");
        Assert.Equal(("shop", attribute), (note.Subject, note["attributes"]));
    }

    private static string Point(
        int time, string value = "'asInt':1", string kind = "sum", int temporality = 1, int? start = null) =>
        $"{{'name':'orders','{kind}':{{'aggregationTemporality':{temporality},"
        + $"'dataPoints':[{{'startTimeUnixNano':{start ?? time - 1},'timeUnixNano':{time},{value}}}]}}}}";

    private async Task ApplyAsync(string arguments) => await _component.ApplyAsync(
        Load<DeltaToCumulativeOptions>(arguments) with { Output = To(_receiver) }, default);

    private async Task SendAsync(string metrics, string resource = "", string tenant = "")
    {
        using var inlet = _component.Open();
        var batch = Batch(OtlpSignal.Metrics, metrics, resource);
        batch.Metadata = new RequestMetadata(new Dictionary<string, string> { ["X-Scope-OrgID"] = tenant }, "");
        await inlet.SendAsync(batch, default);
    }
}
