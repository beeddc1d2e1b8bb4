using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Cluster.Offers;

[Trait("Kind", "Simulation")]
public sealed class PathSimulationTests(ITestOutputHelper output)
{
    private const int BrokenSeconds = 180;

    private static readonly int Seeds = Fuzz.Seeds(200, longRun: 5_000);
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(60) + SimulatedEgress.Timeout;

    [Fact]
    public void Lines_pass_any_single_broken_path_in_time_and_lanes_do_not_bounce() => Play(Seeds, async fleet =>
    {
        var random = fleet.Fleet.Random;
        var isFlapping = random.Next(2) == 0;
        var breakFor = ChooseBreak(fleet);

        for (var left = BrokenSeconds; left > 0;)
        {
            var down = isFlapping ? random.Next(2, 50) : left;
            var up = random.Next(2, 30);
            breakFor(down);
            await fleet.RunAsync(down);
            fleet.Paths["writer0"].Fault = EgressFault.None;
            await fleet.RunAsync(up);
            left -= down + up;
        }

        // A flap that is shorter than the time between two tests can go unnoticed, and let the lanes return once.
        Assert.InRange(fleet.Moves, 0, isFlapping ? 2 : 1);
    });

    [Fact]
    public void An_outage_of_the_endpoint_moves_nothing() => Play(Seeds / 4, async fleet =>
    {
        var fault = ChooseFault(fleet);
        foreach (var path in fleet.Paths.Values) path.Fault = fault;
        await fleet.RunAsync(fleet.Fleet.Random.Next(10, BrokenSeconds));
        foreach (var path in fleet.Paths.Values) path.Fault = EgressFault.None;
        fleet.ResetDelay();
        await fleet.RunAsync(30);

        Assert.Equal(0, fleet.Moves);
        Assert.Empty(fleet.Paths["writer1"].Delivered);
    });

    private static EgressFault ChooseFault(PathFleet fleet) =>
        (EgressFault)fleet.Fleet.Random.Next((int)EgressFault.DropsRequests, (int)EgressFault.RateLimited);

    /// <returns>Breaks the path for so many seconds.</returns>
    private static Action<int> ChooseBreak(PathFleet fleet)
    {
        var random = fleet.Fleet.Random;
        var fault = ChooseFault(fleet);
        if (random.Next(3) > 0) return _ => fleet.Paths["writer0"].Fault = fault;

        var other = random.Next(3) > 0 ? "host0" : "writer1";
        var ways = random.Next(3);
        return seconds =>
        {
            if (ways != 0) fleet.Fleet.Network.Cut(other, "writer0", TimeSpan.FromSeconds(seconds));
            if (ways != 1) fleet.Fleet.Network.Cut("writer0", other, TimeSpan.FromSeconds(seconds));
        };
    }

    private void Play(int seeds, Func<PathFleet, Task> story)
    {
        var failures = new ConcurrentBag<string>();
        var delays = new TimeSpan[seeds];
        Parallel.For(0, seeds, seed =>
        {
            var fleet = new PathFleet(seed, writers: 2 + seed % 2);
            if (seed % 5 == 0) fleet.Fleet.Addresses = [OfferFleet.Balancer];
            var fault = Record.Exception(() => fleet.Play(() => story(fleet)));
            delays[seed] = fleet.Delay;
            if (fault is not null || fleet.Delay > DelayMax)
                failures.Add($"seed {seed}: a line waited {fleet.Delay}; {fault?.Message}");
        });

        output.WriteLine($"the longest delay in {seeds} seeds: {delays.Max()}");
        Assert.True(failures.IsEmpty, $"{failures.Count} of {seeds} fail:\n{string.Join('\n', failures.Take(9))}");
    }
}
