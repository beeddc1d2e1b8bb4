using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Routes the messages of nodes on a writer. A host's state goes to all writers; a request goes to its node,
/// through at most one other writer. Hosts may only report and answer.</summary>
internal sealed class MessageRouter(string self, Directories directories, RefusalEvents refusals, TimeProvider time)
    : INodeMessages, IParsedMessages
{
    private const int InboxMax = 1024;

    /// <summary>The limit on the queued messages for a host. It only gets small ones, such as requests and
    /// directories.</summary>
    private const long HostOutboxBytesMax = 4L << 20;

    /// <summary>The limit on the queued messages for another writer. It fits the states of 100,000 hosts of 1 KiB each,
    /// which are sent at once.</summary>
    private const long WriterOutboxBytesMax = 256L << 20;

    /// <summary>The approximate maximum rate at which all hosts of a writer together report.</summary>
    private const int ReportsPerSecond = 250;

    /// <summary>The tolerated clock difference. It allows for a report that takes several seconds to arrive.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly NodeRoutes _routes = new(time);
    private readonly StateNews _news = new(time);
    private readonly HashSet<Link> _hosts = [];
    private readonly HashSet<Link> _writers = [];
    private readonly Channel<NodeMessage> _inbox = Channel.CreateBounded<NodeMessage>(InboxMax);
    private ByteString? _ownState;
    private int _toldOf; // the number of hosts when the directory was last sent to all

    public int HostCount => _hosts.Count;

    public async ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel)
    {
        var bytes = UnsafeByteOperations.UnsafeWrap(message);
        if (node is not null)
            lock (_gate) return _routes.LinkOf(node)?.TryPost(node, bytes) ?? false;
        var told = NodeMessage.Parser.ParseFrom(bytes);
        Link[] writers;
        lock (_gate)
        {
            if (told is not { State: null, Goodbye: null }) _ownState = told.State is null ? null : bytes;
            if (told.State is { } state && !_news.TryReport(state)) return true;
            PostToWriters(bytes);
            if (IsForHosts(told)) PostToHosts(bytes);
            writers = told.Goodbye is null ? [] : [.. _writers];
        }

        foreach (var writer in writers) await writer.Outbox.FlushAsync(cancel);
        return true;
    }

    public ValueTask<NodeMessage> ReceiveParsedAsync(CancellationToken cancel) => _inbox.Reader.ReadAsync(cancel);

    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel) =>
        (await ReceiveParsedAsync(cancel)).ToByteArray();

    /// <summary>Serves a link until it ends.</summary>
    /// <param name="peer">The peer's identity from its certificate.</param>
    /// <param name="first">A message to send before all others, or null.</param>
    public async Task ServeAsync(
        ICall<LinkMessage, LinkMessage> call, Caller peer, Hello hello, LinkMessage? first, CancellationToken cancel)
    {
        var link = new Link(peer, peer.IsWriter ? WriterOutboxBytesMax : HostOutboxBytesMax)
        {
            OwnEndpoints = hello.OwnEndpoints,
        };
        if (first is not null) link.Outbox.TryPost(first);
        Open(link);
        try
        {
            await link.Outbox.RunAsync(call, (message, stop) => TakeAsync(link, message, stop), cancel);
        }
        catch (Exception ended) when (ended is CallException or OperationCanceledException)
        {
            if (link.Outbox.HasOverflowed)
                refusals.Refused(Refusals.OfMalformed("not_reading", "a node that is not reading"), peer.Name);
        }
        finally
        {
            IReadOnlyList<NodeMessage> losses;
            lock (_gate)
            {
                (peer.IsWriter ? _writers : _hosts).Remove(link);
                losses = _routes.LossesOf(link);
            }

            foreach (var loss in losses)
                if (TryDeliver(link, loss)) await HandOnAsync(loss);
            if (peer.IsWriter && losses.Count > 0) Prompt(peer.Id);
        }
    }

    /// <summary>Stops delivering messages to this writer itself. Later messages are only forwarded or
    /// dropped.</summary>
    public void StopReading() => _inbox.Writer.TryComplete();

    /// <summary>Sends the current directory to all hosts.</summary>
    public void TellDirectory()
    {
        lock (_gate)
        {
            _toldOf = _hosts.Count;
            var common = DirectoryFor([]);
            foreach (var host in _hosts)
                host.Outbox.TryPost(host.OwnEndpoints.Count == 0 ? common : DirectoryFor(host.OwnEndpoints));
        }
    }

    private void Open(Link link)
    {
        lock (_gate)
        {
            if (!link.Peer.IsWriter)
            {
                _hosts.Add(link);
                // Resend the directory to all hosts when their number has doubled, to lower how often they report.
                if (_hosts.Count >= Math.Max(2 * _toldOf, ReportsPerSecond)) TellDirectory();
                else link.Outbox.TryPost(DirectoryFor(link.OwnEndpoints));
                return;
            }

            _writers.Add(link);
            PostStates(link);
        }
    }

    private void PostStates(Link writer)
    {
        lock (_gate)
        {
            if (_ownState is not null) writer.TryPost("", _ownState);
            foreach (var host in _routes.OwnHosts()) writer.TryPost("", host.ToByteString());
        }
    }

    /// <summary>Asks another writer to resend its own state and those of its hosts, after one link to it has closed.
    /// Two writers that dial each other at the same time have two links, and the resent states move the routes to the
    /// link that remains.</summary>
    private void Prompt(string writer)
    {
        lock (_gate)
            foreach (var link in _writers.Where(link => link.Peer.Id == writer))
                link.Outbox.TryPost(new LinkMessage { Prompt = true });
    }

    private LinkMessage DirectoryFor(IReadOnlyList<string> ownEndpoints)
    {
        var directory = directories.For(ownEndpoints);
        directory.ReportGapMs = _hosts.Count / ReportsPerSecond * 1000L;
        return new LinkMessage { Directory = directory };
    }

    private async ValueTask TakeAsync(Link link, LinkMessage wrapped, CancellationToken cancel)
    {
        if (wrapped.Hello is { } hello && !link.Peer.IsWriter && Refusals.OfHello(hello) is null)
        {
            await PaceAsync(link, cancel);
            lock (_gate) link.Outbox.TryPost(DirectoryFor(link.OwnEndpoints = hello.OwnEndpoints));
        }

        if (wrapped.Prompt && link.Peer.IsWriter) PostStates(link);
        if (wrapped.Envelope is not { } envelope) return; // skips unknown message types too
        if (Read(link, envelope) is not { } message) return;
        if (message.State is not null && !link.Peer.IsWriter)
        {
            await PaceAsync(link, cancel);
            var ahead = TimeSpan.FromMilliseconds(
                Math.Clamp(message.State.ClockMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
                - time.GetUtcNow().ToUnixTimeMilliseconds());
            if (ahead.Duration() > ClockDifferenceMax) Notify(link, Refusals.OfClock(ahead));
        }

        if (envelope.To.Length > 0 && envelope.To != self)
        {
            // Forward a message only from another writer to a host that is connected here, or the other way round.
            // Never forward between two hosts, or between two other writers.
            lock (_gate)
                if (_routes.LinkOf(envelope.To) is { } next && next.Peer.IsWriter != link.Peer.IsWriter)
                    next.TryPost(envelope.To, envelope.Message);
        }
        else if (TryDeliver(link, message)) await HandOnAsync(message);

        // End the call after a host's final goodbye. The host waits for that, because a reset could lose the goodbye.
        if (message.Goodbye is { HasBacklogBytes: true } && !link.Peer.IsWriter)
            throw new CallException("the host has stopped");
    }

    /// <summary>Queues a message for this writer, and waits while its inbox is full.</summary>
    private async ValueTask HandOnAsync(NodeMessage message)
    {
        while (await _inbox.Writer.WaitToWriteAsync())
            if (_inbox.Writer.TryWrite(message)) return;
    }

    /// <returns>Null if the message is malformed, or the sender is not allowed to send it.</returns>
    private NodeMessage? Read(Link link, Envelope envelope)
    {
        Refusal? refusal;
        try
        {
            var message = NodeMessage.Parser.ParseFrom(envelope.Message);
            refusal = link.Peer.IsWriter ? null : HostRights.Confine(message, envelope, link.Peer, directories);
            if (refusal is null) return message;
        }
        catch (InvalidProtocolBufferException)
        {
            refusal = Refusals.OfMalformed("malformed", "a malformed message");
        }

        Notify(link, refusal);
        return null;
    }

    /// <summary>Updates the routes, and forwards the message to the nodes that it concerns.</summary>
    /// <returns>False if the message is outdated, and so is not for this writer either.</returns>
    private bool TryDeliver(Link link, NodeMessage message)
    {
        var isPresence = message is not { State: null, Goodbye: null };
        lock (_gate)
        {
            // When one of two hosts with the same id departs, prompt the other to report, or it would count as gone
            // too.
            if (message.Goodbye is not null && _routes.MayHaveTwin(message.From))
                foreach (var twin in _hosts.Where(host => host != link && host.Peer.Id == message.From))
                    twin.Outbox.TryPost(new LinkMessage { Prompt = true });
            var arrival = message.State is not null ? _routes.Take(link, message)
                : message.Goodbye is null || _routes.TryRemove(link, message) || message.Goodbye.HasBacklogBytes
                    ? NodeRoutes.Arrival.Known : NodeRoutes.Arrival.Stale;
            if (arrival == NodeRoutes.Arrival.Stale) return false;
            if (arrival == NodeRoutes.Arrival.Twin)
                foreach (var twin in _hosts.Where(host => host.Peer.Id == message.From)) Notify(twin, Refusals.Twin);
            if (link.Peer.IsWriter && IsForHosts(message)) PostToHosts(message.ToByteString());
            if (!link.Peer.IsWriter && isPresence && _writers.Count > 0) PostToWriters(message.ToByteString());
        }

        if (link.Peer.IsWriter && message.From == link.Peer.Id && isPresence)
            directories.Known.NoteWriter(message.From, message.State);
        return true;
    }

    /// <summary>Throttles a host that reports too often.</summary>
    private async ValueTask PaceAsync(Link link, CancellationToken cancel)
    {
        if (link.ReportedAt is { } at && MembershipLimits.PublishGapMin / 2 - time.GetElapsedTime(at) is var left
            && left > TimeSpan.Zero) await Task.Delay(left, time, cancel);
        link.ReportedAt = time.GetTimestamp();
    }

    private void Notify(Link link, Refusal refusal)
    {
        refusals.Refused(refusal, link.Peer.Name);
        link.Outbox.TryPost(new LinkMessage { Notice = refusal });
    }

    private static bool IsForHosts(NodeMessage message) => message is not { TailOrder: null, TailEnd: null };

    private void PostToWriters(ByteString message)
    {
        foreach (var writer in _writers) writer.TryPost("", message);
    }

    private void PostToHosts(ByteString message)
    {
        foreach (var host in _hosts) host.TryPost("", message);
    }
}
