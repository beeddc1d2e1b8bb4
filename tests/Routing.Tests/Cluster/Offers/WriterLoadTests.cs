using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>The rules that lower what a writer spends on each host.</summary>
public sealed class WriterLoadTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(400, 0)]
    [InlineData(1000, 2)]
    [InlineData(10_000, 3)]
    public void A_busy_writer_asks_for_the_gap_that_restores_its_rate_and_a_quiet_one_for_none(int lanes, int seconds)
    {
        var pace = new OfferPace(_time);

        Assert.Equal(seconds, Offer(pace, lanes).TotalSeconds, 0.1);
        Assert.Equal(TimeSpan.Zero, Offer(pace, lanes: 100));
    }

    [Fact]
    public void A_link_follows_its_offers_only_after_all_have_gone_elsewhere_for_a_minute()
    {
        var placement = new LinkPlacement("a", _time);
        var almost = LinkPlacement.StableAfter - TimeSpan.FromSeconds(1);

        Assert.False(placement.NoteDelivery("b"));
        _time.Advance(almost);
        Assert.False(placement.NoteDelivery("a"));
        Assert.False(placement.NoteDelivery("b"));
        _time.Advance(almost);
        Assert.False(placement.NoteDelivery("b"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(placement.NoteDelivery("b"));
    }

    /// <summary>Lets each lane offer once a second, or as the writer asks, for a minute.</summary>
    /// <returns>The last gap.</returns>
    private TimeSpan Offer(OfferPace pace, int lanes)
    {
        var gap = TimeSpan.Zero;
        for (var began = _time.GetTimestamp(); _time.GetElapsedTime(began) < TimeSpan.FromMinutes(1);)
        {
            _time.Advance((gap == TimeSpan.Zero ? TimeSpan.FromSeconds(1) : gap) / lanes);
            gap = pace.CountOffer();
            Assert.InRange(gap, TimeSpan.Zero, OfferLimits.GapMax);
        }

        return gap;
    }
}
