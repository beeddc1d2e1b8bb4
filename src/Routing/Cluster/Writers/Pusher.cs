using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Feeds one batch of offers at a time to the same <see cref="LanePusher"/> that a standalone node uses. It
/// acts as that writer's queue, and checks the offers' leases before each request.</summary>
/// <remarks>When a lease ends, the lane's writer is interrupted and begins again with the other offers.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "Its token source has no timer, and a late caller may cancel it")]
internal sealed class Pusher : ILaneQueue, IPushGate
{
    private static readonly PushTurn Interrupted = new(TimeSpan.FromMilliseconds(1));

    /// <summary>When a push keeps getting status 500, the lane writer searches it for the streams that cause the error.
    /// This is the most streams that it looks for, over all hosts in the push. Each costs about ten requests.</summary>
    private const int FailingStreamsMax = 10 * SetAsideLimits.StreamsMax;

    private readonly Slot _slot;
    private readonly IntakeContext _context;
    private readonly IPushGate _tenant;
    private readonly LanePusher _writer;
    private int _witnessTurn;

    // These fields are guarded by the slot's lock.
    private readonly List<Offer> _offers = [];
    private readonly Dictionary<Fragment, Offer> _taken = [];
    private CancellationTokenSource _interruption = new();
    private int _catchUpBytes; // memory that TryExtend has reserved beyond the batch size
    private int _requests; // requests in flight
    private bool _isInterrupted;

    public Pusher(Slot slot, IPushGate tenant, IntakeContext context)
    {
        _slot = slot;
        _tenant = tenant;
        _context = context;
        Refusals = new LaneRefusals(slot.Lane, context.Time);
        _writer = LanePusher.Create(this, slot.Endpoint, context, this, new Random(context.Random.Next()));
    }

    public LaneKey Key => _slot.Lane;

    public LaneRefusals Refusals { get; }

    public bool IsBusy { get; private set; }

    public bool IsEmpty => !IsBusy;

    public bool IsTroubled => IsBusy && !_writer.IsDraining;

    public LaneStatus Status => _writer.Status;

    public bool IsOpen
    {
        get
        {
            lock (_slot.Gate) return CheckLeases() && _tenant.IsOpen;
        }
    }

    public SharedState Shared => _tenant.Shared;

    public TimeSpan? SinceAccepted => _tenant.SinceAccepted;

    public int SetAsideRoom => (int)Math.Min(
        ListWithRoom().Sum(offer => (long)offer.Proposal.SetAsideRoom), FailingStreamsMax);

    public bool KeepsProgress
    {
        get
        {
            lock (_slot.Gate) return _taken.Values.All(offer => offer.Proposal.KeepsProgress);
        }
    }

    /// <summary>Whether the push has fragments of several hosts. Read it under the slot's lock.</summary>
    private bool IsJoined => _taken.Values.DistinctBy(offer => offer.Host.Id).Count() > 1;

    /// <summary>Takes over the offers of a batch. Call it under the slot's lock.</summary>
    public void Begin(IReadOnlyList<Offer> batch)
    {
        IsBusy = true;
        _offers.AddRange(batch.Where(offer => !offer.Ended.IsCompleted));
        foreach (var offer in _offers) offer.Pusher = this;
    }

    /// <summary>Returns when all offers of the batch have ended. After a fault they go back to their hosts.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (TryBeginNextPush(out var interrupted))
            {
                try
                {
                    await _writer.DeliverNextAsync(interrupted);
                }
                catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
                {
                    // The next body is built without the offers whose lease has ended.
                }
            }
        }
        finally
        {
            lock (_slot.Gate)
            {
                foreach (var offer in _offers) _slot.End(offer);
                _offers.Clear();
                IsBusy = false;
            }
        }
    }

    /// <summary>Cancels the lane writer's current delivery, but only after the requests in flight have their responses.
    /// If a push is split into several requests, the lane writer itself decides whether to send the remaining ones
    /// first.</summary>
    public void Interrupt()
    {
        CancellationTokenSource interruption;
        lock (_slot.Gate)
        {
            _isInterrupted = true;
            if (_requests > 0) return;
            interruption = _interruption;
        }

        interruption.Cancel();
    }

    public ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        lock (_slot.Gate)
        {
            // A stream that its host has set aside, because it keeps getting status 500, is pushed last and alone.
            // Otherwise it would fail the push of the other offers.
            var first = _offers.Find(offer => !offer.Proposal.IsSetAside) ?? _offers[0];
            var bytes = 0L;
            var isInDoubt = first.IsInDoubt;
            foreach (var (offer, fragment) in _offers
                .Where(offer => offer == first || (!offer.Proposal.IsSetAside && offer.IsInDoubt == isInDoubt))
                .SelectMany(offer => offer.Unfinished.Select(fragment => (offer, fragment))))
            {
                bytes += fragment.Facts.LineBytes;
                if (taken.Count > 0 && bytes > limit.LineBytes && !TryExtend(offer, fragment, limit)) break;
                taken.Add(fragment);
                _taken[fragment] = offer;
            }

            return ValueTask.FromResult(isInDoubt ? SendHistory.InDoubt : SendHistory.Unsent);
        }
    }

    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null)
    {
        lock (_slot.Gate)
        {
            var isJoined = IsJoined;
            // If a dead letter's host is unknown, each host dead-letters its whole fragment, so that none is lost.
            var stray = letters.FirstOrDefault(letter => letter.Account == 0 && letter.Facts.Entries > 0);
            if (stray is not null)
            {
                foreach (var fragment in fragments)
                    _taken[fragment].Refuse(fragment, Describe(stray with { Body = default }, isJoined));
            }
            else
            {
                foreach (var letter in letters)
                {
                    var fragment = fragments.Find(candidate => candidate.Account == letter.Account);
                    if (fragment is not null) _taken[fragment].Refuse(fragment, Describe(letter, isJoined));
                }
            }

            foreach (var lines in unverified ?? [])
            {
                var fragment = fragments.Find(candidate => candidate.Account == lines.Account);
                if (fragment is not null) _taken[fragment].AddUnverified(fragment, lines);
            }

            foreach (var fragment in fragments)
                if (_taken.Remove(fragment, out var offer)) offer.Finish(fragment, outcomeOf?.Invoke(fragment));
        }
    }

    public SendOrder GetOrder(IReadOnlyList<Fragment> taken)
    {
        lock (_slot.Gate)
        {
            var offers = _taken.Values.Distinct().ToList();
            if (offers.Exists(offer => offer.Proposal.IsOvertaken)) return SendOrder.Overtaken;
            var hasMore = offers.Exists(offer => offer.Proposal.IsFollowed || offer.Unfinished.Except(taken).Any());
            return hasMore ? SendOrder.Followed : SendOrder.Newest;
        }
    }

    public FragmentProgress? GetProgress(Fragment fragment)
    {
        lock (_slot.Gate) return _taken[fragment].Progress.Find(fragment);
    }

    public void NoteProgress(IReadOnlyDictionary<Fragment, FragmentProgress> progress)
    {
        lock (_slot.Gate)
        {
            var isJoined = IsJoined;
            foreach (var (fragment, own) in progress)
                _taken[fragment].Progress.Note(fragment, HostTexts.OfProgress(own, isJoined, _slot.Endpoint.Host));
            foreach (var offer in _taken.Values.Distinct()) offer.NoteUnsent();
        }
    }

    /// <summary>Waits until each host has stored its progress. One that does not answer loses its lease.</summary>
    public async ValueTask FlushProgressAsync(CancellationToken cancel)
    {
        List<Offer> offers;
        lock (_slot.Gate) offers = [.. _taken.Values.Distinct().Where(offer => !offer.Progress.IsStored)];
        foreach (var offer in offers) offer.Progress.Due.Set();
        foreach (var offer in offers)
        {
            while (!offer.Progress.IsStored)
            {
                var left = offer.LeaseLeft;
                if (left <= TimeSpan.Zero)
                {
                    offer.Revoke();
                    Interrupt();
                }

                await offer.Progress.Answered.WaitAsync(
                    left > TimeSpan.Zero ? left : OfferLimits.Lease, _context.Time, cancel);
            }
        }
    }

    public async ValueTask<Fragment?> FindWitnessAsync(CancellationToken cancel)
    {
        var offers = ListWithRoom();
        foreach (var offer in offers) offer.Witness.Begin();
        await Task.Delay(WitnessRequest.AnsweredWithin, _context.Time, cancel);
        Fragment[] found = [.. offers.Select(offer => offer.Witness.End(offer.Fragments[0].Key)).OfType<Fragment>()];
        return found.Length == 0 ? null : found[_witnessTurn++ % found.Length];
    }

    /// <summary>Ends the offers that contain these streams. Each host learns only the names of its own
    /// streams.</summary>
    public bool TrySetAside(IReadOnlyCollection<string> streams)
    {
        var hasEnded = false;
        foreach (var offer in ListWithRoom())
        {
            List<Fragment> unfinished;
            lock (_slot.Gate) unfinished = [.. offer.Unfinished];
            var entries = PushEntries.Read(FragmentKinds.Of(Key.Destination), unfinished, _context.Encoders);
            if (entries is null) continue;
            string[] own = [.. entries.All.Select(place => entries[place].Stream).Intersect(streams)];
            if (own.Length == 0 || own.Length > offer.Proposal.SetAsideRoom) continue;
            lock (_slot.Gate) offer.FailingStreams = own;
            offer.Revoke();
            hasEnded = true;
        }

        return hasEnded;
    }

    public bool TryReturnSetAside()
    {
        lock (_slot.Gate)
        {
            var offer = _taken.Values.FirstOrDefault();
            if (offer is null || !offer.Proposal.IsSetAside) return false;
            offer.IsStillFailing = true;
            offer.Revoke();
            return true;
        }
    }

    public void NoteAccepted() => _tenant.NoteAccepted();

    public void Rewind(List<Fragment> fragments)
    {
        lock (_slot.Gate)
        {
            _taken.Clear();
            _context.Budget.EndStall(_catchUpBytes);
            _catchUpBytes = 0;
        }
    }

    public void Unload() => _slot.Stall(_writer.Status, _writer.UntilNextAttempt);

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog()
    {
        lock (_slot.Gate) return (_taken.Count, 0, TimeSpan.Zero);
    }

    public IReadOnlyList<SourceBacklog> ListBacklogs()
    {
        lock (_slot.Gate) return [.. _taken.Values.Distinct().Select(offer => offer.Backlog)];
    }

    public PushTurn Enter(int lineBytes)
    {
        lock (_slot.Gate)
        {
            if (CheckLeases())
            {
                var turn = _tenant.Enter(lineBytes);
                if (turn.Wait > TimeSpan.Zero) return turn;
                _requests++;
                foreach (var (fragment, offer) in _taken) offer.Begin(fragment);
                return turn;
            }
        }

        Interrupt();
        return Interrupted;
    }

    public void Leave(int lineBytes)
    {
        _tenant.Leave(lineBytes);
        bool isInterrupted;
        lock (_slot.Gate)
        {
            _requests--;
            isInterrupted = _isInterrupted;
        }

        if (isInterrupted) Interrupt();
    }

    /// <summary>Lets a push exceed the batch size by one more fragment, if that fragment has late lines (see
    /// <see cref="TakeLimit.CatchUp"/>), and reserves memory for it. The fragment's host must be able to store the
    /// progress of a push, or a stop would have to wait for the whole large push.</summary>
    private bool TryExtend(Offer offer, Fragment fragment, TakeLimit limit)
    {
        var bytes = fragment.Facts.UncompressedLength;
        var fits = (long)limit.LineBytes + _catchUpBytes + bytes <= limit.CatchUpBytes;
        if (!fits || !offer.Proposal.KeepsProgress || !limit.IsCatchUp(fragment)) return false;
        if (!_context.Budget.TryReserveCatchUp(bytes)) return false;
        _catchUpBytes += bytes;
        return true;
    }

    /// <summary>The offers of the current push whose hosts can set streams aside.</summary>
    private List<Offer> ListWithRoom()
    {
        lock (_slot.Gate) return [.. _taken.Values.Distinct().Where(offer => offer.Proposal.SetAsideRoom > 0)];
    }

    /// <summary>Ends the offers that are finished or have lost their lease.</summary>
    /// <returns>False if no offer is left.</returns>
    private bool TryBeginNextPush(out CancellationToken interrupted)
    {
        lock (_slot.Gate)
        {
            foreach (var offer in _offers.FindAll(offer => offer.IsFinished || offer.LeaseLeft <= TimeSpan.Zero))
            {
                _offers.Remove(offer);
                _slot.End(offer);
            }

            if (_isInterrupted) _interruption = new CancellationTokenSource();
            _isInterrupted = false;
            interrupted = _interruption.Token;
            return _offers.Count > 0;
        }
    }

    /// <summary>Whether the leases allow another request. Revokes expired offers. Call it under the lock.</summary>
    private bool CheckLeases()
    {
        foreach (var offer in _taken.Values)
        {
            if (offer.LeaseLeft > TimeSpan.Zero) continue;
            offer.Revoke();
            _isInterrupted = true;
        }

        return !_isInterrupted || (_writer.OutlastsStop && _taken.Values.All(offer => offer.TryContinue()));
    }

    private OfferedLetter Describe(DeadLetter letter, bool isJoined) => new()
    {
        Body = UnsafeByteOperations.UnsafeWrap(letter.Body), Contents = letter.Facts.ToContents(),
        Reason = letter.Reason, Status = letter.StatusCode, IsAbsent = !letter.IsInDoubt,
        Detail = HostTexts.OfLetter(letter, isJoined, _slot.Endpoint.Host),
    };
}
