using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A short-lived host stops while its link is not ready.</summary>
public sealed class HostGoodbyeTests : IWriterCalls, IHostLinkEvents
{
    private readonly OfferFleet _fleet = new(seed: 1, hosts: 0, writers: 0);
    private readonly List<NodeMessage> _read = [];
    private bool _isDown;
    private double _answersAfter;

    Uplink IWriterCalls.Uplink => throw new NotSupportedException();

    IEnumerable<string> IHostLinkEvents.OwnEndpoints => [];

    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(false, 0, false)]
    [InlineData(false, 4, true)]
    [InlineData(true, 0, true)]
    public void The_writer_gets_a_state_and_the_last_goodbye(bool wasDown, double answersAfter, bool hasReported) =>
        _fleet.Play(async () =>
        {
            _isDown = wasDown;
            _answersAfter = answersAfter;
            var (link, presence) = Start();
            if (hasReported) await presence.PublishAsync(default);
            await _fleet.WaitAsync(wasDown ? 60 : 0.1);
            await presence.LeaveAsync();
            _isDown = false;

            await link.ConfirmGoodbyeAsync(new Goodbye { BacklogBytes = 7 });

            Assert.NotNull(_read[0].State);
            Assert.Equal(7, _read[^1].Goodbye.BacklogBytes);
        });

    [Fact]
    public void A_writer_that_is_down_does_not_delay_the_stop() => _fleet.Play(async () =>
    {
        _isDown = true;
        var (link, presence) = Start();
        await _fleet.WaitAsync(60);
        await presence.LeaveAsync();
        var began = _fleet.Time.GetTimestamp();

        await link.ConfirmGoodbyeAsync(new Goodbye { BacklogBytes = 7 });

        Assert.Equal(TimeSpan.Zero, _fleet.Time.GetElapsedTime(began));
    });

    ICall<LinkMessage, LinkMessage> IWriterCalls.Attend(string address) => new WriterCall(this);

    ICall<HostMessage, WriterMessage> IWriterCalls.Offer(string address) => throw new NotSupportedException();

    Task IWriterCalls.ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync) => throw new NotSupportedException();

    void IHostLinkEvents.TakeDirectory(FleetDirectory directory, string writer, bool isNewLink)
    {
    }

    void IHostLinkEvents.TakeCertificate(ByteString certificate)
    {
    }

    private (HostLink Link, Presence Presence) Start()
    {
        var time = _fleet.Time;
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var addresses = new WriterAddresses(time, new Random(1));
        addresses.Replace(["w:1"]);
        var link = new HostLink(this, addresses, new RefusalEvents(events, time), time, new Random(1));
        _ = link.RunAsync(this, default);
        var self = new NodeSelf("h", "h", [NodeSelf.Agent], "1", time.GetUtcNow());
        var members = new Members(self, events, time);
        return (link, new Presence(new NodeLink(self, link, events, time), members, () => new NodeState(), time));
    }

    /// <summary>Like a writer, it answers with the directory, then reads, and ends the call at the last goodbye.
    /// </summary>
    private sealed class WriterCall(HostGoodbyeTests test) : ICall<LinkMessage, LinkMessage>
    {
        private readonly Channel<LinkMessage> _sent = Channel.CreateUnbounded<LinkMessage>();
        private bool _hasAnswered;

        public ValueTask SendAsync(LinkMessage message, CancellationToken cancel) =>
            _sent.Writer.WriteAsync(message, cancel);

        public async ValueTask<LinkMessage> ReceiveAsync(CancellationToken cancel)
        {
            if (test._isDown) throw new CallException("connection refused");
            if (!_hasAnswered)
            {
                await test._fleet.WaitAsync(test._answersAfter);
                _hasAnswered = true;
                return new LinkMessage { Directory = new FleetDirectory() };
            }

            while (test._read.LastOrDefault()?.Goodbye?.HasBacklogBytes != true)
            {
                var envelope = (await _sent.Reader.ReadAsync(cancel)).Envelope;
                if (envelope is not null) test._read.Add(NodeMessage.Parser.ParseFrom(envelope.Message));
            }

            throw new CallException("the writer has ended the call");
        }

        public void Dispose() => _sent.Writer.TryComplete();
    }
}
