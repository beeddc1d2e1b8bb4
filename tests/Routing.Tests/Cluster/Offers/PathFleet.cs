using Weir.Routing.Tests.RabbitMq.Simulation;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A simulated fleet whose hosts write all the time, and whose writers have their own paths to the endpoint.
/// </summary>
internal sealed class PathFleet
{
    private readonly List<ReceivedEntry> _stored = [];
    private readonly Dictionary<string, DateTimeOffset> _waiting = [];
    private readonly HashSet<string> _rerouted = [];
    private int _seen;

    public PathFleet(int seed, int writers)
    {
        Fleet = new OfferFleet(seed, hosts: 2, writers) { HasFreshLines = true };
        Paths = Fleet.Writers.ToDictionary(writer => writer.Id, _ => new SimulatedEgress(Fleet, _stored));
        Fleet.Connect = writer => [Paths.GetValueOrDefault(writer, Paths["writer0"]).Connect()];
    }

    public OfferFleet Fleet { get; }

    public Dictionary<string, SimulatedEgress> Paths { get; }

    /// <summary>The longest that a line has waited.</summary>
    public TimeSpan Delay { get; private set; }

    /// <summary>How often a writer has begun to reroute lanes.</summary>
    public int Moves { get; private set; }

    /// <summary>The first writer owns all slots. In the end, all lines must have arrived in order.</summary>
    public void Play(Func<Task> story) => Fleet.Play(async () =>
    {
        foreach (var writer in Fleet.Writers) writer.Believe(["writer0"]);
        await RunAsync(5);
        await story();
        await Fleet.DeliveredAsync();
        Observe();

        Assert.Empty(_waiting);
        foreach (var stream in _stored.GroupBy(entry => $"{entry.Tenant} {entry.Stream}"))
        {
            var lines = stream.Select(FleetSimulation.LineOf).Distinct().ToList();
            Assert.Equal(lines.Order(), lines);
        }
    });

    public async Task RunAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            foreach (var host in Fleet.Hosts.Where(_ => Fleet.Random.Next(3) == 0))
            {
                _waiting[$"{host.Id}:{host.Lines}"] = Fleet.Time.GetUtcNow();
                host.Write(1, host.Lines % 2 == 0 ? "acme" : "other");
            }

            await Fleet.WaitAsync(1);
            Observe();
        }
    }

    /// <summary>No path has existed until now.</summary>
    public void ResetDelay()
    {
        Delay = TimeSpan.Zero;
        foreach (var line in _waiting.Keys.ToList()) _waiting[line] = Fleet.Time.GetUtcNow();
    }

    private void Observe()
    {
        Delay = _waiting.Values.Select(writtenAt => Fleet.Time.GetUtcNow() - writtenAt).Append(Delay).Max();
        while (_seen < _stored.Count) _waiting.Remove(_stored[_seen++].Line);
        foreach (var writer in Fleet.Writers)
        {
            if (writer.Intake.Detours.Fault is null) _rerouted.Remove(writer.Id);
            else if (_rerouted.Add(writer.Id)) Moves++;
        }
    }
}
