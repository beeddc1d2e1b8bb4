using Weir.Protocol.Time;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Answers of Loki that say less than what it did. Most cases run with queries (200) and without (403).
/// </summary>
public sealed class LokiAnswerTests
{
    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void A_400_for_one_line_does_not_hide_a_blocked_stream(int queries)
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { LineBytesMax = 5, IsBlocked = IsB }, queries);

        Deliver(loki, Lines("a1 a-long b1 b2 c1 c2"));

        AssertFates(loki, "a-lon a1 c1 c2 g", "ingestion_blocked: b1 b2", splits: 1);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void A_260_makes_a_dead_letter_of_the_blocked_stream_only(int queries)
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { IsBlocked = IsB }, queries);

        Deliver(loki, Lines("a1 a2 b1 b2 c1 c2"));

        AssertFates(loki, "a1 a2 c1 c2", "ingestion_blocked: b1 b2");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void Entries_that_are_too_far_behind_are_known_from_the_text(int queries)
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time), queries);

        Deliver(loki, Lines("a1"), [new("a", "a2") { Age = TimeSpan.FromHours(2) }, new("a", "a3")]);

        AssertFates(loki, "a1 a3", "ingester_error: a2");
        Assert.Empty(loki.Query.Asked);
    }

    [Fact]
    public void A_backlog_of_short_lines_with_much_metadata_goes_in_pushes_that_Loki_takes()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));
        var isUp = false;
        loki.Gateway = (forward, _) => Task.FromResult(isUp ? forward() : ScriptedPushClient.Status(401));

        Run(loki, async () =>
        {
            await SendAsync(loki, Lines("a"));
            await Task.Delay(TimeSpan.FromSeconds(2), _fixture.Time);
            await SendAsync(loki, Enumerable.Range(0, 2600).Select(i =>
                new RuledLine("a", $"{i}") { Metadata = ("note", new string('x', 2700)) }));
            await Task.Delay(TimeSpan.FromSeconds(2), _fixture.Time);
            isUp = true;
        });

        Assert.Equal(2601, loki.Held.Count);
        Assert.InRange(loki.Sizes.Max(), 1, 2 * 1024 * 1024);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void A_500_for_the_size_of_a_push_halves_it(int queries)
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { RequestBytesMax = 70 }, queries);

        Deliver(loki, Lines("a1 a2 a3 a4 a5 a6 a7 a8"));

        AssertFates(loki, "a1 a2 a3 a4 a5 a6 a7 a8", "");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void At_the_stream_limit_known_streams_go_on_once_and_new_ones_are_kept(int queries)
    {
        var rules = new LokiRules(_fixture.Time) { StreamsMax = 2 };
        var loki = new RuledLoki(rules, queries);

        // In the last two pushes Loki would hide the new streams behind a 204.
        Deliver(loki, Lines("a1 b1"), Lines("a2 b2 c1"), Lines("c2 a3 a4 b3"), Lines("d1 c3 a5 b4"));

        AssertFates(loki, "a1 a2 a3 a4 a5 b1 b2 b3 b4", "stream_limit_reached: c1 c2 c3 d1");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void The_first_stream_above_the_limit_does_not_hide_before_a_known_one(int queries)
    {
        var rules = new LokiRules(_fixture.Time) { StreamsMax = 2 };
        var loki = new RuledLoki(rules, queries);

        Deliver(loki, Lines("a1 b1"), Lines("a2 c1 b2 c2"), Lines("a3"));

        // Without queries the known streams are sent again, and Loki drops their last entries as copies.
        AssertFates(loki, "a1 a2 a3 b1 b2", "stream_limit_reached: c1 c2");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public void A_new_stream_does_not_hide_before_one_that_only_Loki_knows(int queries)
    {
        var rules = new LokiRules(_fixture.Time) { StreamsMax = 1 };
        var loki = new RuledLoki(rules, queries);
        rules.Take([new("", """{app="a"}""", UnixNanoseconds.Of(_fixture.Time.GetUtcNow()), "earlier")], 0, _ => { });

        Deliver(loki, Lines("b1 c1 a1"));

        AssertFates(loki, "a1", "stream_limit_reached: b1 c1");
    }

    [Fact]
    public void A_push_with_more_new_streams_than_a_host_has_containers_is_one_request()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));
        var lines = Enumerable.Range(0, RequestComposer.NewAloneMax + 1).Select(i => new RuledLine($"n{i}", "n"));

        Deliver(loki, [.. lines]);

        Assert.Single(loki.Client.Pushes);
    }

    [Fact]
    public void One_new_stream_costs_no_request_and_each_stream_keeps_its_order()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));

        Deliver(loki, Lines("a1"), Lines("b1 a2 c1 b2 a3"), Lines("b3 c2 a4"));

        Assert.Equal(
            ["a1", "a2 a3 b1 b2", "c1", "b3 c2 a4"],
            loki.Client.Pushes.Select(push => string.Join(' ', push.Entries.Select(entry => entry.Line))));
    }

    [Fact]
    public void A_flood_of_new_streams_costs_few_requests_and_none_of_them_counts_as_sent()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { StreamsMax = 1 }, queryStatus: 403);

        Deliver(loki, [new("a", "a1"), .. Enumerable.Range(0, 500).Select(i => new RuledLine($"n{i}", "n"))]);

        Assert.Equal(("a1", 1), (loki.Lines, _fixture.Metric("loki_write_sent_entries_total")));
        Assert.Equal(500, _fixture.Spool.DeadLetters.Sum(one => one.Letter.Facts.Entries));
        Assert.InRange(loki.Client.Pushes.Count, 2, 66);
    }

    [Fact]
    public void Entries_with_a_name_that_Loki_cannot_take_are_set_aside_at_once()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));
        var bad = new RuledLine("a", "bad") { Metadata = ("имя", "x") };
        var good = new RuledLine("a", "a1") { Metadata = ("имя1", "x") };

        Deliver(loki, [bad], [good, bad with { Text = "too" }, new("b", "b1")]);

        AssertFates(loki, "a1 b1", "ingester_error: bad too");
        Assert.Equal(4, loki.Client.Pushes.Count);
    }

    [Theory]
    [InlineData(200, "a2 a! a3 b1", "a1 a2 a3 a9 b1")]
    [InlineData(403, "a! a2 a3", "a1 a2 a3 a9")]
    [InlineData(200, "a!", "a1 a9")]
    [InlineData(403, "a!", "a1 a9")]
    public void An_entry_that_always_gets_a_500_makes_way_while_others_are_taken(int queries, string push, string held)
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { IsFatal = entry => entry.Line == "a!" }, queries);

        Deliver(loki, Lines("a1"), Lines(push), Lines("a9"));

        AssertFates(loki, held, "server_error: a!");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    [Trait("Kind", "Slow")]
    public void The_same_500_for_all_entries_is_an_outage_however_long_it_lasts(int queries)
    {
        var rules = new LokiRules(_fixture.Time);
        var loki = new RuledLoki(rules, queries);

        Run(loki, async () =>
        {
            await SendAsync(loki, Lines("a1"));
            await _fixture.DeliveredAsync();
            rules.IsFatal = _ => true;
            await SendAsync(loki, Lines("a2 a3 b1 b2"));
            await Task.Delay(TimeSpan.FromDays(1), _fixture.Time);
            rules.IsFatal = _ => false;
        });

        AssertFates(loki, "a1 a2 a3 b1 b2", "");
        Assert.InRange(loki.Client.Pushes.Count, 300, 2000); // the backoff stays at its longest
    }

    [Theory]
    [InlineData(200, "at least 2 live replicas required, could only find 1")]
    [InlineData(403, "at least 2 live replicas required, could only find 1")]
    [InlineData(200, "internal error")]
    [InlineData(403, "internal error")]
    [Trait("Kind", "Slow")]
    public void Streams_that_fail_in_a_partial_outage_wait_until_it_ends(int queries, string text)
    {
        var rules = new LokiRules(_fixture.Time) { FatalText = text };
        var loki = new RuledLoki(rules, queries);

        Run(loki, async () =>
        {
            await SendAsync(loki, Lines("a1 b1 c1"));
            await _fixture.DeliveredAsync();
            rules.IsFatal = entry => entry.Line[0] != 'a';
            await SendAsync(loki, Lines("a2 a3 b2 b3 c2 d1"));
            await Task.Delay(TimeSpan.FromHours(3), _fixture.Time);
            Assert.All(_fixture.Delivery.Lanes.Where(lane => lane.BacklogFragments > 0),
                lane => Assert.Contains(text, lane.LastError, StringComparison.Ordinal));
            Assert.Equal(text == "internal error" ? 3 : 0, _fixture.Delivery.Lanes.Count(one => one.Lane.IsSetAside));
            rules.IsFatal = _ => false;
        });

        AssertFates(loki, "a1 a2 a3 b1 b2 b3 c1 c2 d1", "");
    }

    [Fact]
    public void The_neighbour_of_a_failing_line_may_be_several_pushes_back()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { IsFatal = entry => entry.Line == "a!" }, 403);

        Deliver(loki, Lines("a1"), Lines("b1"), Lines("b2 a!"));

        AssertFates(loki, "a1 b1 b2", "server_error: a!");
    }

    [Fact]
    public void A_line_that_fails_alone_for_less_than_two_minutes_is_delivered()
    {
        var until = _fixture.Time.GetUtcNow() + TimeSpan.FromSeconds(115);
        var loki = new RuledLoki(new LokiRules(_fixture.Time)
        {
            IsFatal = entry => entry.Line == "a2" && _fixture.Time.GetUtcNow() < until,
        });

        Deliver(loki, Lines("a1 a2 a3"));

        AssertFates(loki, "a1 a2 a3", "");
    }

    [Fact]
    public void A_429_with_a_time_to_wait_is_halved_too_and_the_time_is_kept()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));
        var times = new List<DateTimeOffset>();
        loki.Gateway = (forward, _) =>
        {
            times.Add(_fixture.Time.GetUtcNow());
            return Task.FromResult(loki.Client.Pushes[^1].Entries.Count <= 2
                ? forward() : ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(7) });
        };

        Deliver(loki, Lines("a1 a2 a3 a4"));

        AssertFates(loki, "a1 a2 a3 a4", "");
        Assert.Equal((10, 8 * TimeSpan.FromSeconds(7)), (times.Count, times[8] - times[0]));
    }

    [Fact]
    public void A_line_above_the_rate_waits_for_the_burst_and_one_above_the_burst_makes_way()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time) { Limit = (Rate: 100_000, Burst: 300_000) });
        int[] sizes = [220_000, 220_001, 300_001, 1];

        Deliver(loki, [.. sizes.Select(size => new RuledLine("a", new string('x', size)))]);

        Assert.Equal([220_000, 220_001, 1], loki.Held.Select(entry => entry.Line.Length));
        var letter = Assert.Single(_fixture.Spool.DeadLetters).Letter;
        Assert.Equal(("rate_limited", 300_001), (letter.Reason, letter.Facts.LineBytes));
    }

    [Fact]
    public void An_endpoint_without_queries_that_is_back_gets_its_lines_at_the_next_attempt()
    {
        var loki = new RuledLoki(new LokiRules(_fixture.Time));
        DateTimeOffset? askedAt = null, storedAt = null;
        var isUp = false;
        loki.Gateway = (forward, _) =>
        {
            if (isUp) storedAt ??= _fixture.Time.GetUtcNow();
            return Task.FromResult(isUp ? forward() : StoringEndpoint.Timeout);
        };
        loki.Query.Instead = _ =>
        {
            if (isUp) askedAt ??= _fixture.Time.GetUtcNow();
            return isUp ? ScriptedLogQuery.Status(404) : new(QueryOutcome.Unreachable, 0, "refused", default);
        };

        Run(loki, async () =>
        {
            await SendAsync(loki, Lines("a1"));
            await Task.Delay(TimeSpan.FromMinutes(20), _fixture.Time);
            isUp = true;
            while (storedAt is null) await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time);
            Assert.True(Assert.Single(_fixture.Delivery.Lanes).LookupsOffFor > TimeSpan.Zero);
        });

        Assert.Equal(TimeSpan.FromSeconds(2), storedAt - askedAt);
        AssertFates(loki, "a1", "");
    }

    private static bool IsB(string stream) => stream.Contains("\"b\"", StringComparison.Ordinal);

    /// <summary>A line for each word, in the stream of its first letter.</summary>
    private static RuledLine[] Lines(string words) =>
        [.. words.Split(' ').Select(word => new RuledLine(word[..1], word))];

    private void Deliver(RuledLoki loki, params RuledLine[][] pushes) => Run(loki, async () =>
    {
        foreach (var lines in pushes)
        {
            await SendAsync(loki, lines);
            await _fixture.DeliveredAsync();
        }
    });

    private void Run(RuledLoki loki, Func<Task> body) =>
        _fixture.Run(DeliveryFixture.Settings(loki.SettingsAt(_fixture.Time)), async () =>
        {
            await body();
            await _fixture.DeliveredAsync();
        });

    private async Task SendAsync(RuledLoki loki, IEnumerable<RuledLine> lines)
    {
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(loki.BatchOf(_fixture.Labels, lines), default);
    }

    /// <param name="held">Each once, and nothing else counts as sent.</param>
    private void AssertFates(RuledLoki loki, string held, string letters, int splits = 0)
    {
        var lines = from stored in _fixture.Spool.DeadLetters
                    from entry in ScriptedPushClient.Decode(stored.Letter.Body.Span, "")
                    select (stored.Letter.Reason, entry.Line);
        var kept = lines.Order().GroupBy(one => one.Reason, one => one.Line)
            .Select(same => $"{same.Key}: {string.Join(' ', same)}");
        Assert.Equal((held, letters), (loki.Lines, string.Join("; ", kept)));
        Assert.Equal(loki.Held.Count - splits, _fixture.Metric("loki_write_sent_entries_total"));
    }
}
