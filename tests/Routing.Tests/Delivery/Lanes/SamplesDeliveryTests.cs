using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Tests.Lanes;

/// <summary>Samples on the way that lines take: fragments, spool, lanes, dead letters.</summary>
public sealed class SamplesDeliveryTests
{
    private const string Id = "prometheus.remote_write.default";

    private readonly DeliveryFixture _fixture = new();

    [Fact]
    public void Samples_arrive_with_external_labels_that_a_series_does_not_have_itself()
    {
        var endpoint = new SampleEndpoint();
        var settings = Settings(Endpoint(endpoint)) with
        {
            ExternalLabels = [new Label("job", "other"), new Label("region", "eu")],
        };

        _fixture.Run(settings, async () =>
        {
            await SendAsync(("up", 1000, 1), ("load", 1000, 0.5), ("load", 2000, 0.25));
            await _fixture.DeliveredAsync();
            _fixture.Metrics.Render(); // collects the gauges of the lanes
        }, Id);

        Assert.Equal(
        [
            "up{job=\"a\", region=\"eu\"} 1 1000", "load{job=\"a\", region=\"eu\"} 0.5 1000",
            "load{job=\"a\", region=\"eu\"} 0.25 2000",
        ], endpoint.Stored);
        Assert.Equal(3, _fixture.Metrics.Sum("prometheus_remote_storage_samples_total"));
        Assert.Equal(3, _fixture.Metrics.Sum("prometheus_remote_write_wal_samples_appended_total"));
        Assert.Equal(2, _fixture.Metrics.Sum("prometheus_remote_storage_highest_timestamp_in_seconds"));
        Assert.Equal(2, _fixture.Metrics.Sum("prometheus_remote_storage_queue_highest_sent_timestamp_seconds"));
        Assert.Equal(0, _fixture.Metrics.Sum("loki_write_sent_entries_total"));
    }

    [Fact]
    public void What_an_endpoint_puts_off_is_sent_again_and_arrives_once_and_in_order()
    {
        var endpoint = new SampleEndpoint(429, 500, 503, 401, 0, 408);

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            for (var i = 1; i <= 5; i++)
            {
                await SendAsync(("up", i * 1000, i));
                await Task.Delay(TimeSpan.FromSeconds(10), _fixture.Time);
            }

            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(Enumerable.Range(1, 5).Select(i => $"up{{job=\"a\"}} {i} {i}000"), endpoint.Stored);
        Assert.Empty(_fixture.Spool.DeadLetters);
    }

    [Fact]
    public void A_sample_that_is_refused_becomes_a_dead_letter_alone()
    {
        var endpoint = new SampleEndpoint();

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("m7", 5000, 1));
            await _fixture.DeliveredAsync();
            await SendAsync([.. Enumerable.Range(0, 100).Select(i => ($"m{i}", 4000L, 2.0))]);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(100, endpoint.Stored.Count);
        var letter = Assert.Single(_fixture.Spool.DeadLetters).Letter;
        Assert.Equal(
            ("ingester_error", 400, SampleEndpoint.OutOfOrder), (letter.Reason, letter.StatusCode, letter.Detail));
        Assert.Equal([("m7{job=\"a\"}", 4000L, 2.0)], SampleEndpoint.Decode(letter.Body.Span));
        Assert.Equal(1, _fixture.Metrics.Sum("prometheus_remote_storage_samples_failed_total"));
        Assert.Equal(0, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
    }

    [Fact]
    [Provokes("rejected.duplicate_samples")]
    public void The_fault_of_a_duplicate_sample_names_its_series()
    {
        var endpoint = new SampleEndpoint
        {
            Gateway = forward => forward() is var answer && answer.Status == 400
                ? answer with { Detail = "duplicate sample for timestamp" } : answer,
        };

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("load", 1000, 1));
            await _fixture.DeliveredAsync();
            await SendAsync(("up", 1000, 1), ("load", 1000, 2));
            await _fixture.DeliveredAsync();

            var fault = Assert.Single(_fixture.Delivery.Lanes).Fault!;
            Assert.Equal("rejected.duplicate_samples", fault.Code);
            Assert.Contains("load{job=\"a\"}", fault.Cause);
        }, Id);
    }

    [Fact]
    public void A_series_that_is_refused_each_time_is_searched_for_once()
    {
        var endpoint = new SampleEndpoint();
        var pushes = new List<int>();

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("m7", 1_000_000, 1));
            await _fixture.DeliveredAsync();
            for (var scrape = 1; scrape <= 5; scrape++)
            {
                var before = endpoint.Pushes.Count;
                await SendAsync([.. Enumerable.Range(0, 100).Select(i => ($"m{i}", scrape * 1000L, 2.0))]);
                await _fixture.DeliveredAsync();
                pushes.Add(endpoint.Pushes.Count - before);
            }
        }, Id);

        Assert.Equal(1 + 5 * 99, endpoint.Stored.Count);
        Assert.Equal(5, _fixture.Spool.DeadLetters.Sum(stored => stored.Letter.Facts.Entries));
        Assert.InRange(pushes[0], 10, 20);
        Assert.All(pushes.Skip(1), count => Assert.Equal(2, count));
    }

    [Fact]
    public void Samples_whose_answer_was_lost_are_no_dead_letters_when_they_are_refused_as_repeated()
    {
        var endpoint = new SampleEndpoint(0);

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("up", 1000, 1), ("load", 1000, 1), ("up", 2000, 2), ("load", 2000, 2), ("up", 3000, 3));
            await _fixture.DeliveredAsync();
            await SendAsync(("up", 4000, 4));
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(6, endpoint.Stored.Count);
        Assert.Empty(_fixture.Spool.DeadLetters);
        Assert.Equal([5, 5, 1, 1, 1, 2, 1], endpoint.Pushes);
    }

    [Fact]
    public void What_was_lost_with_its_answer_is_stored_although_some_of_it_is_refused()
    {
        var endpoint = new SampleEndpoint(204, 408);

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("m3", 9000, 1));
            await _fixture.DeliveredAsync();
            await SendAsync([.. Enumerable.Range(0, 40).Select(i => ($"m{i % 20}", 1000L + i / 20, (double)i))]);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(39, endpoint.Stored.Count);
        Assert.Equal(2, _fixture.Spool.DeadLetters.Sum(stored => stored.Letter.Facts.Entries));
    }

    [Fact]
    public void Samples_that_are_refused_for_another_reason_are_dead_letters_after_a_lost_answer_too()
    {
        var endpoint = new SampleEndpoint([503, .. Enumerable.Repeat(400, 1000)]);

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync([.. Enumerable.Range(0, 40).Select(i => ($"m{i % 20}", 1000L + i / 20, (double)i))]);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Empty(endpoint.Stored);
        Assert.Equal(40, _fixture.Spool.DeadLetters.Sum(stored => stored.Letter.Facts.Entries));
        Assert.InRange(endpoint.Pushes.Count, 2, 130);
    }

    [Fact]
    public void Each_endpoint_gets_what_its_rules_leave()
    {
        var (all, some) = (new SampleEndpoint(), new SampleEndpoint());
        var rules = new RelabelRules([new RuleOptions
        {
            Action = RelabelAction.Drop, SourceLabels = [SeriesLabels.Name], Regex = "load",
        }]);

        _fixture.Run(
            Settings(Endpoint(all), Endpoint(some, "b") with { View = SampleView.Whole with { Rules = rules } }),
            async () =>
            {
                await SendAsync(("up", 1000, 1), ("load", 1000, 0.5));
                await _fixture.DeliveredAsync();
            }, Id);

        Assert.Equal(["up{job=\"a\"} 1 1000", "load{job=\"a\"} 0.5 1000"], all.Stored);
        Assert.Equal(["up{job=\"a\"} 1 1000"], some.Stored);
    }

    [Fact]
    public void Types_and_help_texts_go_along_with_samples_once_an_interval()
    {
        var (each, none) = (new SampleEndpoint(), new SampleEndpoint());
        byte[] load = [0x1a, 12, 0x08, 2, 0x12, 4, .. "load"u8, 0x22, 2, .. "Ha"u8];
        byte[] up = [0x1a, 6, 0x08, 2, 0x12, 2, .. "up"u8];

        var without = SampleView.Whole with { MetadataInterval = null };
        _fixture.Run(
            Settings(Endpoint(each), Endpoint(none, "b") with { View = without }), async () =>
            {
                await SendAsync([.. load, .. up], ("load", 1000, 0.5));
                await SendAsync(load, ("load", 2000, 0.5));
                await _fixture.DeliveredAsync();
                await Task.Delay(SampleView.Whole.MetadataInterval!.Value, _fixture.Time);
                await SendAsync(load, ("load", 3000, 0.5));
                await _fixture.DeliveredAsync();
            }, Id);

        Assert.Equal(["2 load Ha", "2 up ", "2 load Ha"], each.Metadata);
        Assert.Empty(none.Metadata);
        Assert.Equal((3, 3), (each.Stored.Count, none.Stored.Count));
    }

    [Fact]
    public void Metadata_arrives_while_a_rejected_series_is_sent_apart()
    {
        var endpoint = new SampleEndpoint { Oldest = 500 };

        _fixture.Run(Settings(Endpoint(endpoint)), async () =>
        {
            await SendAsync(("old", 1, 1));
            await _fixture.DeliveredAsync();
            await SendAsync([0x1a, 6, 0x08, 2, 0x12, 2, .. "up"u8], ("old", 2, 1), ("up", 1000, 1));
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal([1, 1, 1], endpoint.Pushes);
        Assert.Equal(["2 up "], endpoint.Metadata);
    }

    [Fact]
    public void Samples_older_than_the_endpoint_wants_are_dropped_and_counted()
    {
        var endpoint = new SampleEndpoint();
        var settings = Settings(Endpoint(endpoint) with { AgeMax = TimeSpan.FromHours(1) });
        var now = _fixture.Time.GetUtcNow().ToUnixTimeMilliseconds();

        _fixture.Run(settings, async () =>
        {
            await SendAsync(("up", now - 7_200_000, 1));
            await _fixture.DeliveredAsync();
            await SendAsync(("up", now, 2));
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal([$"up{{job=\"a\"}} 2 {now}"], endpoint.Stored);
        Assert.Equal(1, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
        Assert.Equal(1, _fixture.Metrics.Sum("prometheus_remote_storage_samples_total"));
    }

    [Fact]
    public void A_push_has_no_more_samples_than_it_may_have()
    {
        var endpoint = new SampleEndpoint(503);
        var settings = Settings(Endpoint(endpoint) with { EntriesMax = 10 }) with { EntriesMax = 10 };

        _fixture.Run(settings, async () =>
        {
            await SendAsync([.. Enumerable.Range(0, 95).Select(i => ($"m{i}", 1000L, 1.0))]);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(95, endpoint.Stored.Count);
        Assert.All(endpoint.Pushes, samples => Assert.InRange(samples, 1, 10));
    }

    private static DestinationSettings Settings(params EndpointSettings[] endpoints) =>
        DeliveryFixture.Settings(endpoints);

    private static EndpointSettings Endpoint(SampleEndpoint client, string name = "a") =>
        DeliveryFixture.Endpoint(client, name);

    private Task SendAsync(params (string Name, long Timestamp, double Value)[] samples) => SendAsync([], samples);

    private async Task SendAsync(byte[] metadata, params (string Name, long Timestamp, double Value)[] samples)
    {
        using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
        var batch = new SampleBatch();
        foreach (var (name, timestamp, value) in samples)
        {
            var series = _fixture.Labels.Of([new Label(SeriesLabels.Name, name), new Label("job", "a")]);
            batch.Add(series, timestamp, value);
        }

        if (metadata.Length > 0) batch.Describe(metadata);
        await inlet.SendAsync(batch, default);
    }
}
