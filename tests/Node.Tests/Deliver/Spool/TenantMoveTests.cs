using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>Lines are spooled under the mistyped tenant "t", and belong to "shop".</summary>
public sealed class TenantMoveTests : BacklogRig
{
    private const int WholeTransaction = 400_000;

    private static readonly TenantRouting Holds = new(new HashSet<string> { "shop" }, TenantRule.Hold);
    private static readonly TenantRouting Skips = Holds with { Others = TenantRule.Skip };

    public TenantMoveTests() => Down = ["a/t", "b/t"];

    [Theory]
    [InlineData("a")]
    [InlineData(LaneKey.Unrouted)]
    public async Task Every_endpoint_gets_the_lines_once_and_their_counts_follow(string lane)
    {
        await RouteAsync(lane == "a" ? Holds : Skips, lane == "a" ? Holds : Skips);
        await SendAsync("1");
        await SendAsync("2");
        var before = Assert.Single((await Rig.Spool.CountStreamsAsync(0, default)).Streams);

        Assert.Equal(new(2, false, null), await MoveAsync(lane));
        Assert.Equal(0, (await MoveAsync("b")).Entries);

        await SettleAsync();
        Assert.Equal(["1", "2", "1", "2"], Received("a", "shop").Concat(Received("b", "shop")));
        var tenant = Assert.Single(await ReadTenantsAsync());
        Assert.Equal(("shop", 2, 2), (tenant.Key, tenant.Read.Lines, tenant.Copies.Lines));
        var after = Assert.Single((await Rig.Spool.CountStreamsAsync(0, default)).Streams);
        Assert.Equal(("shop", before.Labels), (after.Tenant, after.Labels));
        Assert.Equal(before.Hours, after.Hours);
    }

    [Fact]
    public async Task An_endpoint_that_accepted_the_mistyped_tenant_gets_the_right_one_too()
    {
        Down = ["a/t"];
        await RouteAsync(Holds, TenantRouting.SendAll);
        await SendAsync("1");
        await UntilAsync(() => Received("b").Length == 1 && Backlog("b") == 0);

        await MoveAsync();

        await SettleAsync();
        Assert.Equal(["1", "1"], Received("a", "shop").Concat(Received("b", "shop")));
    }

    [Fact]
    public async Task A_stream_keeps_its_order_although_it_had_a_side_lane_and_other_shards()
    {
        var settings = Settings("a") with { Tenants = new Dictionary<string, TenantRouting> { ["a"] = Holds } };
        Delivery.SideLanes.ThresholdMax = 100_000;
        for (var i = 0; i < 9; i++)
        {
            await Delivery.ApplyAsync(Id, settings with { Partitions = 3 - i % 3 });
            await SendAsync($"{i}", noise: 30_000);
        }

        Assert.Contains(await Rig.Spool.ListBacklogsAsync(default), backlog => backlog.Lane.Side > 0);
        Assert.Equal(9, (await MoveAsync()).Entries);

        await SettleAsync();
        Assert.Equal("012345678", string.Concat(Received("a", "shop")));
    }

    [Fact]
    public async Task A_move_that_is_interrupted_by_restarts_keeps_each_line_in_one_tenant()
    {
        Down = ["a", "b"];
        await RouteAsync(Holds, Holds);
        for (var i = 1; i <= 3; i++) await SendAsync($"{i}", noise: WholeTransaction);

        for (var left = 2; left >= 0; left--)
        {
            Assert.Equal(new(1, left > 0, null), await Delivery.MoveTenantAsync(Move(), TimeSpan.Zero));
            await RestartAsync();
            await RouteAsync(Holds, Holds);
            Assert.Equal((left, 3 - left), (Backlog("b"), Lane("b", "shop")!.BacklogFragments));
            Assert.All(await ReadTenantsAsync(), tenant => Assert.Equal(0, tenant.Difference));
        }

        Down = [];
        await SettleAsync();
        Assert.Equal(["1", "2", "3"], Received("a", "shop"));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_backlog_that_fills_the_spool_can_be_moved()
    {
        Down = ["a", "b"];
        await RouteAsync(Holds, Holds);
        var lines = 0;
        while (new SpoolRoom(Delivery.SpoolUsage).Free > 0) await SendAsync($"{++lines}", noise: WholeTransaction);

        Assert.Equal(new(lines, false, null), await MoveAsync());

        Down = [];
        await SettleAsync();
        Assert.Equal(lines, Received("a", "shop").Length);
    }

    [Fact]
    public async Task Lines_that_are_spooled_after_the_command_began_stay_held()
    {
        await RouteAsync(Holds, Holds);
        await SendAsync("before");
        await MoveAsync();
        await SendAsync("after");

        var later = await Delivery.MoveTenantAsync(Move() with { MinAge = TimeSpan.FromDays(36500) }, TimeSpan.Zero);

        await UntilAsync(() => Received("a", "shop") is ["before"]);
        Assert.Equal((0, 1), (later.Entries, Backlog("a")));
    }

    [Fact]
    public async Task Lines_that_another_destination_counts_as_read_remain_copies()
    {
        await RouteAsync(Holds, Holds);
        await SendAsync("1");
        LedgerNote read = new("loki.source.file.t", Id, "t", LedgerOutcome.Read, -1, 0);
        await Rig.Spool.CommitAsync(
            new SpoolTransaction { Notes = [read, read with { Outcome = LedgerOutcome.Again, Lines = 1 }] }, default);

        await MoveAsync();

        var tenant = Assert.Single(await ReadTenantsAsync());
        Assert.Equal(("shop", 0, 1), (tenant.Key, tenant.Read.Lines, tenant.Again.Lines));
    }

    [Fact]
    public async Task A_tenant_that_the_token_forbids_counts_as_held()
    {
        Delivery.ReadAllowedTenants = () => ["shop"];
        await RouteAsync(TenantRouting.SendAll, TenantRouting.SendAll);
        await SendAsync("1");

        Assert.Equal(new(1, false, null), await MoveAsync());
    }

    [Theory]
    [InlineData("is not held")]
    [InlineData("is not mistyped")]
    [InlineData("would be held too")]
    [InlineData("token does not allow")]
    [InlineData("is not configured")]
    public async Task An_unsafe_move_is_rejected_and_changes_nothing(string reason)
    {
        await RouteAsync(Holds, Holds);
        await SendAsync("1");
        if (reason == "token does not allow") Delivery.ReadAllowedTenants = () => ["t", "ads"];
        await (reason switch
        {
            "is not held" => RouteAsync(TenantRouting.SendAll, Holds),
            "is not mistyped" => RouteAsync(Holds, Holds with { Listed = new HashSet<string> { "t" } }),
            "would be held too" => RouteAsync(Holds with { Listed = new HashSet<string>() }, Holds),
            "is not configured" => RouteAsync(Holds, null),
            _ => default,
        });

        Assert.Contains(reason, (await MoveAsync()).Error, StringComparison.Ordinal);

        await UntilAsync(() => Backlog("a") + Backlog("b") == 2);
        Assert.Equal("t", Assert.Single(await ReadTenantsAsync()).Key);
    }

    private static TenantMove Move(string endpoint = "a") => new(new LaneKey(Id, endpoint, "t", 0), "shop");

    private ValueTask<TenantMoveResult> MoveAsync(string endpoint = "a") =>
        Delivery.MoveTenantAsync(Move(endpoint), TimeSpan.MaxValue);

    private async Task<IReadOnlyList<LedgerBalance>> ReadTenantsAsync() => LedgerView.Of(
        (await Rig.Spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, default)).Rows, LedgerGrouping.Tenant, "node");

    private ValueTask RouteAsync(TenantRouting a, TenantRouting? b) => Delivery.ApplyAsync(
        Id, (b is null ? Settings("a") : Settings("a", "b")) with
        {
            Tenants = new Dictionary<string, TenantRouting> { ["a"] = a, ["b"] = b ?? a },
        });
}
