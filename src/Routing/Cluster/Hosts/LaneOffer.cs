using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Whether the unacknowledged fragments of an offer can have reached the endpoint.</summary>
internal enum OfferState
{
    /// <summary>No writer has pushed them, and none can.</summary>
    Unsent,

    /// <summary>The writer of the current attempt has them. Its outcome will say whether it pushed them.</summary>
    Uploaded,

    /// <summary>The offer's fragments may have been pushed, so a writer queries the endpoint before it pushes them. The
    /// offer never leaves this state.</summary>
    InDoubt,
}

/// <summary>Tracks the state and the lease of a lane's current offer across its attempts. The lease is the time in
/// which one writer may push the offer.</summary>
/// <param name="fragments">Taken from the lane and not yet acknowledged.</param>
internal sealed class LaneOffer(
    ILaneQueue lane, IReadOnlyList<Fragment> fragments, WritersRoute route, TimeProvider time)
{
    // Estimated wire sizes of a proposal's fixed part, with the headers of a new call, and of each fragment in it.
    private const int ProposalHeadBytes = 200;
    private const int ProposedFragmentBytes = 50;

    // When this lane began to wait for an earlier lease to expire. No earlier process of this host, and no earlier
    // forwarder of this lane, has granted a lease after this time.
    private long _waitsSince = time.GetTimestamp();
    private (long Fragment, ulong? LeasedTo)? _recorded; // as stored in LeaseWaits; LeasedTo is null while waiting
    private Lease? _lease; // non-null while a writer may push the fragments
    private TimeSpan? _pushTimeout; // the longest push timeout that a writer has reported

    public OfferState State { get; private set; }

    public IReadOnlyList<Fragment> Fragments => fragments;

    public int ProposalBytes =>
        ProposalHeadBytes + ProposedFragmentBytes * Math.Min(fragments.Count, OfferLimits.FragmentsMax);

    public TimeSpan LeaseLeft => _lease is not { } lease ? TimeSpan.Zero
        : _pushTimeout is { } timeout ? route.LeaseEnd(timeout) - time.GetElapsedTime(lease.AnsweredAt)
        : route.LeaseEnd(TimeSpan.MaxValue / 2);

    /// <summary>Starts the next offer with fragments that were just taken.</summary>
    /// <param name="wasOffered">Whether an earlier process or forwarder offered the fragments, to a writer that is no
    /// longer known.</param>
    public void Begin(bool wasOffered)
    {
        if (!wasOffered)
        {
            if (_recorded is not null) route.LeaseWaits?.Remove(lane.Key);
            _recorded = null;
            MoveTo(OfferState.Unsent);
            return;
        }

        // Do not call MoveTo: the spool's send mark must stay, because it may also cover later fragments.
        State = OfferState.InDoubt;
        if (_lease is not null) return;
        var wait = route.LeaseWaits?.GetOrAdd(lane.Key, fragments[0].Id, _waitsSince);
        _waitsSince = wait?.Since ?? _waitsSince;
        _lease = new Lease(wait?.Writer ?? 0, _waitsSince);
        _recorded = (fragments[0].Id, null);
    }

    /// <summary>Records that a writer may push the offer. Call it before the last chunk is sent; a writer never pushes
    /// an incomplete offer.</summary>
    public void NoteUploaded(ulong writer)
    {
        if (State == OfferState.Unsent) MoveTo(OfferState.Uploaded);
        RenewLease(writer);
    }

    /// <summary>Grants or extends a writer's lease. Call it before the answer to a heartbeat is sent.</summary>
    public void RenewLease(ulong writer)
    {
        if (_recorded is var (fragment, leasedTo) && leasedTo != writer)
        {
            route.LeaseWaits?.NoteLease(lane.Key, fragment, writer);
            _recorded = (fragment, writer);
        }

        _lease = new Lease(writer, time.GetTimestamp());
    }

    public void NotePushTimeout(TimeSpan timeout)
    {
        if (!(_pushTimeout >= timeout)) _pushTimeout = timeout;
    }

    /// <summary>Updates the state and the lease after an attempt. Call it after the finished fragments were
    /// acknowledged.</summary>
    /// <param name="last">The writer's last message; null when the call failed.</param>
    public void EndAttempt(WriterMessage? last)
    {
        var outcome = last?.Outcome;
        if (outcome is not null && (_lease?.Writer == last!.Incarnation || fragments.Count == 0)) _lease = null;
        var next = (State, outcome) switch
        {
            (OfferState.InDoubt, _) or (OfferState.Uploaded, null) or (_, { IsRestInDoubt: true }) =>
                OfferState.InDoubt,
            _ => OfferState.Unsent,
        };
        if (fragments.Count > 0 && next != State) MoveTo(next);
    }

    /// <param name="linkBytesMax">The limit on compressed bytes; the first fragment may exceed it. An offer in doubt
    /// ignores the limit, because a writer can resend a lost outcome only if the same fragments are proposed
    /// again.</param>
    public Proposal CreateProposal(LaneKey offeredAs, long linkBytesMax)
    {
        var (destination, endpoint, tenant, partition) = offeredAs;
        var (_, backlogBytes, age) = lane.Backlog();
        var proposal = new Proposal
        {
            Protocol = OfferLimits.Protocol, Destination = destination, Endpoint = endpoint, Tenant = tenant,
            Partition = partition, IsInDoubt = State == OfferState.InDoubt, IsLeased = LeaseLeft > TimeSpan.Zero,
            LeasedTo = _lease?.Writer ?? 0, KeepsProgress = lane.KeepsProgress,
            BacklogBytes = backlogBytes, BacklogSeconds = (uint)age.TotalSeconds,
        };
        if (lane.AddedBytes is { } added) proposal.AddedBytes = added;
        var (bytes, linkBytes) = (0L, 0L);
        foreach (var fragment in fragments.Take(OfferLimits.FragmentsMax))
        {
            (bytes, linkBytes) = (bytes + OutcomeBook.SizeOf(fragment), linkBytes + fragment.Body.Length);
            if (bytes > OfferLimits.BytesMax || !PushBody.IsWhole(fragment)) break;
            if (linkBytes > linkBytesMax && proposal.Fragments.Count > 0 && State == OfferState.Unsent) break;
            proposal.Fragments.Add(new ProposedFragment
            {
                Id = fragment.Id, Length = fragment.Body.Length, Checksum = Crc32C.Of(fragment.Body.Span),
                Contents = fragment.Facts.ToContents(), Account = fragment.Account,
            });
        }

        AddProgress(proposal);
        if (proposal.Fragments.Count == 0) return proposal;

        var order = lane.GetOrder([.. fragments.Take(proposal.Fragments.Count)]);
        proposal.IsOvertaken = order == SendOrder.Overtaken;
        proposal.IsFollowed = order == SendOrder.Followed;
        return proposal;
    }

    /// <summary>Records the push progress that a writer has reported for these fragments. Never waits.</summary>
    public void NoteProgress(ByteString record)
    {
        if (record.IsEmpty) return;
        var reported = ProgressRecord.Read(record.ToByteArray()).ToLookup(one => one.Key.Id, one => one.Value);
        lane.NoteProgress(fragments.Where(fragment => reported.Contains(fragment.Id))
            .ToDictionary(fragment => fragment, fragment => reported[fragment.Id].First()));
    }

    /// <summary>Marks the entries that the recorded progress lists as unsent as in doubt. Call it before an upload to a
    /// writer that will push them without reporting that first.</summary>
    public async ValueTask PutInDoubtAsync(Proposal proposal)
    {
        var known = ListProgress(proposal);
        if (known.Count == 0) return;
        lane.NoteProgress(known.ToDictionary(one => one.Key, one => one.Value.PutInDoubt()));
        await FlushProgressAsync();
    }

    public ValueTask FlushProgressAsync() => lane.FlushProgressAsync(CancellationToken.None);

    private Dictionary<Fragment, FragmentProgress> ListProgress(Proposal proposal)
    {
        var known = new Dictionary<Fragment, FragmentProgress>();
        foreach (var fragment in fragments.Take(proposal.Fragments.Count))
        {
            var progress = lane.GetProgress(fragment);
            if (progress is not null) known[fragment] = progress;
        }

        return known;
    }

    /// <summary>Adds the recorded progress of earlier pushes to the proposal. While that record exceeds
    /// <see cref="OfferLimits.ProgressBytesMax"/>, the second half of the proposal's fragments is removed. If the
    /// record of a single fragment is too large, the fragment is proposed without it.</summary>
    private void AddProgress(Proposal proposal)
    {
        var known = ListProgress(proposal);
        if (known.Count == 0) return;
        var record = ProgressRecord.Write(known.ToDictionary(one => FragmentName.Of(one.Key), one => one.Value));
        var half = proposal.Fragments.Count / 2;
        if (record.Length <= OfferLimits.ProgressBytesMax) proposal.Progress = ByteString.CopyFrom(record);
        else if (half > 0)
        {
            while (proposal.Fragments.Count > half) proposal.Fragments.RemoveAt(half);
            AddProgress(proposal);
        }
    }

    /// <summary>Sets the state and the spool's send mark, so that every state except Unsent becomes InDoubt after a
    /// restart.</summary>
    private void MoveTo(OfferState state)
    {
        State = state;
        lane.NoteBegun(state == OfferState.Unsent ? fragments[0].Id - 1 : fragments[^1].Id);
    }

    /// <param name="Writer">The random id of the writer's current run; 0 if it is unknown.</param>
    /// <param name="AnsweredAt">When this host last granted or extended the lease, by finishing an upload or answering
    /// a heartbeat. For a lease from an earlier process or forwarder, when the wait for it began.</param>
    private readonly record struct Lease(ulong Writer, long AnsweredAt);
}
