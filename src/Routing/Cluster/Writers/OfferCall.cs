using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Routing.Cluster.Writers;

/// <summary>A writer's side of one offer: from the host's proposal to the outcome.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class OfferCall(
    TimedCall<WriterMessage, HostMessage> call, Caller caller, Intake intake, CancellationToken cancel)
{
    /// <summary>If less than this is left of an offer's lease, a heartbeat renews it before the offer waits for a
    /// batch.</summary>
    private static readonly TimeSpan LeaseMin = OfferLimits.Lease - OfferLimits.HeartbeatEvery / 2;

    /// <summary>The push timeout that hosts assume for an endpoint without one. A push that takes longer may be
    /// duplicated.</summary>
    private static readonly TimeSpan UnlimitedPush = TimeSpan.FromMinutes(1);

    /// <summary>The longest push timeout that is reported to hosts for an endpoint without lookups. Waiting longer
    /// would not help, because a push in doubt is then repeated anyway.</summary>
    private static readonly TimeSpan PushWithoutLookup = TimeSpan.FromSeconds(10);

    private readonly IntakeContext _context = intake.Context;
    private Caller _host = caller;
    private EndpointSettings? _endpoint;
    private Slot? _slot;
    private long _askedAt; // when the demand or the last heartbeat was sent

    /// <summary>The time until the next heartbeat. Like the lease, it counts from when the last one was sent.</summary>
    private TimeSpan UntilHeartbeat =>
        TimeSpan.FromTicks(Math.Max((OfferLimits.HeartbeatEvery - _context.Time.GetElapsedTime(_askedAt)).Ticks, 0));

    /// <summary>Serves a call. Returns when the call has ended and nothing of its offer is left on this
    /// writer.</summary>
    /// <param name="cancel">Cancelled when the call has broken.</param>
    /// <param name="readmit">Cancelled when the caller must be admitted again. The call then ends after the current
    /// offer.</param>
    public static async Task RunAsync(
        ICall<WriterMessage, HostMessage> call, Caller caller, Intake intake, CancellationToken cancel,
        CancellationToken readmit = default)
    {
        using var timed = new TimedCall<WriterMessage, HostMessage>(
            call, OfferLimits.TurnMax, intake.Context.Time, cancel);
        try
        {
            var message = await timed.ReceiveAsync();
            if (message.Lookup is not null)
            {
                var answer = await HostLookups.AnswerAsync(message.Lookup, caller, intake, cancel);
                await timed.SendAsync(answer);
                return;
            }

            while (!readmit.IsCancellationRequested)
            {
                var keepsCall = await new OfferCall(timed, caller, intake, cancel).RunAsync(message.Proposal);
                if (!keepsCall) break;
                var next = await ReceiveNextAsync(timed);
                if (next is null) break;
                message = next;
            }
        }
        catch (CallException failure) when (!cancel.IsCancellationRequested)
        {
            intake.Context.Refused.Refused(Refusals.Of("silent",
                $"the writer abandoned a host's offer: {failure.Message}; the host will retry; if this persists, check "
                + "the host and its network"), caller.Name);
        }
        catch (Exception broken) when (broken is CallException or OperationCanceledException)
        {
            // The host still has the fragments, and calls again.
        }
    }

    /// <returns>The next message; null if the host has ended the call or sends no further offer.</returns>
    private static async ValueTask<HostMessage?> ReceiveNextAsync(TimedCall<WriterMessage, HostMessage> call)
    {
        try
        {
            return await call.ReceiveAsync(OfferLimits.KeptCallIdleMax);
        }
        catch (CallException)
        {
            return null;
        }
    }

    /// <returns>Whether the host may make another offer in this call.</returns>
    private async Task<bool> RunAsync(Proposal? proposal)
    {
        if (_host.IsWriter && proposal?.RelayedFor is { } relayed) _host = relayed;
        var fault = ProposalCheck.FindFault(proposal);
        var last = fault is not null ? Refuse(fault) : await AnswerAsync(proposal!);
        if (last is not null) await SendAsync(last);
        return last?.Outcome is not null && proposal!.KeepsCall;
    }

    /// <returns>The last message for the host; null if another writer has already sent it through the relay.</returns>
    private async Task<WriterMessage?> AnswerAsync(Proposal proposal)
    {
        _endpoint = intake.FindEndpoint(proposal.Destination, proposal.Endpoint);
        var refusal = intake.FindRefusal(_host, proposal, _endpoint) ?? intake.FindRouteRefusal(proposal, _endpoint);
        if (refusal is not null) return Refuse(refusal);
        using var lane = intake.HostLanes.Open(_host.Id, proposal);
        await WaitWithStatusAsync(lane.AwaitTurnAsync);
        // A host that has missed an outcome makes the same offer again.
        var known = lane.Recall(proposal);
        if (known is not null) return new WriterMessage { Outcome = known };

        var key = SlotKey.Of(proposal, _host.Id, intake.SlotCount);
        var owner = await intake.LocateAsync(key, cancel);
        if (owner is not null)
        {
            if (!proposal.WantsRelay) return new WriterMessage { MovedTo = owner };
            var isRelayed = await OfferRelay.TryPassOnAsync(
                call, proposal, _host, intake.Calls.Offer(owner), _context.Time, cancel);
            if (isRelayed) return null;
        }

        if (intake.IsStoppingFor(_host, key)) return new WriterMessage { MovedTo = "" };
        if (!intake.TryServe(_host, key, out _slot, out refusal))
        {
            var refused = Refuse(refusal);
            var other = intake.FindOtherWriter(key);
            return other is null ? refused : new WriterMessage { MovedTo = other };
        }

        // Another writer may still push these fragments until its lease ends.
        var isLeasedElsewhere = proposal.IsLeased && proposal.LeasedTo != _context.Incarnation;
        if (isLeasedElsewhere && !lane.HasFinished(proposal)) return new WriterMessage { IsLeased = true };
        return await ServeAsync(proposal, _slot, lane);
    }

    private async Task<WriterMessage> ServeAsync(Proposal proposal, Slot slot, HostLanes.Use lane)
    {
        var announced = new Announcement(Offer.RequestBytesOf(proposal));
        Offer? offer = null;
        try
        {
            try
            {
                await WaitWithStatusAsync(async stop =>
                {
                    await slot.AnnounceAsync(announced, stop);
                    if (!slot.IsClosed) offer = await slot.ReserveAsync(_host, proposal, lane.Uploads, stop);
                });
                if (slot.IsClosed) return new WriterMessage { Outcome = new Outcome() };
                var refusal = await ReceiveAsync(offer!);
                if (refusal is not null) return Refuse(refusal);
            }
            finally
            {
                if (offer is not null) lane.Uploads.Exit(0);
            }

            var needsSuccessor = slot.IsClosed && offer!.LeaseLeft < LeaseMin;
            var next = needsSuccessor ? await OpenSuccessorAsync(slot, proposal) : null;
            if (next is not null)
            {
                announced = new Announcement(offer!.RequestBytes);
                _slot = next;
                slot = next;
                await WaitWithStatusAsync(stop => next.AnnounceAsync(announced, stop));
            }

            var earlyRefusal = offer!.LeaseLeft < LeaseMin ? await SendHeartbeatAsync(offer) : null;
            if (earlyRefusal is not null) return Refuse(earlyRefusal);
            slot.Add(announced, offer);
            while (true)
            {
                var hasEnded = await WaitForEndAsync(offer);
                if (hasEnded) break;
                var refusal = await SendHeartbeatAsync(offer);
                if (refusal is not null) return Refuse(refusal);
            }

            return new WriterMessage
            {
                Outcome = await offer.Ended, HasRoom = slot.HasRoom, Progress = offer.Progress.TakeChanges(),
                CatchUpBytes = slot.CatchUpBytes, OfferGapMs = ChooseGapMs(proposal),
            };
        }
        finally
        {
            slot.Withdraw(announced);
            if (offer is not null)
            {
                slot.Revoke(offer);
                lane.Remember(proposal, await offer.Ended);
            }
        }
    }

    /// <returns>False if a heartbeat is due first, either by its interval or to report new progress.</returns>
    private async ValueTask<bool> WaitForEndAsync(Offer offer)
    {
        if (!offer.Ended.IsCompleted) await offer.Progress.Due.WaitAsync(UntilHeartbeat, _context.Time, cancel);
        return offer.Ended.IsCompleted;
    }

    /// <summary>Opens the successor of a closed slot. A temporary slot can close during a slow upload, and the offer
    /// then moves to the new one.</summary>
    /// <returns>Null when the offer has to go back to its host.</returns>
    private async ValueTask<Slot?> OpenSuccessorAsync(Slot closed, Proposal proposal)
    {
        if (!proposal.WantsRelay)
        {
            var owner = await intake.LocateAsync(closed.Key, cancel);
            if (owner is not null) return null;
        }

        if (!intake.TryServe(_host, closed.Key, out var next, out _)) return null;
        return next.Endpoint == closed.Endpoint ? next : null;
    }

    /// <summary>Demands the bytes of an offer, and reads them.</summary>
    /// <returns>Null if the bytes have arrived intact.</returns>
    private async ValueTask<Refusal?> ReceiveAsync(Offer offer)
    {
        _askedAt = _context.Time.GetTimestamp();
        // Do not offer to confirm each chunk with a receipt if another writer relays the call. That writer sends its
        // own receipts to the host.
        await SendAsync(new WriterMessage { Demands = true, GivesReceipts = offer.Proposal.RelayedFor is null });
        var upload = new UploadReader(call, _context.Incarnation, _context.Time);
        var left = offer.Bodies;
        while (left.Length > 0)
        {
            var chunk = await upload.ReadAsync();
            if (chunk.IsEmpty || chunk.Length > left.Length) return ProposalCheck.Undemanded;
            chunk.Memory.CopyTo(left);
            left = left[chunk.Length..];
            // Move a slow upload to the budget for stalled offers, so that it leaves its endpoint's memory to others.
            if (_context.Time.GetElapsedTime(_askedAt) > WriterLimits.SlowFetchAfter) offer.Room.TryStall();
        }

        offer.Renew(_askedAt);
        if (offer.HasArrivedWhole()) return null;
        return Refusals.Of("checksum",
            "the writer rejected a fragment that was corrupted in transit",
            "the host will retry; if this persists, test the memory of both machines");
    }

    /// <returns>Null when the host has answered.</returns>
    private async ValueTask<Refusal?> SendHeartbeatAsync(Offer offer)
    {
        if (intake.IsRevoked(_host.Id)) return Refusals.Revoked;
        _askedAt = _context.Time.GetTimestamp();
        await SendAsync(new WriterMessage
        {
            Heartbeat = true, WantsWitness = offer.Witness.IsWanted, Progress = offer.Progress.TakeChanges(),
        });
        var answer = await call.ReceiveAsync();
        if (!answer.IsAlive) return ProposalCheck.Undemanded;
        offer.Witness.Answer(answer.Witness);
        offer.Renew(_askedAt);
        if (answer.WantsEnd) _slot!.Revoke(offer);
        offer.Progress.NoteAnswer();
        return null;
    }

    /// <summary>Awaits an operation, and meanwhile sends the host the lane's status at intervals.</summary>
    private async ValueTask WaitWithStatusAsync(Func<CancellationToken, Task> begin)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var work = begin(over.Token);
        try
        {
            if (_slot?.Trouble is not null && !work.IsCompleted) await SendAsync(new WriterMessage { Waits = true });
            var pause = WriterLimits.FirstWaitsAfter;
            while (true)
            {
                var isDone = await WaitAtMostAsync(work, pause);
                if (isDone) break;
                pause = OfferLimits.WaitsEvery;
                await SendAsync(new WriterMessage { Waits = true });
                _slot?.WakeOffers();
            }
        }
        finally
        {
            over.Cancel();
            await work.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await work;
    }

    private async ValueTask<bool> WaitAtMostAsync(Task work, TimeSpan longest)
    {
        await work.WaitAsync(longest, _context.Time, cancel).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancel.ThrowIfCancellationRequested();
        return work.IsCompleted;
    }

    private int ChooseGapMs(Proposal proposal)
    {
        var lineBytes = proposal.Fragments.Sum(fragment => (long)fragment.Contents.LineBytes);
        return lineBytes > OfferLimits.SmallLineBytesMax ? 0 : (int)_context.Pace.CountOffer().TotalMilliseconds;
    }

    private static TimeSpan GetPushTimeout(EndpointSettings endpoint)
    {
        var timeout = endpoint.Timeout > TimeSpan.Zero ? endpoint.Timeout : UnlimitedPush;
        return endpoint.Lookup is null && timeout > PushWithoutLookup ? PushWithoutLookup : timeout;
    }

    private WriterMessage Refuse(Refusal refusal)
    {
        _context.Refused.Refused(refusal, _host.Name);
        return new WriterMessage { Refusal = refusal };
    }

    private ValueTask SendAsync(WriterMessage message)
    {
        message.Incarnation = _context.Incarnation;
        PreviousRelease.AddFlags(message);
        if (message.Outcome is not null) message.KeepsCallMs = (int)OfferLimits.KeptCallIdleMax.TotalMilliseconds;
        if (_endpoint is not null) message.PushTimeoutMs = (long)GetPushTimeout(_endpoint).TotalMilliseconds;
        if ((message.Waits || message.Heartbeat) && _slot?.Trouble is { } trouble)
            message.Trouble = HostTexts.Of(trouble, _context.Time.GetUtcNow());
        if (_slot is not null) intake.Detours.Observe(_slot, message);
        return call.SendAsync(message);
    }
}
