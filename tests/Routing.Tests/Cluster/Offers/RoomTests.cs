using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>When a writer lets a backlog come in offers of several pushes. A line fills a push here.</summary>
public sealed class RoomTests
{
    private const int Lines = 17;

    private readonly List<ReceivedEntry> _stored = [];

    [Theory]
    [InlineData(true, 1 << 28, 1 + (Lines - 1) / 8)]
    [InlineData(false, 1 << 28, Lines)] // a crash would double more
    [InlineData(true, 0, Lines)]
    [InlineData(false, 1 << 28, 2, true)] // late lines have their progress stored
    [InlineData(false, 0, Lines, true)]
    [Trait("Kind", "Slow")]
    public void A_backlog_takes_fewer_offers_where_there_is_memory_and_the_endpoint_can_be_asked(
        bool canBeAsked, int budget, int offers, bool isLate = false)
    {
        var fleet = Fleet(hosts: 1, canBeAsked);
        fleet.BudgetBytes = budget;
        fleet.HasFreshLines = !isLate;

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(Lines);
            await fleet.DeliveredAsync();
        });

        Assert.Equal(offers, fleet.Network.Transcript!.Count(one => one.Said.Demands));
        AssertEachOnceInOrder();
    }

    [Fact]
    public void An_ended_offer_holds_no_memory_outside_the_budget()
    {
        var fleet = Fleet(hosts: 1, canBeAsked: true);
        var offers = new List<Offer>();
        var fragments = new List<WeakReference>();

        fleet.Play(async () =>
        {
            fleet.Writers[0].Fetched = offer =>
            {
                offers.Add(offer); // as the connections of the writer's graph do
                fragments.AddRange(offer.Fragments.Select(fragment => new WeakReference(fragment)));
            };
            fleet.Hosts[0].Write(Lines);
            await fleet.DeliveredAsync();
        });
        GC.Collect();

        Assert.Equal(Lines, fragments.Count);
        Assert.Equal(0, fragments.Count(fragment => fragment.IsAlive));
        GC.KeepAlive(offers);
        GC.KeepAlive(fleet);
    }

    [Fact]
    public void While_other_hosts_keep_the_pushers_busy_there_is_no_room()
    {
        var fleet = Fleet(hosts: 16, canBeAsked: true);

        fleet.Play(async () =>
        {
            foreach (var host in fleet.Hosts) host.Write(2);
            await fleet.DeliveredAsync();
        });

        var outcomes = fleet.Network.Transcript!.Select(one => one.Said).Where(said => said.Outcome is not null);
        Assert.DoesNotContain(outcomes.Take(8), said => said.HasRoom);
        Assert.True(outcomes.Last().HasRoom);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_writer_that_ends_between_the_pushes_of_an_offer_doubles_nothing(bool isKilled)
    {
        var fleet = Fleet(hosts: 1, canBeAsked: true);

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(Lines);
            await fleet.UntilAsync(() => _stored.Count == 3); // one of the first offer, two of the second
            if (!isKilled) fleet.Writers[0].Stop();
            await fleet.WaitAsync(isKilled ? 0 : 5);
            fleet.Writers[0].Kill();
            fleet.Network.Reset(fleet.Writers[0].Id);
            fleet.Writers[0].Start();
            fleet.Agree();
            await fleet.DeliveredAsync();
        });

        AssertEachOnceInOrder();
    }

    private void AssertEachOnceInOrder() =>
        Assert.Equal(Enumerable.Range(0, Lines).Select(i => $"host0:{i}"), _stored.Select(one => one.Line.TrimEnd()));

    private OfferFleet Fleet(int hosts, bool canBeAsked)
    {
        var fleet = new OfferFleet(seed: 1, hosts, writers: 1) { GatherMs = 100, HasFreshLines = true };
        fleet.Network.Transcript = [];
        foreach (var host in fleet.Hosts) host.LineBytesMin = OfferLimits.LineBytesMax * 9 / 10;
        fleet.Connect = _ =>
        [
            new EndpointSettings
            {
                Name = "a", Host = "loki",
                Lookup = canBeAsked ? new EndpointLookup(new ScriptedLogQuery(() => _stored), true, false, fleet.Time)
                    : null,
                Client = new ScriptedPushClient(async (push, cancel) =>
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), fleet.Time, cancel);
                    _stored.Add(Assert.Single(push.Entries));
                    return ScriptedPushClient.Accepted;
                }),
            },
        ];
        return fleet;
    }
}
