using System.Globalization;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.RabbitMq;
using Weir.Routing.Tests.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq.Simulation;

/// <summary>One seed's life of a cluster of twenty nodes: crashes, partitions, nodes that stand still and believe wrong
/// things, slow disks, lost confirms, redeliveries, endpoints with moods; then calm, until all is delivered.</summary>
internal sealed partial class FleetSimulation : IFleetWorld
{
    public const string Id = "loki.write.default";
    public const int Shards = 4;

    private const int AgentCount = 16;
    private const int WriterCount = 4;
    private const int EventsMax = 24;

    private static readonly TimeSpan Longest = TimeSpan.FromHours(2);

    private readonly Random _random;
    private readonly bool _faults;
    private readonly FleetAgent[] _agents;
    private readonly FleetWriter[] _writers;

    /// <param name="ofSamples">Agents have samples instead of lines, for <see cref="Samples"/> alone.</param>
    public FleetSimulation(int seed, bool faults, bool ofSamples = false)
    {
        // Every other run with faults has late lines, which get a request for each stream.
        Time = faults && seed % 2 == 0 ? new() : new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000));
        HasSamples = ofSamples;
        _random = new Random(seed);
        _faults = faults;
        Schedule = new Schedule(_random.Next());
        Broker = new MemoryBroker(Time, new Random(_random.Next()))
        {
            LatencyMax = TimeSpan.FromMilliseconds(_random.Next(30)),
            InHandMax = faults ? 1 + (int)((uint)seed % 20) : int.MaxValue,
        };
        IsCalm = !faults;
        Samples = new SampleEndpoint(AnswerSamples)
        {
            Answering = cancel => Task.Delay(TimeSpan.FromMilliseconds(_random.Next(400)), Time, cancel),
        };
        HasPoison = faults && _random.Next(4) == 0;
        Endpoints =
        [
            new("a", this, canRead: true, new Random(_random.Next())),
            new("b", this, canRead: false, new Random(_random.Next())),
        ];
        _agents = [.. Enumerable.Range(0, AgentCount).Select(i => new FleetAgent(
            $"agent{i}", this, 1 + _random.Next(40), new Random(_random.Next())))];
        _writers = [.. Enumerable.Range(0, WriterCount).Select(i => new FleetWriter(
            $"writer{i}", this, new Random(_random.Next())))];
    }

    public ManualTime Time { get; }

    public Schedule Schedule { get; }

    public MemoryBroker Broker { get; }

    public ShardNames Names { get; } = new("weir");

    public IReadOnlyList<FleetEndpoint> Endpoints { get; }

    public bool HasSamples { get; }

    public SampleEndpoint Samples { get; }

    /// <summary>What agents send to.</summary>
    public string Destination => HasSamples ? "prometheus.remote_write.default" : Id;

    /// <summary>Whether some lines are refused for good: the search for them sends their neighbours again.</summary>
    public bool HasPoison { get; }

    /// <summary>No faults from here on.</summary>
    public bool IsCalm { get; private set; }

    public IReadOnlyList<FleetAgent> Agents => _agents;

    /// <summary>What all nodes account for, by source and node.</summary>
    public IReadOnlyList<LedgerBalance> Ledger
    {
        get
        {
            var writers = _writers.Select(writer => writer.Ledger.Read(default)).ToList();
            var doubtful = writers.SelectMany(writer => writer.Doubtful).Select(row => row.Key).Distinct().ToList();
            var once = JoinedLedger.CountOnce(
                writers.Select(writer => writer.Doubtful), _writers.SelectMany(writer => writer.Ledger.Find(doubtful)));
            var ledgers = new NodeLedgers(
                [.. _agents.SelectMany(agent => LedgerView.Of(
                    agent.Spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source,
                    agent.Id))],
                LedgerView.Of(writers.SelectMany(writer => writer.Rows).Concat(once), LedgerGrouping.Source),
                _agents.Select(agent => agent.Id).ToHashSet());
            return JoinedLedger.Join(ledgers, ledgers, isEmpty: _ => true);
        }
    }

    /// <summary>What happened, for a seed that fails.</summary>
    public List<string> Story { get; } = [];

    public IEnumerable<FragmentMessage> DeadLetters => Broker.Messages(Names.DeadLetters(Destination))
        .Select(message => FragmentMessage.TryRead(message, out var read, out _) ? read : null)
        .OfType<FragmentMessage>();

    public static string TenantOf(int line) => line % 3 == 0 ? "" : "acme";

    /// <summary>No endpoint takes it.</summary>
    public bool IsPoisoned(ReceivedEntry entry) => HasPoison && LineOf(entry) % 37 == 13;

    public static string AgentOf(ReceivedEntry entry) => entry.Line.Split(':')[0];

    public static int LineOf(ReceivedEntry entry) =>
        int.Parse(entry.Line.Split(':')[1], CultureInfo.InvariantCulture);

    /// <summary>The endpoints with clients of a writer's own.</summary>
    public EndpointSettings[] Connect(string writer) => HasSamples
        ? [new EndpointSettings { Name = "p", Host = "p", Client = Samples, BackoffMax = TimeSpan.FromSeconds(5) }]
        : [.. Endpoints.Select(endpoint => endpoint.Connect(writer))];

    public void Run()
    {
        if (!Schedule.Run(Time, Longest, LiveAsync))
            throw new InvalidOperationException($"not delivered within {Longest} of virtual time; {Where()}");
    }

    private int AnswerSamples()
    {
        int[] troubles = [429, 503, 401, 408, 0];
        return IsCalm || _random.Next(5) > 0 ? 204 : troubles[_random.Next(troubles.Length)];
    }

    private async Task LiveAsync()
    {
        foreach (var agent in _agents) agent.Start();
        foreach (var writer in _writers) writer.Start();
        Believe();
        for (var i = _faults ? _random.Next(EventsMax) : 0; i > 0; i--)
        {
            await WaitAsync(0, 3000);
            _ = HappenAsync();
        }

        if (_faults) await WaitAsync(30_000, 60_000); // every fault has ended
        IsCalm = true;
        foreach (var writer in _writers)
            if (!writer.IsAlive) writer.Start();
        Believe();
        while (!_agents.All(agent => agent.IsDone) || Broker.Queues.Any(queue => Owed(queue) > 0))
            await Task.Delay(TimeSpan.FromMilliseconds(500), Time);
        foreach (var writer in _writers) await writer.DrainAsync();
    }

    private int Owed(string queue) => OwedMessages.Count(Broker, Names, Destination, Shards, queue);

    /// <summary>All learn who lives, some moments apart.</summary>
    private void Believe(FleetWriter? except = null)
    {
        string[] alive = [.. _writers.Where(one => one.IsAlive && one != except).Select(one => one.Id)];
        foreach (var writer in _writers)
            if (writer.IsAlive) writer.Believe(alive);
    }

    private Task WaitAsync(int min, int max) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(min, max)), Time);

    private string Where() => string.Join("; ",
        [
            .. _agents.Where(agent => !agent.IsDone)
                .Select(agent => $"{agent.Id} owes {agent.Spool.Fragments.Count} fragments"),
            .. Broker.Queues.Where(queue => Owed(queue) > 0).Select(queue => $"{queue} holds {Owed(queue)}"),
        ]);
}
