using System.Diagnostics;
using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Handles the messages that a host receives from its writer.</summary>
internal interface IHostLinkEvents
{
    /// <summary>Names of this host's own endpoints: those that it declares, and those with a backlog.</summary>
    IEnumerable<string> OwnEndpoints { get; }

    /// <param name="isNewLink">Whether this is the first directory on the link.</param>
    void TakeDirectory(FleetDirectory directory, string writer, bool isNewLink);

    void TakeCertificate(ByteString certificate);
}

/// <summary>A host's control link to one writer. It carries the host's reports, requests to the host, and the fleet
/// directory. Delivery of lines does not depend on it.</summary>
internal sealed class HostLink(
    IWriterCalls calls, WriterAddresses addresses, RefusalEvents refusals, TimeProvider time, Random random)
    : INodeMessages
{
    private const int InboxMax = 64;

    /// <summary>The maximum number of links over which a stopping host tries to send its goodbye. Several attempts are
    /// cheap, because a link to a writer that is down fails at once.</summary>
    private const int GoodbyeAttemptsMax = 4;

    private const long OutboxBytesMax = 2L * MembershipLimits.MessageBytesMax;

    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));

    /// <summary>How long a stopping host waits for the writer to confirm its goodbye, including reconnects. A busy
    /// writer takes seconds.</summary>
    private static readonly TimeSpan ConfirmedWithin = TimeSpan.FromSeconds(5);

    /// <summary>How long a warning from the writer is shown. The writer repeats it for as long as it applies.</summary>
    private static readonly TimeSpan NoticeShownFor = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly StateNews _news = new(time);
    private readonly Channel<ReadOnlyMemory<byte>> _inbox = Channel.CreateBounded<ReadOnlyMemory<byte>>(InboxMax);
    private readonly Dictionary<string, long> _peers = new(StringComparer.Ordinal); // other hosts' start times, by id
    private readonly ChangeSignal _ended = new();
    private readonly Signal _retryNow = new();
    private Outbox? _outbox;
    private NodeMessage? _goodbye; // the latest goodbye; ConfirmGoodbyeAsync replaces the first
    private bool _isAnswered; // the writer has sent its directory on the current link
    private volatile bool _isRunning;
    private volatile bool _hasSentGoodbye; // the final goodbye, with the backlog, is queued
    private LinkMessage? _state; // this host's newest state, whether or not it was sent
    private (Fault Fault, DateTimeOffset Since)? _trouble = (LinkFaults.Unreachable.Create(), time.GetUtcNow());
    private (Refusal Notice, DateTimeOffset Since, long At)? _notice;

    /// <summary>Why there is no link; null while there is one.</summary>
    public (Fault Fault, DateTimeOffset Since)? Trouble
    {
        get
        {
            lock (_gate) return _trouble;
        }
    }

    /// <summary>The warning that the writer has sent about this host in the last minute, if any.</summary>
    public (Refusal Notice, DateTimeOffset Since)? Notice
    {
        get
        {
            lock (_gate)
                return _notice is var (notice, since, at) && time.GetElapsedTime(at) < NoticeShownFor
                    ? (notice, since) : null;
        }
    }

    public static Fault CreateUnreachable(string address, string error) =>
        LinkFaults.Unreachable.Create().With("address", address).With("error", error);

    public static Fault CreateUnreachable(string address, CallException failure) =>
        CreateUnreachable(address, failure.Message).With("is_proxy", failure.ProxyStatus is not null);

    public void NoteTrouble(Fault fault)
    {
        lock (_gate) _trouble = (fault, _trouble?.Since ?? time.GetUtcNow());
    }

    /// <summary>Sends a response, or the host's state or goodbye, to the writer. Other broadcasts are dropped: a host
    /// sends no requests, and nothing to other hosts.</summary>
    public async ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel)
    {
        var wrapped = new LinkMessage
        {
            Envelope = new Envelope { To = node ?? "", Message = UnsafeByteOperations.UnsafeWrap(message) },
        };
        var told = node is null ? NodeMessage.Parser.ParseFrom(message.Span) : null;
        if (told is { State: null, Goodbye: null }) return true;
        Outbox? outbox;
        lock (_gate)
        {
            if (told?.State is not null) _state = wrapped;
            if (told?.Goodbye is not null) _goodbye = told;
            if (told?.State is { } state && !_news.TryReport(state)) return true;
            outbox = _outbox;
            if (outbox is null || !outbox.TryPost(wrapped)) return false;
        }

        if (told?.Goodbye is not null) await outbox.FlushAsync(cancel);
        return true;
    }

    public ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel) => _inbox.Reader.ReadAsync(cancel);

    /// <summary>Repeats the goodbye after the host's last push, and waits until the writer has read it. Best effort.
    /// </summary>
    /// <param name="goodbye">The final goodbye, with the backlog and all other data that stays on the host.</param>
    public async Task ConfirmGoodbyeAsync(Goodbye goodbye)
    {
        var version = _ended.Version;
        lock (_gate)
        {
            if (_goodbye is null || !_isRunning) return;
            _goodbye = new NodeMessage(_goodbye) { Goodbye = goodbye };
            if (_isAnswered) PostGoodbye(isNewLink: false);
        }

        using var late = new CancellationTokenSource(ConfirmedWithin, time);
        try
        {
            for (var attempt = 0; attempt < GoodbyeAttemptsMax; attempt++)
            {
                _retryNow.Set();
                await _ended.WaitAsync(version + attempt, late.Token);
                if (_hasSentGoodbye) return;
            }
        }
        catch (OperationCanceledException)
        {
            // If the writer has read neither goodbye, it reports the host as missing.
        }
    }

    /// <summary>Tells the writer that the host's own endpoints have changed. It answers with the directory.</summary>
    public void Greet(IHostLinkEvents host)
    {
        var hello = CreateHello(host);
        lock (_gate) _outbox?.TryPost(hello);
    }

    /// <summary>Keeps a link to a writer until it is cancelled, preferably to the one that gets the offers.</summary>
    public async Task RunAsync(IHostLinkEvents host, CancellationToken cancel)
    {
        _isRunning = true;
        for (var failures = 1; ; failures++)
        {
            var address = addresses.Choose() ?? throw new InvalidOperationException("a token names a writer");
            try
            {
                while (true)
                {
                    address = await AttendAsync(address, host, cancel);
                    await ForgetPeersAsync(cancel);
                }
            }
            catch (CallException failure)
            {
                if (Trouble is null) failures = 1;
                NoteTrouble(addresses.NoteError(address, failure));
            }
            catch (RefusedException refused)
            {
                NoteTrouble(refused.Fault);
            }

            addresses.NoteFailure(address);
            await ForgetPeersAsync(cancel);
            if (_hasSentGoodbye) await Task.Delay(Timeout.InfiniteTimeSpan, time, cancel);
            await _retryNow.WaitAsync(Pause.Delay(failures, random), time, cancel);
        }
    }

    private static LinkMessage CreateHello(IHostLinkEvents host) =>
        new() { Hello = new Hello { Protocol = OfferLimits.Protocol, OwnEndpoints = { host.OwnEndpoints } } };

    /// <returns>The address to which the link moves. The host is connected to it already, so the new link is there
    /// after one round trip, long before the writers would miss the host.</returns>
    private async Task<string> AttendAsync(string address, IHostLinkEvents host, CancellationToken cancel)
    {
        using var call = calls.Attend(address);
        var outbox = new Outbox(OutboxBytesMax);
        // Ends this link. Not disposed, because a lane's failure may still cancel it.
        var lost = new CancellationTokenSource(OfferLimits.TurnMax, time);
        await using var linked = cancel.UnsafeRegister(static end => ((CancellationTokenSource)end!).Cancel(), lost);
        // End the link when a lane's call to this address fails: a lane notices a stalled writer sooner than pings do.
        var isEnded = false;
        void End(string failed)
        {
            if (failed != address) return;
            isEnded = true;
            _ = lost.CancelAsync();
        }

        var placement = new LinkPlacement(address, time);
        string? next = null;
        void Follow(string owner)
        {
            if (!placement.NoteDelivery(owner) || _goodbye is not null) return;
            next = owner;
            _ = lost.CancelAsync();
        }

        addresses.Failed += End;
        addresses.Delivered += Follow;
        var hello = CreateHello(host);
        outbox.TryPost(hello);
        lock (_gate) _outbox = outbox;
        if (!hello.Equals(CreateHello(host))) Greet(host); // a reload changed the endpoints meanwhile
        Report();
        try
        {
            await outbox.RunAsync(call, (message, stop) =>
            {
                lost.CancelAfter(Timeout.InfiniteTimeSpan);
                return TakeAsync(message, address, host, stop);
            }, lost.Token);
            throw new UnreachableException("a link ends only with an exception");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            if (next is not null) return next;
            if (!isEnded) call.NoteTimeout();
            throw new CallException("no response");
        }
        finally
        {
            addresses.Failed -= End;
            addresses.Delivered -= Follow;
            lock (_gate) (_outbox, _isAnswered) = (null, false);
            _ended.Set();
        }
    }

    private async ValueTask TakeAsync(
        LinkMessage message, string address, IHostLinkEvents host, CancellationToken cancel)
    {
        switch (message.BodyCase)
        {
            case LinkMessage.BodyOneofCase.Envelope:
                NotePeer(NodeMessage.Parser.ParseFrom(message.Envelope.Message));
                await _inbox.Writer.WriteAsync(message.Envelope.Message.Memory, cancel);
                break;
            case LinkMessage.BodyOneofCase.Directory:
                addresses.NoteWorking(address);
                host.TakeDirectory(message.Directory, address, isNewLink: !_isAnswered);
                lock (_gate)
                {
                    if (!_isAnswered) PostGoodbye(isNewLink: true);
                    _isAnswered = true;
                    _trouble = null;
                    _news.Gap = TimeSpan.FromMilliseconds(message.Directory.ReportGapMs);
                }

                break;
            case LinkMessage.BodyOneofCase.Certificate:
                host.TakeCertificate(message.Certificate);
                break;
            case LinkMessage.BodyOneofCase.Prompt:
                Report();
                break;
            case LinkMessage.BodyOneofCase.Notice:
                refusals.WasRefused(message.Notice, address);
                var since = Notice?.Since ?? time.GetUtcNow();
                lock (_gate) _notice = (message.Notice, since, time.GetTimestamp());
                break;
            case LinkMessage.BodyOneofCase.Refusal:
                refusals.WasRefused(message.Refusal, address);
                throw new RefusedException(Refusals.ReadFault(message.Refusal));
        }
    }

    private void Report()
    {
        lock (_gate)
            if (_state is not null && _goodbye is null) _outbox?.TryPost(_state);
    }

    /// <summary>Queues the goodbye, if there is one. Call it under the lock, once the writer has answered on this
    /// link.</summary>
    /// <param name="isNewLink">If true, the state is sent first. The writer may not know this run of the host, and
    /// would then ignore the goodbye.</param>
    private void PostGoodbye(bool isNewLink)
    {
        if (_goodbye is null || _outbox is null) return;
        if (isNewLink && _state is not null) _outbox.TryPost(_state);
        var isPosted = _outbox.TryPost(new LinkMessage { Envelope = new() { Message = _goodbye.ToByteString() } });
        if (isPosted && _goodbye.Goodbye.HasBacklogBytes) _hasSentGoodbye = true;
    }

    /// <summary>Tracks the other hosts that share work with this one, whose states the writer forwards.</summary>
    private void NotePeer(NodeMessage message)
    {
        if (message.State is not null) _peers[message.From] = message.StartedAtMs;
        else if (message.Goodbye is not null) _peers.Remove(message.From);
    }

    private async ValueTask ForgetPeersAsync(CancellationToken cancel)
    {
        foreach (var (id, startedAt) in _peers)
            await _inbox.Writer.WriteAsync(Members.LossOf(id, startedAt).ToByteArray(), cancel);
        _peers.Clear();
    }

    private sealed class RefusedException(Fault fault) : Exception(fault.Message)
    {
        public Fault Fault => fault;
    }
}
