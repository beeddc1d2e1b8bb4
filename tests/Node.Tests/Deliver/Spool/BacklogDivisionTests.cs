using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>Backlogs in a real spool that move to endpoints with routes.</summary>
public sealed class BacklogDivisionTests : BacklogRig
{
    private static readonly TenantRouting Takes = new(new HashSet<string> { "t" }, TenantRule.Skip);
    private static readonly TenantRouting Skips = new(new HashSet<string>(), TenantRule.Skip);

    [Fact]
    public async Task A_move_takes_what_the_route_selects_and_the_rest_stays_for_another_move()
    {
        await StoreForOldAsync();
        await Delivery.ApplyAsync(Id, Routed());
        await SendStreamsAsync("audit6");

        Assert.Equal(2, await Delivery.MoveAsync(Id, "old", "t", "b"));
        await RestartAsync();
        await Delivery.ApplyAsync(Id, Routed());

        Assert.Equal((3, 3), (Lane("old")!.BacklogEntries, Lane("b")!.BacklogEntries));
        Assert.Equal((6, 0), await ReadWaitingAsync());
        Down = [];
        await UntilAsync(() => Received("b").Length == 3 && Backlog("b") == 0);
        Assert.Equal(0, await Delivery.MoveAsync(Id, "old", "t", "b"));
        Assert.Equal(3, await Delivery.MoveAsync(Id, "old", "t", "a"));
        var total = await SettleAsync();
        Assert.Equal(["audit2", "audit4", "audit6"], Received("b"));
        Assert.Equal(["web1", "web3", "web5"], Received("a"));
        Assert.Equal((total.Read, default), (total.Delivered, total.Copies));
    }

    [Fact]
    public async Task An_inherited_backlog_is_checked_and_its_rest_follows_when_the_route_is_removed()
    {
        var successors = new Dictionary<string, string> { ["old"] = "b" };
        await StoreForOldAsync();
        Down = [];

        await Delivery.ApplyAsync(Id, Routed() with { Successors = successors });
        await UntilAsync(() => Received("b").Length == 2 && Backlog("b") == 0);
        Assert.Equal((LaneState.Orphaned, 3), (Lane("old")!.State, Lane("old")!.BacklogEntries));
        await Delivery.ApplyAsync(Id, Settings("a", "b") with { Successors = successors });

        await SettleAsync();
        Assert.Equal(["audit2", "audit4", "web1", "web3", "web5"], Received("b"));
        Assert.Empty(Received("a"));
    }

    [Fact]
    public async Task A_move_leaves_out_the_entries_that_the_target_already_has()
    {
        await Delivery.ApplyAsync(Id, WithTenants(Settings("a", "b"), Skips, Skips));
        await SendStreamsAsync("web1", "audit2");
        Down = ["a"];
        await Delivery.ApplyAsync(Id, Routed(isUnmatched: false));
        await UntilAsync(() => Received("b").Length == 1 && Backlog("b") == 0);

        await Delivery.ApplyAsync(Id, Settings("b"));
        await Delivery.MoveAsync(Id, "a", "t", "b");

        await SettleAsync();
        Assert.Equal(["audit2", "web1"], Received("b"));
    }

    [Fact]
    public async Task Streams_whose_endpoint_skips_the_tenant_wait_and_do_not_block_the_others()
    {
        await Delivery.ApplyAsync(Id, WithTenants(Routed(), Takes, Skips));

        await SendStreamsAsync("web1", "audit2");
        await SendStreamsAsync("web3");
        await UntilAsync(() => Received("a").Length == 2);
        Assert.Equal(1, Lane(LaneKey.Unrouted)!.BacklogEntries);
        await Delivery.ApplyAsync(Id, WithTenants(Routed(), Takes, Takes));

        await SettleAsync();
        Assert.Equal(["web1", "web3"], Received("a"));
        Assert.Equal(["audit2"], Received("b"));
    }

    [Fact]
    public async Task A_tenant_move_of_a_divided_fragment_keeps_the_entries_of_every_endpoint()
    {
        var holds = new TenantRouting(new HashSet<string> { "shop" }, TenantRule.Hold);
        await Delivery.ApplyAsync(Id, WithTenants(Settings("a", "b"), Skips, Skips));
        await SendStreamsAsync("web1", "audit2");
        Down = ["a/t", "b/t"];
        await Delivery.ApplyAsync(Id, WithTenants(Routed(), holds, holds));

        var result = await Delivery.MoveTenantAsync(new TenantMove(new(Id, "a", "t", 0), "shop"), TimeSpan.MaxValue);

        Assert.Equal(new TenantMoveResult(2, false, null), result);
        await SettleAsync();
        Assert.Equal(["web1"], Received("a", "shop"));
        Assert.Equal(["audit2"], Received("b", "shop"));
    }

    [Fact]
    public async Task A_full_backlog_blocks_only_the_streams_on_its_route()
    {
        Down = ["b"];
        var limited = Endpoint("b") with { Backlog = new BacklogLimit(1, DropsOldest: false) };
        await Delivery.ApplyAsync(Id, Routed() with { Endpoints = [Endpoint("a"), limited] });
        await SendStreamsAsync("audit1");
        using var stop = new CancellationTokenSource();
        var blocked = SendUntilBlockedAsync(stop.Token);
        await UntilAsync(() => Lane("b")!.BlockedSources.Count > 0);

        await SendStreamsAsync("web2");

        await UntilAsync(() => Received("a") is ["web2"]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => blocked);
    }

    private static DestinationSettings WithTenants(DestinationSettings settings, TenantRouting a, TenantRouting b) =>
        settings with { Tenants = new Dictionary<string, TenantRouting> { ["a"] = a, ["b"] = b } };

    private DestinationSettings Routed(bool isUnmatched = true) => Settings("a", "b") with
    {
        Routes = RouteSet.Create([("a", new(null, isUnmatched)), ("b", new("{job=\"audit\"}", false))]),
    };

    private async Task StoreForOldAsync()
    {
        Down = ["old", "a", "b"];
        await Delivery.ApplyAsync(Id, Settings("old"));
        await SendStreamsAsync("web1", "audit2");
        await SendStreamsAsync("web3", "audit4");
        await SendStreamsAsync("web5");
    }

    private async Task SendUntilBlockedAsync(CancellationToken cancel)
    {
        var labels = new LabelSets().Of([new Label("__tenant_id__", "t"), new Label("job", "audit")]);
        using var inlet = Delivery.ReceiverOf(Id).Open();
        while (true)
        {
            var batch = new LogBatch(64, 1);
            batch.Add(1_700_000_000_000_000_000L, labels, "audit"u8, 0);
            await inlet.SendAsync(batch, cancel);
            await Delivery.FlushAsync(cancel);
        }
    }

    private async Task<(long Waiting, long Difference)> ReadWaitingAsync()
    {
        var rows = (await Rig.Spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, default)).Rows;
        var total = LedgerView.Sum(LedgerView.Of(rows, LedgerGrouping.Source, "node"));
        return (total.Waiting.Lines, total.Difference);
    }
}
