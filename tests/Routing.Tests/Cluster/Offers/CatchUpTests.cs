using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Tests.Delivery.Pushing;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Hosts catch up on old lines through a writer.</summary>
public sealed class CatchUpTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Kind", "Slow")]
    public void A_discard_counts_only_the_lines_that_the_writer_has_not_delivered(bool isFresh)
    {
        var fleet = new OfferFleet(seed: 1, hosts: 1, writers: 1) { HasFreshLines = isFresh };
        var loki = new StockLoki(fleet.Time, new LokiRules(fleet.Time) { Limit = (400_000, 2_000_000) });
        fleet.Connect = _ => [loki.CreateSettings(canRead: true)];
        var host = fleet.Hosts[0];
        host.LineBytesMin = 10_000;
        host.AppOf = line => $"app{line % 50}";

        fleet.Play(async () =>
        {
            host.Write(1500);
            await fleet.UntilAsync(() => loki.Held.Count >= 700);
            var lane = LanePauses.IdOf(host.LaneOf("").Lane);
            await host.Process.Run(async () => await host.Delivery.DiscardAsync(lane, isForced: true, default));
            await fleet.DeliveredAsync();
        });

        Assert.InRange(loki.Held.Count, 700, 1100);
        Assert.Equal(loki.Held.Count, host.Ledger.Delivered.Lines);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [Provokes("rejected.unconfirmed")]
    public void Unconfirmed_lines_are_looked_up_through_the_writer(bool canRead, int unknown)
    {
        var fleet = new OfferFleet(seed: 1, hosts: 1, writers: 1);
        var loki = new StockLoki(fleet.Time);
        fleet.Connect = _ => [loki.CreateSettings(canRead) with { Host = "loki:3100" }];
        var host = fleet.Hosts[0];
        loki.Gateway = push =>
        {
            if (loki.Held.Count > 0) return null;
            loki.Rules.Take([.. push.Entries.Take(2)], 0, loki.Held.Add);
            var later = push.Entries[0] with { Timestamp = push.Entries[0].Timestamp + 5000_000_000_000 };
            loki.Rules.Take([later], 0, _ => { });
            return ScriptedPushClient.Status(504);
        };

        fleet.Play(async () =>
        {
            host.Write(3);
            await fleet.DeliveredAsync();
            Assert.Equal((3, "rejected.unconfirmed"), (host.Ledger.DeadLetters.Lines, host.LaneOf("").Fault?.Code));
            await fleet.WaitAsync(5000);
        });

        Assert.Equal((2 - unknown, 1 + unknown), (host.Ledger.Delivered.Lines, host.Ledger.DeadLetters.Lines));
        Assert.Equal(2, loki.Client.Pushes.Count);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_writer_stays_within_its_budget_while_200_hosts_catch_up()
    {
        var fleet = new OfferFleet(seed: 1, hosts: 200, writers: 1) { BudgetBytes = 2 << 20 };
        var loki = new StockLoki(fleet.Time);
        fleet.Connect = _ => [loki.CreateSettings(canRead: false) with { BatchBytes = 64 * 1024 }];
        var most = 0L;
        loki.Gateway = _ =>
        {
            most = Math.Max(most, fleet.Writers[0].Intake.Context.Budget.BytesHeld);
            return null;
        };

        fleet.Play(async () =>
        {
            foreach (var host in fleet.Hosts)
            {
                host.LineBytesMin = 2000;
                host.HasRandomLines = true;
                host.AppOf = line => $"app{line % 10}";
                host.Write(50);
            }

            await fleet.DeliveredAsync();
        });

        Assert.InRange(most, fleet.BudgetBytes / 4, fleet.BudgetBytes);
        Assert.Equal((10_000, 0), (loki.Held.Count, fleet.Writers[0].Intake.Context.Budget.BytesHeld));
        Assert.All(fleet.Hosts, host => Assert.Equal((50, 0), (host.Ledger.Delivered.Lines, host.Ledger.Unverified)));
    }
}
