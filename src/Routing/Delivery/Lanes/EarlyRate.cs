namespace Weir.Routing.Delivery.Lanes;

/// <summary>The average rate at which a backlog is delivered, measured from its first acknowledgement. A lane's moving
/// average starts at zero, so at first it would predict many times the real wait. Not thread-safe.</summary>
internal sealed class EarlyRate(TimeProvider time)
{
    // The rate is unknown for this long, because the first pushes use the endpoint's burst allowance.
    private static readonly TimeSpan TimeMin = TimeSpan.FromSeconds(3);

    // After this long, the lane's moving average is used instead, because it has reached 95 % of the real rate.
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(90);

    private long? _startedAt;
    private long _bytes;

    /// <summary>The rate. It is 0 while it is still unknown, and null once the lane's moving average is more
    /// accurate.</summary>
    public double? BytesPerSecond
    {
        get
        {
            var elapsed = _startedAt is { } at ? time.GetElapsedTime(at) : TimeSpan.Zero;
            if (elapsed > TimeMax) return null;
            return elapsed < TimeMin ? 0 : _bytes / elapsed.TotalSeconds;
        }
    }

    public void Add(long bytes)
    {
        _startedAt ??= time.GetTimestamp();
        _bytes += bytes;
    }

    public void Clear()
    {
        _startedAt = null;
        _bytes = 0;
    }
}
