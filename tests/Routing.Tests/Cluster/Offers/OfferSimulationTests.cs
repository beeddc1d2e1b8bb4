using System.Collections.Concurrent;
using Weir.Routing.Tests.RabbitMq.Simulation;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A seed that fails replays exactly: give it to the simulation alone.</summary>
[Trait("Kind", "Simulation")]
public sealed class OfferSimulationTests(ITestOutputHelper output)
{
    private const int LeaselessSeeds = 200;

    private static readonly int Seeds = Fuzz.Seeds(500, longRun: 10_000);

    [Fact]
    public void Whatever_happens_nothing_is_lost_all_is_in_order_and_what_can_be_looked_up_is_there_once()
    {
        var failures = Play(Seeds, hasLeases: true);

        Assert.True(failures.Count == 0, $"{failures.Count} of {Seeds} seeds fail; {failures.FirstOrDefault()}");
    }

    [Fact]
    public void Without_the_lease_lines_arrive_twice()
    {
        var failures = Play(LeaselessSeeds, hasLeases: false);

        output.WriteLine($"{failures.Count} of {LeaselessSeeds} seeds fail without the lease");
        Assert.Contains(failures, failure => failure.Contains("came twice", StringComparison.Ordinal));
    }

    private static List<string> Play(int seeds, bool hasLeases)
    {
        var failures = new ConcurrentBag<string>();
        Parallel.For(0, seeds, seed =>
        {
            var simulation = new OfferSimulation(seed, hasLeases);
            var fault = Record.Exception(() =>
            {
                simulation.Run();
                foreach (var endpoint in simulation.Endpoints) AssertDelivered(simulation.Fleet, endpoint);
                AssertBalanced(simulation.Fleet);
            });
            if (fault is not null) failures.Add($"seed {seed}: {fault.Message}\n{string.Join('\n', simulation.Story)}");
        });
        return [.. failures];
    }

    private static void AssertDelivered(OfferFleet fleet, FleetEndpoint endpoint)
    {
        var name = OfferFleet.Hide(fleet.Destination, endpoint.Name);
        foreach (var host in fleet.Hosts)
        {
            var refused = host.Spool.DeadLetters.Where(stored => stored.Letter.Lane.Endpoint == name)
                .SelectMany(stored => ScriptedPushClient.Decode(stored.Letter.Body.Span, "")).ToList();
            Assert.True(fleet.HasPoison || refused.Count == 0, $"{host.Id} has dead letters without a cause");
            Assert.All(refused, entry => Assert.Equal(host.Id, FleetSimulation.AgentOf(entry)));
            var known = endpoint.Stored.Concat(refused).Select(entry => entry.Line).ToHashSet();
            var lost = Enumerable.Range(0, host.Lines).Where(line => !known.Contains($"{host.Id}:{line}")).ToList();
            Assert.True(lost.Count == 0, $"{string.Join(' ', lost)} of {host.Id} did not reach {endpoint.Name}");
        }

        foreach (var copies in endpoint.Arrivals.GroupBy(one => one.Entry.Line))
        {
            Assert.True(!endpoint.CanRead || fleet.HasPoison || copies.Count() == 1, $"{copies.Key} came twice: "
                + string.Join(", ", copies.Select(one => $"at {one.At:mm:ss.fff} from {one.Writer}")));
        }

        foreach (var stream in endpoint.Stored.GroupBy(entry => (entry.Tenant, entry.Stream)))
        {
            var first = stream.Select(FleetSimulation.LineOf).Distinct().ToList();
            Assert.True(first.Order().SequenceEqual(first), $"{stream.Key} came as {string.Join(' ', first)}");
        }
    }

    /// <summary>Each host accounts for each of its lines once for each endpoint, and no writer holds
    /// anything.</summary>
    private static void AssertBalanced(OfferFleet fleet)
    {
        foreach (var host in fleet.Hosts)
        {
            var total = host.Ledger;
            Assert.Equal(
                (host.Lines, host.Lines, 2 * host.Lines, 0, 0),
                (total.Read.Lines, total.Copies.Lines, total.Delivered.Lines + total.DeadLetters.Lines, total.Lost,
                    total.Doubled));
        }

        Assert.All(fleet.Writers.Where(one => one.IsAlive), one =>
            Assert.Equal(0, one.Intake.Context.Budget.BytesHeld));
    }
}
