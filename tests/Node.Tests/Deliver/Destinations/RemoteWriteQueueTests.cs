using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>From the text of <c>prometheus.remote_write</c> to which samples are pushed, and when. Time is
/// virtual.</summary>
public sealed class RemoteWriteQueueTests
{
    private const string Id = "prometheus.remote_write.t";

    private readonly DeliveryFixture _fixture = new();
    private readonly List<TimeSpan> _pushedAt = [];
    private readonly SampleEndpoint _endpoint;
    private readonly DateTimeOffset _start;
    private Func<int> _answer = () => 204;
    private ISamplesInlet _inlet = null!;

    public RemoteWriteQueueTests()
    {
        _start = _fixture.Time.GetUtcNow();
        _endpoint = new SampleEndpoint(() =>
        {
            _pushedAt.Add(Elapsed);
            return _answer();
        });
    }

    private TimeSpan Elapsed => _fixture.Time.GetUtcNow() - _start;

    private IEnumerable<string> Series => _endpoint.Stored.Select(sample => sample.Split(' ')[0]);

    [Fact]
    public void External_labels_come_before_the_rules_of_the_endpoint()
    {
        Run("""
            write_relabel_config {
              source_labels = ["site"]
              target_label  = "site"
              replacement   = "${1}x"
            }
            """, () => SendAsync("a"), "external_labels = { site = `s` }");

        Assert.Equal(["a{site=\"sx\"}"], Series);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("queue_config { max_samples_per_send = 10 }", 5)]
    [InlineData("queue_config { min_shards = 3 }", 3)]
    public void Samples_are_divided_among_pushes(string block, int pushes)
    {
        Run(block, () => SendAsync([.. Enumerable.Range(0, 50).Select(i => $"s{i}")]));

        Assert.Equal((pushes, 50), (_endpoint.Pushes.Count, _endpoint.Stored.Count));
    }

    [Theory]
    [InlineData("", 1000)]
    [InlineData("queue_config { batch_send_deadline = `200ms` }", 200)]
    public void Samples_wait_for_more_until_the_deadline(string block, int milliseconds)
    {
        Run(block, async () =>
        {
            await SendAsync("first"); // after a quiet time it does not wait
            await Task.Delay(TimeSpan.FromMilliseconds(50), _fixture.Time);
            await SendAsync("second");
        });

        Assert.InRange(_pushedAt[1].TotalMilliseconds, milliseconds, milliseconds + 200);
    }

    [Theory]
    [InlineData("queue_config { min_backoff = `5s` }", 6, 5, 31)]
    [InlineData("queue_config { max_backoff = `30ms` }", 20, 0, 1)]
    public void Failed_pushes_are_repeated_within_the_backoff(string block, int failures, int least, int most)
    {
        _answer = () => _pushedAt.Count <= failures ? 503 : 204;

        Run(block, () => SendAsync("a"));

        Assert.InRange(_pushedAt[^1].TotalSeconds, least, most);
        Assert.Equal(failures, _fixture.Metrics.Sum("weir_remote_write_retries_total"));
        var metrics = _fixture.Metrics.Render();
        Assert.Matches($@"weir_remote_write_request_size_bytes_count\{{.*\}} {failures + 1}\n", metrics);
        Assert.Matches(@"weir_remote_write_sample_age_seconds_count\{.*\} 1\n", metrics);
    }

    [Fact]
    public void Without_retries_a_throttled_push_is_a_dead_letter_of_the_named_endpoint()
    {
        _answer = () => _pushedAt.Count == 1 ? 429 : 204;

        Run("name = `mimir`\nqueue_config { retry_on_http_429 = false }", () => SendAsync("a"));

        Assert.Empty(_endpoint.Stored);
        Assert.Equal("mimir", Assert.Single(_fixture.Spool.DeadLetters).Letter.Lane.Endpoint);
        Assert.True(_fixture.Metrics.Sum("weir_remote_write_dropped_bytes_total") > 0);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("metadata_config { send = false }", 0)]
    [InlineData("metadata_config { send_interval = `1h` }", 1)]
    public void Metadata_is_sent_once_an_interval(string block, int times)
    {
        Run(block, async () =>
        {
            await SendAsync("a");
            await Task.Delay(TimeSpan.FromMinutes(2), _fixture.Time);
            await SendAsync("a");
        });

        Assert.Equal(times, _endpoint.Metadata.Count);
    }

    [Fact]
    public void An_old_sample_is_dropped_though_a_new_one_comes_with_it()
    {
        Run("queue_config { sample_age_limit = `10m` }", () => SendAsync("old", "new"));

        Assert.Equal(["new"], Series);
        Assert.Equal(1, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
    }

    [Fact]
    public void Samples_that_grow_old_during_an_outage_are_dropped_also_those_whose_push_is_repeated()
    {
        _answer = () => Elapsed < TimeSpan.FromMinutes(20) ? 503 : 204;

        Run("queue_config { sample_age_limit = `10m` }", async () =>
        {
            foreach (var name in (string[])["repeated", "waiting", "waiting_too", "young"])
            {
                await SendAsync(name);
                await Task.Delay(TimeSpan.FromMinutes(4), _fixture.Time);
            }
        });

        Assert.Equal(["young"], Series);
        Assert.Equal(3, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
        Assert.Equal(1, _fixture.Metrics.Sum("prometheus_remote_storage_samples_total"));
        Assert.Empty(_fixture.Spool.DeadLetters);
    }

    /// <summary>Sends a sample of each name: of now, but for that of <c>old</c>.</summary>
    private async Task SendAsync(params string[] names)
    {
        var batch = new SampleBatch();
        batch.Describe([0x1a, 5, 0x08, 2, 0x12, 1, (byte)'a']); // a is a gauge
        foreach (var name in names)
        {
            var at = _fixture.Time.GetUtcNow().AddHours(name == "old" ? -1 : 0).ToUnixTimeMilliseconds();
            batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, name)]), at, 1);
        }

        await _inlet.SendAsync(batch, default);
    }

    private void Run(string endpoint, Func<Task> send, string arguments = "")
    {
        var options = ComponentText.Read<RemoteWriteOptions>($$"""
            prometheus.remote_write "t" {
              {{arguments}}
              endpoint {
                url = "http://127.0.0.1:1/write"
                {{endpoint}}
              }
            }
            """);
        _fixture.Run(DeliveryFixture.Settings(), async () =>
        {
            var host = new RecordingHost(Id, _fixture.Time);
            await using var component = new RemoteWriteComponent(host, _fixture.Delivery, _ => _endpoint);
            await component.ApplyAsync((object)options, default);
            using (_inlet = ((RemoteWriteExports)host.LastExport!).Receiver.Open()) await send();
            await _fixture.DeliveredAsync();
        }, Id);
    }
}
