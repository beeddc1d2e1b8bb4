using System.Text;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

[Trait("Kind", "Simulation")]
public sealed class DeliverySimulationTests
{
    [Fact]
    public void Without_faults_every_line_arrives_once_and_in_order() =>
        Fuzz.Run(Fuzz.Seeds(50, longRun: 200), random =>
    {
        var simulation = new DeliverySimulation(random.Next(), faults: false);

        simulation.Run();

        foreach (var endpoint in simulation.Endpoints)
        {
            Assert.Equal(simulation.Written.Order(), endpoint.Stored.Select(one =>
                SimulatedEndpoint.IdOf(one.Entry)).Order());
            AssertOrder(endpoint);
        }

        Assert.Equal(0, simulation.FragmentsLeft);
        Assert.Empty(simulation.DeadLetters);
        AssertBalanced(simulation);
    });

    [Fact]
    public void Under_faults_no_line_is_lost_and_only_what_was_in_doubt_comes_twice_byte_for_byte() =>
        Fuzz.Run(Fuzz.Seeds(250, longRun: 1000), random =>
    {
        var simulation = new DeliverySimulation(random.Next(), faults: true);

        simulation.Run();

        // Positions and fragments go together: whatever crashed, the spool got each line exactly once.
        Assert.Equal(simulation.Written.Order(), simulation.Journal
            .SelectMany(fragment => ScriptedPushClient.Decode(fragment.Body.Span, ""))
            .Select(SimulatedEndpoint.IdOf).Order());
        foreach (var endpoint in simulation.Endpoints) AssertDelivered(simulation, endpoint);
        Assert.Equal(0, simulation.FragmentsLeft);
        AssertBalanced(simulation);
    });

    [Fact]
    public void Under_faults_nothing_comes_twice_to_endpoints_that_say_what_they_have() =>
        Fuzz.Run(Fuzz.Seeds(125, longRun: 500), random =>
    {
        var simulation = new DeliverySimulation(random.Next(), faults: true, answers: true);

        simulation.Run();

        foreach (var endpoint in simulation.Endpoints) AssertDelivered(simulation, endpoint);
        Assert.Equal(0, simulation.FragmentsLeft);
        AssertBalanced(simulation);
    });

    /// <summary>The ledger has every line once for each endpoint, as the endpoints and the dead letters do, whatever
    /// crashed.</summary>
    private static void AssertBalanced(DeliverySimulation simulation)
    {
        var written = simulation.Written.Count();
        var letters = simulation.DeadLetters.Sum(letter => letter.Letter.Facts.Entries);
        Assert.All(simulation.Ledger, balance => Assert.Equal((balance.Key, 0), (balance.Key, balance.Difference)));
        var total = LedgerView.Sum(simulation.Ledger.Where(balance => balance.Key!.StartsWith("loki.source.file.")));
        Assert.Equal((written, written), (total.Read.Lines, total.Copies.Lines));
        Assert.Equal((2 * written - letters, letters), (total.Delivered.Lines, total.DeadLetters.Lines));
        Assert.Equal(default, total.Waiting);
        if (simulation.DeadLetters.Any(letter => letter.Letter.Reason == DropReason.PartlyStored)) return;
        Assert.Equal(total.Delivered.Lines, simulation.Endpoints.Sum(endpoint =>
            endpoint.Stored.Select(one => SimulatedEndpoint.IdOf(one.Entry)).Distinct().Count()));
    }

    private static HashSet<(int Source, int Line)> EntriesOf(IEnumerable<StoredDeadLetter> letters) => letters
        .SelectMany(letter => ScriptedPushClient.Decode(letter.Letter.Body.Span, ""))
        .Select(SimulatedEndpoint.IdOf).ToHashSet();

    private static void AssertDelivered(DeliverySimulation simulation, SimulatedEndpoint endpoint)
    {
        var letters = simulation.DeadLetters.Where(letter => letter.Letter.Lane.Endpoint == endpoint.Name).ToList();
        var inLetters = EntriesOf(letters);
        var stored = endpoint.Stored.GroupBy(one => SimulatedEndpoint.IdOf(one.Entry)).ToDictionary(one => one.Key);
        foreach (var id in simulation.Written)
        {
            if (DeliverySimulation.IsPoisoned(id.Line)) Assert.Contains(id, inLetters);
            else Assert.True(stored.ContainsKey(id), $"{id} did not reach {endpoint.Name}");
        }

        foreach (var copies in stored.Values)
        {
            Assert.Single(copies.Select(copy => copy.Entry).Distinct());
            Assert.All(copies.Skip(1), copy =>
                Assert.True(copy.MayBeRepeated, $"{copies.Key} came twice without a doubt"));
            Assert.Equal(DeliverySimulation.TextOf(copies.Key.Source, copies.Key.Line), copies.First().Entry.Line);
        }

        // Where the endpoint tells nothing, a letter holds what else was in the push, and says so.
        var refused = EntriesOf(letters.Where(letter => letter.Letter.Reason != DropReason.PartlyStored));
        Assert.All(refused, id => Assert.True(DeliverySimulation.IsPoisoned(id.Line), $"{id} became a dead letter"));
        AssertOrder(endpoint);
    }

    /// <summary>First copies of each stream come in the order they were written.</summary>
    private static void AssertOrder(SimulatedEndpoint endpoint)
    {
        foreach (var stream in endpoint.Stored.Select(one => one.Entry).GroupBy(entry => (entry.Tenant, entry.Stream)))
        {
            var first = stream.DistinctBy(entry => entry.Timestamp).Select(entry => entry.Timestamp).ToList();
            Assert.Equal(first.Order(), first);
        }
    }
}
