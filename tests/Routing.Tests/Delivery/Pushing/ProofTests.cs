using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>What the ledger calls delivered is in a Loki that reports only the error of a push's last element.
/// </summary>
public sealed class ProofTests : LokiTrial
{
    [Theory]
    [InlineData(true, false, 8)]
    [InlineData(false, false, 8)]
    [InlineData(true, true, 12)]
    [InlineData(false, true, 12)]
    public void Lines_that_are_too_far_behind_become_dead_letters_or_time_shards(bool canRead, bool shards, int stored)
    {
        Loki.Advance("web");

        Run(Loki.CreateSettings(canRead) with { TimeSharding = shards },
            () => SendAsync(["web", "cron"], [250, 170, 110, 70, 40, 0]));

        AssertExact(stored, deadLetters: 12 - stored);
        Assert.Equal(stored - 8, Loki.Held.Count(entry => entry.Stream.StartsWith("{__time_shard__=")));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public void A_late_line_among_invalid_ones_is_delivered_only_if_Loki_has_it(bool isStreamAhead, int stored)
    {
        var window = (TimeSpan.FromDays(7), TimeSpan.FromMinutes(10));
        Loki = new StockLoki(Fixture.Time, new LokiRules(Fixture.Time) { Window = window });
        if (isStreamAhead) Loki.Advance("web");

        Run(Loki.CreateSettings(canRead: true), () => SendAsync(["web"], [0, 9 * 24 * 60, 180, -24 * 60, 0]));

        AssertExact(stored, deadLetters: 5 - stored);
    }

    [Fact]
    public void Replicas_with_equal_labels_do_not_push_each_other_out_of_the_window()
    {
        Run(Loki.CreateSettings(canRead: false), () => SendAsync(["web"], [170, 90, 0, 171, 91, 1]));

        AssertExact(stored: 6);
    }

    [Fact]
    public void A_push_that_was_fresh_before_an_outage_is_proven_after_it()
    {
        Loki.Gateway = _ => new PushAnswer(PushOutcome.NotSent, 0, default, "refused");

        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            await SendAsync(["web", "cron"], [0]);
            await WaitAsync(2 * 3600);
            Loki.Advance("web");
            Loki.Gateway = _ => null;
        });

        AssertExact(stored: 1, deadLetters: 1);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Lines_that_may_be_stored_never_go_to_a_time_shard(bool canRead, int unconfirmed)
    {
        Loki.Gateway = push =>
        {
            if (push.Entries.Count == 0 || Loki.Held.Count > 0) return null;
            Loki.Rules.Take(push.Entries, 0, Loki.Held.Add);
            return ScriptedPushClient.Status(504);
        };

        Run(Loki.CreateSettings(canRead) with { TimeSharding = true }, () => SendAsync(["web"], [240, 120, 0]));

        Assert.Equal(3, Loki.Held.Count);
        var letter = Assert.Single(Fixture.Spool.DeadLetters).Letter;
        Assert.Equal((DropReason.Unconfirmed, unconfirmed), (letter.Reason, letter.Facts.Entries));
    }

    [Fact]
    public void A_time_shard_that_Loki_refuses_is_a_dead_letter_with_the_original_labels()
    {
        Loki = new StockLoki(Fixture.Time, new LokiRules(Fixture.Time) { StreamsMax = 1 });
        Loki.Advance("web");

        Run(Loki.CreateSettings(canRead: false) with { TimeSharding = true }, () => SendAsync(["web"], [120, 0]));

        var letter = Assert.Single(Fixture.Spool.DeadLetters).Letter;
        Assert.Equal("{app=\"web\"}", Assert.Single(ScriptedPushClient.Decode(letter.Body.Span, "")).Stream);
        AssertExact(stored: 1, deadLetters: 1);
    }

    [Theory]
    [InlineData(true, true, 3 << 20, 40)]
    [InlineData(true, false, 3 << 20, 40)]
    [InlineData(false, false, 3 << 20, 40)]
    [InlineData(true, true, 200_000, 10)]
    [InlineData(false, true, 200_000, 10)]
    [Trait("Kind", "Slow")]
    public void A_fast_stream_beside_a_quiet_one_arrives_whole(bool canRead, bool shards, int rate, int batches)
    {
        Loki = new StockLoki(Fixture.Time,
            new LokiRules(Fixture.Time) { Limit = null, ShardsStreams = shards, StreamLimit = (rate, 5 * rate) });

        Run(Loki.CreateSettings(canRead), async () =>
        {
            await SendAsync(["api", "cron"], [0]);
            for (var i = 0; i < batches; i++)
            {
                await WaitAsync(0.01);
                await SendAsync(["api"], new double[40], bytes: 20_000);
                await SendAsync(["cron"], [0]);
            }
        });

        Assert.Equal(2 + 41 * batches, Loki.Distinct);
        if (canRead) AssertExact(stored: 2 + 41 * batches);
    }

    [Fact]
    public void A_large_late_stream_stays_below_the_rate_at_which_Loki_would_shard_it()
    {
        Loki.Advance("web");

        Run(Loki.CreateSettings(canRead: false),
            () => SendAsync(["web"], Enumerable.Range(0, 600).Select(i => 170 - i / 6.0), bytes: 10_000));

        // New shards would have accepted some of them.
        AssertExact(stored: 0, deadLetters: 600);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Lines_that_a_sharded_request_loses_under_a_204_are_found_by_a_query_and_resent()
    {
        const int Lines = 2000, LineBytes = 20_000; // too much to pace within the time budget
        var hidden = 0;
        Loki = new StockLoki(Fixture.Time, new LokiRules(Fixture.Time) { Limit = null });
        Loki.Gateway = push =>
        {
            var isSharded = Loki.Held.Count > Lines / 2 && push.Entries.Count * LineBytes > LokiLimits.PieceBytes;
            if (!isSharded || hidden > 0) return null;
            hidden = push.Entries.Count / 2;
            Loki.Held.AddRange(push.Entries.Skip(hidden));
            return ScriptedPushClient.Status(204);
        };

        Run(Loki.CreateSettings(canRead: true), () => SendAsync(["web"], Enumerable.Repeat(50.0, Lines), LineBytes));

        Assert.NotEqual(0, hidden);
        AssertExact(stored: Lines);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Every_late_stream_is_proven_with_few_requests_and_at_most_32_at_a_time()
    {
        Loki.Latency = TimeSpan.FromMilliseconds(150);
        foreach (var app in Apps(50)) Loki.Advance(app);
        var parallel = 0;
        Loki.Gateway = _ =>
        {
            parallel = Math.Max(parallel, Loki.Unanswered.Count + 1);
            return null;
        };

        Run(Loki.CreateSettings(canRead: false) with { BatchBytes = 50_000 },
            () => SendAsync(Apps(500), Enumerable.Range(0, 20).Select(i => 170.0 - 5 * i), bytes: 100));

        AssertExact(stored: 9000, deadLetters: 1000);
        Assert.InRange(Loki.Client.Pushes.Count, 500, 1500);
        Assert.Equal(32, parallel);
    }

    [Fact]
    public void Files_of_one_stream_are_sorted_together_although_they_exceed_a_batch()
    {
        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            for (var file = 0; file < 3; file++)
            {
                await SendAsync(["web"], Enumerable.Range(0, 300).Select(i => 150 - i / 2.0), bytes: 2000);
                await WaitAsync(0.1);
            }
        });

        AssertExact(stored: 900);
    }

    [Theory]
    [InlineData(7 * 24)]
    [InlineData(24)]
    public void Only_the_lines_before_the_age_limit_are_dead_letters(int hours)
    {
        var window = (TimeSpan.FromHours(hours), TimeSpan.FromMinutes(10));
        Loki = new StockLoki(Fixture.Time, new LokiRules(Fixture.Time) { Window = window });

        Run(Loki.CreateSettings(canRead: true),
            () => SendAsync(["web"], Enumerable.Range(0, 2000).Select(i => hours * 60 + (1000 - i) / 300.0)));

        Assert.InRange(Loki.Held.Count, 980, 1000);
        AssertExact(Loki.Held.Count, deadLetters: 2000 - Loki.Held.Count);
    }

    [Fact]
    public void A_failed_proof_puts_the_lines_since_the_last_one_in_doubt()
    {
        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            for (var i = 0; i < 40; i++)
            {
                if (i == 20) Loki.Advance("app0");
                await SendAsync(Apps(3), [120]);
                await WaitAsync(5);
            }
        });

        var lost = Ledger.Delivered.Lines - Loki.Held.Count;
        Assert.InRange(Fixture.Metrics.Sum("weir_unverified_entries_total"), Math.Max(lost, 1), 12);
        var fault = Losses.CreateFault(DeliveryFixture.Id, Losses.NoProofAmidRejections, lost);
        Assert.Equal("{app=\"app0\"}", Fixture.Events.DeliveryNotes.Describe(fault)["streams"]);
    }

    [Theory]
    [InlineData(0, true, 9, 9)] // in the first push, all ten streams are new
    [InlineData(120, false, 0, 0)]
    [InlineData(120, true, 8 * 9, 14 * 9)]
    [InlineData(60, true, 100 * 9, 100 * 9)]
    public void Fresh_streams_share_a_request_and_a_wrong_time_zone_is_proven_once_a_minute(
        int age, bool proves, int extraMin, int extraMax)
    {
        Run(Loki.CreateSettings(canRead: false) with { ProvesPushes = proves }, async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await SendAsync(Apps(10), [age]);
                await WaitAsync(5);
            }
        });

        Assert.InRange(Loki.Client.Pushes.Count - 100, extraMin, extraMax);
        AssertExact(stored: 1000);
    }

    [Fact]
    public void Rejections_of_one_stream_put_no_doubt_on_a_few_streams_with_a_wrong_time_zone()
    {
        Loki.Advance("web");

        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            await SendAsync(["web"], [120]);
            for (var i = 0; i < 50; i++)
            {
                await WaitAsync(5);
                await SendAsync(Apps(3), [120]);
            }
        });

        AssertExact(stored: 150, deadLetters: 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_discard_between_the_requests_of_a_push_counts_only_the_others(bool byStream)
    {
        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            await SendAsync(Apps(400), [100, 90]);
            while (Loki.Held.Count < 100) await WaitAsync(0.01);
            var lane = LanePauses.IdOf(Fixture.Delivery.Lanes[0].Lane);
            var all = new StreamFilter("{app=~\".+\"}");
            if (byStream) await Fixture.Delivery.DiscardStreamsAsync(lane, all, false, TimeSpan.FromSeconds(5));
            else await Fixture.Delivery.DiscardAsync(lane, isForced: true, default);
        });

        Assert.InRange(Loki.Held.Count, 100, 300);
        AssertExact(Loki.Held.Count);
    }

    [Theory]
    [InlineData("bad", "good")]
    [InlineData("good", "bad")]
    [InlineData("good", "bad", "bad2", "bad3")]
    public void Late_streams_that_keep_failing_are_set_aside_together(params string[] apps)
    {
        Loki.Rules.IsFatal = entry => entry.Line.StartsWith("bad");

        Run(Loki.CreateSettings(canRead: true), async () =>
        {
            for (var i = 0; i < 10; i++)
            {
                await SendAsync(apps, [100]);
                await WaitAsync(30);
            }

            Assert.Equal(10, Loki.Held.Count);
            Loki.Rules.IsFatal = _ => false;
        });

        Assert.Equal((10 * apps.Length, 10 * apps.Length), (Loki.Held.Count, Loki.Distinct));
    }

    [Fact]
    [Provokes("endpoint.gateway_rejects")]
    public void A_400_for_every_request_keeps_the_backlog()
    {
        Loki.Gateway = _ => ScriptedPushClient.Status(400, $"<html>No certificate, id a{Loki.Client.Pushes.Count}");

        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            await SendAsync(["web"], [1, 0]);
            await WaitAsync(60);
            Assert.Equal("endpoint.gateway_rejects", Assert.Single(Fixture.Delivery.Lanes).Fault?.Code);
            Loki.Gateway = _ => null;
        });

        AssertExact(stored: 2);
    }

    [Fact]
    public void A_firewall_that_rejects_one_line_does_not_block_the_lane()
    {
        Loki.Gateway = push => push.Entries.Any(entry => entry.Line.StartsWith("sql"))
            ? ScriptedPushClient.Status(400, "<html>Blocked") : null;

        Run(Loki.CreateSettings(canRead: false), async () =>
        {
            await SendAsync(["sql"], [0]);
            await WaitAsync(5);
            await SendAsync(["web"], [0]);
        });

        AssertExact(stored: 1, deadLetters: 1);
    }

    [Fact]
    public void Requests_shrink_after_timeouts_and_grow_again_even_at_a_slow_server()
    {
        var timeout = new PushAnswer(PushOutcome.Unknown, 0, default, "") { Failure = EndpointFaults.Timeout };
        Loki.Latency = TimeSpan.FromSeconds(6);
        Loki.Gateway = push => push.Entries.Count > 10 ? timeout : null;

        Run(Loki.CreateSettings(canRead: true), async () =>
        {
            await SendAsync(["web"], new double[100], bytes: 5000);
            await Fixture.DeliveredAsync();
            Loki.Gateway = _ => null;
            for (var i = 0; i < 12; i++)
            {
                await SendAsync(["web"], new double[100], bytes: 5000);
                await Fixture.DeliveredAsync();
            }
        });

        AssertExact(stored: 1300);
        Assert.Equal(100, Loki.Client.Pushes[^1].Entries.Count);
    }
}
