using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Destinations;

public sealed class WriteComponentTests
{
    private readonly DeliveryFixture _fixture = new();
    private readonly List<(EndpointOptions Options, ScriptedPushClient Client)> _opened = [];
    private readonly List<LookupAddress> _asked = [];
    private readonly Queue<PushAnswer> _answers = new();
    private readonly RecordingHost _host;
    private bool _isUndefined;

    public WriteComponentTests() => _host = new RecordingHost(DeliveryFixture.Id, _fixture.Time);

    [Fact]
    public void Entries_sent_to_its_receiver_reach_its_endpoints() =>
        Run(async component =>
        {
            await component.ApplyAsync((object)Options(Endpoint("http://one/push"), Endpoint("http://two/push")),
                default);

            await _fixture.SendAsync("line");
            await _fixture.DeliveredAsync();

            Assert.All(_opened, one => Assert.Equal("line", DeliveryFixture.Lines(one.Client.Pushes)));
            Assert.Equal(2, _opened.Count);
        });

    [Fact]
    public void A_reload_keeps_the_clients_of_endpoints_that_did_not_change() =>
        Run(async component =>
        {
            await component.ApplyAsync((object)Options(Endpoint("http://one/push"), Endpoint("http://two/push")),
                default);

            await component.ApplyAsync(
                (object)Options(Endpoint("http://one/push"), Endpoint("http://two/push") with { TenantId = "t" }),
                    default);

            Assert.Equal(["http://one/push", "http://two/push", "http://two/push"], _opened.Select(one =>
                one.Options.Url));
        });

    [Fact]
    public void Unnamed_endpoints_are_named_by_url_and_tenant_without_credentials() =>
        Run(async component =>
        {
            await component.ApplyAsync(
                (object)Options(
                    Endpoint("http://user:secret@one:3100/push?token=secret"),
                    Endpoint("http://one:3100/push") with { TenantId = "t" },
                    Endpoint("http://one:3100/push") with { Name = "mine" }),
                default);
            await _fixture.SendAsync("line");
            await _fixture.DeliveredAsync();

            Assert.Equal(
                ["mine", "one:3100/push", "one:3100/push#t"],
                _fixture.Delivery.Lanes.Select(lane => lane.Lane.Endpoint).Order(StringComparer.Ordinal));
        });

    [Fact]
    public void Each_endpoint_whose_url_says_where_gets_a_client_to_ask_it() => Run(async component =>
    {
        await component.ApplyAsync(
            (object)Options(Endpoint("http://one/loki/api/v1/push"), Endpoint("http://two/push")), default);

        Assert.Equal("http://one/loki/api/v1/query_range", Assert.Single(_asked).Url.AbsoluteUri);
    });

    [Fact]
    public void An_endpoint_that_refused_to_be_asked_is_asked_again_after_a_reload() => Run(async component =>
    {
        await component.ApplyAsync((object)Options(Endpoint("http://one/loki/api/v1/push")), default);
        await DoubtAsync();
        await DoubtAsync();
        Assert.Equal(1, _fixture.Metric("weir_reconcile_lookups_total", "refused"));

        component.Reloaded();
        await DoubtAsync();

        Assert.Equal(2, _fixture.Metric("weir_reconcile_lookups_total", "refused"));
    });

    [Theory]
    [InlineData(401, 1)]
    [InlineData(429, 0)]
    public void A_reload_retries_rejected_credentials_at_once(int status, int pushes) => Run(async component =>
    {
        await component.ApplyAsync((object)Options(Endpoint("http://one/loki/api/v1/push")), default);
        for (var i = 0; i < 100; i++) _answers.Enqueue(ScriptedPushClient.Status(status));
        await _fixture.SendAsync("line");
        await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
        var before = _answers.Count;

        component.Reloaded();
        await Task.Delay(TimeSpan.FromMilliseconds(1), _fixture.Time);

        Assert.Equal(pushes, before - _answers.Count);
    });

    [Fact]
    public void Endpoints_that_only_their_credentials_tell_apart_are_numbered_and_keep_their_numbers() =>
        Run(async component =>
        {
            var (first, second) = (Endpoint("http://a:1@one/push"), Endpoint("http://b:2@one/push"));
            var problems = new OptionProblems();
            Options(first, second).Validate(problems);
            async Task<string> NamesAsync(WriteComponent of, params EndpointOptions[] endpoints)
            {
                await of.ApplyAsync((object)Options(endpoints), default);
                await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time); // the notes are committed
                return string.Join(' ', _fixture.Delivery.Destinations
                    .SelectMany(one => one.Settings.Endpoints).Select(one => one.Name));
            }

            Assert.Empty(problems.Items);
            Assert.Equal("one/push one/push#2", await NamesAsync(component, first, second));
            Assert.Equal("one/push#2 one/push", await NamesAsync(component, second, first));
            await using var restarted = Create();
            Assert.Equal("one/push#2 one/push", await NamesAsync(restarted, second, first));
            Assert.Equal("one/push#2", await NamesAsync(restarted, second));
        });

    [Fact]
    public void A_source_waits_for_a_destination_without_an_endpoint_until_it_has_one_that_works() =>
        Run(async component =>
        {
            const string source = "loki.source.file.a", other = "loki.write.other";
            await component.ApplyAsync((object)Options(), default);
            await _fixture.Delivery.ApplyAsync(
                other, DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient())));
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            var batch = _fixture.Batch(["one", "two"]);
            batch.Checkpoint = _fixture.Delivery.Positions.Begin(new SourcePosition(new SourceKey(source, "f"), 8, ""));
            var sending = inlet.SendAsync(batch, default).AsTask();
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
            Assert.False(sending.IsCompleted);

            _fixture.Events.HeldSources.NoteGraph(new Dictionary<string, IReadOnlyList<string>>
            {
                [source] = [DeliveryFixture.Id, "loki.process.p"], ["loki.process.p"] = [other],
            });

            await sending;
            Assert.Equal(2, _fixture.Metric("loki_write_dropped_entries_total", "no_endpoint"));
            await _fixture.Delivery.RemoveAsync(other, default);
            Assert.False(_fixture.Events.HeldSources.HasOtherWay(source));
        });

    [Fact]
    public void Entries_that_are_sent_again_and_refused_anew_count_once() => Run(async component =>
    {
        await component.ApplyAsync((object)Options(Endpoint("http://one/push")), default);
        _answers.Enqueue(ScriptedPushClient.Status(260));
        _answers.Enqueue(ScriptedPushClient.Status(260));
        await _fixture.SendAsync("one", "two");
        await _fixture.DeliveredAsync();
        async Task<(long, long)> ResendAsync()
        {
            await _fixture.Delivery.ResendDeadLettersAsync(
                [.. _fixture.Spool.DeadLetters.Select(one => one.Id)], default);
            await _fixture.DeliveredAsync();
            var lane = Assert.Single(_fixture.Delivery.Lanes);
            return (lane.RefusedEntries, lane.RefusedLately);
        }

        Assert.Equal((2, 2), await ResendAsync());
        Assert.Equal((0, 0), await ResendAsync());
    });

    [Fact]
    public void A_name_that_Weir_gives_itself_is_refused()
    {
        var problems = new OptionProblems();

        (Endpoint("http://one:3100/push") with { Name = "@broker" }).Validate(problems);

        Assert.Equal("name", Assert.Single(problems.Items).Name);
    }

    [Fact]
    public void Endpoints_with_the_same_name_or_the_same_settings_are_refused()
    {
        var same = new OptionProblems();
        var named = new OptionProblems();

        Options(Endpoint("http://one/push"), Endpoint("http://one/push")).Validate(same);
        Options(Endpoint("http://a/") with { Name = "x" }, Endpoint("http://b/") with { Name = "x" }).Validate(named);

        Assert.Equal("two endpoints have the same settings", Assert.Single(same.Items).Message);
        Assert.Equal("two endpoints are named \"x\"", Assert.Single(named.Items).Message);
    }

    [Fact]
    [Provokes("destination.no_endpoint")]
    public void A_destination_without_an_endpoint_says_that_its_sources_wait() => Run(async component =>
    {
        await component.ApplyAsync((object)Options(), default);

        Assert.Equal("destination.no_endpoint", (await FindFaultAsync(component))?.Code);
    });

    [Fact]
    [Provokes("destination.lane_failing")]
    public void What_waits_for_an_endpoint_that_is_gone_is_trouble_of_its_destination() => Run(async component =>
    {
        _answers.Enqueue(ScriptedPushClient.Status(401));
        await component.ApplyAsync((object)Options(Endpoint("http://one/push")), default);
        await _fixture.SendAsync("line");
        await Task.Delay(TimeSpan.FromMilliseconds(200), _fixture.Time); // refused, and not tried again yet
        await component.ApplyAsync((object)Options(Endpoint("http://two/push") with { TenantId = "other" }), default);

        var fault = (await FindFaultAsync(component))!;
        Assert.Equal(("destination.lane_failing", "lane.orphaned"), (fault.Code, fault["code"]));
    });

    [Fact]
    public void An_endpoint_that_refuses_entries_is_trouble_for_some_minutes() => Run(async component =>
    {
        _answers.Enqueue(ScriptedPushClient.Status(400));
        await component.ApplyAsync((object)Options(Endpoint("http://one/push")), default);
        await _fixture.SendAsync("one", "two");
        await _fixture.DeliveredAsync();

        Assert.Equal("rejected.entries", (await FindFaultAsync(component))?["code"]);
        await Task.Delay(LaneStatus.Lately, _fixture.Time);
        Assert.Null(await FindFaultAsync(component));
    });

    [Fact]
    public void The_tenant_that_lags_is_named_with_the_endpoints_answer() => Run(async component =>
    {
        for (var i = 0; i < 1000; i++) _answers.Enqueue(ScriptedPushClient.Status(429, "rate limit of noisy"));
        await component.ApplyAsync((object)Options(Endpoint("http://one/push")), default);
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(_fixture.Batch(["line"], new("job", "a"), new("__tenant_id__", "noisy")), default);
        await Task.Delay(TimeSpan.FromMinutes(10), _fixture.Time);

        var fault = (await FindFaultAsync(component))!;

        Assert.Equal(("one/push", "noisy", FaultLevel.Warning), (fault.Subject, fault["tenant"], fault.Level));
        Assert.Contains("rate limit of noisy", fault["cause"], StringComparison.Ordinal);
        _answers.Clear();
    });

    [Fact]
    [Provokes("destination.no_writer")]
    public void A_destination_that_no_writer_of_the_cluster_defines_says_that_its_fragments_wait()
    {
        _isUndefined = true;
        Run(async component =>
        {
            await component.ApplyAsync((object)Options(Endpoint("http://one/push")), default);

            Assert.Equal("destination.no_writer", (await FindFaultAsync(component))?.Code);
        });
    }

    [Fact]
    public async Task Echo_says_each_entry_in_the_log_of_the_process()
    {
        var host = new RecordingHost("loki.echo.here");
        await using var component = new EchoComponent(host);
        using var inlet = component.Open();
        var batch = new LogBatch();
        batch.Add(1_700_000_000_123_456_789, host.Labels.Of([new Label("job", "a")]), "hello"u8, 0);

        await inlet.SendAsync(batch, default);

        Assert.Equal(
            """Info loki.echo.here: received log entry entry=hello entry_timestamp=2023-11-14T22:13:20.123456789Z """
            + """labels={job="a"} structured_metadata={}""",
            Assert.Single(host.Log.Lines));
    }

    private void Run(Func<WriteComponent, Task> body) =>
        _fixture.Run(DeliveryFixture.Settings(), async () =>
        {
            var component = Create();
            await body(component);
            await component.DisposeAsync();
        });

    private WriteComponent Create() => new(_host, _fixture.Delivery,
        endpoint =>
        {
            var client = new ScriptedPushClient((_, _) =>
                ValueTask.FromResult(_answers.TryDequeue(out var one) ? one : ScriptedPushClient.Accepted));
            _opened.Add((endpoint, client));
            return client;
        },
        (_, address) =>
        {
            _asked.Add(address);
            return new ScriptedLogQuery(() => []) { Instead = _ => ScriptedLogQuery.Status(403) };
        },
        isUndefined: _isUndefined ? _ => true : null);

    /// <summary>What the component says of its health after some looks.</summary>
    private async Task<Fault?> FindFaultAsync(WriteComponent component)
    {
        using var stop = new CancellationTokenSource();
        var run = component.RunAsync(stop.Token);
        await Task.Delay(TimeSpan.FromSeconds(11), _fixture.Time);
        stop.Cancel();
        await run.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return _host.Faults is [var worst, ..] ? worst : null;
    }

    /// <summary>Delivers a line whose first push has an unknown outcome.</summary>
    private async Task DoubtAsync()
    {
        _answers.Enqueue(ScriptedPushClient.Status(500));
        await _fixture.SendAsync("line");
        await _fixture.DeliveredAsync();
    }

    private static WriteOptions Options(params EndpointOptions[] endpoints) => new() { Endpoints = endpoints };

    private static EndpointOptions Endpoint(string url) => new() { Url = url };
}
