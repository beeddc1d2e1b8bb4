using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.Cluster.Calls;

/// <summary>The send window that all uploads of a host share, sized from the writers' receipts. Thread-safe.</summary>
/// <remarks>TCP and HTTP/2 would buffer a minute of a slow link's traffic, and a heartbeat behind that would miss its
/// lease. So the window holds one round trip and <see cref="QueueDelay"/> of the measured bandwidth.</remarks>
internal sealed class Uplink(TimeProvider time)
{
    /// <summary>Unconfirmed segments of one upload: the second keeps the link busy while a receipt returns.</summary>
    public const int SegmentsMax = 2;

    /// <summary>Also the initial window. Framing adds about 5 % to segments of 1 KiB.</summary>
    private const int WindowBytesMin = 1024 * SegmentsMax * OfferLimits.UploadsMax;

    /// <summary>Limits how far a traffic shaper's burst can mislead one measurement.</summary>
    private const int GrowthMax = 4;

    /// <summary>About ten seconds of the link, so that the pause for the outcome wastes little of it.</summary>
    private const int WindowsPerOffer = 20;

    /// <summary>Unanswered proposals may have this many bytes, or those of the window: about 130 small ones.</summary>
    private const int ProposalBytesMin = 32 * 1024;

    private static readonly TimeSpan QueueDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private long _windowBytes = WindowBytesMin;
    private long _confirmedBytes;
    private TimeSpan _roundTrip = OfferLimits.Lease; // the shortest seen
    private int _uploads;
    private bool _hasReceipts = true;

    /// <summary>Limits the proposals that no writer has answered yet. They are sent without demand, and those of 1,000
    /// lanes would fill a slow link until all calls time out.</summary>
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

    /// <param name="hasReceipts">False for an older writer. The link to it cannot be measured.</param>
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
            // A delay that remains at the smallest window comes from the path, not from this host's queue.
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
