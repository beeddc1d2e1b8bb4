using Weir.Node.Fleet.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster;

public sealed class ClockWatchTests
{
    [Fact]
    [Provokes("clock.set_back")]
    public void A_clock_that_was_set_back_shows_until_it_is_right_again()
    {
        var time = new ManualTime();
        var watch = new ClockWatch(time);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(watch.Shown);

        time.SetClock(TimeSpan.FromHours(-2));
        var shown = Assert.Single(watch.Shown);
        time.SetClock(TimeSpan.FromHours(2));

        Assert.Equal(("clock.set_back", "7200"), (shown.Health.Faults[0].Code, shown.Health.Faults[0]["step"]));
        Assert.Empty(watch.Shown);
    }

    [Fact]
    public void What_time_synchronisation_corrects_is_no_trouble()
    {
        var time = new ManualTime();
        var watch = new ClockWatch(time);

        time.SetClock(TimeSpan.FromSeconds(-1));
        time.SetClock(TimeSpan.FromHours(1));

        Assert.Empty(watch.Shown);
    }
}
