using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>The membership of two to five writers, over a model of Akka and a network with faults.</summary>
[Trait("Kind", "Simulation")]
public sealed class JoinSimulationTests
{
    private const int RecoverySeconds = 90;

    [Fact]
    public void Whenever_the_faults_end_one_cluster_follows_and_stays() =>
        Fuzz.Run(Fuzz.Seeds(usual: 300, longRun: 5000), random =>
        {
            var network = Start(random, writers: random.Next(2, 6));
            for (var round = 0; round < 3; round++)
            {
                for (var faults = random.Next(1, 12); faults > 0; faults--)
                {
                    Strike(network, random);
                    network.Pass(random.NextDouble() * random.NextDouble() * 30);
                }

                Heal(network);
                network.Pass(RecoverySeconds);
                var systems = ExpectOneCluster(network);

                network.Pass(random.Next(2) * 80);
                Assert.Equal(systems, ExpectOneCluster(network));
            }

            network.Pass(80);
            Assert.All(network.Writers, writer => Assert.Null(writer.Watch.FindFault()));
            Assert.All(network.Writers, writer => Assert.Empty(writer.Watch.ListUnsettled()));
        });

    [Fact]
    public void A_rolling_restart_and_a_healed_partition_raise_no_problem() => Fuzz.Run(30, random =>
    {
        var network = Start(random, writers: 3);
        foreach (var writer in network.Writers.Concat(network.Writers))
        {
            PassQuietly(random.Next(20, 50));
            writer.Kill();
            network.After(random.Next(5), writer.Start);
        }

        PassQuietly(90);
        foreach (var other in network.Writers.Skip(1)) Block(network, network.Writers[0], other, Ports, isTwoWay: true);
        PassQuietly(300);
        Heal(network);
        PassQuietly(200);
        ExpectOneCluster(network);

        void PassQuietly(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                network.Pass(1);
                Assert.DoesNotContain(
                    network.Writers, writer => writer.Watch.FindFault()?.Code == "fleet.writers_split");
            }
        }
    });

    [Fact]
    public void A_closed_actor_port_between_two_of_three_writers_is_reported() => Fuzz.Run(30, random =>
    {
        var network = Start(random, writers: 3);
        network.Pass(random.Next(100));

        Block(network, network.Writers[1], network.Writers[2], [JoinPort.Actor], isTwoWay: true);
        network.Pass(180);

        for (var second = 0; second < 300; second += 5, network.Pass(5))
            Assert.Contains(network.Writers, writer => writer.Watch.FindFault() is not null);
    });

    private static JoinPort[] Ports => Enum.GetValues<JoinPort>();

    private static JoinNetwork Start(Random random, int writers)
    {
        var network = new JoinNetwork(random);
        network.Writers.AddRange("abcde"[..writers].Select(id => new JoinWriter($"{id}", network)));
        foreach (var writer in network.Writers) network.After(random.NextDouble() * 5, writer.Start);
        return network;
    }

    private static void Strike(JoinNetwork network, Random random)
    {
        var writers = network.Writers.ToArray();
        random.Shuffle(writers);
        var writer = writers[0];
        switch (random.Next(11))
        {
            case 0:
                writer.Kill();
                network.After(random.NextDouble() * 20, writer.Start);
                break;
            case 1:
                writer.Pause(random.NextDouble() * 30);
                break;
            case 2:
                foreach (var other in writers[1..]) Block(network, writer, other, Ports, isTwoWay: random.Next(2) == 0);
                break;
            case 3 or 4:
                Block(network, writer, writers[1], random.GetItems(Ports, 2), isTwoWay: random.Next(2) == 0);
                break;
            case 5:
                network.Loss = random.NextDouble() * 0.7;
                network.DelaySecondsMax = random.NextDouble() * 5;
                break;
            case 6:
                // Another cluster may still count an actor system that founds its own.
                foreach (var joiner in writers.Where(IsAdmittedUnawares)) joiner.System.Found();
                break;
            case 7:
                foreach (var other in writers) network.After(random.NextDouble() * 5, other.RotateKey);
                break;
            case 8:
                writer.ChangeFamily();
                break;
            default:
                network.Blocks.Clear();
                break;
        }

        bool IsAdmittedUnawares(JoinWriter joiner) => joiner.System.Status == SystemStatus.Outside
            && network.Writers.Exists(other => other.System.Members.Contains(joiner.System));
    }

    private static void Block(JoinNetwork network, JoinWriter from, JoinWriter to, JoinPort[] ports, bool isTwoWay)
    {
        network.Blocks.AddRange(ports.Select(port => (from, to, port)));
        if (isTwoWay) network.Blocks.AddRange(ports.Select(port => (to, from, port)));
    }

    private static void Heal(JoinNetwork network)
    {
        network.Blocks.Clear();
        network.Loss = 0;
        network.DelaySecondsMax = 0.05;
        foreach (var writer in network.Writers)
        {
            writer.Pause(0);
            writer.Start();
        }
    }

    private static List<JoinSystem> ExpectOneCluster(JoinNetwork network)
    {
        var systems = network.Writers.ConvertAll(writer => writer.System);
        var isOne = systems.TrueForAll(
            system => system.Status == SystemStatus.Up && system.Members.ToHashSet().SetEquals(systems));
        Assert.True(isOne, string.Join("; ", systems.Select(system =>
            $"{system.Writer.Id} is {system.Status} in {string.Concat(system.Members.Select(it => it.Writer.Id))}")));
        return systems;
    }
}
