using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class BacklogRoutingTests : BacklogRig
{
    private static readonly TenantRouting Takes = new(new HashSet<string> { "t" }, TenantRule.Skip);
    private static readonly TenantRouting Skips = new(new HashSet<string>(), TenantRule.Skip);
    private static readonly TenantRouting Holds = new(new HashSet<string>(), TenantRule.Hold);

    [Fact]
    public async Task A_corrected_typo_delivers_both_backlogs_in_their_order()
    {
        Down = ["a", "typo"];
        await Delivery.ApplyAsync(Id, Settings("a"));
        await SendAsync("1");
        await Delivery.ApplyAsync(Id, Replace("a", "typo"));
        await SendAsync("2");

        await RestartAsync();
        Down = [];
        await Delivery.ApplyAsync(Id, Replace("typo", "a"));
        await SendAsync("3");

        await SettleAsync();
        Assert.Equal(["1", "2", "3"], Received("a"));
        Assert.Null(Lane("typo"));
    }

    [Fact]
    public async Task A_move_leaves_out_what_the_target_has_or_is_owed()
    {
        Down = ["a"];
        await Delivery.ApplyAsync(Id, Settings("a"));
        await SendAsync("only");
        await Delivery.ApplyAsync(Id, Settings("a", "b"));
        await SendAsync("delivered");
        await UntilAsync(() => Received("b").Length == 1 && Backlog("b") == 0);
        Down = ["a", "b"];
        await SendAsync("owed");
        await RestartAsync();
        await Delivery.ApplyAsync(Id, Settings("b"));

        Assert.Null(await Delivery.MoveAsync(Id, "a", "t", "unknown"));
        Assert.Equal(0, await Delivery.MoveAsync(Id, "a", "other", "b"));
        Assert.Equal(3, await Delivery.MoveAsync(Id, "a", "t", "b"));
        Down = [];

        await SettleAsync();
        Assert.Equal(["delivered", "only", "owed"], Received("b"));
    }

    [Fact]
    public async Task A_skipped_copy_is_kept_until_another_endpoint_has_the_fragment()
    {
        await RouteAsync(Takes, Skips);
        await SendAsync("1");
        Assert.Empty((await SettleAsync()).Dropped);
        Down = ["a"];
        await SendAsync("2");
        Assert.Null(Lane("b"));

        await RestartAsync();
        await RouteAsync(Takes, Takes);
        Down = [];

        await SettleAsync();
        Assert.Equal(["1", "2"], Received("a"));
        Assert.Equal(["2"], Received("b"));
    }

    [Fact]
    public async Task Data_that_every_endpoint_skips_is_unrouted_until_one_takes_the_tenant()
    {
        await RouteAsync(Skips, Skips);
        await SendAsync("1");
        await UntilAsync(() => Lane(LaneKey.Unrouted) is { State: LaneState.Misconfigured, BacklogFragments: 1 });

        await RouteAsync(Skips, Takes);
        await SendAsync("2");

        await SettleAsync();
        Assert.Equal(["1", "2"], Received("b"));
        Assert.Empty(Received("a"));
    }

    [Fact]
    public async Task A_tenant_id_that_cannot_be_sent_becomes_dead_letters_instead_of_waiting_unrouted()
    {
        await RouteAsync(Takes, Skips);

        await SendAsync("1", "büro");

        Assert.Equal(2, (await SettleAsync()).DeadLetters.Lines);
    }

    [Fact]
    public async Task Changing_hold_to_skip_releases_a_copy_unless_it_is_the_last_one()
    {
        Down = ["b"];
        await RouteAsync(Takes, Holds);
        await SendAsync("delivered");
        await UntilAsync(() => Received("a").Length == 1 && Backlog("a") == 0);
        Down = ["a", "b"];
        await RouteAsync(Holds, Holds);
        await SendAsync("held");

        await RouteAsync(Skips, Skips);

        Assert.Equal((0, 0, 1), (Backlog("a"), Backlog("b"), Backlog(LaneKey.Unrouted)));
        Down = [];
        await RouteAsync(Takes, Skips);
        await SettleAsync();
        Assert.Equal(["delivered", "held"], Received("a"));
        Assert.Empty(Received("b"));
    }

    [Fact]
    public async Task The_backlog_of_a_removed_tenant_stays_until_it_is_discarded_by_force()
    {
        Down = ["b"];
        await RouteAsync(Takes, Takes);
        await SendAsync("1");
        await RouteAsync(Takes, Skips);
        await SendAsync("2");
        var lane = LanePauses.IdOf(Id, "b", "t");

        Assert.Equal(0, await Delivery.DiscardAsync(lane, default));
        Assert.Equal(1, await Delivery.DiscardAsync(lane, isForced: true, default));

        Assert.Equal(1, (await SettleAsync()).Discarded.Lines);
    }

    private DestinationSettings Replace(string from, string to) =>
        Settings(to) with { Successors = new Dictionary<string, string> { [from] = to } };

    private ValueTask RouteAsync(TenantRouting a, TenantRouting b) => Delivery.ApplyAsync(
        Id, Settings("a", "b") with { Tenants = new Dictionary<string, TenantRouting> { ["a"] = a, ["b"] = b } });
}
