using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Calls;

/// <summary>The send window of a host: the limit on the unconfirmed bytes of all its uploads to writers. The window is
/// sized from the receipts with which writers confirm those bytes. Thread-safe.</summary>
/// <remarks>TCP and HTTP/2 would buffer a minute of a slow link's traffic. The answer to a heartbeat would wait behind
/// that traffic, and the writer's lease would expire. So the window holds only the bytes that the measured bandwidth
/// carries in one round trip plus <see cref="QueueDelay"/>.</remarks>
internal sealed class Uplink(TimeProvider time)
{
    /// <summary>The maximum number of unconfirmed segments of one upload. A segment is the part of an upload that one
    /// receipt confirms. The second segment keeps the link busy while the receipt for the first returns.</summary>
    public const int SegmentsMax = 2;

    /// <summary>The smallest send window, which is also the initial one. Its segments have 1 KiB, to which framing adds
    /// about 5 %.</summary>
    private const int WindowBytesMin = 1024 * SegmentsMax * OfferLimits.UploadsMax;

    /// <summary>The largest factor by which one receipt can grow the window. A traffic shaper's burst could otherwise
    /// mislead the measurement.</summary>
    private const int GrowthMax = 4;

    /// <summary>The size limit of an offer, as a multiple of its share of the send window. Such an offer takes about
    /// ten seconds to upload, so the idle time while the host waits for the outcome wastes little bandwidth.</summary>
    private const int WindowsPerOffer = 20;

    /// <summary>The lowest limit on the bytes of unanswered proposals, enough for about 130 small ones. The limit grows
    /// with the send window.</summary>
    private const int ProposalBytesMin = 32 * 1024;

    private static readonly TimeSpan QueueDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private long _windowBytes = WindowBytesMin;
    private long _confirmedBytes;
    private TimeSpan _roundTrip = OfferLimits.Lease; // the shortest recent delay of a receipt
    private int _uploads;
    private bool _hasReceipts = true;

    /// <summary>Limits the bytes of proposals (the messages that announce offers) that no writer has answered yet. A
    /// host sends them without waiting for demand, so the proposals of 1,000 lanes would fill a slow link until all
    /// calls time out.</summary>
    public ByteGate Proposals { get; } = new(ProposalBytesMin, int.MaxValue);

    /// <summary>How many bytes an upload sends per receipt.</summary>
    public int SegmentBytes
    {
        get
        {
            lock (_gate) return (int)(GetShare(_uploads) / SegmentsMax);
        }
    }

    /// <summary>Compressed bytes that a new offer should not exceed.</summary>
    public long OfferBytes
    {
        get
        {
            lock (_gate) return _hasReceipts ? GetShare(_uploads + 1) * WindowsPerOffer : OfferLimits.BytesMax;
        }
    }

    /// <param name="hasReceipts">False for a relayed offer. Its link cannot be measured.</param>
    public void BeginUpload(bool hasReceipts)
    {
        lock (_gate) (_uploads, _hasReceipts) = (_uploads + 1, hasReceipts);
        Proposals.Lift(!hasReceipts);
    }

    public void EndUpload()
    {
        lock (_gate) _uploads--;
    }

    public Segment BeginSegment(int bytes)
    {
        lock (_gate) return new Segment(bytes, time.GetTimestamp(), _confirmedBytes);
    }

    /// <summary>Resizes the window by the bytes of all uploads that arrived while this segment was in flight.</summary>
    public void Confirm(Segment segment)
    {
        var delay = time.GetElapsedTime(segment.SentAt);
        lock (_gate)
        {
            _confirmedBytes += segment.Bytes;
            // Keep the shortest delay of a receipt as the round-trip time. Adopt a much longer delay only at the
            // smallest window, where it must come from the network and not from bytes that this host has queued.
            if (delay < _roundTrip || (_windowBytes == WindowBytesMin && delay > _roundTrip + QueueDelay))
                _roundTrip = delay;
            var growth = Math.Min((_roundTrip + QueueDelay) / delay, GrowthMax);
            var measured = (long)((_confirmedBytes - segment.ConfirmedBefore) * growth);
            // A timely receipt never shrinks the window: the host may just have had little to send.
            Resize(growth >= 1 ? Math.Max(measured, _windowBytes) : Math.Min(measured, _windowBytes));
        }
    }

    /// <summary>Starts again from the smallest window, because the link has failed or slowed down.</summary>
    public void Reset()
    {
        lock (_gate) Resize(WindowBytesMin);
    }

    private void Resize(long windowBytes)
    {
        _windowBytes = Math.Clamp(windowBytes, WindowBytesMin, OfferLimits.BytesMax);
        Proposals.Resize(Math.Max(_windowBytes, ProposalBytesMin));
    }

    private long GetShare(int uploads) => _windowBytes / Math.Clamp(uploads, 1, OfferLimits.UploadsMax);

    /// <summary>A part of an upload that one receipt confirms.</summary>
    internal readonly record struct Segment(int Bytes, long SentAt, long ConfirmedBefore);
}
