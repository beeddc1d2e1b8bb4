using Weir.Routing.Tests.RabbitMq.Simulation;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>One seed's life of a fleet: kills, freezes, cuts in one direction, two owners, a cluster that does not
/// answer, a full budget, endpoints with moods; then calm, until all is delivered.</summary>
internal sealed class OfferSimulation
{
    private const int StepsMax = 16;

    private readonly OfferFleet _fleet;
    private readonly Random _random;

    public OfferSimulation(int seed, bool hasLeases = true)
    {
        _fleet = new OfferFleet(seed, hosts: 3, writers: 2 + seed % 2) { HasLeases = hasLeases, IsCalm = false };
        _random = _fleet.Random;
        _fleet.HasPoison = _random.Next(5) == 0;
        _fleet.Network.LatencyMax = TimeSpan.FromMilliseconds(_random.Next(200));
        if (_random.Next(4) == 0) _fleet.BudgetBytes = 600; // for three offers
        if (_random.Next(6) == 0) _fleet.Addresses = [OfferFleet.Balancer];
        Endpoints =
        [
            new("a", _fleet, canRead: true, new Random(_random.Next())) { IsSlowAtTimes = true },
            new("b", _fleet, canRead: false, new Random(_random.Next())) { IsSlowAtTimes = true },
        ];
        _fleet.Connect = writer => [.. Endpoints.Select(endpoint => endpoint.Connect(writer))];
    }

    public OfferFleet Fleet => _fleet;

    public IReadOnlyList<FleetEndpoint> Endpoints { get; }

    /// <summary>What happened, for a seed that fails.</summary>
    public List<string> Story { get; } = [];

    private SimulatedHost AHost => _fleet.Hosts[_random.Next(_fleet.Hosts.Count)];

    private SimulatedWriter AWriter => _fleet.Writers[_random.Next(_fleet.Writers.Count)];

    /// <summary>Further faults that can happen.</summary>
    public List<Func<Task>> MoreFaults { get; } = [];

    /// <summary>Runs when the processes have started, before any line is written.</summary>
    public Action Starting { get; set; } = () => { };

    public void Run() => _fleet.Play(LiveAsync, isKnown: false);

    private async Task LiveAsync()
    {
        Starting();
        var faults = _fleet.Hosts.Select(LearnAsync).ToList();
        Func<Task>[] kinds =
        [
            HostRestartsAsync, HostFreezesAsync, WriterIsKilledAsync, WriterFreezesAsync, WriterRestartsAsync,
            CutAsync, CutAsync, CallsBreakAsync, ViewsDifferAsync, EndpointIsAwayAsync, .. MoreFaults,
        ];
        for (var steps = 4 + _random.Next(StepsMax); steps > 0; steps--)
        {
            AHost.Write(1 + _random.Next(4), _random.Next(3) == 0 ? "acme" : "");
            await WaitAsync(1.5);
            if (_random.Next(3) == 0) continue;
            var fault = kinds[_random.Next(kinds.Length)];
            Story.Add($"{_fleet.Time.GetUtcNow():mm:ss.fff} {fault.Method.Name}");
            faults.Add(fault());
        }

        foreach (var fault in faults) await fault;
        _fleet.IsCalm = true;
        await _fleet.WaitAsync(12); // a writer that was told to stop while it was frozen ends now
        foreach (var writer in _fleet.Writers.Where(one => !one.IsAlive)) writer.Start();
        _fleet.Agree();
        await _fleet.DeliveredAsync();
        // A writer that was frozen must not push what others have delivered meanwhile.
        await _fleet.WaitAsync(30);
    }

    private async Task LearnAsync(SimulatedHost host)
    {
        await WaitAsync(4);
        host.Learn(_fleet.Directory);
    }

    private Task HostRestartsAsync()
    {
        var host = AHost;
        if (_random.Next(2) == 0) _fleet.Network.Reset(host.Id); // else its power fails, and nobody is told
        host.Start();
        return Task.CompletedTask;
    }

    private async Task HostFreezesAsync()
    {
        var process = AHost.Process;
        process.Stop();
        await WaitAsync(25);
        process.Continue();
    }

    private async Task WriterIsKilledAsync()
    {
        var writer = AWriter;
        writer.Kill();
        if (_random.Next(2) == 0) _fleet.Network.Reset(writer.Id);
        await ComeBackAsync(writer);
    }

    private async Task WriterRestartsAsync()
    {
        var writer = AWriter;
        if (!writer.IsAlive) return;
        writer.Stop();
        await WaitAsync(12);
        await ComeBackAsync(writer);
    }

    private async Task ComeBackAsync(SimulatedWriter writer)
    {
        await WaitAsync(10);
        _fleet.Agree();
        await WaitAsync(10);
        if (writer.IsAlive && !writer.Intake.IsStopping) return;
        writer.Kill();
        writer.Start();
        _fleet.Agree();
    }

    /// <summary>It wakes up as a second owner.</summary>
    private async Task WriterFreezesAsync()
    {
        var writer = AWriter;
        var process = writer.Process;
        process.Stop();
        await WaitAsync(10);
        _fleet.Agree(except: writer);
        await WaitAsync(30);
        process.Continue();
    }

    private Task CutAsync()
    {
        var (one, other) = (_random.Next(4) == 0 ? AWriter.Id : AHost.Id, AWriter.Id);
        var (length, ways) = (_random.NextDouble() * 30, _random.Next(3));
        if (ways != 0) _fleet.Network.Cut(one, other, TimeSpan.FromSeconds(length));
        if (ways != 1) _fleet.Network.Cut(other, one, TimeSpan.FromSeconds(length));
        return _fleet.WaitAsync(length);
    }

    private Task CallsBreakAsync()
    {
        _fleet.Network.Reset(_random.Next(2) == 0 ? AHost.Id : AWriter.Id);
        return Task.CompletedTask;
    }

    private async Task ViewsDifferAsync()
    {
        foreach (var writer in _fleet.Writers)
            writer.Believe([.. _fleet.Writers.Where(_ => _random.Next(2) == 0).Select(other => other.Id)]);
        await WaitAsync(15);
        _fleet.Agree();
    }

    private async Task EndpointIsAwayAsync()
    {
        var endpoint = Endpoints[_random.Next(Endpoints.Count)];
        endpoint.IsAway = true;
        await WaitAsync(20);
        endpoint.IsAway = false;
    }

    private Task WaitAsync(double secondsMax) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next((int)(secondsMax * 1000))), _fleet.Time);
}
