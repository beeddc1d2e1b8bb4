using System.Buffers;
using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Offers the fragments of a lane to the writer that owns it, one offer at a time. The spool keeps each
/// fragment until the writer has told its outcome.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class OfferForwarder : LaneRunner
{
    // A handover or a restart of a writer takes this many attempts, and is no trouble.
    private const int QuietAttempts = 4;

    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(25), TimeSpan.FromSeconds(4));
    private static readonly Backoff RefusedPause = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));

    private readonly ILaneQueue _lane;
    private readonly string _endpoint;
    private readonly WritersRoute _route;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly OutcomeBook _book;
    private readonly LaneCall _call;
    private readonly long _startedAt;
    private string? _owner; // its address
    private Lease? _lease; // while a writer may push the fragments in flight
    private TimeSpan? _pushTimeout; // the longest that a writer has named
    private bool _isInDoubt;
    private int _attempts; // in a row, that finished no fragment

    /// <param name="endpoint">Its name in the directory; the lane may have a former one.</param>
    public OfferForwarder(ILaneQueue lane, string endpoint, WritersRoute route, WriterContext context, Random random)
        : base("forwarder", lane, endpoint: null, OfferLimits.LineBytesMax, context)
    {
        (_lane, _endpoint, _route, _time, _random) = (lane, endpoint, route, context.Time, random);
        _book = new OutcomeBook(lane, context);
        _call = new LaneCall(route.Calls, _time);
        _startedAt = _time.GetTimestamp();
    }

    public override LaneStatus Status
    {
        get
        {
            var status = _lane.Refusals.AddTo(base.Status);
            return status.LastError.Length > 0 ? status : status with { LastError = status.LastRefusal };
        }
    }

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        // What is in doubt at the start was offered by an earlier process, to a writer that nobody remembers.
        if (IsInDoubt) _lease ??= new Lease(Writer: 0, _startedAt);
        NoteDoubt(IsInDoubt);
        while (InFlight.Count > 0)
        {
            if (_book.TryRefuseFirst(InFlight)) continue;
            Progress.Sending(InFlight.Count);
            await ResumedAsync(cancel);
            var delay = await AttemptAsync(cancel);
            if (delay > TimeSpan.Zero) await DelayAsync(delay, cancel);
        }
    }

    protected override void Stop() => _call.Close();

    /// <returns>How long to wait before the next attempt.</returns>
    private async ValueTask<TimeSpan> AttemptAsync(CancellationToken cancel)
    {
        _attempts++;
        if (_route.Addresses.Choose(_owner) is not { } address)
            return Retry(_route.LinkTrouble() ?? "no writer is known; `weir cluster join` names them");
        var proposal = Propose(wantsRelay: _owner is not null && _owner != address);
        try
        {
            var last = await ConverseAsync(_call.Open(address, cancel), proposal, address);
            _call.Finish(proposal, last);
            return End(last, proposal, address);
        }
        catch (CallException failure)
        {
            _call.Close();
            _route.Addresses.NoteFailure(address);
            return Retry($"no writer answers: {address}: {failure.Message}; see whether the writers run, and whether "
                + "this host can reach their port");
        }
    }

    /// <returns>The message that ends the offer.</returns>
    private async ValueTask<WriterMessage> ConverseAsync(
        TimedCall<HostMessage, WriterMessage> call, Proposal proposal, string address)
    {
        await call.SendAsync(new HostMessage { Proposal = proposal });
        for (var wasInDoubt = _isInDoubt; ;)
        {
            var said = await call.ReceiveAsync();
            Heard(said, address);
            switch (said.BodyCase)
            {
                case WriterMessage.BodyOneofCase.Waits:
                    _lane.Release();
                    break;
                case WriterMessage.BodyOneofCase.Demands:
                    NoteDoubt(true);
                    // The lease is noted first: a process can stop between any two steps.
                    _lease = new Lease(said.Incarnation, _time.GetTimestamp());
                    await _route.Calls.UploadAsync(() => SendBodiesAsync(call, proposal.Fragments.Count));
                    break;
                case WriterMessage.BodyOneofCase.Heartbeat:
                    _lane.Release();
                    _lease = new Lease(said.Incarnation, _time.GetTimestamp());
                    await call.SendAsync(new HostMessage { IsAlive = true });
                    break;
                case WriterMessage.BodyOneofCase.Outcome:
                    said.Outcome.IsRestInDoubt |= wasInDoubt;
                    return said;
                default:
                    return said;
            }
        }
    }

    /// <returns>How long to wait before the next attempt.</returns>
    private TimeSpan End(WriterMessage said, Proposal proposal, string address)
    {
        switch (said.BodyCase)
        {
            case WriterMessage.BodyOneofCase.Outcome:
                if (!said.IsRelayed) _owner = address;
                NextLineBytesMax = said.HasRoom ? OfferLimits.RoomyLineBytesMax : OfferLimits.LineBytesMax;
                return Settle(said.Outcome, said.Incarnation, proposal.Fragments.Count);
            case WriterMessage.BodyOneofCase.MovedTo when said.MovedTo.Length > 0:
                _owner = said.MovedTo;
                return _attempts == 1 ? TimeSpan.Zero : Retry("no writer takes the lane; see `weir nodes` on a writer");
            case WriterMessage.BodyOneofCase.IsLeased:
                var delay = TimeSpan.FromTicks(Math.Clamp(LeaseLeft.Ticks, 0, Pause.Max.Ticks));
                Progress.Troubled(
                    LaneState.Retrying, "the writer that had the last offer may still push it; Weir waits for that",
                    delay);
                return delay;
            case WriterMessage.BodyOneofCase.Refusal:
                _route.Refusals.WasRefused(said.Refusal, address);
                var pause = RefusedPause.Delay(_attempts, _random);
                Progress.Troubled(LaneState.Misconfigured, said.Refusal.Text, pause);
                return pause;
            default:
                _route.Addresses.NoteFailure(address);
                _owner = null;
                return Retry($"no writer answers: {address} is stopping; start a writer");
        }
    }

    private TimeSpan Settle(Outcome outcome, ulong writer, int offered)
    {
        var finished = Math.Min(outcome.Finished.Count, offered);
        if (_lease?.Writer == writer || finished == InFlight.Count) _lease = null;
        if (finished > 0)
        {
            Progress.Settled(_book.Finish(InFlight, finished, outcome));
            _attempts = 0;
        }

        if (InFlight.Count > 0) NoteDoubt(outcome.IsRestInDoubt);
        return finished > 0 ? TimeSpan.Zero : Pause.Delay(_attempts, _random);
    }

    private TimeSpan Retry(string trouble)
    {
        var delay = Pause.Delay(_attempts, _random);
        if (_attempts > QuietAttempts) Progress.Troubled(LaneState.Retrying, trouble, delay);
        return delay;
    }

    private void Heard(WriterMessage said, string address)
    {
        _route.Addresses.NoteWorking(address);
        var timeout = TimeSpan.FromMilliseconds(said.PushTimeoutMs);
        if (said.PushTimeoutMs > 0 && !(_pushTimeout >= timeout)) _pushTimeout = timeout;
        if (said.Trouble is not { } trouble) return;
        var state = Enum.TryParse<LaneState>(trouble.State, ignoreCase: true, out var known)
            ? known : LaneState.Retrying;
        if (state == LaneState.Paused) Progress.Paused();
        else Progress.Troubled(state, trouble.Text, TimeSpan.FromMilliseconds(trouble.NextAttemptInMs));
    }

    private TimeSpan LeaseLeft => _lease is not { } lease ? TimeSpan.Zero
        : _pushTimeout is { } timeout ? _route.LeaseEnd(timeout) - _time.GetElapsedTime(lease.AnsweredAt)
        : _route.LeaseEnd(TimeSpan.MaxValue / 2);

    private void NoteDoubt(bool isInDoubt)
    {
        _isInDoubt = isInDoubt;
        // What the lane called doubtful stays so, and so may the fragments behind it.
        if (!IsInDoubt) _lane.NoteBegun(isInDoubt ? InFlight[^1].Id : InFlight[0].Id - 1);
    }

    private Proposal Propose(bool wantsRelay)
    {
        var (destination, _, tenant, partition) = _lane.Key;
        var proposal = new Proposal
        {
            Protocol = OfferLimits.Protocol, Destination = destination, Endpoint = _endpoint, Tenant = tenant,
            Partition = partition, IsInDoubt = _isInDoubt, WantsRelay = wantsRelay, KeepsCall = _call.IsBusy,
            IsLeased = LeaseLeft > TimeSpan.Zero, LeasedTo = _lease?.Writer ?? 0,
        };
        var bytes = 0L;
        foreach (var fragment in InFlight.Take(OfferLimits.FragmentsMax))
        {
            bytes += OutcomeBook.SizeOf(fragment);
            if (bytes > OfferLimits.BytesMax || !PushBody.IsWhole(fragment)) break;
            proposal.Fragments.Add(new ProposedFragment
            {
                Id = fragment.Id, Length = fragment.Body.Length, Checksum = Crc32C.Of(fragment.Body.Span),
                Contents = fragment.Facts.ToContents(), Account = fragment.Account,
            });
        }

        return proposal;
    }

    /// <summary>Small fragments share a chunk, large ones are cut.</summary>
    private async Task SendBodiesAsync(TimedCall<HostMessage, WriterMessage> call, int count)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(OfferLimits.ChunkBytesMax);
        var used = 0;
        for (var i = 0; i < count; i++)
        {
            for (var left = InFlight[i].Body; left.Length > 0;)
            {
                var length = Math.Min(left.Length, OfferLimits.ChunkBytesMax - used);
                left[..length].CopyTo(chunk.AsMemory(used));
                left = left[length..];
                used += length;
                if (used < OfferLimits.ChunkBytesMax && (left.Length > 0 || i < count - 1)) continue;
                await call.SendAsync(
                    new HostMessage { Chunk = UnsafeByteOperations.UnsafeWrap(chunk.AsMemory(0, used)) });
                used = 0;
            }
        }

        ArrayPool<byte>.Shared.Return(chunk); // not after a failure: the send may still read it
    }

    /// <param name="Writer">Its incarnation; 0: not known.</param>
    /// <param name="AnsweredAt">When this host got the last heartbeat that it answered.</param>
    private readonly record struct Lease(ulong Writer, long AnsweredAt);
}
