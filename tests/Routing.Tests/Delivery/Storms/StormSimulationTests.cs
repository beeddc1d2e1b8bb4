using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Storms;

/// <summary>Storms on 20 hosts, crossed with kills, reloads, failovers, an endpoint that is down, set-aside streams,
/// moves and full spools. A seed that fails replays exactly.</summary>
[Trait("Kind", "Simulation")]
public sealed class StormSimulationTests
{
    private const int Hosts = 20;
    private const int Steps = 400;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Nothing_is_lost_each_stream_keeps_its_order_every_barrier_ends_and_the_ledger_balances(int writers)
    {
        var partitions = new HashSet<int>();
        var wasBlocked = false;
        for (var seed = 0; seed < Fuzz.Seeds(2, longRun: 40); seed++)
        {
            var fleet = CreateFleet(writers, seed);
            var fault = Record.Exception(() =>
            {
                fleet.Play(async () => wasBlocked |= await LiveAsync(fleet));
                fleet.AssertWhole();
            });
            Assert.True(fault is null, $"seed {seed}: {fault}");
            partitions.UnionWith(fleet.Hosts.SelectMany(host => host.Spool.Journal).Select(one => one.Key.Partition));
        }

        Assert.Contains(partitions, one => PartitionNumber.GetSide(one) > 1 && PartitionNumber.GetLayout(one) > 0);
        Assert.Contains(partitions, one => one < 0);
        Assert.True(wasBlocked);
    }

    private static StormFleet CreateFleet(int writers, int seed)
    {
        var fleet = new StormFleet(writers, Hosts, endpoints: 2, seed);
        var random = fleet.World.Random;
        foreach (var host in fleet.Hosts)
        {
            host.Threshold = 8 * 1024;
            host.UsesFormerNames = true;
            host.Shards = 1 + random.Next(2);
            host.Spool.Committing = async _ => await fleet.World.WaitAsync(random.Next(20) / 1000.0);
            if (random.Next(3) == 0) host.Spool.BytesMax = 320 * 1024;
        }

        return fleet;
    }

    /// <returns>Whether a full spool has blocked a source.</returns>
    private static async Task<bool> LiveAsync(StormFleet fleet)
    {
        var random = fleet.World.Random;
        var wasBlocked = false;
        fleet.Loki.IsFailing = stream => stream.Contains("\"s0\", host=\"host0\"", StringComparison.Ordinal);
        for (var step = 0; step < Steps; step++)
        {
            fleet.Endpoints[1].IsDown = step is > Steps / 4 and < Steps * 3 / 4;

            // Low numbers are more likely, so that some hosts get many faults in a row.
            var host = fleet.Hosts[random.Next(1 + random.Next(Hosts))];
            var service = random.Next(4);
            Write(host, service, random.Next(2) == 0 ? random.Next(120) : 1);
            await fleet.World.WaitAsync(random.Next(300) / 1000.0);
            Disturb(fleet, host);
            await fleet.World.WaitAsync(random.Next(50) / 1000.0);
            Write(host, service, 2);
            Write(host, random.Next(4), 1);
            await fleet.World.WaitAsync(random.Next(4));
            wasBlocked |= host.Delivery.Lanes.Any(lane => lane.BlockedSources.Count > 0);
        }

        fleet.Loki.IsFailing = _ => false;
        foreach (var writer in fleet.World.Writers.Where(one => !one.IsAlive)) writer.Start();
        fleet.World.Agree();
        for (var step = 0; step < 10; step++)
        {
            foreach (var host in fleet.Hosts) Write(host, step % 2, 1);
            await fleet.World.WaitAsync(10);
        }

        return wasBlocked;
    }

    /// <summary>Two of the services share a file, as units share the journal.</summary>
    private static void Write(StormHost host, int service, int lines) =>
        host.Write(lines, $"app=s{service}", service < 2 ? null : "journal");

    private static void Disturb(StormFleet fleet, StormHost host)
    {
        var random = fleet.World.Random;
        var fault = random.Next(24);
        if (fault is 0 or 2 or 3) host.Shards = 1 + random.Next(3);
        if (fault is 4) host.UsesFormerNames = false;
        if (fault is 0 or 1) host.Start();
        else if (fault <= 5) host.Reload();
        else if (fault == 6 && fleet.World.Writers.Count > 0 && random.Next(3) == 0)
        {
            foreach (var dead in fleet.World.Writers.Where(one => !one.IsAlive)) dead.Start();
            var writer = fleet.World.Writers[random.Next(fleet.World.Writers.Count)];
            writer.Kill();
            fleet.World.Network.Reset(writer.Id);
            fleet.World.Agree();
        }
    }
}
