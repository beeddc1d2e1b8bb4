using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Offers the fragments of a lane to the writer that owns it, one offer at a time. The spool keeps each
/// fragment until the writer has reported its outcome.</summary>
/// <remarks>This class creates each <see cref="OfferAttempt"/>, and handles its result in <see cref="Conclude"/>.
/// <see cref="IWriterCalls.ForwardAsync"/> runs the steps in between.</remarks>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class OfferForwarder : LaneRunner
{
    // This many failed attempts in a row are not reported as a fault, because they are normal while the lane moves to
    // another writer or a writer restarts.
    private const int QuietAttempts = 4;

    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(25), TimeSpan.FromSeconds(4));
    private static readonly Backoff RefusedPause = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));

    private readonly ILaneQueue _lane;
    private readonly LaneKey _offeredAs;
    private readonly WritersRoute _route;
    private readonly Random _random;
    private readonly TimeProvider _time;
    private readonly OutcomeBook _book;
    private readonly LaneCall _call;
    private readonly LaneOffer _offer;
    private readonly LateLineRule _late;
    private string? _owner; // the address of the writer that owns the lane
    private TimeSpan _delay; // the pause before the next attempt
    private TimeSpan _gap; // the pause before new fragments are taken, which a busy writer has asked for
    private int _proposalBytes; // reserved in Uplink.Proposals until the writer answers
    private volatile bool _mayBePaused = true; // assumed until a writer reports that the lane is not paused
    private volatile bool _isSplit; // the writer needs several requests for the current attempt
    private volatile bool _isHeld; // the writer has the offer, and can end it on request
    private CancellationToken _stop;
    private int _attempts; // consecutive attempts that finished no fragment

    /// <param name="offeredAs">The lane under the names that the writers know.</param>
    public OfferForwarder(ILaneQueue lane, LaneKey offeredAs, WritersRoute route, PushingContext context, Random random)
        : base("forwarder", lane, endpoint: null, OfferLimits.LineBytesMax, context)
    {
        _lane = lane;
        _offeredAs = offeredAs;
        _route = route;
        _random = random;
        _time = context.Time;
        _book = new OutcomeBook(lane, context);
        _call = new LaneCall(route.Calls.Offer, route.Addresses, context.Time);
        _offer = new LaneOffer(lane, InFlight, route, context.Time);
        _late = new LateLineRule(context.Time);
    }

    public override LaneStatus Status => _lane.Refusals.AddTo(base.Status);

    public override bool MayBePaused => _mayBePaused || _route.LinkTrouble() is not null || base.MayBePaused;

    public bool IsStopping => _stop.IsCancellationRequested;

    /// <summary>Updates the lane's status from any message of a writer.</summary>
    public void NoteMessage(WriterMessage message, string address)
    {
        ReleaseProposal();
        _route.Addresses.NoteWorking(address);
        if (message.Waits || message.Heartbeat) _lane.Unload();
        if (message.PushTimeoutMs > 0) _offer.NotePushTimeout(TimeSpan.FromMilliseconds(message.PushTimeoutMs));
        if (message.Demands)
        {
            _mayBePaused = false;
            _isHeld = true;
        }

        var trouble = message.Trouble;
        if (trouble is null) return;
        var state = LaneStates.Parse(trouble.State) ?? LaneState.Retrying;
        _mayBePaused = state == LaneState.Paused;
        var fault = LaneErrors.Read(trouble.Fault ?? LaneErrors.Write(EndpointFaults.Failed.Create()), trouble.Text);
        if (_mayBePaused) Progress.Paused();
        else Progress.Troubled(state, fault, TimeSpan.FromMilliseconds(trouble.NextAttemptInMs));
    }

    /// <inheritdoc cref="ILaneQueue.FindWitnessAsync"/>
    public async ValueTask<Witness?> FindWitnessAsync()
    {
        var found = await _lane.FindWitnessAsync(CancellationToken.None);
        if (found is null) return null;
        return new Witness { Body = ByteString.CopyFrom(found.Body.Span), Contents = found.Facts.ToContents() };
    }

    /// <summary>Acknowledges the fragments that an attempt has finished, and schedules the next attempt.</summary>
    public void Conclude(OfferAttempt attempt)
    {
        _isSplit = false;
        _isHeld = false;
        if (attempt.Last is { } last)
        {
            _call.Finish(attempt.Proposal, last);
            _delay = HandleLastMessage(last, attempt.Proposal, attempt.Address);
        }
        else
        {
            _call.Close();
            _route.Addresses.NoteFailure(attempt.Address);
            ReleaseProposal();
            _delay = ScheduleRetry(_route.Addresses.NoteError(attempt.Address, attempt.Failure!));
        }

        _offer.EndAttempt(attempt.Last);
    }

    /// <summary>Runs the lane's stream of offers, starting with the fragments already taken, until the forwarder
    /// stops.</summary>
    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        _offer.Begin(wasOffered: IsInDoubt);
        _stop = cancel;
        using var grace = new StopGrace(IsFinishing, _time, cancel);
        await _route.Calls.ForwardAsync(() => ReadAsync(cancel, grace.Token));
    }

    protected override void Stop()
    {
        _call.Close();
        ReleaseProposal();
    }

    /// <summary>Waits for the next attempt. It offers the fragments that the last attempt left unfinished, or else new
    /// ones.</summary>
    private async Task<IOfferAttempt> ReadAsync(CancellationToken cancel, CancellationToken endCall)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            if (_delay > TimeSpan.Zero) await DelayAsync(_delay, cancel);
            _delay = TimeSpan.Zero;
            if (InFlight.Count == 0)
            {
                Progress.Waiting();
                if (_gap > TimeSpan.Zero) await Task.Delay(_gap, _time, cancel);
                _gap = TimeSpan.Zero;
                await TakeAsync(cancel);
                _offer.Begin(wasOffered: IsInDoubt);
            }

            var isRefused = _book.TryRefuseFirst(InFlight);
            if (isRefused) continue;
            Progress.Sending(InFlight.Count);
            await ResumedAsync(cancel);
            // Wait until the limit on unanswered proposals admits this one, and only then choose the address. An
            // address that is chosen earlier could fail during the wait.
            await _route.Calls.Uplink.Proposals.EnterAsync(_offer.ProposalBytes, cancel);
            _proposalBytes = _offer.ProposalBytes;
            _attempts++;
            var address = _route.Addresses.Choose(_owner);
            if (address is not null) return CreateAttempt(address, endCall);
            ReleaseProposal();
            _delay = ScheduleRetry(_route.LinkTrouble() ?? LinkFaults.NotEnrolled.Create());
        }
    }

    /// <summary>Whether a stop should wait for the outcome of an offer that the writer pushes in several requests.
    /// Without the outcome, the host would not know which requests succeeded. A writer that holds the offer ends it
    /// early when the host asks.</summary>
    private bool IsFinishing() =>
        _isSplit && _offer.State != OfferState.Unsent && (_isHeld || Progress.IsProgressing);

    private void ReleaseProposal()
    {
        if (_proposalBytes > 0) _route.Calls.Uplink.Proposals.Exit(_proposalBytes);
        _proposalBytes = 0;
    }

    private OfferAttempt CreateAttempt(string address, CancellationToken cancel)
    {
        var uplink = _route.Calls.Uplink;
        var proposal = _offer.CreateProposal(_offeredAs, uplink.OfferBytes);
        proposal.WantsRelay = _owner is not null && _owner != address;
        proposal.KeepsCall = _call.IsBusy;
        proposal.SetAsideRoom = _lane.SetAsideRoom;
        proposal.IsSetAside = _lane.Key.IsSetAside;
        proposal.IsRouteChecked = _lane.Key.Endpoint == _offeredAs.Endpoint && _route.IsChecked(_lane.Key.Destination);
        proposal.IsSide = _lane.Key.Side > 0;
        var lateBefore = UnixNanoseconds.Of(_time.GetUtcNow() - LokiLimits.LateAfter);
        var isLate = FragmentKinds.Of(_lane.Key.Destination) == FragmentKind.LokiPush
            && InFlight.Exists(fragment => fragment.Facts.TimestampMin < lateBefore);
        _isSplit = isLate || SumLineBytes(proposal) > OfferLimits.LineBytesMax;
        return new OfferAttempt(this, _offer, proposal, address, _call.Open(address, cancel), uplink);
    }

    private static long SumLineBytes(Proposal proposal) =>
        proposal.Fragments.Sum(fragment => (long)fragment.Contents.LineBytes);

    /// <returns>How long to wait before the next attempt.</returns>
    private TimeSpan HandleLastMessage(WriterMessage message, Proposal proposal, string address)
    {
        switch (message.BodyCase)
        {
            case WriterMessage.BodyOneofCase.Outcome:
                if (!message.IsRelayed) _owner = address;
                _route.Addresses.NoteDelivered(address);
                NextTake = GetTakeLimit(message, proposal);
                _gap = ChooseGap(message);
                return Settle(message.Outcome, proposal.Fragments.Count);
            case WriterMessage.BodyOneofCase.MovedTo when message.MovedTo.Length > 0:
                _owner = message.MovedTo;
                return _attempts == 1 ? TimeSpan.Zero : ScheduleRetry(LinkFaults.NoOwner.Create());
            case WriterMessage.BodyOneofCase.IsLeased:
                var delay = TimeSpan.FromTicks(Math.Clamp(_offer.LeaseLeft.Ticks, 0, Pause.Max.Ticks));
                Progress.Troubled(LaneState.Retrying, LinkFaults.NoOwner.Create().With("is_leased", true), delay);
                return delay;
            case WriterMessage.BodyOneofCase.Refusal:
                _route.Refusals.WasRefused(message.Refusal, address);
                var pause = RefusedPause.Delay(_attempts, _random);
                Progress.Troubled(LaneState.Misconfigured, Refusals.ReadFault(message.Refusal), pause);
                return pause;
            default:
                _route.Addresses.NoteFailure(address);
                _owner = null;
                return ScheduleRetry(HostLink.CreateUnreachable(address, "it is stopping"));
        }
    }

    private TimeSpan Settle(Outcome outcome, int offered)
    {
        var finished = Math.Min(outcome.Finished.Count, offered);
        if (finished > 0) Progress.Settled(_book.Finish(InFlight, finished, outcome));
        var isSetAside = outcome.FailingStreams.Count > 0 && _lane.TrySetAside(outcome.FailingStreams);
        if (isSetAside)
        {
            Progress.Settled(bytes: 0);
            InFlight.Clear();
        }
        else if (finished == 0 && !outcome.IsStillFailing)
        {
            return Pause.Delay(_attempts, _random);
        }

        _attempts = 0;
        if (outcome.IsStillFailing)
        {
            var fault = AnswerFaults.Create(_lane.Key, new PushAnswer(PushOutcome.Answered, 500, default, ""));
            Progress.Troubled(LaneState.Retrying, fault, SetAsideLimits.RetryEvery);
            return SetAsideLimits.RetryEvery;
        }

        return TimeSpan.Zero;
    }

    /// <summary>A lane that is catching up does not wait, even if its offers are small.</summary>
    private TimeSpan ChooseGap(WriterMessage message)
    {
        var gap = TimeSpan.FromMilliseconds(Math.Min(message.OfferGapMs, OfferLimits.GapMax.TotalMilliseconds));
        if (gap <= TimeSpan.Zero || InFlight.Count == 0) return TimeSpan.Zero;
        var isCurrent = _time.GetUtcNow() - InFlight[^1].StoredAt < 2 * OfferLimits.GapMax;
        return isCurrent ? gap : TimeSpan.Zero;
    }

    private TimeSpan ScheduleRetry(Fault trouble)
    {
        var delay = Pause.Delay(_attempts, _random);
        if (_attempts > QuietAttempts) Progress.Troubled(LaneState.Retrying, trouble, delay);
        return delay;
    }

    /// <summary>Sizes the next offer. A larger offer must also fit the link, assuming that it compresses like the last
    /// one.</summary>
    private TakeLimit GetTakeLimit(WriterMessage message, Proposal last)
    {
        var offerBytes = _route.Calls.Uplink.OfferBytes;
        var fitting = offerBytes * SumLineBytes(last) / last.Fragments.Sum(fragment => fragment.Length);
        var lineBytesMax = message.HasRoom ? OfferLimits.RoomyLineBytesMax : OfferLimits.LineBytesMax;
        return _late.CreateLimit(
            (int)Math.Clamp(fitting, OfferLimits.LineBytesMax, lineBytesMax),
            message.CatchUpBytes > 0 ? LokiLimits.LateAfter : null, Math.Min(fitting, message.CatchUpBytes));
    }
}
