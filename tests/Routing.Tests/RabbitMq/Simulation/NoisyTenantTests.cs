using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;
using Weir.Routing.Tests.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq.Simulation;

/// <summary>One tenant whose endpoint refuses, hangs and throttles in turn, and which fills all that it may have. The
/// others do not notice, and what becomes of its lines is known.</summary>
public sealed class NoisyTenantTests
{
    private const string Noisy = "noisy";
    private const int Rounds = 500; // 17 minutes: they end while the noisy tenant is throttled
    private const int NoisyLinesInRound = 4;
    private const int NoisyLineBytes = 2_000;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(20);
    private static readonly string[] Quiet = ["acme", "beta"];

    private readonly Random _random = new(1);
    private readonly HashSet<string> _written = [];
    private readonly List<ReceivedEntry> _stored = [];
    private readonly LabelSets _labels = new();
    private TimeSpan _lag;

    [Fact]
    public void On_a_node_alone_it_delays_only_itself_and_loses_nothing()
    {
        var fixture = new DeliveryFixture();
        fixture.Run(DeliveryFixture.Settings(Endpoint(fixture.Time)), async () =>
        {
            await WriteAsync(fixture.Delivery, fixture.Time);

            AssertNamed(fixture.Delivery.Lanes);
            AssertKept(
                fixture.Spool.Fragments.Select(fragment => fragment.Body),
                fixture.Spool.DeadLetters.Select(letter => letter.Letter.Body), dropped: 0);
        });
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void In_a_cluster_it_fills_its_queues_and_what_agents_hold_back_and_delays_only_itself()
    {
        var fixture = new ShardFixture(shards: 1);
        fixture.Broker.ParkedBytesMax = 100_000;
        fixture.Broker.DeadLettersBytesMax = 1_500_000; // more than the largest letter
        var spool = new MemorySpool { Time = fixture.Time };
        fixture.Run(async () =>
        {
            var writer = new WriterNode("w1", fixture, new Random(1));
            var settings = DeliveryFixture.Settings(Endpoint(fixture.Time));
            await writer.Run(() => writer.Writers.ApplyAsync(ShardFixture.Id, settings).AsTask());
            writer.Writers.Assign(_ => ["w1"]);
            var route = new ClusterRoute(fixture.Broker.Connect("agent"), fixture.Names, "agent", fixture.Shards)
            {
                HeldBackBy = (_, tenant, _) => writer.Writers.Lanes
                    .FirstOrDefault(lane => lane.HoldsBack && lane.Lane.Tenant == tenant)?.Lane.Endpoint ?? "",
            };
            await using var agent = new NodeDelivery(
                spool, _labels, new NodeEvents(new RecordingLog(), new MetricRegistry()), fixture.Time,
                new Random(1), route);
            await agent.StartAsync(default);
            await agent.ApplyAsync(ShardFixture.Id, new DestinationSettings());

            await WriteAsync(agent, fixture.Time);

            AssertNamed(writer.Writers.Lanes);
            Assert.Contains(agent.Lanes, lane => lane.Lane.Tenant == Noisy && lane.BacklogFragments > 0
                && lane.Fault?.Code == "lane.parked_full");
            var dropped = writer.Metrics.Sum("weir_dead_letters_dropped_entries_total");
            Assert.True(dropped > 0, "its dead letters do not fill their queue");
            var letters = fixture.Names.DeadLetters(ShardFixture.Id);
            var queues = fixture.Broker.Queues.Where(queue => queue != letters);
            AssertKept(
                spool.Fragments.Select(fragment => fragment.Body)
                    .Concat(queues.SelectMany(queue => Payloads(fixture, queue))),
                Payloads(fixture, letters), (long)dropped);
            await writer.DrainAsync();
        });
    }

    /// <summary>The noisy tenant's pushes are refused for good, then never answered, then throttled, over and
    /// over.</summary>
    private EndpointSettings Endpoint(ManualTime time)
    {
        var began = time.GetUtcNow();
        var client = new ScriptedPushClient(async (push, cancel) =>
        {
            if (push.Tenant == Noisy)
            {
                switch ((int)((time.GetUtcNow() - began).TotalMinutes / 2) % 3)
                {
                    case 0: return ScriptedPushClient.Status(400, "out of order");
                    case 1:
                        await Task.Delay(TimeSpan.FromSeconds(10), time, cancel);
                        return new PushAnswer(PushOutcome.Unknown, 0, TimeSpan.Zero, "no answer within 10 s");
                    default: return ScriptedPushClient.Status(429, "too many bytes of noisy");
                }
            }

            foreach (var entry in push.Entries)
            {
                _stored.Add(entry);
                var lag = time.GetUtcNow() - DateTimeOffset.UnixEpoch - TimeSpan.FromTicks(entry.Timestamp / 100);
                if (lag > _lag) _lag = lag;
            }

            return ScriptedPushClient.Accepted;
        });
        return DeliveryFixture.Endpoint(client) with { BackoffMax = TimeSpan.FromSeconds(10) };
    }

    /// <summary>One source sends lines of all tenants; returns when the quiet ones' have had time to arrive.</summary>
    private async Task WriteAsync(NodeDelivery delivery, ManualTime time)
    {
        using var inlet = delivery.ReceiverOf(DeliveryFixture.Id).Open();
        for (var round = 0; round < Rounds; round++)
        {
            var batch = new LogBatch();
            foreach (var tenant in Quiet) Add(batch, tenant, round, 20, time);
            for (var i = 0; i < NoisyLinesInRound; i++)
                Add(batch, Noisy, round * NoisyLinesInRound + i, NoisyLineBytes, time);
            await inlet.SendAsync(batch, default);
            await Task.Delay(RoundInterval, time);
        }

        await Task.Delay(LagMax, time);
        Assert.InRange(_lag, TimeSpan.Zero, LagMax);
        foreach (var tenant in Quiet)
        {
            Assert.Equal(
                Enumerable.Range(0, Rounds),
                _stored.Where(entry => entry.Tenant == tenant).Select(entry => NumberOf(entry.Line)));
        }
    }

    private void Add(LogBatch batch, string tenant, int number, int bytes, ManualTime time)
    {
        var line = string.Create(
            CultureInfo.InvariantCulture, $"{tenant}:{number}:{_random.GetHexString(bytes)}"); // compresses little
        if (tenant == Noisy) _written.Add(line);
        var timestamp = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100 + number % 100;
        batch.Add(
            timestamp, _labels.Of([new Label("job", "test"), new Label("__tenant_id__", tenant)]),
            Encoding.UTF8.GetBytes(line), 0);
    }

    private static int NumberOf(string line) => int.Parse(line.Split(':')[1], CultureInfo.InvariantCulture);

    private static void AssertNamed(IReadOnlyList<LaneStatus> lanes)
    {
        var noisy = Assert.Single(lanes, lane => lane.Lane.Tenant == Noisy);
        Assert.NotEmpty(noisy.LastError);
        Assert.True(noisy.OldestAge > LagMax, $"{noisy}");
        Assert.All(lanes.Where(lane => lane != noisy), lane =>
            Assert.Equal(("", 0L, 0L), (lane.LastError, lane.BacklogFragments, lane.RefusedEntries)));
    }

    /// <summary>Read is waiting, a dead letter, or counted as dropped; nothing was delivered.</summary>
    private void AssertKept(
        IEnumerable<ReadOnlyMemory<byte>> waiting, IEnumerable<ReadOnlyMemory<byte>> letters, long dropped)
    {
        var (waits, refused) = (LinesOf(waiting), LinesOf(letters));

        Assert.NotEmpty(waits);
        Assert.NotEmpty(refused);
        Assert.Empty(waits.Intersect(refused));
        Assert.Equal(_written.Count, waits.Count + refused.Count + dropped);
    }

    private HashSet<string> LinesOf(IEnumerable<ReadOnlyMemory<byte>> bodies) =>
    [
        .. bodies.Where(body => body.Length > 0).SelectMany(body => ScriptedPushClient.Decode(body.Span, ""))
            .Select(entry => entry.Line).Where(_written.Contains),
    ];

    private static IEnumerable<ReadOnlyMemory<byte>> Payloads(ShardFixture fixture, string queue) =>
        fixture.Broker.Messages(queue)
            .Select(message => FragmentMessage.TryRead(message, out var read, out _) ? read.Payload : default);
}
