using System.Collections.Concurrent;
using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Routing.Tests.RabbitMq.Simulation;

[Trait("Kind", "Simulation")]
public sealed class FleetSimulationTests
{
    private static readonly int SampleSeeds = Fuzz.Seeds(30, longRun: 100);
    private static readonly int Seeds = Fuzz.Seeds(100, longRun: 1000);

    [Fact]
    public void Without_faults_every_line_reaches_every_endpoint_once_and_hosts_share_pushes()
    {
        var sharing = new List<bool>();

        Fuzz.Run(20, random =>
        {
            var fleet = new FleetSimulation(random.Next(), faults: false);
            fleet.Run();
            foreach (var endpoint in fleet.Endpoints)
            {
                AssertDelivered(fleet, endpoint);
                Assert.Equal(endpoint.Stored.Distinct().Count(), endpoint.Stored.Count);
                sharing.Add(endpoint.JoinedPushes > 0);
            }

            AssertBalanced(fleet);
        });

        // New streams share no request, and a short run may have little else.
        Assert.InRange(sharing.Count(isSharing => !isSharing), 0, sharing.Count / 4);
    }

    /// <summary>A seed that fails replays exactly: give it to the simulation alone.</summary>
    [Fact]
    public void Whatever_happens_to_a_fleet_nothing_is_lost_and_what_can_be_looked_up_is_there_once()
    {
        var failures = new ConcurrentBag<string>();

        Parallel.For(0, Seeds, seed =>
        {
            var fleet = new FleetSimulation(seed, faults: true);
            var fault = Record.Exception(() =>
            {
                fleet.Run();
                foreach (var endpoint in fleet.Endpoints) AssertDelivered(fleet, endpoint);
                AssertBalanced(fleet);
            });
            if (fault is not null) failures.Add($"seed {seed}: {fault.Message}\n{string.Join('\n', fleet.Story)}");
        });

        Assert.True(failures.IsEmpty, $"{failures.Count} of {Seeds} seeds fail; {failures.FirstOrDefault()}");
    }

    [Fact]
    public void Whatever_happens_to_a_fleet_every_sample_is_stored_once_and_in_order()
    {
        var failures = new ConcurrentBag<string>();

        Parallel.For(0, SampleSeeds, seed =>
        {
            var fleet = new FleetSimulation(seed, faults: true, ofSamples: true);
            var fault = Record.Exception(() =>
            {
                fleet.Run();
                AssertStored(fleet);
            });
            if (fault is not null) failures.Add($"seed {seed}: {fault.Message}\n{string.Join('\n', fleet.Story)}");
        });

        Assert.True(failures.IsEmpty, $"{failures.Count} of {SampleSeeds} seeds fail; {failures.FirstOrDefault()}");
    }

    private static void AssertStored(FleetSimulation fleet)
    {
        var stored = fleet.Samples.Stored.ToLookup(sample => sample.Split(' ')[0]);
        foreach (var agent in fleet.Agents)
        foreach (var series in (string[])[$"a_{agent.Id}", $"b_{agent.Id}"])
        {
            var wanted = Enumerable.Range(0, agent.Lines).Select(line => $"{series} {line} {line + 1}000");
            Assert.True(wanted.SequenceEqual(stored[series]), $"{series} has {string.Join(", ", stored[series])}");
        }

        Assert.Empty(fleet.DeadLetters);
        var total = AssertEnded(fleet, perLine: 2);
        Assert.Equal(fleet.Samples.Stored.Count, total.Delivered.Lines);
    }

    /// <summary>The ledgers of all nodes have every line once for each endpoint, as the endpoints do.</summary>
    private static void AssertBalanced(FleetSimulation fleet)
    {
        var total = AssertEnded(fleet, perLine: 1);
        if (fleet.HasPoison) return; // a letter may hold lines that the endpoint has too
        Assert.Equal(
            fleet.Endpoints.Sum(endpoint => endpoint.Stored.Select(entry => (
                FleetSimulation.AgentOf(entry), FleetSimulation.LineOf(entry))).Distinct().Count()),
            total.Delivered.Lines);
    }

    private static LedgerBalance AssertEnded(FleetSimulation fleet, int perLine)
    {
        var total = LedgerView.Sum(fleet.Ledger);
        var read = perLine * fleet.Agents.Sum(agent => agent.Lines);
        var copies = fleet.HasSamples ? 0 : read; // two endpoints, or one
        Assert.Equal((0, 0, default, default), (total.Lost, total.Doubled, total.HandedOver, total.Waiting));
        Assert.Equal((read, copies, read + copies), (
            total.Read.Lines, total.Copies.Lines, total.Delivered.Lines + total.DeadLetters.Lines));
        return total;
    }

    private static void AssertDelivered(FleetSimulation fleet, FleetEndpoint endpoint)
    {
        // Positions and fragments went together: whatever crashed, the spool got each line once.
        foreach (var agent in fleet.Agents)
        {
            var spooled = agent.Spool.Journal
                .SelectMany(fragment => ScriptedPushClient.Decode(fragment.Body.Span, ""))
                .Select(FleetSimulation.LineOf).Order();
            Assert.True(
                Enumerable.Range(0, agent.Lines).SequenceEqual(spooled),
                $"the spool of {agent.Id} got {string.Join(' ', spooled)}");
        }

        var written = from agent in fleet.Agents
                      from line in Enumerable.Range(0, agent.Lines)
                      select (agent.Id, line);
        var letters = fleet.DeadLetters.Where(letter => letter.Fields.Endpoint == endpoint.Name)
            .SelectMany(letter => ScriptedPushClient.Decode(letter.Payload.Span, "")).ToList();
        // Where the endpoint tells nothing, a letter holds what else was in the push, and says so.
        var refused = fleet.DeadLetters
            .Where(letter => letter.Fields.Endpoint == endpoint.Name && letter.Fields.Reason != DropReason.PartlyStored)
            .SelectMany(letter => ScriptedPushClient.Decode(letter.Payload.Span, ""));
        Assert.All(refused, entry => Assert.True(fleet.IsPoisoned(entry), $"{entry.Line} was letters alive"));
        var arrived = endpoint.Stored.Concat(letters)
            .Select(entry => (FleetSimulation.AgentOf(entry), FleetSimulation.LineOf(entry))).ToHashSet();
        var lost = written.Where(one => !arrived.Contains(one)).ToList();
        Assert.True(lost.Count == 0, $"{string.Join(' ', lost)} did not reach {endpoint.Name}");

        foreach (var copies in endpoint.Stored.GroupBy(entry => (entry.Tenant, entry.Stream, entry.Timestamp)))
        {
            Assert.Single(copies.Distinct());
            if (!endpoint.CanRead || fleet.HasPoison) continue;
            var arrivals = endpoint.Arrivals.Where(one => one.Entry == copies.First())
                .Select(one => $"at {one.At:mm:ss.fff} from {one.Writer}");
            Assert.True(copies.Count() == 1, $"{copies.First().Line} came {string.Join(", ", arrivals)}");
        }

        foreach (var stream in endpoint.Stored.GroupBy(entry => (entry.Tenant, entry.Stream)))
        {
            var first = stream.Select(entry => entry.Timestamp).Distinct().ToList();
            var came = string.Join(' ', first.Select(at => (at % 1000).ToString(CultureInfo.InvariantCulture)));
            Assert.True(first.Order().SequenceEqual(first), $"{stream.Key} came to {endpoint.Name} as {came}");
        }
    }
}
