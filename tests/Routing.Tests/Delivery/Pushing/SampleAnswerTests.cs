using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Refusals of Prometheus, which rolls a push back, and of Mimir, which keeps the valid samples.</summary>
public sealed class SampleAnswerTests
{
    private const string Id = "prometheus.remote_write.default";

    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refusal_for_age_after_a_failure_is_no_proof_of_storage(bool isMimir)
    {
        var endpoint = new SampleEndpoint(503) { IsMimir = isMimir, Oldest = 9000 };

        Deliver(endpoint, Scrapes(25, 1000, 2000, 3000, 4000));

        AssertFates(endpoint, 0, "unconfirmed 100");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_a_backlog_only_the_samples_that_are_too_old_are_dead_letters(bool isMimir)
    {
        var endpoint = new SampleEndpoint { IsMimir = isMimir, Oldest = 2500 };

        Deliver(endpoint, Scrapes(100, 1000, 2000, 3000, 4000, 5000));

        AssertFates(endpoint, 300, "ingester_error 200");
        Assert.InRange(endpoint.Pushes.Count, 2, 10);
    }

    [Theory]
    [InlineData("is invalid")]
    [InlineData("is ahead")]
    public void Mimir_keeps_the_good_samples_and_only_the_series_that_it_names_is_a_dead_letter(string fault)
    {
        var endpoint = new SampleEndpoint { IsMimir = true, IsInvalid = one => fault == "is invalid" && Is(one, "m7") };
        var ahead = fault == "is ahead" ? 1 : 0;

        Deliver(endpoint, [.. Enumerable.Repeat(("m7", 9000L), ahead)], Scrapes(101, 1000, 2000, 3000, 4000));

        AssertFates(endpoint, 400 + ahead, "ingester_error 4");
        Assert.InRange(endpoint.Pushes.Count - ahead, 2, 5);
    }

    [Fact]
    public void Series_that_Mimir_refuses_behind_the_first_one_are_found()
    {
        var endpoint = new SampleEndpoint { IsMimir = true, IsInvalid = one => Is(one, "m7") || Is(one, "m60") };

        Deliver(endpoint, Scrapes(100, 1000, 2000));

        AssertFates(endpoint, 196, "ingester_error 4");
    }

    [Fact]
    public void Series_above_the_limit_of_Mimir_are_found_although_it_names_none()
    {
        var endpoint = new SampleEndpoint { IsMimir = true, SeriesMax = 98 };

        Deliver(endpoint, Scrapes(100, 1000, 2000));

        AssertFates(endpoint, 196, "ingester_error 4");
    }

    [Fact]
    public void Samples_that_Mimir_has_from_a_push_without_an_answer_are_delivered()
    {
        var endpoint = new SampleEndpoint(0) { IsMimir = true };

        Deliver(endpoint, Scrapes(100, 1000, 2000, 3000));

        AssertFates(endpoint, 300, "");
    }

    public static TheoryData<bool, string, int> PartialFailures()
    {
        var cases = new TheoryData<bool, string, int>();
        foreach (var series in "m0 m1 m3 m8".Split(' '))
        {
            for (var requests = 1; requests <= 16; requests *= 2)
            {
                cases.Add(false, series, requests);
                cases.Add(true, series, requests);
            }
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(PartialFailures))]
    public void A_series_that_failed_beside_stored_ones_is_delivered_whenever_it_recovers(
        bool isMimir, string failing, int requests)
    {
        var endpoint = new SampleEndpoint { IsMimir = isMimir };
        endpoint.IsFailing = series => Is(series, failing) && endpoint.Pushes.Count <= requests;

        Deliver(endpoint, Scrapes(9, 1000, 2000, 3000), Scrapes(9, 4000));

        AssertFates(endpoint, 36, "");
    }

    [Fact]
    public void A_failure_behind_the_rejection_of_another_series_loses_no_sample()
    {
        var endpoint = new SampleEndpoint { IsMimir = true, IsInvalid = series => Is(series, "m0") };
        endpoint.IsFailing = series => Is(series, "m3") && endpoint.Pushes.Count <= 10;

        Deliver(endpoint, Scrapes(9, 1000, 2000, 3000));

        AssertFates(endpoint, 24, "ingester_error 3");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failure_of_a_push_with_one_sample_per_series_costs_one_retry(bool isMimir)
    {
        var endpoint = new SampleEndpoint { IsMimir = isMimir };
        endpoint.IsFailing = series => Is(series, "m3") && endpoint.Pushes.Count == 1;

        Deliver(endpoint, Scrapes(100, 1000));

        AssertFates(endpoint, 100, "");
        Assert.Equal([100, 100], endpoint.Pushes);
    }

    [Fact]
    public void What_Mimir_may_have_kept_or_not_is_unconfirmed()
    {
        var endpoint = new SampleEndpoint { IsMimir = true };

        Deliver(endpoint, Scrapes(3, 2500), Scrapes(3, 1000, 2000, 3000, 4000));

        Assert.Equal((9, 6, "unconfirmed 9"), (endpoint.Stored.Count, Sent, Letters));
    }

    [Fact]
    public void Samples_behind_those_of_another_sender_do_not_count_as_repeated()
    {
        var endpoint = new SampleEndpoint(204, 503);

        Deliver(endpoint, Scrapes(3, 9000), Scrapes(3, 1000, 2000, 3000));

        AssertFates(endpoint, 3, "unconfirmed 9");
    }

    [Theory]
    [InlineData(204, 0, 0, "ingester_error 3")]
    [InlineData(204, 2, 0, "partly_stored 3")]
    [InlineData(204, 3, 3, "")]
    [InlineData(202, 0, 3, "")]
    public void A_success_counts_only_when_all_samples_were_written(int status, int written, int sent, string letters)
    {
        var answer = ScriptedPushClient.Status(status) with { Written = written };

        Deliver(new SampleEndpoint { Gateway = _ => answer }, Scrapes(3, 1000));

        Assert.Equal((sent, letters), (Sent, Letters));
    }

    [Theory]
    [InlineData(0, 0, "")]
    [InlineData(2, 2, "")]
    [InlineData(2, 1, "partly_stored 3")]
    public void An_exemplar_without_a_sample_is_not_expected_among_the_written_samples(
        int samples, int written, string letters)
    {
        var endpoint = new SampleEndpoint { Gateway = _ => ScriptedPushClient.Status(204) with { Written = written } };
        var series = _fixture.Labels.Of([new Label(SeriesLabels.Name, "m")]);

        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(endpoint)), async () =>
        {
            using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
            var batch = new SampleBatch();
            batch.Add(series, 1000, 0).IsExemplar = true;
            batch.Attach([0x1a, 2, 0x18, 7], isHistogram: false);
            for (var i = 0; i < samples; i++) batch.Add(series, 2000 + i, 1);
            await inlet.SendAsync(batch, default);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(letters, Letters);
    }

    [Fact]
    public void A_push_that_is_sent_again_says_how_often_it_was_tried()
    {
        var endpoint = new SampleEndpoint(503, 429, 500);

        Deliver(endpoint, Scrapes(1, 1000), Scrapes(1, 2000));

        Assert.Equal([1, 2, 3], endpoint.Attempts);
    }

    [Theory]
    [InlineData("at least 2 live replicas required, could only find 1")]
    [InlineData("internal error")]
    public void Samples_that_fail_in_a_partial_outage_are_retried_in_order(string text)
    {
        var until = _fixture.Time.GetUtcNow() + TimeSpan.FromHours(1);
        var endpoint = new SampleEndpoint
        {
            IsMimir = true,
            Gateway = forward => forward() is var answer && _fixture.Time.GetUtcNow() < until && answer.Status == 400
                ? ScriptedPushClient.Status(500, text) : answer,
            IsInvalid = series => Is(series, "m7") && _fixture.Time.GetUtcNow() < until,
        };

        Deliver(endpoint, Scrapes(20, 1000, 2000), Scrapes(20, 3000));

        AssertFates(endpoint, 60, "");
    }

    [Theory]
    [InlineData("Prometheus")]
    [InlineData("Mimir")]
    [InlineData("Thanos")]
    public void Stale_series_in_every_scrape_cost_little_traffic_and_are_the_only_dead_letters(string server)
    {
        var endpoint = new SampleEndpoint
        {
            IsMimir = server != "Prometheus", Oldest = 500,
            Gateway = forward => forward() is var answer && server == "Thanos" && answer.Status == 400
                ? ScriptedPushClient.Status(409, "add 2 samples: out of bounds") : answer,
        };

        Deliver(endpoint, [.. Enumerable.Range(1, 12).Select(i =>
            Scrapes(1000, i * 1000).Append(("old", i)).Append(("stale", i)).ToArray())]);

        AssertFates(endpoint, 12_000, "ingester_error 24");
        Assert.InRange(endpoint.Pushes.Sum(), 12_024, 13_200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Kind", "Slow")]
    public void Many_rejected_series_cost_little_traffic_and_are_reported_as_partly_stored(bool areNamed)
    {
        var endpoint = new SampleEndpoint
        {
            IsMimir = true, IsInvalid = series => series.Contains("7{", StringComparison.Ordinal),
            Gateway = forward => forward() is var answer && !areNamed && answer.Status == 400
                ? answer with { Detail = "per-user series limit of 900 exceeded" } : answer,
        };

        Deliver(endpoint, [.. Enumerable.Range(1, 30).Select(i => Scrapes(1000, i * 1000))]);

        Assert.Equal(27_000, endpoint.Stored.Count);
        Assert.InRange(endpoint.Pushes.Sum(), 30_000, 36_000);
        Assert.Contains("partly_stored", Letters, StringComparison.Ordinal);
        Assert.Equal(3000, _fixture.Spool.DeadLetters.SelectMany(one => SampleEndpoint.Decode(one.Letter.Body.Span))
            .Count(sample => endpoint.IsInvalid(sample.Series)));
    }

    [Fact]
    public void Known_stale_series_leave_the_search_steps_to_a_newly_rejected_one()
    {
        var endpoint = new SampleEndpoint { Oldest = 500, IsInvalid = series => Is(series, "m7") };
        var stale = Enumerable.Range(1, 100).ToArray();

        Deliver(endpoint, [.. stale.Select(i => ($"old{i}", 1L))],
            [.. stale.Select(i => ($"old{i}", 1L + i)), .. Scrapes(20, 1000)]);

        AssertFates(endpoint, 19, "ingester_error 201");
    }

    [Fact]
    public void A_series_that_is_accepted_again_rejoins_the_others()
    {
        var endpoint = new SampleEndpoint { IsMimir = true };

        Deliver(endpoint, [("m7", 1500)], Scrapes(10, 1000), Scrapes(10, 2000), Scrapes(10, 3000));

        AssertFates(endpoint, 30, "ingester_error 1");
        Assert.Equal([1, 9, 10], endpoint.Pushes[^3..]);
    }

    [Theory]
    [InlineData("add 1 exemplars: out of order exemplar", 3)]
    [InlineData("2 errors: add 1 samples: out of order sample; add 1 exemplars: out of order exemplar", 0)]
    public void Rejected_exemplars_alone_make_no_dead_letters_of_samples(string text, int sent)
    {
        Deliver(new SampleEndpoint { Gateway = _ => ScriptedPushClient.Status(409, text) }, Scrapes(3, 1000));

        Assert.Equal(sent, Sent);
    }

    [Theory]
    [InlineData(2500, 3)]
    [InlineData(3500, 2)]
    public void Valid_samples_that_Mimir_drops_with_one_too_far_in_the_past_are_sent_again(long oldest, int valid)
    {
        var endpoint = new SampleEndpoint { IsMimir = true, GraceStart = 2500, Oldest = oldest };

        Deliver(endpoint, Scrapes(100, 1000, 2000, 3000, 4000, 5000));

        AssertFates(endpoint, 100 * valid, $"ingester_error {500 - 100 * valid}");
        Assert.InRange(endpoint.Pushes.Count, 2, 15);
    }

    [Fact]
    public void Known_series_stay_current_under_a_429_for_the_series_limit()
    {
        var limit = ScriptedPushClient.Status(429, "exceeded the active series limit (err-mimir-max-active-series)");
        var endpoint = new SampleEndpoint
        {
            IsMimir = true, SeriesMax = 20,
            Gateway = forward => forward().Status == 400 ? limit : ScriptedPushClient.Accepted,
        };

        Deliver(endpoint, Scrapes(20, 1000), Scrapes(22, 2000), Scrapes(22, 3000));

        AssertFates(endpoint, 60, "ingester_error 4");
    }

    private int Sent => (int)_fixture.Metrics.Sum("prometheus_remote_storage_samples_total");

    private string Letters => string.Join(", ", _fixture.Spool.DeadLetters.GroupBy(one => one.Letter.Reason)
        .Select(same => $"{same.Key} {same.Sum(one => one.Letter.Facts.Entries)}"));

    private static bool Is(string series, string name) => series.StartsWith(name + "{", StringComparison.Ordinal);

    private static (string Name, long Timestamp)[] Scrapes(int series, params long[] times) =>
        [.. from time in times from i in Enumerable.Range(0, series) select ($"m{i}", time)];

    private void AssertFates(SampleEndpoint endpoint, int stored, string letters) =>
        Assert.Equal((stored, stored, letters), (endpoint.Stored.Count, Sent, Letters));

    private void Deliver(IPushClient endpoint, params (string Name, long Timestamp)[][] pushes) =>
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(endpoint)), async () =>
        {
            using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
            foreach (var samples in pushes.Where(one => one.Length > 0))
            {
                var batch = new SampleBatch();
                foreach (var (name, time) in samples)
                    batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, name), new Label("job", "a")]), time, 1);
                await inlet.SendAsync(batch, default);
                await _fixture.DeliveredAsync();
            }
        }, Id);
}
