namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A writer finds the streams that keep getting a 500, and their hosts set them aside.</summary>
public sealed class SetAsideOfferTests
{
    private readonly List<ReceivedEntry> _stored = [];
    private Func<ReceivedEntry, bool> _isFailing = entry => entry.Stream.Contains("bad", StringComparison.Ordinal);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Kind", "Slow")]
    public void A_host_sets_its_stream_aside_and_everything_arrives_in_order_after_the_outage(bool hasKills)
    {
        var fleet = CreateFleet(hosts: 4);
        var host = fleet.Hosts[0];
        host.AppOf = line => line % 2 == 0 ? "bad" : "good";

        fleet.Play(async () =>
        {
            for (var i = 0; i < 120; i++)
            {
                foreach (var one in fleet.Hosts) one.Write(2);
                await fleet.WaitAsync(1.1);
                if (hasKills && i % 25 == 24) host.Start();
                await fleet.WaitAsync(8.9);
            }

            Assert.All(fleet.Hosts.Skip(1), other => Assert.True(other.IsDone));
            var lane = Assert.Single(host.Delivery.Lanes, one => one.BacklogFragments > 0);
            Assert.Contains("bad", lane.SetAsideStream, StringComparison.Ordinal);
            Assert.Equal((120, 0), (host.Ledger.Waiting.Lines, host.Ledger.Difference));
            _isFailing = _ => false;
            Assert.True(await fleet.DeliveredAsync() < TimeSpan.FromSeconds(70));
        });

        AssertInOrder(lines: 4 * 240);
    }

    [Fact]
    public void A_writer_asks_the_host_for_a_later_stream_when_the_offer_has_no_other()
    {
        var fleet = CreateFleet(hosts: 1);
        var host = fleet.Hosts[0];
        host.AppOf = line => line == 0 ? "bad" : "good";

        fleet.Play(async () =>
        {
            host.Write(1);
            await fleet.WaitAsync(12);
            host.Write(2);
            await fleet.WaitAsync(200);
        });

        Assert.Equal(["host0:1", "host0:2"], _stored.Select(entry => entry.Line));
    }

    [Fact]
    public void A_host_with_only_a_failing_stream_does_not_block_the_hosts_in_its_slot()
    {
        var fleet = CreateFleet(hosts: 8);
        fleet.Hosts[0].AppOf = _ => "bad";

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1);
            for (var i = 0; i < 24; i++)
            {
                await fleet.WaitAsync(10);
                foreach (var other in fleet.Hosts.Skip(1)) other.Write(1);
            }

            await fleet.WaitAsync(5);
        });

        AssertInOrder(lines: 7 * 24);
    }

    [Fact]
    public void A_total_outage_sets_nothing_aside()
    {
        var fleet = CreateFleet(hosts: 3);
        fleet.Hosts[0].AppOf = line => $"app{line / 10}";
        _isFailing = _ => true;

        fleet.Play(async () =>
        {
            for (var i = 0; i < 120; i++)
            {
                foreach (var host in fleet.Hosts) host.Write(1);
                await fleet.WaitAsync(10);
            }

            _isFailing = _ => false;
            await fleet.DeliveredAsync();
        });

        Assert.DoesNotContain(fleet.Hosts.SelectMany(host => host.Spool.Journal), one => one.Key.Partition < 0);
        AssertInOrder(lines: 3 * 120);
    }

    /// <summary>This endpoint cannot be queried, so a kill may cause copies.</summary>
    private void AssertInOrder(int lines)
    {
        Assert.Equal(lines, _stored.Distinct().Count());
        Assert.All(_stored.Distinct().GroupBy(entry => entry.Stream, entry => entry.Timestamp),
            stream => Assert.Equal(stream.Order(), stream));
    }

    private OfferFleet CreateFleet(int hosts)
    {
        var fleet = new OfferFleet(seed: 1, hosts, writers: 1) { GatherMs = 100 };
        var rules = new LokiRules(fleet.Time) { IsFatal = entry => _isFailing(entry) };
        var client = new ScriptedPushClient((push, _) => new(rules.Take(push.Entries, 0, _stored.Add)));
        fleet.Connect = _ => [DeliveryFixture.Endpoint(client) with { BackoffMax = TimeSpan.FromSeconds(5) }];
        return fleet;
    }
}
