namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>What the <see cref="EndpointKnowledge"/> remembers of one stream, under its lock. Times are seconds on its
/// monotonic clock.</summary>
/// <remarks>Three leaky buckets estimate what Loki has measured of the stream.</remarks>
internal sealed class StreamState
{
    public const double Never = double.NegativeInfinity;

    /// <summary>The cap on <see cref="ShardBytes"/>. Loki's estimate of a stream's rate falls by 40 % each second, so
    /// older bytes do not matter.</summary>
    private const double ShardBytesMax = 5 * LokiLimits.UnshardedRate;

    /// <summary>A stream with fewer bytes per second counts as quiet.</summary>
    private const double QuietRate = 50_000;

    private double _drainedAt;

    public double SentAt { get; private set; } = Never;

    public double AcceptedAt { get; set; } = Never;

    public double ProvenAt { get; set; } = Never;

    /// <summary>Lines with old timestamps that were accepted in shared requests since the stream last had its own
    /// request. If its next own request is accepted too, they count as stored.</summary>
    public int UnprovenLines { get; set; }

    /// <summary>For how many different hours rejected entries of the stream were moved by <see cref="TimeShards"/>. An
    /// hour counts again in each request that has such entries.</summary>
    public int ShardedHours { get; set; }

    public double RejectedAt { get; set; } = Never;

    /// <summary>The newest timestamp that was read from the stream's accepted pushes.</summary>
    public long Newest { get; set; }

    /// <summary>Seconds that the stream's entries have been behind the clock since
    /// <see cref="LaggingSince"/>.</summary>
    public double Lag { get; set; }

    public double LaggingSince { get; set; }

    /// <summary>The rate at which the stream is sent. Null until Loki has reported its per-stream rate limit, and the
    /// stream has exceeded it or may do so.</summary>
    public StreamPace? Pace { get; set; }

    /// <summary>Bytes above Loki's rate limit for a stream: the used part of the burst.</summary>
    public double BurstBytes { get; private set; }

    /// <summary>A leaky bucket of sent bytes that drains at <see cref="LokiLimits.UnshardedRate"/>. It decides how long
    /// a request must wait so that Loki does not shard the stream.</summary>
    public double ShardBytes { get; private set; }

    /// <summary>A leaky bucket of sent bytes that drains at <see cref="QuietRate"/>. While its level plus a
    /// request is at most <see cref="LokiLimits.UnshardedBurst"/>, the request is sent at once. Above that, requests
    /// are delayed so that Loki does not shard the stream.</summary>
    public double BusyBytes { get; private set; }

    public void Drain(double now, double streamRate)
    {
        var elapsed = now - _drainedAt;
        _drainedAt = now;
        BurstBytes = Math.Max(BurstBytes - elapsed * streamRate, 0);
        ShardBytes = Math.Max(ShardBytes - elapsed * LokiLimits.UnshardedRate, 0);
        BusyBytes = Math.Max(BusyBytes - elapsed * QuietRate, 0);
    }

    /// <summary>Counts a request before it is sent, so that other lanes with this stream wait for their turn.</summary>
    public void Add(int bytes, double streamBurst)
    {
        SentAt = _drainedAt;
        // Count up to twice the burst, so that a stream above Loki's rate limit is still recognized as such after the
        // bucket has drained a little between two requests.
        BurstBytes = Math.Min(BurstBytes + bytes, 2 * streamBurst);
        ShardBytes = Math.Min(ShardBytes + bytes, ShardBytesMax);
        BusyBytes = Math.Min(BusyBytes + bytes, 2 * LokiLimits.UnshardedBurst);
    }

    /// <summary>Makes sure that the buckets for sharding hold at least the bytes of a request that has just been
    /// answered. If the request was retried, the bytes from <see cref="Add"/> have drained before Loki received
    /// them.</summary>
    public void NoteArrived(int bytes)
    {
        ShardBytes = Math.Max(ShardBytes, bytes);
        BusyBytes = Math.Max(BusyBytes, bytes);
    }

    /// <summary>Seconds until Loki would not shard a request; infinite if the request is too large for that.</summary>
    public double GetUnshardedWait(int bytes)
    {
        if (BusyBytes + bytes <= LokiLimits.UnshardedBurst) return 0;
        if (bytes > LokiLimits.PieceBytes) return double.PositiveInfinity;
        return Math.Max(ShardBytes + bytes - LokiLimits.PieceBytes, 0) / LokiLimits.UnshardedRate;
    }
}
