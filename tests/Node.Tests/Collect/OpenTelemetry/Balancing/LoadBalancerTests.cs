using Weir.Node.Deliver.Otlp;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Lanes;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Balancing;

/// <summary>Where <c>otelcol.exporter.loadbalancing</c> sends records, also when backends go.</summary>
public sealed class LoadBalancerTests : IAsyncLifetime
{
    private const int Traces = 60;
    private const string Point = "'gauge':{'dataPoints':[{}]}";

    private static readonly string[] Three = ["a:1", "b:1", "c:1"];

    private readonly BalancerRig _rig = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("", BackendRing.Size)]
    [InlineData("ring_size = 36000", BackendRing.FormerSize)]
    public async Task Spans_and_logs_of_a_trace_go_to_its_backend_on_the_ring(string argument, int size)
    {
        await _rig.StartAsync($"resolver {{ static {{ hostnames = ['c:1', 'a', 'b:1', 'a:4317'] }} }}; {argument}");

        await SendAsync(round: 1);
        await SendAsync(round: 2);
        await _rig.SendAsync(OtlpSignal.Logs, string.Join(',', Enumerable.Range(1, Traces)
            .Select(trace => $"{{'traceId':'{BalancerRig.IdOf(trace)}'}}")));
        await _rig.LedgerAsync(read: 3 * Traces, delivered: 3 * Traces);

        var ring = new BackendRing(["a", "b:1", "c:1"], size);
        string[] backends = ["a:4317", "b:1", "c:1"];
        Assert.All(_rig.Spans, span => Assert.Equal(backends[ring.Find(TraceOf(span.Name))], span.Backend));
        Assert.All(_rig.Taken<LogsRequest>(), taken => Assert.All(
            taken.Request.ResourceLogs.SelectMany(one => one.ScopeLogs[0].LogRecords),
            record => Assert.Equal(backends[ring.Find(record.TraceId.Span)], taken.Backend)));
        Assert.Equal(3, _rig.Host.Metrics.Sum("otelcol_loadbalancer_num_backends"));
    }

    /// <param name="together">What has one backend: s for a service, r for a resource, m for the name of a metric.
    /// Anything wider is spread.</param>
    [Theory]
    [InlineData("routing_key = 'traceID'", "s")]
    [InlineData("routing_key = 'service'", "s")]
    [InlineData("routing_key = 'resource'", "sr")]
    [InlineData("routing_key = 'metric'", "m")]
    [InlineData("routing_key = 'streamID'", "srm")]
    public async Task Metrics_go_together_by_the_routing_key(string argument, string together)
    {
        await _rig.StartAsync($"{BalancerRig.Static(Three)}; {argument}");

        var metrics = string.Join(',', Enumerable.Range(0, 12).Select(name => $"{{'name':'m{name}',{Point}}}"));
        for (var i = 0; i < 36; i++)
        {
            await _rig.SendAsync(OtlpSignal.Metrics, metrics, $"@service.name=s{i / 4},@pod=p{i % 4}");
            await _rig.SendAsync(OtlpSignal.Metrics, metrics, $"@pod=p{i % 4},@service.name=s{i / 4}");
        }

        await _rig.LedgerAsync(read: 864, delivered: 864);
        var points = (
            from taken in _rig.Taken<MetricsRequest>()
            from resource in taken.Request.ResourceMetrics
            let values = resource.Resource.Attributes.ToDictionary(one => one.Key, one => one.Value.StringValue)
            from metric in resource.ScopeMetrics[0].Metrics
            select (taken.Backend, Keys: new[] { values["service.name"], values["pod"], metric.Name })).ToList();
        Assert.True(IsTogether(together));
        Assert.All(together, left => Assert.False(IsTogether(together.Replace($"{left}", ""))));

        bool IsTogether(string by) => points
            .GroupBy(point => string.Concat(by.Select(letter => point.Keys["srm".IndexOf(letter)])))
            .All(same => same.DistinctBy(point => point.Backend).Count() == 1);
    }

    [Fact]
    public async Task Spans_of_a_service_go_together_where_it_is_the_key()
    {
        await _rig.StartAsync($"{BalancerRig.Static(Three)}; routing_key = 'service'");

        for (var service = 0; service < 12; service++)
            await _rig.SendAsync(OtlpSignal.Traces, BalancerRig.SpansOf(10, service), $"@service.name=s{service}");

        await _rig.LedgerAsync(read: 120, delivered: 120);
        Assert.Equal(12, _rig.Spans.DistinctBy(span => (span.Name.Split(' ')[1], span.Backend)).Count());
        Assert.NotEqual(1, _rig.Spans.DistinctBy(span => span.Backend).Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_backlog_of_a_backend_that_goes_follows_its_traces_although_the_spool_is_full(bool isRestarted)
    {
        var waiting = await LeaveBacklogAsync();

        _rig.Spool.BytesMax = 1;
        await (isRestarted ? _rig.StartAsync(BalancerRig.Static(Three[..2]))
            : _rig.ReloadAsync(BalancerRig.Static(Three[..2])));
        await _rig.LedgerAsync(read: Traces, delivered: Traces);
        _rig.Spool.BytesMax = long.MaxValue;
        await SendAsync(round: 2);
        await _rig.LedgerAsync(read: 2 * Traces, delivered: 2 * Traces);

        AssertOnceAndTogether(2 * Traces);
        Assert.Equal(waiting, _rig.Host.Metrics.Sum("weir_loadbalancer_moved_records_total"));
        Assert.DoesNotContain("host=\"c:1\"", _rig.Host.Metrics.Render());
    }

    [Fact]
    public async Task A_backend_that_goes_during_a_move_makes_no_other_one_get_its_share_twice()
    {
        var waiting = await LeaveBacklogAsync();
        _rig.Answers["b:1"] = 503;

        await _rig.ReloadAsync(BalancerRig.Static(Three[..2]));
        await _rig.Changed.UntilAsync("the share of a, and two attempts at b",
            () => _rig.Spans.Count > Traces - waiting && _rig.Refused.GetValueOrDefault("b:1") >= 2);
        var stuck = _rig.Lanes.Single(lane => lane.BacklogFragments > 0);
        await _rig.ReloadAsync(BalancerRig.Static("a:1", "d:1"));
        await _rig.LedgerAsync(read: Traces, delivered: Traces);

        Assert.Equal(("c:1/", LaneState.Retrying), (stuck.Lane.Endpoint, stuck.State));
        Assert.Equal("its backlog goes to b:1/: status 503: not now", stuck.LastError);
        AssertOnceAndTogether(Traces);
    }

    [Fact]
    public async Task Only_the_share_that_a_backend_refuses_becomes_a_dead_letter()
    {
        await LeaveBacklogAsync();
        _rig.Answers["b:1"] = 400;
        var (before, after) = (new BackendRing(Three, BackendRing.Size), new BackendRing(Three[..2], BackendRing.Size));
        var refused = Enumerable.Range(1, Traces).Select(trace => TraceOf($"{trace} 1"))
            .Count(trace => before.Find(trace) == 2 && after.Find(trace) == 1);

        await _rig.ReloadAsync(BalancerRig.Static(Three[..2]));

        await _rig.LedgerAsync(read: Traces, delivered: Traces - refused, letters: refused);
        Assert.Equal("b:1/", Assert.Single(_rig.Spool.DeadLetters).Letter.Lane.Endpoint);
        AssertOnceAndTogether(Traces - refused);
    }

    [Fact]
    public async Task Without_a_backend_records_wait_in_the_spool_until_there_are_some()
    {
        await _rig.StartAsync("resolver { static { hostnames = [] } }");

        await SendAsync(round: 1);
        await _rig.LedgerAsync(read: Traces, delivered: 0, waiting: Traces);
        var codes = _rig.Host.Codes;
        await _rig.ReloadAsync(BalancerRig.Static(Three));
        await SendAsync(round: 2);

        await _rig.LedgerAsync(read: 2 * Traces, delivered: 2 * Traces);
        Assert.Equal("telemetry.no_backend", codes[0]);
        AssertOnceAndTogether(2 * Traces);
    }

    [Fact]
    public async Task A_backend_sees_the_arguments_of_the_client_and_is_asked_again_after_the_timeout()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            _rig.Changed.Raise();
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        }, isHttp2: true);
        _rig.Open = backend => new OtlpGrpcClient(backend, TimeProvider.System);
        await _rig.StartAsync(BalancerRig.Static($"127.0.0.1:{server.Port}"), """
            protocol { otlp { timeout = '200ms'; retry { initial_interval = '1ms'; max_interval = '1ms' }
            client { authority = 'tempo.example'; compression = 'none'; headers = { team = 'shop' }
            auth = otelcol.auth.bearer.a.handler; tls { insecure = true }; } } }
            """, "otelcol.auth.bearer { token = 'open' }");

        await SendAsync(round: 1);
        await _rig.Changed.UntilAsync("a second attempt", () => server.Seen.Count >= 2);

        var headers = server.Seen.First().Headers;
        Assert.Equal("tempo.example identity shop Bearer open",
            $"{headers.Host} {headers["grpc-encoding"]} {headers["team"]} {headers.Authorization}");
        Assert.StartsWith("no answer within 0.2 s", _rig.Lanes.Single().LastError, StringComparison.Ordinal);
    }

    private static byte[] TraceOf(string span) =>
        Convert.FromHexString(BalancerRig.IdOf(int.Parse(span.Split(' ')[0], provider: null)));

    private Task SendAsync(int round) => _rig.SendAsync(OtlpSignal.Traces, BalancerRig.SpansOf(Traces, round));

    /// <returns>Spans that wait for the third backend, which is down. The others have theirs.</returns>
    private async Task<int> LeaveBacklogAsync()
    {
        var ring = new BackendRing(Three, BackendRing.Size);
        var waiting = Enumerable.Range(1, Traces).Count(trace => ring.Find(TraceOf($"{trace} 1")) == 2);
        _rig.Answers["c:1"] = 503;
        await _rig.StartAsync(BalancerRig.Static(Three));
        await SendAsync(round: 1);
        await _rig.RefusedAsync("c:1");
        await _rig.LedgerAsync(read: Traces, delivered: Traces - waiting, waiting);
        return waiting;
    }

    private void AssertOnceAndTogether(int spans)
    {
        Assert.Equal(spans, _rig.Spans.Count);
        Assert.Equal(spans, _rig.Spans.DistinctBy(span => span.Name).Count());
        Assert.All(_rig.Spans.GroupBy(span => span.Name.Split(' ')[0]),
            trace => Assert.Single(trace.DistinctBy(span => span.Backend)));
    }
}
