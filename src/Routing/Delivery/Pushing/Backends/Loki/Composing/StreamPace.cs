namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>The rate at which a stream is sent if it may exceed the per-stream rate limit that Loki has reported. The
/// rate starts below that limit, and rises while Loki accepts the stream, because sharding or an operator can raise the
/// limit.</summary>
internal sealed class StreamPace(double limit)
{
    private const double StartShare = 0.9;

    // The relative growth of the rate per second of sending. Each rejection halves it, so that a fixed limit is seldom
    // hit again.
    private const double GrowthMax = 0.1;
    private const double GrowthMin = 0.001;

    /// <summary>The longest interval between two requests, in seconds, so that a tiny limit does not stop the lane for
    /// hours.</summary>
    private const double IntervalMax = 10;

    private double _growth = GrowthMax;
    private double _nextAt;

    /// <summary>Bytes per second.</summary>
    public double Rate { get; private set; } = limit * StartShare;

    public double LimitedAt { get; private set; } = StreamState.Never;

    /// <returns>Seconds to wait before the request.</returns>
    public double Reserve(int bytes, double now)
    {
        var wait = Math.Max(_nextAt - now, 0);
        _nextAt = now + wait + Math.Min(bytes / Rate, IntervalMax);
        // Raise the rate only if it has delayed the stream, because only then has it been tested.
        if (wait > 0) Rate += _growth * bytes;
        return wait;
    }

    public void NoteLimited(double namedLimit, double now)
    {
        Rate = namedLimit * StartShare;
        LimitedAt = now;
        _growth = Math.Max(_growth / 2, GrowthMin);
    }
}
