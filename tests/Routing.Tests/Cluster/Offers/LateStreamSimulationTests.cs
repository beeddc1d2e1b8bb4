using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Delivery.Pushing;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Nodes that share streams catch up on hours, at a Loki with its default limits.</summary>
[Trait("Kind", "Simulation")]
public sealed class LateStreamSimulationTests
{
    private static readonly string[] Apps = [.. Enumerable.Range(0, 20).Select(i => $"app{i}")];

    private enum Interruption { None, Stop, Kill }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Loki_has_every_line_that_the_ledger_calls_delivered(bool throughWriters) =>
        Fuzz.Run(Fuzz.Seeds(36, longRun: 300), random =>
    {
        var story = new Story(random, throughWriters);

        story.Run();

        var ledger = story.ReadLedger();
        var letters = story.Spools.SelectMany(spool => spool.DeadLetters, (_, stored) => stored.Letter).ToList();
        var kept = letters.SelectMany(letter => ScriptedPushClient.Decode(letter.Body.Span, ""));
        Assert.Equal(story.Lines, story.Loki.Held.Concat(kept).DistinctBy(entry => entry.Line).Count());
        Assert.Equal((story.Lines, 0), (ledger.Delivered.Lines + ledger.DeadLetters.Lines, ledger.Unverified));
        if (story.Interruption == Interruption.Kill && !story.CanRead) return; // what was in flight comes again
        var inDoubt = story.Loki.Unanswered.Where(_ => !story.CanRead).SelectMany(push => push.Entries).ToHashSet();
        Assert.Distinct(story.Loki.Held.Where(entry => !inDoubt.Contains(entry)).Select(entry => entry.Line));
        if (inDoubt.Count > 0) return; // the drain timeout has cut off a request
        Assert.Equal(story.Loki.Distinct, ledger.Delivered.Lines);
        if (story.TimeSharding) Assert.Empty(letters);
    });

    [Fact]
    public void The_end_of_one_hosts_lease_does_not_replay_the_requests_of_another()
    {
        var fleet = new OfferFleet(seed: 1, hosts: 6, writers: 1) { GatherMs = 300 };
        var loki = new StockLoki(fleet.Time) { Latency = TimeSpan.FromMilliseconds(500) };
        fleet.Connect = _ => [loki.CreateSettings(canRead: false)];

        fleet.Play(async () =>
        {
            foreach (var host in fleet.Hosts)
            {
                host.AppOf = line => $"app{line % 50}";
                host.Write(100);
            }

            await fleet.UntilAsync(() => loki.Held.Count > 0);
            fleet.Hosts[0].Process.Kill();
            await fleet.UntilAsync(() => fleet.Hosts.Skip(1).All(host => host.IsDone));
        });

        Assert.Equal(500, loki.Held.Count(entry => !entry.Line.StartsWith("host0:")));
    }

    private sealed class Story(Random random, bool throughWriters)
    {
        private const int Nodes = 3;

        private readonly OfferFleet _fleet = new(random.Next(), throughWriters ? Nodes : 0, throughWriters ? 2 : 0);
        private readonly LabelSets _labels = new();
        private readonly SimulatedProcess[] _processes = new SimulatedProcess[Nodes];
        private readonly NodeDelivery[] _deliveries = new NodeDelivery[Nodes];

        public bool CanRead { get; } = random.Next(2) == 0;

        public bool TimeSharding { get; } = random.Next(2) == 0;

        public Interruption Interruption { get; } = (Interruption)random.Next(3);

        public StockLoki Loki => field ??= new StockLoki(_fleet.Time);

        public MemorySpool[] Spools => field ??= throughWriters ? [.. _fleet.Hosts.Select(host => host.Spool)]
            : [.. _processes.Select(_ => new MemorySpool { Time = _fleet.Time })];

        public int Lines { get; private set; }

        public LedgerBalance ReadLedger() => LedgerView.Sum(Spools.SelectMany(spool =>
            LedgerView.Of(spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source, "")));

        public void Run()
        {
            _fleet.Connect = _ =>
                [Loki.CreateSettings(CanRead) with { TimeSharding = TimeSharding, BatchBytes = 4096 }];
            Loki.Gateway = _ => new PushAnswer(PushOutcome.NotSent, 0, default, "connection refused");
            _fleet.Play(async () =>
            {
                for (var node = 0; node < Nodes; node++) Start(node);
                var history = random.Next(2) * 50;
                for (var turn = 0; turn < 30; turn++)
                {
                    await _fleet.WaitAsync(200);
                    var age = history * (29 - turn) / 29.0;
                    await WriteAsync(turn % Nodes, [age + 0.2, age + 0.1, age]);
                }

                await _fleet.WaitAsync(5);
                foreach (var app in Apps.Where(_ => random.Next(3) == 0)) Loki.Advance(app);
                Loki.Gateway = _ => null;
                var held = 1 + random.Next(Lines / 3);
                await _fleet.UntilAsync(() => Loki.Held.Count >= held, every: 0.01);
                if (Interruption != Interruption.None) await InterruptAsync();
                await _fleet.UntilAsync(() => Spools.All(spool => spool.Fragments.Count == 0));
            });
        }

        private Task WriteAsync(int node, double[] ages) => _processes[node].Run(async () =>
        {
            using var inlet = _deliveries[node].ReceiverOf(_fleet.Destination).Open();
            var batch = Loki.CreateBatch(_labels, Apps, ages);
            batch.Checkpoint = _deliveries[node].Positions.Begin(new(new("loki.source.file.late", "log"), 0, ""));
            Lines += batch.Count;
            await inlet.SendAsync(batch, default);
        });

        private async Task InterruptAsync()
        {
            foreach (var writer in _fleet.Writers)
            {
                if (Interruption == Interruption.Stop) writer.Stop();
                else writer.Kill();
            }

            for (var node = 0; node < Nodes && !throughWriters; node++)
            {
                var delivery = _deliveries[node];
                if (Interruption == Interruption.Kill) _processes[node].Kill();
                else _fleet.Run(_processes[node], async () => await delivery.DisposeAsync());
            }

            await _fleet.WaitAsync(30);
            foreach (var writer in _fleet.Writers) writer.Start();
            _fleet.Agree();
            for (var node = 0; node < Nodes; node++) Start(node);
        }

        private void Start(int node)
        {
            if (throughWriters)
            {
                _processes[node] = _fleet.Hosts[node].Process;
                _deliveries[node] = _fleet.Hosts[node].Delivery;
                return;
            }

            var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
            var delivery = new NodeDelivery(Spools[node], _labels, events, _fleet.Time, new Random(random.Next()));
            _deliveries[node] = delivery;
            _processes[node] = new SimulatedProcess(_fleet.Schedule);
            _fleet.Run(_processes[node], async () =>
            {
                await delivery.StartAsync(default);
                await delivery.ApplyAsync(_fleet.Destination, new DestinationSettings
                {
                    Endpoints = _fleet.Connect(""), DrainTimeout = TimeSpan.FromMilliseconds(10),
                });
            });
        }
    }
}
