using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Storms;

/// <summary>The endpoint accepts 128 lines a second, so a storm of 8,000 lines takes a minute.</summary>
[Trait("Kind", "Slow")]
public sealed class SideLaneTests
{
    private const int Storm = 8000;

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);

    public static TheoryData<int> Writers => [0, 1];

    [Theory]
    [InlineData(0, "container=loud", "container=quiet", null, "loud")]
    [InlineData(1, "container=loud", "container=quiet", null, "loud")]
    [InlineData(0, "job=varlogs filename=loud", "job=varlogs filename=quiet", null, "varlogs")]
    [InlineData(1, "job=journal unit=loud", "job=journal unit=quiet", "journal", "loud")]
    public void A_storm_delays_only_its_own_stream(int writers, string loud, string quiet, string? file, string service)
    {
        var fleet = new StormFleet(writers, hosts: 3);

        fleet.Play(async () =>
        {
            for (var second = 0; second < 8; second++)
            {
                fleet.Host.Write(Storm / 8, loud, file);
                await fleet.WriteForAsync(1, quiet, file);
            }

            await fleet.WriteForAsync(30, quiet, file);
            var lane = Assert.Single(fleet.Host.Delivery.Lanes);
            var storm = Assert.Single(lane.Storms);
            Assert.Equal((service, 1, 0), (storm.Service, storm.Streams.Count, lane.Lane.Partition));
            Assert.InRange(storm.BacklogBytes, lane.BacklogBytes * 0.99, lane.BacklogBytes);
            Assert.InRange(storm.BytesPerSecond / fleet.Loki.Rate, 0.85, 1.15);
        });

        fleet.AssertWhole();
        Assert.InRange(fleet.Loki.GetDelayMax("quiet"), TimeSpan.Zero, Soon);
        Assert.Equal(0, fleet.Loki.Duplicates);
    }

    [Theory]
    [MemberData(nameof(Writers))]
    public void Two_hundred_streams_of_a_service_move_together_and_its_quiet_stream_stays(int writers)
    {
        var fleet = new StormFleet(writers);
        fleet.Host.Threshold = 256 * 1024;
        fleet.Loki.Rate *= 4;

        fleet.Play(async () =>
        {
            for (var second = 0; second < 20; second++)
            {
                for (var pod = 0; pod < 200; pod++) fleet.Host.Write(6, $"app=shop pod=p{pod}");
                await fleet.WriteForAsync(1, "app=shop pod=quiet");
            }

            await fleet.WriteForAsync(5, "app=shop pod=quiet");
            var storm = Assert.Single(Assert.Single(fleet.Host.Delivery.Lanes).Storms);
            Assert.InRange(storm.Streams.Count, 100, 200);
        });

        fleet.AssertWhole();
        Assert.InRange(fleet.Loki.GetDelayMax("quiet"), TimeSpan.Zero, Soon);
    }

    [Theory]
    [MemberData(nameof(Writers))]
    public void After_an_outage_and_a_kill_small_services_are_up_to_date_first(int writers)
    {
        var fleet = new StormFleet(writers);
        fleet.Loki.IsDown = true;

        fleet.Play(async () =>
        {
            for (var second = 0; second < 80; second++)
            {
                if (second == 40) fleet.Host.Start();
                fleet.Host.Write(Storm / 80, "app=loud");
                await fleet.WriteForAsync(1);
            }

            fleet.Loki.IsDown = false;
            await fleet.World.UntilAsync(() => fleet.Loki.Count("quiet") == 80);
            Assert.InRange(fleet.Loki.Count("loud"), 0, Storm / 10);
        });

        fleet.AssertWhole();
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, true)]
    public void Storms_share_the_rest_of_the_rate_evenly(int writers, bool isLimitConfigured)
    {
        var fleet = new StormFleet(writers) { Limits = isLimitConfigured ? new(60_000, 60_000, 0) : null };

        fleet.Play(async () =>
        {
            for (var app = 0; app < 2; app++) fleet.Host.Write(Storm, $"app=loud{app}");
            await fleet.WriteForAsync(90);
            Assert.InRange((double)fleet.Loki.Count("loud0") / fleet.Loki.Count("loud"), 0.4, 0.6);
            Assert.InRange(fleet.Loki.Count("loud"), 90 * 100, 2 * Storm);
        });

        Assert.InRange(fleet.Loki.GetDelayMax("quiet"), TimeSpan.Zero, Soon);
    }

    [Fact]
    public void A_lane_has_at_most_eight_side_lanes()
    {
        var fleet = new StormFleet(writers: 0);

        fleet.Play(() =>
        {
            for (var app = 0; app < 12; app++) fleet.Host.Write(400, $"app=loud{app}");
            return fleet.WriteForAsync(10);
        });

        fleet.AssertWhole();
        Assert.Equal(Enumerable.Range(0, 9), ListSides(fleet).Distinct().Order());
    }

    [Fact]
    public void An_endpoint_that_is_down_causes_no_side_lane_while_another_keeps_up()
    {
        var fleet = new StormFleet(writers: 0, endpoints: 2);
        fleet.Endpoints[1].IsDown = true;

        fleet.Play(async () =>
        {
            for (var second = 0; second < 60; second++)
            {
                fleet.Host.Write(20, "app=busy");
                await fleet.WriteForAsync(1);
            }

            fleet.Endpoints[1].IsDown = false;
        });

        Assert.Equal([0], ListSides(fleet).Distinct());
    }

    [Theory]
    [MemberData(nameof(Writers))]
    public void A_stream_that_keeps_logging_returns_once_no_endpoint_has_its_lines_waiting(int writers)
    {
        var fleet = new StormFleet(writers, endpoints: 2);
        fleet.Endpoints[1].IsDown = true;

        fleet.Play(async () =>
        {
            fleet.Host.Write(1000, "app=loud");
            await fleet.WriteForAsync(150, "app=loud");
            Assert.Equal(1, ListSides(fleet).Last());
            fleet.Endpoints[1].IsDown = false;
            await fleet.WriteForAsync(100, "app=loud");
        });

        fleet.AssertWhole();
        Assert.Equal(0, ListSides(fleet).Last());
        Assert.Single(fleet.Host.Spool.PositionsAtOpen);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_full_spool_or_backlog_blocks_only_the_storm(int writers, bool isBacklogLimit)
    {
        var fleet = new StormFleet(writers);
        if (isBacklogLimit) fleet.Host.Limit = new BacklogLimit(2 << 20, DropsOldest: false);
        else fleet.Host.Spool.BytesMax = 2 << 20;

        fleet.Play(async () =>
        {
            fleet.Host.Write(2 * Storm, "app=loud");
            await fleet.WriteForAsync(60);
            Assert.InRange(fleet.Host.Ledger.Read.Lines, Storm, 2 * Storm - 1000);
        });

        fleet.AssertWhole();
        Assert.InRange(fleet.Loki.GetDelayMax("quiet"), TimeSpan.Zero, Soon);
    }

    [Theory]
    [InlineData(0, 1 << 20, false)]
    [InlineData(0, 1 << 20, true)]
    [InlineData(0, 0, true)]
    [InlineData(1, 1 << 20, true)]
    [InlineData(1, 0, false)]
    public void With_drop_oldest_only_the_storm_loses_lines(int writers, int bytesMax, bool isDown)
    {
        var fleet = new StormFleet(writers);
        fleet.Host.Limit = new BacklogLimit(bytesMax, DropsOldest: true);
        fleet.Host.Spool.BytesMax = 2 << 20;
        fleet.Loki.IsDown = isDown;

        fleet.Play(async () =>
        {
            await fleet.WriteForAsync(5);
            fleet.Host.Write(2 * Storm, "app=loud");
            await fleet.WriteForAsync(40);
            await fleet.World.WaitAsync(2);
            Assert.True(fleet.Host.IsRead);
            fleet.Loki.IsDown = false;
        });

        Assert.Equal(45, fleet.Loki.Count("quiet"));
        Assert.InRange(fleet.Loki.Count("loud"), 1, Storm);
        Assert.Equal(2 * Storm - fleet.Loki.Count("loud"), fleet.Host.Ledger.Dropped.Sum(one => one.Lines));
    }

    [Theory]
    [InlineData(0, "1 4", false)]
    [InlineData(0, "4 1", true)]
    [InlineData(0, "3 2 3 2", false)]
    [InlineData(1, "1 4 1", false)]
    [InlineData(1, "2 3 2", true)]
    public void A_change_of_min_shards_during_a_backlog_keeps_the_order(int writers, string counts, bool restarts)
    {
        var fleet = new StormFleet(writers);
        fleet.Host.Threshold = 4 << 20;
        fleet.Host.Shards = counts[0] - '0';
        fleet.Loki.IsDown = true;

        fleet.Play(async () =>
        {
            foreach (var count in counts.Split(' '))
            {
                fleet.Host.Shards = count[0] - '0';
                if (restarts) fleet.Host.Start();
                else fleet.Host.Reload();
                for (var line = 0; line < 300; line++)
                {
                    fleet.Host.Write(1, $"app=a{line % 12}");
                    await fleet.World.WaitAsync(0.011);
                }
            }

            fleet.Loki.IsDown = false;
        });

        fleet.AssertWhole();
    }

    [Fact]
    public void A_restart_with_the_same_min_shards_keeps_the_plain_partitions()
    {
        var fleet = new StormFleet(writers: 0);
        fleet.Host.Shards = 4;
        fleet.Loki.IsDown = true;

        fleet.Play(async () =>
        {
            await fleet.WriteForAsync(3);
            fleet.Host.Start();
            await fleet.WriteForAsync(3);
            fleet.Loki.IsDown = false;
        });

        Assert.All(fleet.Host.Spool.Journal, fragment => Assert.InRange(fragment.Key.Partition, 0, 3));
    }

    private static IEnumerable<int> ListSides(StormFleet fleet) =>
        fleet.Host.Spool.Journal.Select(fragment => PartitionNumber.GetSide(fragment.Key.Partition));
}
