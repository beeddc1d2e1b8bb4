using System.Net.Security;
using Akka.Streams;
using Akka.Streams.Dsl;
using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Makes a node's gRPC calls to writers, over one connection for each address. Thread-safe.</summary>
internal sealed class WriterCalls(Membership member, IMaterializer streams, TimeProvider time, ConfiguredProxy? proxy)
    : IWriterCalls, IDisposable
{
    /// <summary>Above this number of cached connections, the cache is cleared. Writers in containers change their
    /// addresses often.</summary>
    private const int ChannelsMax = 256;

    /// <summary>A connection counts as silent when no message has arrived on it for this long. Even on a slow link, a
    /// writer sends a message every 4 s while it has an offer.</summary>
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(6);

    private readonly Dictionary<string, Connection> _connections = new(StringComparer.Ordinal);
    private (Google.Protobuf.ByteString Of, SslStreamCertificateContext Context)? _certificate;

    public Uplink Uplink { get; } = new(time);

    public ICall<HostMessage, WriterMessage> Offer(string address)
    {
        var connection = Connect(address);
        var call = new Offers.OffersClient(connection.Channel.Grpc).Offer();
        return new GrpcCall<HostMessage, WriterMessage>(call.RequestStream, call.ResponseStream, call)
        {
            Received = connection.NoteReceived, TimedOut = () => NoteTimeout(address),
        };
    }

    public ICall<LinkMessage, LinkMessage> Attend(string address)
    {
        var connection = Connect(address);
        var call = new Links.LinksClient(connection.Channel.Grpc).Attend();
        return new GrpcCall<LinkMessage, LinkMessage>(
            call.RequestStream, new MarkingReader(call.ResponseStream, member), call)
        {
            Received = connection.NoteReceived, TimedOut = () => NoteTimeout(address),
        };
    }

    public Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync) =>
        HostGraph.Create(readSpoolAsync).RunWith(Sink.Ignore<IOfferAttempt>(), streams);

    /// <remarks>The node must be enrolled.</remarks>
    public WriterChannel ChannelTo(string address) => Connect(address).Channel;

    /// <inheritdoc cref="WriterChannel.ProbeAsync"/>
    public async Task<PathResult> ProbeAsync(string address, CancellationToken cancel)
    {
        if (!member.IsEnrolled) return new PathResult { Address = address, Cause = "this host has not joined yet" };
        return await WriterChannel.ProbeAsync(address, Trust.Of(member.Stored), GetCertificate(), proxy, cancel);
    }

    /// <summary>Handles a call that has timed out. If no message has arrived from this address for
    /// <see cref="SilentAfter"/>, later calls get a new connection, because a load balancer keeps the old connection
    /// open after its writer has died. Open calls continue, because the network may only be slow.</summary>
    public void NoteTimeout(string address)
    {
        lock (_connections)
        {
            if (_connections.GetValueOrDefault(address) is not { IsSilent: true }) return;

            // Drop the other silent connections too: a NAT gateway that loses its table breaks all of them.
            foreach (var (other, connection) in _connections)
                if (connection.IsSilent) _connections.Remove(other);
        }
    }

    public void Dispose()
    {
        lock (_connections)
            foreach (var connection in _connections.Values) connection.Channel.Dispose();
    }

    private SslStreamCertificateContext GetCertificate()
    {
        lock (_connections)
        {
            var current = member.Stored.Certificate;
            if (_certificate?.Of != current || _connections.Count > ChannelsMax)
            {
                _connections.Clear(); // not disposed: their calls go on, and idle connections end by themselves
                _certificate = (current, member.CreateCallerContext());
            }

            return _certificate.Value.Context;
        }
    }

    private Connection Connect(string address)
    {
        lock (_connections)
        {
            var certificate = GetCertificate();
            if (_connections.TryGetValue(address, out var connection)) return connection;
            var channel = new WriterChannel(address, Trust.Of(member.Stored), certificate, proxy);
            return _connections[address] = new Connection(channel, time);
        }
    }

    private sealed class Connection(WriterChannel channel, TimeProvider time)
    {
        private long _receivedAt = time.GetTimestamp();

        public WriterChannel Channel => channel;

        public bool IsSilent => time.GetElapsedTime(Volatile.Read(ref _receivedAt)) >= SilentAfter;

        public void NoteReceived() => Volatile.Write(ref _receivedAt, time.GetTimestamp());
    }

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
