using Weir.Protocol.Batches;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>What searches deliver and cost with many series, at an endpoint that is 150 ms away.</summary>
public sealed class SampleSearchTests
{
    private const string Id = "prometheus.remote_write.default";
    private const long Minute = 60_000;

    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData(false, 504)]
    [InlineData(false, 502)]
    [InlineData(true, 504)]
    [InlineData(true, 500)]
    [Trait("Kind", "Slow")]
    public void A_failure_of_a_stored_push_costs_few_requests_and_no_dead_letter(bool isMimir, int status)
    {
        var requests = 0;
        var endpoint = new SampleEndpoint
        {
            IsMimir = isMimir,
            Gateway = forward => forward() is var answer && ++requests > 1 ? answer : ScriptedPushClient.Status(status),
        };

        Deliver(endpoint, Scrapes("a", 2000, 1000, 2000, 3000));

        AssertFates(endpoint, 6000, 0);
        Assert.InRange(requests, 64, 80);
    }

    [Theory]
    [InlineData(false, 503, "7\"", 1)]
    [InlineData(false, 504, "7\"", 50)]
    [InlineData(false, 500, "\"77\"", 1)]
    [InlineData(true, 503, "7\"", 2)]
    [InlineData(true, 503, "7\"", 50)]
    [InlineData(true, 500, "\"77\"", 30)]
    [InlineData(true, 500, "\"77\"", 72)]
    [Trait("Kind", "Slow")]
    public void Series_that_failed_among_many_stored_ones_are_delivered(
        bool isMimir, int status, string failing, int requests)
    {
        var endpoint = new SampleEndpoint
        {
            IsMimir = isMimir,
            Gateway = forward =>
                forward() is var answer && answer.Status == 500 ? answer with { Status = status } : answer,
        };
        endpoint.IsFailing = series =>
            series.Contains(failing, StringComparison.Ordinal) && endpoint.Pushes.Count <= requests;

        Deliver(endpoint, Scrapes("a", 300, 1000, 2000, 3000));

        AssertFates(endpoint, 900, 0);
    }

    [Fact]
    public void A_stored_push_that_is_then_sent_in_halves_makes_no_dead_letter()
    {
        var endpoint = new SampleEndpoint(0, 413);

        Deliver(endpoint, Scrapes("a", 500, 1000, 2000));

        AssertFates(endpoint, 1000, 0);
        Assert.InRange(endpoint.Pushes.Count, 1, 100);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_rejected_series_after_an_outage_does_not_cost_a_request_for_each_series()
    {
        var endpoint = new SampleEndpoint(204, 503);

        Deliver(endpoint, Scrapes("a", 1, 9000), Scrapes("a", 1000, 1000, 2000, 3000));

        AssertFates(endpoint, 2998, 3);
        Assert.InRange(endpoint.Pushes.Count, 1, 120);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(599, false)]
    [InlineData(0, true)]
    [Trait("Kind", "Slow")]
    public void After_hours_offline_all_samples_within_the_age_limit_arrive(int offsetMs, bool hasWindow)
    {
        var endpoint = new SampleEndpoint { Oldest = 180 * Minute, WindowStart = hasWindow ? 230 * Minute : null };

        Deliver(endpoint, [.. Scrapes("a", 30, Every(Minute, 240))
            .Select(one => one with { Time = one.Time + one.Series * offsetMs })]);

        AssertFates(endpoint, 60 * 30, 180 * 30);
        Assert.InRange(endpoint.Pushes.Count, 1, 200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_remembered_age_limit_saves_requests_and_is_checked_again(bool isWidened)
    {
        var endpoint = new SampleEndpoint { Oldest = 100 * Minute };
        IEnumerable<Sample[]> Play()
        {
            yield return Scrapes("a", 2, Every(Minute, 120));
            endpoint.Pushes.Clear();
            if (isWidened) endpoint.WindowStart = 5 * Minute;
            yield return Scrapes("b", 2, Every(Minute, 120));
        }

        Deliver(endpoint, Play());

        AssertFates(endpoint, isWidened ? 270 : 80, isWidened ? 210 : 400);
        Assert.InRange(endpoint.Pushes.Count, 1, 15);
    }

    [Fact]
    public void The_search_overtakes_a_moving_age_limit_although_samples_are_denser_than_requests()
    {
        SampleEndpoint? endpoint = null;
        endpoint = new SampleEndpoint
        {
            Oldest = 2 * Minute,
            Gateway = forward =>
            {
                endpoint!.Oldest += 150;
                return forward();
            },
        };

        Deliver(endpoint, Scrapes("a", 2, Every(100, 2400)));

        Assert.InRange(endpoint.Stored.Count, 2000, 2400);
        AssertFates(endpoint, endpoint.Stored.Count, 4800 - endpoint.Stored.Count);
    }

    [Fact]
    public void A_sample_in_the_future_does_not_make_the_others_too_old()
    {
        var endpoint = new SampleEndpoint { Newest = 5000 };

        Deliver(endpoint, [.. Scrapes("a", 1, 9000), .. Scrapes("a", 50, 1000, 2000)]);

        AssertFates(endpoint, 100, 1);
    }

    [Fact]
    public void A_sample_outside_a_short_window_does_not_cost_older_samples_that_are_in_order()
    {
        var now = _fixture.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var endpoint = new SampleEndpoint { WindowStart = now - Minute };

        Deliver(endpoint, Scrapes("a", 1, now),
            [.. Scrapes("a", 1, now - 5 * Minute), .. Scrapes("b", 9, now - 9 * Minute, now - 8 * Minute)]);

        AssertFates(endpoint, 19, 1);
    }

    [Theory]
    [InlineData(200, 0)]
    [InlineData(200, 3)]
    [InlineData(1000, 0)]
    public void Samples_that_are_out_of_order_in_changing_series_are_the_only_dead_letters(int series, int offsetMs)
    {
        var endpoint = new SampleEndpoint();
        var rounds = Enumerable.Range(0, 19).Select(round => Scrapes("a", series, 2 * Minute + round * 2000)
            .Select(one => one with
            {
                Time = one.Time + one.Series * offsetMs - (round > 0 && one.Series % 20 == round ? 90_000 : 0),
            }).ToArray()).ToArray();

        Deliver(endpoint, rounds[1..].Chunk(3).Select(push => push.SelectMany(one => one).ToArray())
            .Prepend(rounds[0]));

        var late = 18 * series / 20;
        AssertFates(endpoint, 19 * series - late, late);
        Assert.InRange(endpoint.Pushes.Count, 1, 150);
    }

    [Fact]
    public void A_job_whose_series_are_all_rejected_costs_other_jobs_no_sample()
    {
        var endpoint = new SampleEndpoint();
        var pushes = Enumerable.Range(1, 5).Select(round => "a b c".Split(' ')
            .SelectMany(job => Scrapes(job, 500, round * 1000)).OrderBy(one => one.Series).ToArray());

        Deliver(endpoint, pushes.Prepend([.. Scrapes("a", 500, 9000), new Sample("c", 321, 9000)]));

        AssertFates(endpoint, 501 + 5 * 999, 5 * 501);
        Assert.InRange(endpoint.Pushes.Count, 1, 500);
    }

    [Fact]
    public void Samples_that_are_out_of_order_arrive_once_the_endpoint_accepts_them()
    {
        var endpoint = new SampleEndpoint();
        IEnumerable<Sample[]> Play()
        {
            yield return Scrapes("a", 1, 9000);
            yield return Scrapes("a", 10, 8000);
            endpoint.WindowStart = 0;
            yield return Scrapes("a", 10, 7000, 6000);
        }

        Deliver(endpoint, Play());

        AssertFates(endpoint, 30, 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lone_sample_that_is_too_old_is_a_dead_letter(bool isMimir)
    {
        var endpoint = new SampleEndpoint { IsMimir = isMimir, Oldest = 500 };

        Deliver(endpoint, Scrapes("old", 1, 1), [.. Scrapes("old", 1, 2), .. Scrapes("a", 5, 1000)]);

        AssertFates(endpoint, 5, 2);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(10)]
    public void A_rejected_series_is_isolated_after_a_push_that_was_too_old_as_a_whole(int firstScrapes)
    {
        var endpoint = new SampleEndpoint { Oldest = 10_000 };
        var times = Every(1000, 70);

        Deliver(endpoint, Scrapes("a", 1, 99_000), Scrapes("a", 20, times[..firstScrapes]),
            Scrapes("a", 20, times[firstScrapes..]));

        AssertFates(endpoint, 1 + 19 * 60, 200 + 60);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Every_search_ends_whatever_the_endpoint_answers() => Fuzz.Run(300, random =>
    {
        string[] texts =
        [
            "out of bounds", "too old sample", "out of order sample", "duplicate sample", "series limit",
            "out of bounds from series m{job=\"a\", n=\"0\"}", "out of order, from series m{job=\"a\", n=\"1\"}",
        ];
        var said = random.GetItems(texts, random.Next(1, 3));
        int[] statuses = [400, .. random.GetItems<int>([204, 400, 409, 413, 503], random.Next(4))];
        var requests = 0;
        var endpoint = new SampleEndpoint
        {
            Gateway = _ => ++requests > 5000 ? ScriptedPushClient.Accepted
                : ScriptedPushClient.Status(statuses[random.Next(statuses.Length)], said[random.Next(said.Length)]),
        };
        Sample Next() => new(random.Next(2) == 0 ? "a" : "b", random.Next(3), random.Next(9) * 10 * Minute);

        new SampleSearchTests().Deliver(endpoint, Enumerable.Range(0, 4)
            .Select(_ => Enumerable.Range(0, 1 << random.Next(5)).Select(_ => Next()).ToArray()));

        Assert.InRange(requests, 1, 5000);
    });

    private static long[] Every(long intervalMs, int count) =>
        [.. Enumerable.Range(0, count).Select(i => i * intervalMs)];

    private static Sample[] Scrapes(string job, int series, params long[] times) =>
        [.. from time in times from i in Enumerable.Range(0, series) select new Sample(job, i, time)];

    private void AssertFates(SampleEndpoint endpoint, int stored, int letters) => Assert.Equal(
        (stored, stored, letters),
        (endpoint.Stored.Count, (int)_fixture.Metrics.Sum("prometheus_remote_storage_samples_total"),
            _fixture.Spool.DeadLetters.Sum(one => one.Letter.Facts.Entries)));

    private void Deliver(SampleEndpoint endpoint, params IEnumerable<Sample[]> pushes)
    {
        endpoint.Answering = cancel => Task.Delay(TimeSpan.FromMilliseconds(150), _fixture.Time, cancel);
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(endpoint)), async () =>
        {
            using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
            foreach (var samples in pushes)
            {
                var batch = new SampleBatch();
                foreach (var (job, series, time) in samples)
                {
                    Label[] labels = [new(SeriesLabels.Name, "m"), new("job", job), new("n", $"{series}")];
                    batch.Add(_fixture.Labels.Of(labels), time, 1);
                }

                await inlet.SendAsync(batch, default);
                await _fixture.DeliveredAsync();
            }
        }, Id);
    }

    private sealed record Sample(string Job, int Series, long Time);
}
