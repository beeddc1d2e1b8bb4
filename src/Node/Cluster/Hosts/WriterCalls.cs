using System.Net.Security;
using Akka.Streams;
using Akka.Streams.Dsl;
using Grpc.Core;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Platform.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Hosts;

/// <summary>A node's calls to writers: gRPC, over one connection for each address. Any thread.</summary>
internal sealed class WriterCalls(Membership member, IMaterializer streams, TimeProvider time, ConfiguredProxy? proxy)
    : IWriterCalls, IDisposable
{
    /// <summary>With more addresses, all channels are made anew: writers in containers have new ones all the
    /// time.</summary>
    private const int ChannelsMax = 256;

    private readonly Dictionary<string, WriterChannel> _channels = new(StringComparer.Ordinal);
    private (Google.Protobuf.ByteString Of, SslStreamCertificateContext Context)? _certificate;

    public Uplink Uplink { get; } = new(time);

    public ICall<HostMessage, WriterMessage> Offer(string address) =>
        Of(new Offers.OffersClient(ChannelTo(address).Grpc).Offer());

    public ICall<LinkMessage, LinkMessage> Attend(string address)
    {
        var call = new Links.LinksClient(ChannelTo(address).Grpc).Attend();
        return new GrpcCall<LinkMessage, LinkMessage>(
            call.RequestStream, new MarkingReader(call.ResponseStream, member), call);
    }

    public Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync) =>
        HostGraph.Create(readSpoolAsync).RunWith(Sink.Ignore<IOfferAttempt>(), streams);

    /// <remarks>The node is enrolled.</remarks>
    public WriterChannel ChannelTo(string address)
    {
        lock (_channels)
        {
            var stored = member.Stored;
            if (_certificate?.Of != stored.Certificate || _channels.Count > ChannelsMax)
            {
                _channels.Clear(); // not disposed: their calls go on, and idle connections end by themselves
                _certificate = (stored.Certificate, member.CreateCallerContext());
            }

            if (!_channels.TryGetValue(address, out var channel))
            {
                channel = new WriterChannel(address, Trust.Of(stored), _certificate.Value.Context, proxy);
                _channels[address] = channel;
            }

            return channel;
        }
    }

    public void Dispose()
    {
        lock (_channels)
            foreach (var channel in _channels.Values) channel.Dispose();
    }

    private static GrpcCall<TSent, TReceived> Of<TSent, TReceived>(AsyncDuplexStreamingCall<TSent, TReceived> call) =>
        new(call.RequestStream, call.ResponseStream, call);

    /// <summary>Passes a writer's refusals and notices to <see cref="MembershipMarks"/>.</summary>
    private sealed class MarkingReader(IAsyncStreamReader<LinkMessage> inner, Membership member)
        : IAsyncStreamReader<LinkMessage>
    {
        public LinkMessage Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await inner.MoveNext(cancellationToken)) return false;
            if ((Current.Refusal ?? Current.Notice) is { } refusal) MembershipMarks.Record(member, refusal);
            return true;
        }
    }
}
