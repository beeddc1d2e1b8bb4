using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Retries;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Retries;

/// <summary>Dead letters that deliver themselves, on a standalone node (no writers) and in a fleet.</summary>
public sealed class RetryTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(2, true)]
    public void At_the_stream_limit_one_stream_is_tried_and_the_others_follow_its_success(int writers, bool canRead)
    {
        var rig = new RetryRig(writers, canRead);
        rig.Loki.Rules.StreamsMax = 10;
        rig.Play(async () =>
        {
            rig.WriteStreams("job", canRead ? 200 : 50);
            await rig.WaitAsync(20);
            var before = rig.Loki.Client.Pushes.Count;
            await rig.WaitAsync(1800);

            // Every 30 s for ten minutes, and then every five.
            var probes = rig.Loki.Client.Pushes.Skip(before).Where(push => push.Entries.Count > 0).ToList();
            Assert.InRange(probes.Count, 22, 25);
            Assert.All(probes, probe => Assert.Single(probe.Entries));
            var fault = Assert.Single(rig.Host.Delivery.DeadLetters.ListFaults());
            Assert.Equal((FaultLevel.Warning, "stream_limit"), (fault.Level, fault["reason"]));

            rig.Loki.Rules.StreamsMax = 1000;
            await rig.WaitAsync(320);
        });

        Assert.Empty(rig.Letters);
        Assert.Equal(canRead ? 200 : 50, rig.Loki.Distinct);
        if (canRead) rig.AssertDelivered();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_runaway_label_gets_500_streams_in_30_minutes_also_across_a_restart(int writers)
    {
        var rig = new RetryRig(writers);
        rig.Loki.Rules.StreamsMax = 0;
        rig.Play(async () =>
        {
            rig.WriteStreams("request", 1200);
            await rig.WaitAsync(20);
            rig.Loki.Rules.StreamsMax = 600;
            await rig.WaitAsync(300);
            Assert.Equal(StreamQuotas.StreamsMin, rig.Streams);

            rig.Host.Start();
            await rig.WaitAsync(1200);
            var real = rig.Write("real");
            await rig.WaitAsync(2);
            Assert.Contains(rig.Loki.Held, entry => entry.Line == real);
            Assert.Equal(StreamQuotas.StreamsMin + 1, rig.Streams);

            rig.Loki.Rules.StreamsMax = 5000;
            await rig.WaitAsync(3600);
        });

        rig.AssertDelivered();
    }

    [Fact]
    public void A_node_with_many_accepted_streams_retries_a_tenth_as_many()
    {
        var rig = new RetryRig(writers: 0);
        rig.Play(async () =>
        {
            rig.WriteStreams("pod", 8000);
            await rig.WaitAsync(20);
            rig.Loki.Rules.StreamsMax = 8000;
            rig.WriteStreams("request", 1200);
            await rig.WaitAsync(20);
            rig.Loki.Rules.StreamsMax = 20_000;
            await rig.WaitAsync(300);
        });

        Assert.InRange(rig.Streams - 8000, 750, 950);
    }

    [Fact]
    public void Retries_stop_at_the_first_new_rejection_for_the_stream_limit()
    {
        var rig = new RetryRig(writers: 0);
        rig.Loki.Rules.StreamsMax = 0;
        rig.Play(async () =>
        {
            rig.WriteStreams("job", 400);
            await rig.WaitAsync(20);
            var before = rig.Loki.Client.Pushes.Count;
            rig.Loki.Rules.StreamsMax = 10;
            await rig.WaitAsync(30);

            Assert.InRange(rig.Loki.Client.Pushes.Skip(before).Sum(push => push.Entries.Count), 11, 33);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_stream_that_stays_blocked_does_not_hold_back_one_that_is_unblocked(int writers)
    {
        var rig = new RetryRig(writers);
        rig.Loki.Rules.IsBlocked = _ => true;
        rig.Play(async () =>
        {
            for (var i = 0; i < 60; i++)
            {
                rig.Write(i < 40 ? "banned" : "shop");
                await rig.WaitAsync(2);
            }

            rig.Loki.Rules.IsBlocked = stream => stream.Contains("banned");
            await rig.WaitAsync(90);
            Assert.Equal(20, rig.Loki.Held.Count);

            rig.Loki.Rules.IsBlocked = _ => false;
            await rig.WaitAsync(90);
        });

        rig.AssertDelivered();
    }

    [Fact]
    public void Retries_do_not_delay_live_lines()
    {
        var rig = new RetryRig(writers: 0);
        rig.Loki.Rules.IsBlocked = _ => true;
        rig.Play(async () =>
        {
            for (var i = 0; i < 20_000; i++) rig.Write("old", bytes: 900);
            await rig.WaitAsync(25);
            rig.Loki.Rules.IsBlocked = _ => false;
            for (var i = 0; i < 60; i++)
            {
                var live = rig.Write("live");
                await rig.WaitAsync(1.5);
                Assert.Contains(rig.Loki.Held, entry => entry.Line == live);
            }
        });

        rig.AssertDelivered();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Lines_from_a_clock_that_is_ahead_are_sent_when_they_are_due_also_after_a_restart(int writers)
    {
        var rig = new RetryRig(writers);
        rig.Play(async () =>
        {
            rig.Write("ahead", minutesAgo: -70);
            await rig.WaitAsync(10);
            rig.Write("hopeless", minutesAgo: -2000);
            await rig.WaitAsync(10);
            rig.Host.Start();
            await rig.WaitAsync(3500);
            Assert.Equal(2, rig.Loki.Client.Pushes.Count);
            Assert.Equal(1, rig.Host.Delivery.DeadLetters.RetriedLetters);
            await rig.WaitAsync(100);
        });

        rig.AssertDelivered(deadLetters: 1);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, true)]
    [InlineData(0, false)]
    public void Used_up_retries_are_sent_after_the_next_success_and_may_go_to_a_time_shard(int writers, bool canRead)
    {
        var rig = new RetryRig(writers, canRead);
        rig.Endpoint = rig.Endpoint with { RetriesMax = 2 };
        rig.Loki.Gateway = _ => RetryRig.Refused;
        rig.Play(async () =>
        {
            rig.Write("web", minutesAgo: 90);
            await rig.WaitAsync(60);
            var letter = Assert.Single(rig.Letters);
            Assert.Equal(("retries_exhausted", false), (letter.Reason, letter.IsInDoubt));

            rig.Loki.Gateway = _ => null;
            await rig.WaitAsync(60);
            Assert.Empty(rig.Loki.Held);
            rig.Write("web");
            await rig.WaitAsync(15);
        });

        rig.AssertDelivered();
        Assert.Contains("__time_shard__", rig.Loki.Held[1].Stream);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, true)]
    [InlineData(0, false)]
    [InlineData(2, false)]
    public void Retries_that_ended_in_timeouts_keep_their_doubt_and_get_no_time_shard(int writers, bool canRead)
    {
        var rig = new RetryRig(writers, canRead);
        rig.Endpoint = rig.Endpoint with { RetriesMax = 1 };
        var attempts = 0;
        rig.Loki.Gateway = push =>
        {
            // Only the last attempt reaches Loki, so no lookup of that push can find it.
            if (push.Entries.Count > 0 && ++attempts == 2) rig.Loki.Rules.Take(push.Entries, 0, rig.Loki.Held.Add);
            return push.Entries.Count > 0 ? ScriptedPushClient.Status(504) : null;
        };
        rig.Play(async () =>
        {
            rig.Write("web", minutesAgo: 90);
            await rig.WaitAsync(60);
            Assert.True(Assert.Single(rig.Letters).IsInDoubt);
            rig.Host.Start();
            rig.Loki.Gateway = _ => null;
            await rig.WaitAsync(5);
            rig.Write("web");
            await rig.WaitAsync(120);
        });

        Assert.Equal(2, rig.Loki.Held.Count);
        Assert.Equal(canRead ? [] : ["unconfirmed"], rig.Letters.Select(letter => letter.Reason));
        Assert.Empty(rig.Host.Delivery.DeadLetters.ListFaults());
    }

    [Theory]
    [InlineData(0, 90, 0)]
    [InlineData(2, 90, 0)]
    [InlineData(0, 300, 1)]
    public void An_unconfirmed_line_is_resent_only_if_a_query_would_have_shown_it(int writers, int minutesAgo, int left)
    {
        var rig = new RetryRig(writers);
        var query = (ScriptedLogQuery)rig.Endpoint.Lookup!.Query;
        query.Instead = _ => ScriptedLogQuery.Status(500);
        rig.Loki.Advance("web");
        var hasFailed = false;
        rig.Loki.Gateway = push =>
        {
            if (push.Entries.Count == 0 || hasFailed) return null;
            hasFailed = true;
            return ScriptedPushClient.Status(504);
        };
        rig.Play(async () =>
        {
            rig.Write("web", minutesAgo);
            await rig.WaitAsync(100);
            Assert.Equal("unconfirmed", Assert.Single(rig.Letters).Reason);
            Assert.Equal(0, rig.Host.Delivery.DeadLetters.RetriedLetters);
            query.Instead = _ => null;
            await rig.WaitAsync(5 * 3600);
        });

        rig.AssertDelivered(deadLetters: left);
    }

    [Fact]
    public void A_pause_holds_the_retries_and_a_discard_deletes_their_letters()
    {
        var rig = new RetryRig(writers: 0);
        rig.Loki.Rules.IsBlocked = _ => true;
        rig.Play(async () =>
        {
            foreach (var app in new[] { "kept", "noise" }) rig.Write(app);
            await rig.WaitAsync(10);
            var lane = LanePauses.IdOf(rig.Letters[0].Lane);
            var delivery = rig.Host.Delivery;
            delivery.Pauses.TrySet(lane, isPaused: true);
            rig.Loki.Rules.IsBlocked = _ => false;
            await rig.WaitAsync(120);

            var noise = await delivery.DiscardStreamsAsync(
                lane, new StreamFilter("""{app="noise"}"""), isPreview: false, TimeSpan.FromSeconds(1));
            Assert.Equal((1, 1), (Assert.Single(noise.Streams).Entries, rig.Host.Ledger.DeadLetters.Lines));
            Assert.Equal(1, await delivery.DiscardAsync(lane, isForced: true, default));
            delivery.Pauses.TrySet(lane, isPaused: false);
            await rig.WaitAsync(120);
        });

        Assert.Empty(rig.Loki.Held);
        Assert.Equal(2, rig.Host.Ledger.Discarded.Lines);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_long_line_is_split_between_characters_and_counts_once(int writers)
    {
        var rig = new RetryRig(writers);
        var line = "x" + string.Concat(Enumerable.Range(0, 1000).Select(i => (char)(0x4e00 + i)));
        rig.Play(async () =>
        {
            rig.Write("web");
            rig.Host.Write("web", rig.Loki.Ago(0) + 1000, line);
            await rig.WaitAsync(10);
        });

        var pieces = rig.Loki.Held.Skip(1).ToList();
        Assert.Equal(line, string.Concat(pieces.Select(piece => piece.Line)));
        Assert.Equal([0, 1, 2, 3], pieces.Select(piece => piece.Timestamp - pieces[0].Timestamp));
        Assert.Equal((2, 0), (rig.Host.Ledger.Delivered.Lines, rig.Letters.Count));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Equal_pieces_of_neighbouring_lines_get_different_timestamps(int nanosecondsApart)
    {
        var rig = new RetryRig(writers: 0);
        rig.Play(async () =>
        {
            var first = rig.Loki.Ago(0);
            for (var i = 0; i < 5; i++)
                rig.Host.Write("web", first + i * nanosecondsApart, $"{i}".PadRight(4 * RetryRig.LineBytesMax, 'x'));
            await rig.WaitAsync(10);
        });

        Assert.Equal(5 * 4, rig.Loki.Held.DistinctBy(piece => (piece.Timestamp, piece.Line)).Count());
    }

    [Fact]
    public void A_letter_whose_entries_the_disk_has_lost_is_never_resent()
    {
        var rig = new RetryRig(writers: 0);
        rig.Play(async () =>
        {
            var lane = new LaneKey(rig.Fleet.World.Destination, "a", "", 0);
            var lost = new DeadLetter(lane, default, Body: default, "missing", 0, "", rig.Fleet.World.Time.GetUtcNow());
            await rig.Host.Spool.CommitAsync(new SpoolTransaction { DeadLetters = [lost] }, default);
            await rig.WaitAsync(1);

            Assert.Equal(0, await rig.Host.Delivery.ResendDeadLettersAsync([1], default));
        });

        Assert.Single(rig.Letters);
    }

    [Fact]
    public void Old_lines_that_Loki_accepts_keep_their_streams()
    {
        var rig = new RetryRig(writers: 0);
        rig.Play(async () =>
        {
            for (var i = 0; i < 3000; i++) rig.Write("web", minutesAgo: 120, bytes: 500);
            await rig.WaitAsync(30);
        });

        rig.AssertDelivered();
        Assert.DoesNotContain(rig.Loki.Held, entry => entry.Stream.Contains("__time_shard__"));
    }
}
