using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Storms;

/// <summary>Which backlogs are storms, and how long they take. The endpoint accepts 128 lines a second.</summary>
[Trait("Kind", "Slow")]
public sealed class StormVerdictTests
{
    [Theory]
    [InlineData(0, 30, 40, true, false)]
    [InlineData(1, 30, 40, true, false)]
    [InlineData(0, 0, 40, true, false)]
    [InlineData(0, 30, 80, true, false)]
    [InlineData(0, 30, 400, true, true)]
    [InlineData(0, 0, 200, false, true)]
    [InlineData(1, 0, 200, false, true)]
    [InlineData(0, 30, 150, false, true)]
    public void Only_a_rise_or_an_overload_is_a_storm(
        int writers, int usualSeconds, int rate, bool isDown, bool isStorm)
    {
        var fleet = new StormFleet(writers);

        fleet.Play(async () =>
        {
            await WriteAsync(fleet, usualSeconds, rate: 40);
            fleet.Loki.IsDown = isDown;
            var during = await WriteAsync(fleet, seconds: 70, rate);
            fleet.Loki.IsDown = false;
            var after = await WriteAsync(fleet, seconds: 60, rate: 40);

            Assert.Equal(("shop", isStorm, 0), (during[^1].Service, during[^1].IsRise, during[^1].SecondsLeft));
            Assert.Equal(isStorm, during.Concat(after).Any(storm => storm.IsRise));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lines_from_before_a_start_are_no_storm(bool areSpooled)
    {
        var fleet = new StormFleet(writers: 0);

        fleet.Play(async () =>
        {
            fleet.Host.Write(areSpooled ? 2000 : 12_000, "app=shop");
            await fleet.World.WaitAsync(3);
            Assert.Equal(areSpooled, fleet.Host.IsRead);
            fleet.Host.Start();

            var seen = await WriteAsync(fleet, seconds: 60, rate: 40);

            Assert.NotEmpty(seen);
            Assert.DoesNotContain(seen, storm => storm.IsRise);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(80)]
    public void The_estimate_allows_for_new_input(int rate)
    {
        var fleet = new StormFleet(writers: 0);

        fleet.Play(async () =>
        {
            fleet.Host.Write(10_000, "app=shop");
            var estimate = (await WriteAsync(fleet, seconds: 35, rate))[^1].SecondsLeft;

            var delayed = await WriteAsync(fleet, seconds: 250, rate);

            Assert.InRange(estimate, delayed.Count * 0.75, delayed.Count * 1.33);
        });
    }

    /// <returns>What the lane has reported, once a second.</returns>
    private static async Task<List<Storm>> WriteAsync(StormFleet fleet, int seconds, int rate)
    {
        var seen = new List<Storm>();
        for (var second = 0; second < seconds; second++)
        {
            fleet.Host.Write(rate, "app=shop");
            await fleet.World.WaitAsync(1);
            seen.AddRange(fleet.Host.Delivery.Lanes.SelectMany(lane => lane.Storms));
        }

        return seen;
    }
}
