using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Tests.Delivery.Pushing;
using Weir.Routing.Tests.Pipeline;

namespace Weir.Routing.Tests.Delivery.Destinations;

/// <summary>The arguments of <c>loki.write</c>, from their text to the pushes, in virtual time.</summary>
public sealed class WriteArgumentTests
{
    private readonly DeliveryFixture _fixture = new();
    private readonly Queue<int> _statuses = new();
    private readonly List<TimeSpan> _pushedAt = [];
    private readonly List<LookupAddress> _lookups = [];
    private readonly ScriptedLogQuery _query = new(() => []);
    private ScriptedPushClient _client;
    private readonly DateTimeOffset _start;
    private TimeSpan _answerTime;

    public WriteArgumentTests()
    {
        _start = _fixture.Time.GetUtcNow();
        _client = new ScriptedPushClient(async (_, cancel) =>
        {
            _pushedAt.Add(Elapsed);
            await Task.Delay(_answerTime, _fixture.Time, cancel);
            return ScriptedPushClient.Status(_statuses.TryDequeue(out var status) ? status : 204);
        });
    }

    private TimeSpan Elapsed => _fixture.Time.GetUtcNow() - _start;

    private IEnumerable<ReceivedEntry> Entries => _client.Pushes.SelectMany(push => push.Entries);

    [Theory]
    [InlineData("external_labels = {dc = \"x\"}", "job", "{app=\"a\", dc=\"x\", job=\"1\"}",
        "{app=\"a\", dc=\"x\", job=\"2\"}")]
    [InlineData("max_streams = 1", "job", "{app=\"a\", job=\"1\"}")]
    [InlineData("max_tenants = 1", "__tenant_id__", "1{app=\"a\"}")]
    [InlineData("cardinality_guard {\n max_values_per_label = 1\n action = \"demote\"\n}", "job",
        "{app=\"a\", job=\"1\"}", "{app=\"a\"}{\"job\":\"2\"}")]
    public void Streams_arrive_as_the_destination_shapes_them(string body, string label, params string[] expected)
    {
        Run(Write("", body), () => SendStreamsAsync(label, 2));

        Assert.Equal(expected, Entries.OrderBy(entry => entry.Line, StringComparer.Ordinal)
            .Select(entry => $"{entry.Tenant}{entry.Stream}{entry.Metadata}"));
    }

    [Fact]
    public void Metrics_show_the_budget_and_the_backlog_under_the_name_of_the_endpoint()
    {
        _answerTime = TimeSpan.FromSeconds(5);
        var text = Write("name = \"mine\"\n tenant_id = \"t\"", "cardinality_guard { max_values_per_label = 7 }");

        Run(text, async () =>
        {
            await _fixture.SendAsync("line");
            await Task.Delay(TimeSpan.FromSeconds(3), _fixture.Time);
            _fixture.Metrics.Render();

            Assert.Equal(7, _fixture.Metrics.Sum("weir_cardinality_values_max"));
            Assert.Equal(1, _fixture.Metrics.Sum("weir_lane_in_flight_fragments"));
            Assert.True(_fixture.Metrics.Sum("weir_lane_backlog_bytes") > 0);
            Assert.Equal("mine", Assert.Single(_fixture.Delivery.Lanes).Lane.Endpoint);
        });

        Assert.Equal("t", Assert.Single(_client.Pushes).Tenant);
    }

    [Fact]
    public void A_push_waits_for_more_lines_and_has_no_more_than_fit()
    {
        Run(Write("batch_wait = \"1m\"\n batch_size = \"1000B\""), async () =>
        {
            for (var i = 0; i < 30; i++)
            {
                await _fixture.SendAsync(new string('x', 100));
                await Task.Delay(TimeSpan.FromSeconds(0.9), _fixture.Time);
            }

            await Task.Delay(TimeSpan.FromMinutes(2), _fixture.Time);
        });

        Assert.Equal(30, Entries.Count());
        Assert.InRange(_client.Pushes.Max(push => push.Entries.Count), 5, 10);
    }

    [Fact]
    public void Failed_pushes_wait_between_the_two_periods_until_the_retries_are_used_up()
    {
        for (var i = 0; i < 100; i++) _statuses.Enqueue(503);

        Run(Write("min_backoff_period = \"1m\"\n max_backoff_period = \"2m\"\n max_backoff_retries = 12"),
            () => _fixture.SendAsync("line"));

        var waits = _pushedAt.Zip(_pushedAt.Skip(1), (one, next) => (next - one).TotalSeconds).ToList();
        Assert.InRange(_pushedAt.Count, 12, 13);
        Assert.All(waits, wait => Assert.InRange(wait, 6, 121));
        Assert.Single(_fixture.Spool.DeadLetters);
    }

    [Fact]
    public void Without_retries_for_429_the_push_becomes_a_dead_letter()
    {
        _statuses.Enqueue(429);

        Run(Write("retry_on_http_429 = false"), () => _fixture.SendAsync("line"));

        Assert.Equal(1, _fixture.Metric("loki_write_dropped_entries_total", "rate_limited"));
    }

    [Theory]
    [InlineData("queue_config { min_shards = 4 }", true)]
    [InlineData("queue_config { min_shards = 4 }\n tenant_limits { max_in_flight_bytes = \"1B\" }", false)]
    public void Shards_push_side_by_side_unless_the_tenant_may_not(string endpoint, bool isParallel)
    {
        _answerTime = TimeSpan.FromSeconds(5);

        Run(Write(endpoint + "\n reconcile { prove = false }"), () => SendStreamsAsync("job", 40));

        Assert.Equal((4, isParallel), (_pushedAt.Count, _pushedAt[1] - _pushedAt[0] < _answerTime));
    }

    [Fact]
    public void A_tenant_sends_its_burst_at_once_and_the_rest_at_its_rate()
    {
        Run(Write("tenant_limits {\n rate = \"1B\"\n burst = \"200B\"\n}"), async () =>
        {
            for (var i = 0; i < 3; i++)
            {
                await _fixture.SendAsync(new string('x', 100));
                await Task.Delay(TimeSpan.FromSeconds(5), _fixture.Time);
            }
        });

        Assert.InRange(_pushedAt[1].TotalSeconds, 5, 10);
        Assert.InRange(_pushedAt[2].TotalSeconds, 95, 110);
    }

    [Fact]
    public void What_finds_no_room_in_a_queue_that_does_not_block_is_dropped()
    {
        _fixture.Spool.Committing = async _ => await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time);

        // 6 MB: the default has room for them.
        Run(Write("queue_config {\n capacity = \"100KiB\"\n block_on_overflow = false\n}"), async () =>
        {
            for (var i = 0; i < 30; i++) await _fixture.SendAsync(new string('x', 200_000));
        });

        Assert.InRange(Entries.Count(), 1, 29);
        Assert.Equal(30 - Entries.Count(), _fixture.Metric("loki_write_dropped_entries_total", "queue_is_full"));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("queue_config { drain_timeout = \"1s\" }", false)]
    public void A_stop_waits_for_a_slow_endpoint_as_long_as_it_is_told(string endpoint, bool isDelivered)
    {
        _answerTime = TimeSpan.FromSeconds(0.9);

        Run(Write($"batch_size = \"100B\"\n{endpoint}"), async () =>
        {
            for (var i = 0; i < 8; i++) await _fixture.SendAsync(new string('x', 100));
        }, awaitsDelivery: false);

        Assert.Equal(isDelivered, _fixture.Spool.Fragments.Count == 0);
    }

    [Theory]
    [InlineData("", "http://loki/loki/api/v1/query_range")]
    [InlineData("reconcile { url = \"http://reader/query\" }", "http://reader/query")]
    [InlineData("reconcile { enabled = \"false\" }", null)]
    public void After_a_push_in_doubt_the_endpoint_is_asked_where_it_says(string endpoint, string? asked)
    {
        _statuses.Enqueue(500);

        Run(Write(endpoint), () => _fixture.SendAsync("line"));

        Assert.Equal(asked, _query.Asked.Count > 0 ? Assert.Single(_lookups).Url.AbsoluteUri : null);
    }

    [Theory]
    [InlineData("", 2, 0)]
    [InlineData("time_sharding = false", 1, 1)]
    [InlineData("reconcile { prove = false }", 1, 0)]
    public void The_arguments_for_late_lines_decide_what_becomes_of_them(string endpoint, int stored, int deadLetters)
    {
        var loki = new StockLoki(_fixture.Time);
        loki.Advance("web");
        _client = loki.Client;

        Run(Write(endpoint), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            await inlet.SendAsync(loki.CreateBatch(_fixture.Labels, ["web", "cron"], [120]), default);
        });

        Assert.Equal((stored, deadLetters), (loki.Held.Count, _fixture.Spool.DeadLetters.Count));
    }

    private static string Write(string endpoint, string body = "") => $$"""
        loki.write "default" {
          endpoint {
            url = "http://loki/loki/api/v1/push"
            {{endpoint}}
          }
          {{body}}
        }
        """;

    /// <summary>Sends the lines 1, 2, …, each with its number as the value of the label.</summary>
    private async Task SendStreamsAsync(string label, int count)
    {
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        for (var i = 1; i <= count; i++)
            await inlet.SendAsync(_fixture.Batch([$"{i}"], new Label("app", "a"), new Label(label, $"{i}")), default);
    }

    private void Run(string text, Func<Task> send, bool awaitsDelivery = true) =>
        _fixture.Run(DeliveryFixture.Settings(), async () =>
        {
            await using var component = new WriteComponent(
                new RecordingHost(DeliveryFixture.Id, _fixture.Time), _fixture.Delivery, _ => _client, OpenQuery);
            await component.ApplyAsync(Configured.Options<object>(text), default);
            await send();
            if (awaitsDelivery) await _fixture.DeliveredAsync();
        });

    private ScriptedLogQuery OpenQuery(EndpointOptions endpoint, LookupAddress address)
    {
        _lookups.Add(address);
        return _query;
    }
}
