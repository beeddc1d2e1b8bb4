using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

[Trait("Kind", "Slow")]
public sealed class BacklogLimitTests : BacklogRig
{
    private const int Noise = 100_000;

    [Fact]
    public async Task Drop_oldest_shrinks_the_largest_lane_and_spares_the_push_under_way()
    {
        Down = ["a"];
        await Delivery.ApplyAsync(Id, Limited(5 * Noise, dropsOldest: true));
        await SendManyAsync(3, "small", noise: 0);
        await SendAsync("first");
        await UntilAsync(() => Lane("a")?.State == LaneState.Retrying);

        await SendManyAsync(20);
        await UntilAsync(() => Lane("a")!.DroppedEntries == 16);
        Down = [];

        Assert.Equal([new("backlog_full", 16)], (await SettleAsync()).Dropped);
        Assert.Equal(["first", "small0", "small1", "small2", "t16", "t17", "t18", "t19"], Received("a").Order());
    }

    [Theory]
    [InlineData("block")]
    [InlineData("paused")]
    [InlineData("held")]
    public async Task A_lane_that_may_not_drop_blocks_only_its_own_sources(string why)
    {
        Down = ["a/t"];
        var settings = Limited(5 * Noise, dropsOldest: why != "block");
        var held = new TenantRouting(new HashSet<string> { "other" }, why == "held" ? TenantRule.Hold : default);
        await Delivery.ApplyAsync(
            Id, settings with { Tenants = new Dictionary<string, TenantRouting> { ["a"] = held } });
        Delivery.Pauses.TrySet(LanePauses.IdOf(Id, "a", "t"), why == "paused");

        var sending = SendManyAsync(30);
        await UntilAsync(() => Lane("a")?.BlockedSources is ["loki.source.file.t"]);
        await SendManyAsync(10, "other", noise: 0);

        Assert.False(sending.IsCompleted);
        Assert.Null(Delivery.SpoolTrouble);
        await Delivery.ApplyAsync(Id, Settings("a"));
        await sending;
        Down = [];
        Delivery.Pauses.TrySet(LanePauses.IdOf(Id, "a", "t"), isPaused: false);
        Assert.Equal(40, (await SettleAsync()).Delivered.Lines);
    }

    [Fact]
    [Provokes("spool.at_reserve")]
    public async Task A_stuck_tenant_leaves_the_reserve_to_the_others()
    {
        Down = ["a/t"];
        await Delivery.ApplyAsync(Id, Settings("a"));

        var sending = SendManyAsync(100);
        await UntilAsync(() => Events.HeldSources.ReserveFault?.Code == "spool.at_reserve");
        await SendManyAsync(100, "other");

        Assert.False(sending.IsCompleted);
        Down = [];
        await sending;
        Assert.Equal(200, (await SettleAsync()).Delivered.Lines);
        await UntilAsync(() => Delivery.SpoolTrouble is null);
    }

    [Fact]
    public async Task A_source_that_can_wait_leaves_a_fifth_to_those_that_cannot_while_there_is_one()
    {
        Down = ["a/t"];
        await Delivery.ApplyAsync(Id, Settings("a"));
        var listener = Events.HeldSources.AddUnpausable();

        var sending = SendManyAsync(100);
        await UntilAsync(() => Events.HeldSources.ReserveFault?["has_share"] == "true");
        Assert.InRange(Room.Free, Room.Share - 2 * Noise, Room.Share + 2 * Noise);
        for (var i = 0; i < 5; i++) await SendAsync($"rotated{i}", noise: Noise, readUrgency: () => Urgency.Perishable);
        await SendManyAsync(20, "other", noise: 0);
        Assert.True(Room.Free > 4 * Noise);

        listener.Dispose();
        await UntilAsync(() => Room.Free < 2 * Noise);
        Down = [];
        await sending;
        Assert.Equal(125, (await SettleAsync()).Delivered.Lines);
    }

    [Fact]
    public async Task A_waiting_batch_gets_more_room_as_its_file_is_rotated_and_then_deleted_at_a_stop()
    {
        Down = ["a/t"];
        await Delivery.ApplyAsync(Id, Settings("a"));
        using var listener = Events.HeldSources.AddUnpausable();
        var urgency = Urgency.CanWait;
        var sending = SendManyAsync(100, readUrgency: () => urgency);
        await UntilAsync(() => Events.HeldSources.ReserveFault?["has_share"] == "true");

        urgency = Urgency.Perishable;
        await UntilAsync(() => Events.HeldSources.ReserveFault?["has_share"] == "");
        Assert.InRange(Room.Free, -2 * Noise, 2 * Noise);
        urgency = Urgency.LastChance;
        await UntilAsync(() => Room.Free < Room.Margin - Room.Reserve + 2 * Noise);
        await SendAsync("healthy", "other");

        Assert.InRange(Room.Free, Room.Margin - Room.Reserve - 2 * Noise, 0);
        Down = [];
        await sending;
        Assert.Equal(101, (await SettleAsync()).Delivered.Lines);
    }

    [Fact]
    public async Task A_lane_that_drops_fills_the_share_until_a_blocked_source_needs_room()
    {
        Down = ["a", "b"];
        var dropping = Endpoint("a") with { Backlog = new BacklogLimit(0, true) };
        await Delivery.ApplyAsync(Id, new DestinationSettings
        {
            Endpoints = [dropping, Endpoint("b")],
            Tenants = new Dictionary<string, TenantRouting>
            {
                ["a"] = new(new HashSet<string> { "t" }, TenantRule.Skip),
                ["b"] = new(new HashSet<string> { "other" }, TenantRule.Skip),
            },
        });
        using var listener = Events.HeldSources.AddUnpausable();

        await SendManyAsync(54);
        Assert.Equal((0, true), (Lane("a")!.DroppedEntries, Room.Free < Room.Share));
        await SendManyAsync(20, "other");

        Assert.True(Lane("a")!.DroppedEntries > 0);
        Assert.Equal(0, Lane("b", "other")!.DroppedEntries);
    }

    [Fact]
    public async Task Without_block_on_overflow_a_full_backlog_drops_new_lines()
    {
        Down = ["a"];
        await Delivery.ApplyAsync(Id, Limited(1, dropsOldest: false) with { BlockOnOverflow = false });
        await SendAsync("first");
        await UntilAsync(() => Lane("a")?.State == LaneState.Retrying);

        await SendManyAsync(3, noise: 0);
        Down = [];

        Assert.Equal(DropReason.QueueIsFull, Assert.Single((await SettleAsync()).Dropped).Reason);
    }

    [Fact]
    public void The_forecast_follows_the_growth_since_a_lane_has_stalled()
    {
        var time = new ManualTime();
        var forecast = new SpoolForecast(time, Events.HeldSources);
        TimeSpan? Estimate(long mebibytes, bool hasBacklog)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return forecast.Estimate(new SpoolRoom(new SpoolUsage(mebibytes << 20, 1000L << 20, 1, 0, 0)), hasBacklog);
        }

        Assert.Null(Estimate(50, hasBacklog: false));
        Assert.Null(Estimate(100, hasBacklog: false));
        Assert.Equal(TimeSpan.FromSeconds(70), Estimate(200, hasBacklog: true));
        using (Events.HeldSources.AddUnpausable())
            Assert.Equal(TimeSpan.FromSeconds(42), Estimate(300, hasBacklog: true));
        Assert.Null(Estimate(90, hasBacklog: true));
    }

    private SpoolRoom Room => new(Delivery.SpoolUsage, Events.HeldSources.HasUnpausable);

    private DestinationSettings Limited(long bytes, bool dropsOldest) =>
        new() { Endpoints = [Endpoint("a") with { Backlog = new BacklogLimit(bytes, dropsOldest) }] };

    private async Task SendManyAsync(
        int count, string tenant = "t", int noise = Noise, Func<Urgency>? readUrgency = null)
    {
        for (var i = 0; i < count; i++) await SendAsync($"{tenant}{i}", tenant, noise, readUrgency);
    }
}
