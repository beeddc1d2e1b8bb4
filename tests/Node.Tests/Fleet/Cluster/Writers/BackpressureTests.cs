using System.Text;
using System.Threading.Channels;
using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using Akka.TestKit.Xunit2;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>The graphs of hosts and of a writer with their real rules, connected in memory. A probe takes the place
/// of one graph's sink. Each line fills a read of the spool, an offer and a batch.</summary>
[Trait("Kind", "Slow")]
public sealed class BackpressureTests : TestKit, IAsyncLifetime
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);
    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly RecordingLog _log = new();
    private readonly ScriptedPushClient _endpoint = new();
    private readonly List<NodeDelivery> _hosts = [];
    private readonly Intake _writer;
    private readonly Slot _slot;
    private int _reads;
    private int _proposals;
    private int _demands;

    public BackpressureTests()
        : base("akka.test.single-expect-default = 30s")
    {
        var events = new NodeEvents(_log, new MetricRegistry());
        _writer = new Intake(
            new IntakeContext(events, Time, new Random(1), new(events, Time)), new TenantGates(Time), null!, null!,
            (_, endpoint) => $"@{endpoint}", slotCount: 1);
        _ = _writer.ApplyAsync(DeliveryFixture.Id, DeliveryFixture.Settings(DeliveryFixture.Endpoint(_endpoint)))
            .AsTask();
        _slot = _writer.Open(new SlotKey(DeliveryFixture.Id, "@a", "", 0))!;
    }

    [Fact]
    public async Task Without_demand_a_host_reads_nothing_more_from_its_spool()
    {
        _ = WriterGraph.Create(_slot).RunWith(Sink.Ignore<IReadOnlyList<Offer>>(), Sys.Materializer());
        var attempts = this.CreateSubscriberProbe<IOfferAttempt>();
        await StartHostAsync(lines: 4, graph =>
            graph.WatchTermination((_, ended) => ended).To(Sink.FromSubscriber(attempts)).Run(Sys.Materializer()));

        for (var requested = 1; requested <= 3; requested++)
        {
            await attempts.RequestAsync(1);
            await attempts.ExpectNextAsync();
            await attempts.ExpectNoMsgAsync(Quiet);

            Assert.Equal((requested, requested, requested), (_reads, _proposals, _endpoint.Pushes.Count));
        }

        await attempts.RequestAsync(long.MaxValue);
        await AwaitDeliveryAsync(lines: 4);
    }

    [Fact]
    public async Task Without_demand_a_writer_fetches_no_more_bytes_and_its_hosts_stop_reading()
    {
        var batches = WriterGraph.Create(_slot).RunWith(this.SinkProbe<IReadOnlyList<Offer>>(), Sys.Materializer());
        await batches.EnsureSubscriptionAsync();
        await StartHostAsync(lines: 2);
        await AwaitConditionAsync(() => Task.FromResult(_slot.OffersInHand == 1)); // the batch is full
        var held = _writer.Context.Budget.BytesHeld;

        for (var i = 0; i < 3; i++) await StartHostAsync(lines: 2);
        await AwaitConditionAsync(() => Task.FromResult(_proposals == 4));
        await batches.ExpectNoMsgAsync(Quiet);

        Assert.Equal((1, held, 4), (_demands, _writer.Context.Budget.BytesHeld, _reads));
        await batches.RequestAsync(long.MaxValue);
        await AwaitDeliveryAsync(lines: 8);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts) await host.DisposeAsync().AsTask().WaitAsync(Signals.Patience);
        await _writer.StopAsync();
        Assert.DoesNotContain(_log.Lines, line => line.Contains("faulted", StringComparison.Ordinal));
    }

    private Task AwaitDeliveryAsync(int lines) => AwaitAssertAsync(() =>
    {
        Assert.All(_hosts.SelectMany(host => host.Lanes), lane => Assert.Equal(0, lane.BacklogFragments));
        Assert.Equal((lines, 0), (_endpoint.Pushes.Sum(push => push.Entries.Count), _writer.Context.Budget.BytesHeld));
    });

    /// <summary>The host learns its endpoint after it has spooled the lines, so none of them is in memory.</summary>
    private async Task StartHostAsync(int lines, Func<Source<IOfferAttempt, NotUsed>, Task>? run = null)
    {
        var (events, labels) = (new NodeEvents(_log, new MetricRegistry()), new LabelSets());
        var spool = new MemorySpool();
        run ??= graph => graph.RunWith(Sink.Ignore<IOfferAttempt>(), Sys.Materializer());
        var route = new WritersRoute(
            new Calls(this, $"host{_hosts.Count}", run), new WriterAddresses(Time, new Random(1)), new(events, Time));
        route.Addresses.Replace(["writer"]);
        var host = new NodeDelivery(spool, labels, events, Time, new Random(1), route);
        host.SideLanes.ThresholdMax = 64 << 20; // the probe is the sink of a single lane
        _hosts.Add(host);
        await host.StartAsync(default);
        await host.ApplyAsync(DeliveryFixture.Id, new DestinationSettings());
        using var inlet = host.ReceiverOf(DeliveryFixture.Id).Open();
        var stream = labels.Of([new Label("job", "test")]);
        var now = Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000; // late lines would share an offer
        for (var i = 0; i < lines; i++)
        {
            var batch = new LogBatch(256, 4);
            var line = new Random(i).GetString("abcdefghijklmnopqrstuvwxyzABCDEF", OfferLimits.LineBytesMax);
            batch.Add(now + i, stream, Encoding.UTF8.GetBytes(line), 0);
            await inlet.SendAsync(batch, default);
        }

        await AwaitConditionAsync(() => Task.FromResult(host.Lanes.Sum(lane => lane.BacklogFragments) == lines));
        spool.Reading = () => Interlocked.Increment(ref _reads);
        await host.RerouteAsync(
            () => route.Adopt([new DirectoryEntry { Destination = DeliveryFixture.Id, Name = "@a" }]), default);
    }

    private sealed class Calls(BackpressureTests test, string host, Func<Source<IOfferAttempt, NotUsed>, Task> run)
        : IWriterCalls
    {
        public Uplink Uplink { get; } = new(Time);

        public ICall<HostMessage, WriterMessage> Offer(string address)
        {
            var (up, down) = (Channel.CreateUnbounded<byte[]>(), Channel.CreateUnbounded<byte[]>());
            _ = OfferCall.RunAsync(
                new Side<WriterMessage, HostMessage>(test, down, up, HostMessage.Parser), new Caller { Id = host },
                test._writer, default);
            return new Side<HostMessage, WriterMessage>(test, up, down, WriterMessage.Parser);
        }

        public ICall<LinkMessage, LinkMessage> Attend(string address) => throw new NotSupportedException();

        public Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync) => run(HostGraph.Create(readSpoolAsync));
    }

    private sealed class Side<TSent, TReceived>(
        BackpressureTests test, ChannelWriter<byte[]> sent, ChannelReader<byte[]> received,
        MessageParser<TReceived> parser) : ICall<TSent, TReceived>
        where TSent : IMessage
        where TReceived : IMessage<TReceived>
    {
        public ValueTask SendAsync(TSent message, CancellationToken cancel)
        {
            if (message is HostMessage { Proposal: not null }) Interlocked.Increment(ref test._proposals);
            if (message is WriterMessage { Demands: true }) Interlocked.Increment(ref test._demands);
            return sent.WriteAsync(message.ToByteArray(), cancel);
        }

        public async ValueTask<TReceived> ReceiveAsync(CancellationToken cancel) =>
            await received.WaitToReadAsync(cancel)
                ? parser.ParseFrom(await received.ReadAsync(cancel)) : throw new CallException("the call has ended");

        public void Dispose() => sent.TryComplete();
    }
}
