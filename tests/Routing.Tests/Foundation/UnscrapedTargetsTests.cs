using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Routing.Tests.Foundation;

public sealed class UnscrapedTargetsTests
{
    [Fact]
    public void A_round_awaits_the_targets_of_its_first_minutes_and_no_later_ones()
    {
        var time = new ManualTime();
        var targets = new UnscrapedTargets();
        targets.BeginRound(time);
        time.Advance(UnscrapedTargets.DiscoveryTime);
        targets.Add("early", time);
        time.Advance(TimeSpan.FromSeconds(1));
        targets.Add("late", time);
        Assert.False(targets.IsEmpty);

        targets.NoteScraped("early", targets.Round);
        Assert.True(targets.IsEmpty);

        targets.BeginRound(time);
        targets.NoteScraped("early", targets.Round);
        Assert.False(targets.IsEmpty);
    }
}
