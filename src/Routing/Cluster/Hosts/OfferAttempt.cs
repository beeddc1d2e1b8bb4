using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>The host's side of the call for one attempt, from the proposal to the writer's last message.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class OfferAttempt(
    OfferForwarder forwarder, LaneOffer offer, Proposal proposal, string address,
    TimedCall<HostMessage, WriterMessage> call, Uplink uplink) : IOfferAttempt
{
    private (int Fragment, int Offset) _next; // the first byte that is not sent yet
    private bool _isPaced;

    public Proposal Proposal => proposal;

    public string Address => address;

    /// <summary>The writer's latest message; null before the first, and after a failure.</summary>
    public WriterMessage? Last { get; private set; }

    public CallException? Failure { get; private set; }

    private bool HasEnded =>
        Failure is not null || Last is { Waits: false, Demands: false, Receipt: false, Heartbeat: false };

    public Task<IOfferAttempt> OfferAsync() => RunStepAsync(async () =>
    {
        await call.SendAsync(new HostMessage { Proposal = proposal });
        await ReceiveUntilAsync(WriterMessage.BodyOneofCase.Demands);
    });

    public Task<IOfferAttempt> UploadAsync() => RunStepAsync(async () =>
    {
        if (proposal.Progress.IsEmpty) await offer.PutInDoubtAsync(proposal);
        uplink.BeginUpload(Last!.GivesReceipts);
        try
        {
            var bytes = proposal.Fragments.Sum(one => one.Length);
            // Ask for receipts only if the offer is larger than one segment, which is rare on a fast link.
            _isPaced = Last.GivesReceipts && bytes > uplink.SegmentBytes;
            await (_isPaced ? SendPacedAsync(bytes) : SendSegmentAsync(bytes));
        }
        finally
        {
            uplink.EndUpload();
        }
    });

    public Task<IOfferAttempt> AwaitOutcomeAsync() =>
        RunStepAsync(() => ReceiveUntilAsync(WriterMessage.BodyOneofCase.Outcome));

    public void Acknowledge() => forwarder.Conclude(this);

    /// <summary>Runs a step unless the attempt has ended. A failed call is recorded in <see cref="Failure"/> instead of
    /// thrown, so that the lane's stream continues.</summary>
    private async Task<IOfferAttempt> RunStepAsync(Func<Task> step)
    {
        try
        {
            if (!HasEnded) await step();
        }
        catch (CallException failure)
        {
            (Failure, Last) = (failure, null);
            if (_next != default) uplink.Reset();
        }

        return this;
    }

    /// <summary>Receives messages until the wanted one arrives or the writer ends the offer. Answers heartbeats
    /// meanwhile.</summary>
    private async Task ReceiveUntilAsync(WriterMessage.BodyOneofCase wanted)
    {
        do
        {
            Last = await call.ReceiveAsync();
            forwarder.NoteMessage(Last, address);
            // The writer still waits for an upload that was sent in one piece, so the send window is too large.
            if (Last.Waits && _next != default && !_isPaced) uplink.Reset();
            offer.NoteProgress(Last.Progress);
            if (!Last.Heartbeat) continue;
            offer.RenewLease(Last.Incarnation);
            if (!Last.Progress.IsEmpty) await offer.FlushProgressAsync();
            var witness = Last.WantsWitness ? await forwarder.FindWitnessAsync() : null;
            var answer = new HostMessage { IsAlive = true, Witness = witness, WantsEnd = forwarder.IsStopping };
            await call.SendAsync(answer);
        }
        while (Last.BodyCase != wanted && !HasEnded);
    }

    private async Task SendPacedAsync(int bytes)
    {
        var unconfirmed = new Queue<Uplink.Segment>(Uplink.SegmentsMax);
        while (bytes > 0 || unconfirmed.Count > 0)
        {
            while (bytes > 0 && unconfirmed.Count < Uplink.SegmentsMax)
            {
                var segment = uplink.BeginSegment(Math.Min(bytes, uplink.SegmentBytes));
                unconfirmed.Enqueue(segment);
                bytes -= segment.Bytes;
                await SendSegmentAsync(segment.Bytes);
            }

            await ReceiveUntilAsync(WriterMessage.BodyOneofCase.Receipt);
            if (HasEnded) return;
            uplink.Confirm(unconfirmed.Dequeue());
        }
    }

    private async Task SendSegmentAsync(int bytes)
    {
        var buffer = BufferPool.Rent(Math.Min(bytes, OfferLimits.ChunkBytesMax));
        while (bytes > 0)
        {
            var chunk = buffer.AsMemory(0, Math.Min(bytes, OfferLimits.ChunkBytesMax));
            Fill(chunk.Span);
            bytes -= chunk.Length;
            if (_next.Fragment == proposal.Fragments.Count) offer.NoteUploaded(Last!.Incarnation);
            await call.SendAsync(new HostMessage
            {
                Chunk = UnsafeByteOperations.UnsafeWrap(chunk), WantsReceipt = _isPaced && bytes == 0,
            });
        }

        BufferPool.Return(buffer); // not in a finally: a failed send may still read the buffer
    }

    /// <summary>Fills a chunk with the next bytes of the offer. Small fragments share a chunk, and large ones are
    /// split.</summary>
    private void Fill(Span<byte> chunk)
    {
        while (!chunk.IsEmpty)
        {
            var left = offer.Fragments[_next.Fragment].Body.Span[_next.Offset..];
            var length = Math.Min(left.Length, chunk.Length);
            left[..length].CopyTo(chunk);
            chunk = chunk[length..];
            _next = length == left.Length ? (_next.Fragment + 1, 0) : (_next.Fragment, _next.Offset + length);
        }
    }
}
