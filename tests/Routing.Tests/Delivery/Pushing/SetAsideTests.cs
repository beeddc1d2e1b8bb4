using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Streams and series that keep getting a 500 whose text names no outage.</summary>
public sealed class SetAsideTests
{
    public static TheoryData<string> Servers =>
        ["Loki", "Loki without queries", "Loki that stores the rest", "Prometheus", "Mimir"];

    [Theory]
    [MemberData(nameof(Servers))]
    public void After_20_minutes_of_outage_for_one_of_two_streams_everything_arrives_by_itself_in_order(string server)
    {
        var rig = new SetAsideRig(server);

        rig.Run(async () =>
        {
            await rig.SendForAsync(1, "a b");
            rig.IsFailing = stream => stream == "b";
            await rig.SendForAsync(1.8, "a b a b");
            Assert.False(rig.HasEverSetAside);
            await rig.SendForAsync(1, "a b");
            Assert.Equal("b", rig.SetAside);
            await rig.SendForAsync(17, "a b");

            Assert.Equal(rig.GetAccepted("a"), rig.GetStored("a"));
            Assert.Equal(
                (rig.GetAccepted("b").Length - 6, 0), (rig.Ledger.Waiting.Lines, rig.Ledger.Difference));

            rig.IsFailing = _ => false;
            await rig.SendForAsync(1.5, "b a");
            Assert.Equal("", rig.SetAside);
        });

        AssertDelivered(rig, "a", "b");
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public void A_stream_that_is_alone_in_its_push_makes_way_for_later_ones_and_is_retried_every_minute(string server)
    {
        var rig = new SetAsideRig(server) { IsFailing = stream => stream == "b" };

        rig.Run(async () =>
        {
            await rig.SendAsync("b");
            await rig.WaitAsync(12);
            await rig.SendAsync("a a");
            await rig.WaitAsync(180);
            Assert.Equal([2, 3], rig.GetStored("a"));

            var before = rig.Requests;
            await rig.WaitAsync(600);
            Assert.InRange(rig.Requests - before, 9, 10);
            var lane = Assert.Single(rig.Delivery.Lanes, one => one.BacklogFragments > 0);
            Assert.Equal((LaneState.Retrying, "b"), (lane.State, rig.SetAside));
        });

        Assert.Empty(rig.Spool.DeadLetters);
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public void A_total_outage_sets_nothing_aside(string server)
    {
        var rig = new SetAsideRig(server);

        rig.Run(async () =>
        {
            await rig.SendForAsync(1, "a b c");
            rig.IsFailing = _ => true;
            await rig.SendForAsync(1, "a b");
            await rig.SendForAsync(19, "a b c");
            rig.IsFailing = _ => false;
            await rig.DeliveredAsync();
        });

        Assert.False(rig.HasEverSetAside);
        AssertDelivered(rig, "a", "b", "c");
    }

    [Theory]
    [InlineData("Loki")]
    [InlineData("Prometheus")]
    public void A_stream_that_recovers_does_not_wait_for_one_that_still_fails(string server)
    {
        var rig = new SetAsideRig(server) { IsFailing = stream => stream != "a" };

        rig.Run(async () =>
        {
            await rig.SendForAsync(5, "a b c");
            Assert.Equal("b c", rig.SetAside);
            rig.IsFailing = stream => stream == "b";
            await rig.SendForAsync(1.5, "a b c");
            Assert.Equal("b", rig.SetAside);
        });

        Assert.Equal(rig.GetAccepted("c"), rig.GetStored("c"));
    }

    [Theory]
    [InlineData(SetAsideLimits.StreamsMax, true)]
    [InlineData(SetAsideLimits.StreamsMax + 1, false)]
    [Trait("Kind", "Slow")]
    public void At_most_100_streams_are_set_aside_and_with_more_the_lane_waits(int failing, bool isSetAside)
    {
        var rig = new SetAsideRig("Prometheus") { IsFailing = stream => stream[0] == 'b' };
        string[] series = [.. Enumerable.Range(0, 150).SelectMany(i => i < failing ? [$"b{i}"] : (string[])[$"a{i}"])];

        rig.Run(async () =>
        {
            await rig.SendForAsync(10, string.Join(' ', series));
            Assert.Equal(isSetAside ? failing : 0, rig.Delivery.Lanes.Count(lane => lane.Lane.IsSetAside));
            Assert.Equal(isSetAside, rig.GetStored("a149").Length == 60);
            rig.IsFailing = _ => false;
            await rig.DeliveredAsync();
        });

        AssertDelivered(rig, "a149", "b0", "b99");
    }

    [Fact]
    [Provokes("endpoint.stream_set_aside", "lane.set_aside_full")]
    [Trait("Kind", "Slow")]
    public void At_64_MiB_the_lane_waits()
    {
        var rig = new SetAsideRig("Loki without queries") { IsFailing = stream => stream == "b" };
        var megabyte = new string(new Random(1).GetItems<char>("abcdefghijklmnopqrstuvwxyzABCDEF", 1 << 20));

        rig.Run(async () =>
        {
            await rig.SendForAsync(3, "a b");
            for (var i = 0; i < 66; i++) await rig.SendAsync("b", megabyte);
            await rig.SendForAsync(3, "a");

            var aside = Assert.Single(rig.Delivery.Lanes, lane => lane.Lane.IsSetAside);
            Assert.InRange(aside.BacklogBytes, SetAsideLimits.BytesMax - (2 << 20), SetAsideLimits.BytesMax);
            Assert.All(rig.Delivery.Lanes, lane => Assert.Equal(LaneState.Retrying, lane.State));
            Assert.Equal("endpoint.stream_set_aside", aside.Fault?.Code);
            Assert.Contains(rig.Delivery.Lanes, lane => lane.Fault?.Code == "lane.set_aside_full");
            Assert.Equal(36, rig.GetStored("a").Length); // the lane that waits is the side lane of "b"
            rig.IsFailing = _ => false;
            await rig.DeliveredAsync();
        });

        AssertDelivered(rig, "a", "b");
    }

    [Fact]
    public void Drop_oldest_never_evicts_a_stream_that_is_set_aside()
    {
        var rig = new SetAsideRig("Loki")
        {
            IsFailing = stream => stream == "b", Limit = new BacklogLimit(BytesMax: 2000, DropsOldest: true),
        };

        rig.Run(async () =>
        {
            await rig.SendAsync("a b");
            await rig.WaitAsync(180);
            await rig.SendForAsync(20, "a b");
            Assert.True(rig.Delivery.Lanes.Sum(lane => lane.BacklogBytes) > rig.Limit.BytesMax);
            rig.IsFailing = _ => false;
            await rig.DeliveredAsync();
        });

        AssertDelivered(rig, "a", "b");
    }

    [Fact]
    public void An_operator_discards_the_streams_that_are_set_aside_and_nothing_else()
    {
        var rig = new SetAsideRig("Loki") { IsFailing = stream => stream == "b" };

        rig.Run(async () =>
        {
            await rig.SendForAsync(3, "a b");
            rig.Delivery.Pauses.TrySet(rig.LaneId, isPaused: true);
            await rig.SendForAsync(1, "a");

            Assert.Equal(18, await rig.Delivery.DiscardAsync(rig.LaneId, false, default, onlySetAside: true));

            rig.IsFailing = _ => false;
            rig.Delivery.Pauses.TrySet(rig.LaneId, isPaused: false);
            await rig.SendAsync("b");
            await rig.DeliveredAsync();
        });

        Assert.Equal(rig.GetAccepted("a"), rig.GetStored("a"));
        Assert.Equal([rig.GetAccepted("b")[^1]], rig.GetStored("b"));
        Assert.Equal((18, 0), (rig.Ledger.Discarded.Lines, rig.Ledger.Difference));
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public void After_a_restart_a_stream_is_still_set_aside_and_nothing_is_sent_twice(string server)
    {
        var rig = new SetAsideRig(server) { IsFailing = stream => stream == "b" };
        rig.Run(() => rig.SendForAsync(4, "a b"));

        rig.Run(async () =>
        {
            await rig.WaitAsync(5);
            Assert.Equal("b", rig.SetAside);
            rig.IsFailing = _ => false;
            await rig.SendForAsync(0.5, "a b");
            Assert.Equal(rig.GetAccepted("a"), rig.GetStored("a"));
            await rig.DeliveredAsync();
        });

        AssertDelivered(rig, "a", "b");
    }

    [Theory]
    [InlineData("Loki")]
    [InlineData("Prometheus")]
    [InlineData("Mimir")]
    [Trait("Kind", "Slow")]
    public void Kills_and_disk_failures_at_any_time_lose_nothing_and_keep_the_order(string server)
    {
        var setAside = 0;
        Fuzz.Run(20, random =>
        {
            var rig = new SetAsideRig(server, random.Next()) { IsFailing = stream => stream != "a" };
            rig.Spool.Committing = _ => random.Next(30) == 0 ? throw new IOException("the disk") : default;
            for (var life = 0; life < 8; life++)
            {
                // Often just after a batch was sent, when its push is under way.
                var killedAfter = TimeSpan.FromSeconds(10 * random.Next(20) + 1.5 * random.NextDouble());
                if (life == 5) rig.IsFailing = stream => stream == "b";
                rig.Run(() => rig.SendForAsync(10, "a b c a b c"), killedAfter);
            }

            rig.IsFailing = _ => false;
            rig.Spool.Committing = _ => default;
            rig.Run(rig.DeliveredAsync);

            AssertDelivered(rig, "a", "b", "c");
            if (rig.HasEverSetAside) setAside++;
        });

        Assert.True(setAside > 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_kill_after_a_push_that_left_out_a_series_loses_none_of_its_samples(bool isReturning)
    {
        // After a restart, the first, middle and last series stand for a push. "b" is none of them.
        const string Batch = "a b c d e a b c d e a b c d e";
        var rig = new SetAsideRig("Prometheus") { IsFailing = series => series == "b" };
        rig.Run(async () =>
        {
            if (isReturning) await rig.SendForAsync(5, Batch);
            // This keeps the node between the push and its acknowledgement until the kill.
            rig.Spool.Committing = commit =>
                commit.Fragments.Any(one => one.Key.Partition < 0) ? throw new IOException("the disk") : default;
            await rig.SendAsync(Batch);
            await rig.WaitAsync(300);
            rig.IsFailing = _ => false;
            await rig.WaitAsync(3600);
        }, killedAfter: TimeSpan.FromMinutes(30));
        Assert.Equal(rig.GetAccepted("a"), rig.GetStored("a"));
        Assert.Equal(rig.GetAccepted("b")[..^3], rig.GetStored("b"));

        rig.Spool.Committing = _ => default;
        rig.Run(async () =>
        {
            await rig.DeliveredAsync();
            await rig.SendAsync(Batch);
            await rig.DeliveredAsync();
        });

        AssertDelivered(rig, "a", "b", "c", "d", "e");
        Assert.Empty(rig.Spool.PositionsAtOpen);
    }

    private static void AssertDelivered(SetAsideRig rig, params string[] streams)
    {
        Assert.All(streams, stream => Assert.Equal(rig.GetAccepted(stream), rig.GetStored(stream)));
        Assert.Empty(rig.Spool.DeadLetters);
        Assert.Equal((0, 0), (rig.Ledger.Waiting.Lines, rig.Ledger.Difference));
    }
}
