using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Tests.RabbitMq.Simulation;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Hosts and writers with their real rules, on one thread in virtual time.</summary>
internal sealed class OfferFleet : IFleetWorld
{
    /// <summary>An address that leads to any writer.</summary>
    public const string Balancer = "balancer";

    public const int Slots = 2;

    private readonly List<Exception> _faults = [];

    public OfferFleet(int seed, int hosts, int writers)
    {
        Random = new Random(seed);
        Schedule = new Schedule(Random.Next());
        Network = new SimulatedNetwork(this, new Random(Random.Next()));
        Hosts = [.. Enumerable.Range(0, hosts).Select(i => new SimulatedHost($"host{i}", this, new(Random.Next())))];
        Writers =
            [.. Enumerable.Range(0, writers).Select(i => new SimulatedWriter($"writer{i}", this, new(Random.Next())))];
        Addresses = [.. Writers.Select(writer => writer.Id)];
    }

    public ManualTime Time { get; } = new();

    public Schedule Schedule { get; }

    public Random Random { get; }

    public SimulatedNetwork Network { get; }

    public IReadOnlyList<SimulatedHost> Hosts { get; }

    public IReadOnlyList<SimulatedWriter> Writers { get; }

    public string Destination => DeliveryFixture.Id;

    /// <summary>What hosts know of writers.</summary>
    public IReadOnlyList<string> Addresses { get; set; }

    /// <summary>Gives a writer its endpoints.</summary>
    public Func<string, EndpointSettings[]> Connect { get; set; } = _ => [];

    /// <summary>Otherwise the hosts' lines are weeks old, and each stream gets its own requests.</summary>
    public bool HasFreshLines { get; set; }

    /// <summary>The virtual time after which a story counts as stuck.</summary>
    public TimeSpan Longest { get; set; } = TimeSpan.FromHours(2);

    public bool HasLeases { get; set; } = true;

    public long BudgetBytes { get; set; } = WriterLimits.BudgetBytes;

    /// <summary>How long a batch waits for more offers; null: by chance.</summary>
    public int? GatherMs { get; set; }

    public HashSet<string> Revoked { get; } = [];

    public bool IsCalm { get; set; } = true;

    public bool HasPoison { get; set; }

    /// <summary>The writers' routes, by the names of their endpoints.</summary>
    public RouteSet Routes { get; set; } = RouteSet.None;

    public IReadOnlyList<DirectoryEntry> Directory =>
    [
        .. Connect("").Select(one => new DirectoryEntry
        {
            Destination = Destination, Name = Hide(Destination, one.Name),
            Route = FleetRoutes.ToMessage(Routes.GetRule(one.Name)) ?? new EndpointSelector(),
        }),
    ];

    public static string Hide(string destination, string endpoint) =>
        $"@{Crc32C.Of(System.Text.Encoding.UTF8.GetBytes(destination + endpoint)):x8}";

    public bool IsPoisoned(ReceivedEntry entry) => HasPoison && FleetSimulation.LineOf(entry) % 7 == 5;

    /// <summary>Runs something in a process. A fault of it fails the test.</summary>
    public void Run(SimulatedProcess process, Func<Task> body) => _ = process.Run(async () =>
    {
        try
        {
            await body();
        }
        catch (Exception fault)
        {
            _faults.Add(fault);
        }
    });

    /// <param name="isKnown">The hosts know the endpoints from the start.</param>
    public void Play(Func<Task> story, bool isKnown = true)
    {
        var hasEnded = Schedule.Run(Time, Longest, () =>
        {
            foreach (var writer in Writers) writer.Start();
            Agree();
            foreach (var host in Hosts) host.Start();
            foreach (var host in isKnown ? Hosts : []) host.Learn(Directory);
            return story();
        });
        if (_faults.Count > 0) throw new InvalidOperationException($"a process had a fault: {_faults[0]}");
        var logs = Hosts.SelectMany(host => host.Log.Lines).Concat(Writers.SelectMany(writer => writer.Log.Lines));
        Assert.DoesNotContain(logs, line => line.Contains("faulted", StringComparison.Ordinal));
        Assert.True(hasEnded, $"not done within {Longest}: " + string.Join("; ", Hosts.SelectMany(host =>
            host.Delivery.Lanes.Where(lane => lane.BacklogFragments > 0).Select(lane => $"{host.Id} {lane}"))));
    }

    /// <summary>All writers believe the same: that those own the slots which live.</summary>
    public void Agree(SimulatedWriter? except = null)
    {
        string[] alive = [.. Writers.Where(one => one.IsAlive && one != except).Select(one => one.Id)];
        foreach (var writer in Writers.Where(one => one.IsAlive && one != except)) writer.Believe(alive);
    }

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    /// <returns>How long it took.</returns>
    public async Task<TimeSpan> UntilAsync(Func<bool> holds, double every = 0.1)
    {
        var began = Time.GetTimestamp();
        while (!holds()) await WaitAsync(every);
        return Time.GetElapsedTime(began);
    }

    public Task<TimeSpan> DeliveredAsync() => UntilAsync(() => Hosts.All(host => host.IsDone), 0.5);

    /// <summary>Delivers one line of each host. Each takes its own request, because its stream is new.</summary>
    public Task<TimeSpan> BeginStreamsAsync()
    {
        foreach (var host in Hosts) host.Write(1);
        return DeliveredAsync();
    }
}
