using System.Threading.Channels;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The state and the rules of one writer actor: the offers of many hosts for one endpoint and tenant.
/// Thread-safe.</summary>
/// <remarks>Its stream reads <see cref="Announcements"/>, fetches and checks the offers, and pushes batches, up to
/// <see cref="WriterLimits.PushesMax"/> at a time.</remarks>
internal sealed class Slot
{
    private static readonly TimeSpan RestMin = TimeSpan.FromSeconds(1);

    private readonly IntakeContext _context;
    private readonly IPushGate _tenant;
    private readonly string _laneId;
    private readonly ByteGate _flowing;
    private readonly Channel<Announcement> _queue = Channel.CreateBounded<Announcement>(WriterLimits.AnnouncementsMax);
    private readonly HashSet<Announcement> _announced = []; // offers not yet fetched or withdrawn
    private readonly HashSet<Offer> _inHand = [];
    private readonly List<Pusher> _pushers = [];
    private readonly ChangeSignal _changed = new();
    private (LaneStatus Trouble, Deadline Until)? _rest;
    private long _usedAt;
    private volatile bool _isClosed;

    /// <param name="tenant">The limit that all slots of the endpoint and tenant share.</param>
    public Slot(SlotKey key, EndpointSettings endpoint, IPushGate tenant, IntakeContext context)
    {
        (Key, Endpoint, _tenant, _context) = (key, endpoint, tenant, context);
        Lane = new LaneKey(key.Destination, endpoint.Name, key.Tenant, key.Slot);
        _laneId = LanePauses.IdOf(Lane);
        _flowing = context.Budget.PartOf(key.Destination, endpoint.Name);
        _usedAt = context.Time.GetTimestamp();
        OpenedAt = context.Time.GetUtcNow();
    }

    public SlotKey Key { get; }

    /// <summary>The slot's lane key, with the endpoint's real name. Its partition is the slot number.</summary>
    public LaneKey Lane { get; }

    public EndpointSettings Endpoint { get; }

    public DateTimeOffset OpenedAt { get; }

    /// <summary>The uncompressed size of a full batch.</summary>
    public int BatchBytes => Math.Max(Endpoint.BatchBytes, OfferLimits.LineBytesMax);

    /// <summary>Limits the fetches in progress, by <see cref="GetFetchCost"/>.</summary>
    public long FetchCostMax => (long)WriterLimits.FetchedBatchesMax * BatchBytes;

    /// <summary>The queue of announced offers. It completes when the slot is closed.</summary>
    public ChannelReader<Announcement> Announcements => _queue.Reader;

    /// <summary>Guards the slot, its pushers and its offers.</summary>
    public Lock Gate { get; } = new();

    public bool IsClosed => _isClosed;

    public int OffersInHand
    {
        get
        {
            lock (Gate) return _inHand.Count;
        }
    }

    /// <summary>Whether a host may send an offer that is large enough for several pushes. That requires spare pushers
    /// and memory for the offers of other hosts. It also requires an endpoint that can be queried, so that data which a
    /// crash leaves in doubt can be looked up.</summary>
    public bool HasRoom => Endpoint.GetLookup(Key.Tenant) is { IsOn: true }
        && OffersInHand < WriterLimits.PushesMax - 1 && _flowing.IsMostlyFree;

    /// <summary>How many uncompressed bytes a host may put into its next offer if its lines are old (see
    /// <see cref="TakeLimit.CatchUp"/>), so that it catches up with fewer requests. 0 if only the usual limit
    /// applies.</summary>
    public int CatchUpBytes =>
        FragmentKinds.Of(Key.Destination) == FragmentKind.LokiPush && Endpoint.ProvesPushes && _flowing.IsMostlyFree
            ? TakeLimit.CatchUpBytesMax : 0;

    public TimeSpan IdleFor
    {
        get
        {
            lock (Gate)
                return _inHand.Count + _announced.Count > 0 || Trouble is not null
                    ? TimeSpan.Zero : _context.Time.GetElapsedTime(_usedAt);
        }
    }

    /// <summary>The lane status that explains why the slot accepts no new offers, such as a pause or a failing
    /// endpoint. Null if nothing holds up the slot's pushes.</summary>
    public LaneStatus? Trouble
    {
        get
        {
            if (_context.Pauses.IsPaused(_laneId)) return StatusOf(LaneState.Paused);
            lock (Gate)
            {
                if (_rest is var (trouble, until) && until.Left > TimeSpan.Zero) return trouble;
                return _pushers.Find(pusher => pusher.IsTroubled)?.Status;
            }
        }
    }

    /// <summary>The slot's status. It has no backlog or rate, because the hosts report those and they would count
    /// twice.</summary>
    public LaneStatus Status
    {
        get
        {
            lock (Gate)
            {
                var status = Trouble ?? StatusOf(_inHand.Count > 0 ? LaneState.Sending : LaneState.Idle);
                return StatusOf(status.State) with
                {
                    InFlightFragments = _inHand.Sum(offer => offer.Fragments.Count), LastError = status.LastError,
                    Fault = status.Fault, NextAttemptAt = status.NextAttemptAt,
                    LookupsOffFor = Endpoint.GetLookup(Key.Tenant)?.OffFor ?? TimeSpan.Zero,
                };
            }
        }
    }

    /// <summary>Returns an offer's cost against <see cref="FetchCostMax"/>: its uncompressed size, but at least
    /// <see cref="BatchBytes"/> divided by <see cref="WriterLimits.OffersMax"/>, and at most
    /// <see cref="BatchBytes"/>.</summary>
    public int GetFetchCost(Announcement announced) =>
        Math.Clamp(announced.RequestBytes, BatchBytes / WriterLimits.OffersMax, BatchBytes);

    /// <summary>Queues an offer for the slot's Akka stream, and waits until the stream has room for it or the slot is
    /// closed. While the endpoint is failing or paused, the offer waits before it is queued. The caller must call
    /// <see cref="Withdraw"/> in the end.</summary>
    public async Task AnnounceAsync(Announcement announced, CancellationToken cancel)
    {
        for (var seen = _changed.Version; !_isClosed && Trouble is not null; seen = _changed.Version)
            await _changed.WaitAsync(seen, cancel);
        lock (Gate) _announced.Add(announced);
        try
        {
            await _queue.Writer.WriteAsync(announced, cancel);
            await announced.AwaitDemandAsync(cancel);
        }
        catch (ChannelClosedException)
        {
            // The caller finds the slot closed.
        }
    }

    /// <summary>Withdraws an announced offer. Has no effect after <see cref="Add"/>.</summary>
    public void Withdraw(Announcement announced)
    {
        lock (Gate) _announced.Remove(announced);
        announced.Complete(null);
    }

    /// <summary>Waits for memory in the endpoint's part of the writer's budget, which all slots of that endpoint
    /// share.</summary>
    /// <param name="uploads">Limits how many reservations one host can hold, because a host might never send the
    /// bytes.</param>
    /// <returns>The offer without its bytes. The caller must later revoke it and exit
    /// <paramref name="uploads"/>.</returns>
    public async Task<Offer> ReserveAsync(Caller host, Proposal proposal, ByteGate uploads, CancellationToken cancel)
    {
        var bytes = Offer.BytesOf(proposal);
        await uploads.EnterAsync(0, cancel);
        try
        {
            await _flowing.EnterAsync(bytes, cancel);
            return new Offer(host, proposal, new Admission(_context.Budget, bytes, _flowing), _context.Time);
        }
        catch (OperationCanceledException)
        {
            uploads.Exit(0);
            throw;
        }
    }

    /// <summary>Wakes the offers that wait for demand if a pause or backoff is over. No event signals that, so callers
    /// poll.</summary>
    public void WakeOffers()
    {
        if (Trouble is null) _changed.Set();
    }

    /// <summary>Gives the stream an offer whose bytes have arrived.</summary>
    public void Add(Announcement announced, Offer offer)
    {
        lock (Gate)
        {
            _announced.Remove(announced);
            if (_isClosed || offer.Ended.IsCompleted) End(offer);
            else _inHand.Add(offer);
        }

        announced.Complete(offer);
    }

    /// <summary>Dead-letters the damaged fragments of an offer. Call it before the offer goes into a batch.</summary>
    public Offer Check(Offer offer)
    {
        if (offer.Check() is { } fault)
        {
            _context.Refused.Refused(
                Refusals.OfMalformed("damaged", $"a fragment, which its host keeps as a dead letter: {fault}"),
                offer.Host.Name);
        }

        return offer;
    }

    /// <summary>Pushes a batch, and returns it when all its offers have ended.</summary>
    public async Task<IReadOnlyList<Offer>> PushAsync(IReadOnlyList<Offer> batch)
    {
        Pusher? pusher;
        lock (Gate)
        {
            pusher = _pushers.Find(one => !one.IsBusy);
            if (pusher is null) _pushers.Add(pusher = new Pusher(this, _tenant, _context));
            pusher.Begin(batch);
        }

        await pusher.RunAsync();
        _changed.Set();
        return batch;
    }

    /// <summary>Ends an offer as soon as no push of it is in flight.</summary>
    public void Revoke(Offer offer)
    {
        offer.Revoke();
        Pusher? pusher;
        lock (Gate)
        {
            pusher = offer.Pusher;
            if (pusher is null) End(offer);
        }

        pusher?.Interrupt();
    }

    /// <summary>Handles an endpoint that accepts nothing for a while. The offers move to the budget for stalled offers,
    /// which frees memory for other tenants. If that budget is full, they go back to their hosts.</summary>
    /// <param name="rest">The time until the next attempt.</param>
    public void Stall(LaneStatus trouble, TimeSpan rest)
    {
        lock (Gate)
        {
            if (_inHand.All(offer => offer.Room.TryStall())) return;
            _rest = (trouble, new Deadline(_context.Time, rest > RestMin ? rest : RestMin));
        }

        RevokeAll();
    }

    /// <summary>Stops accepting offers, and returns the current ones to their hosts. Pushes in flight are
    /// finished.</summary>
    public void Close()
    {
        Announcement[] announced;
        lock (Gate)
        {
            if (_isClosed) return;
            _isClosed = true;
            _queue.Writer.Complete();
            announced = [.. _announced];
        }

        foreach (var one in announced) Withdraw(one);
        RevokeAll();
        _changed.Set();
    }

    /// <summary>Closes the slot, and waits until no push is in flight.</summary>
    public async Task CloseAsync()
    {
        Close();
        Offer[] offers;
        lock (Gate) offers = [.. _inHand];
        foreach (var offer in offers) await offer.Ended;
    }

    /// <summary>Ends an offer and removes it from the slot. Call it under the lock.</summary>
    public void End(Offer offer)
    {
        offer.Pusher = null;
        offer.End();
        _inHand.Remove(offer);
        _usedAt = _context.Time.GetTimestamp();
    }

    private void RevokeAll()
    {
        Offer[] offers;
        lock (Gate) offers = [.. _inHand];
        foreach (var offer in offers) offer.Revoke(); // revoke all first, or a pusher would go on with the rest
        foreach (var offer in offers) Revoke(offer);
    }

    private LaneStatus StatusOf(LaneState state) => new(Lane, state, 0, 0, TimeSpan.Zero, 0, 0, "", null);
}
