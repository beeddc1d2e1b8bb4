using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Decides how long a lane should wait after a small offer. A small offer costs a writer about the same
/// whatever it contains, so a busy writer saves CPU by asking for fewer and larger ones. Thread-safe.</summary>
internal sealed class OfferPace(TimeProvider time)
{
    /// <summary>The rate of small offers above which hosts are asked to wait. It takes about a fifth of a
    /// core.</summary>
    public const int OffersPerSecond = 500;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>A lane offers at most this often by itself, because of the default <c>batch_wait</c>.</summary>
    private static readonly TimeSpan UsualGap = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _periodStart = time.GetTimestamp();
    private int _offers;
    private TimeSpan _gap;

    /// <summary>Counts a small offer.</summary>
    /// <returns>The gap before its lane's next offer; zero unless the writer is busy.</returns>
    public TimeSpan CountOffer()
    {
        lock (_gate)
        {
            _offers++;
            var elapsed = time.GetElapsedTime(_periodStart);
            if (elapsed < Period) return _gap;

            // The measured rate is a result of the current gap, so that gap is scaled.
            var load = _offers / elapsed.TotalSeconds / OffersPerSecond;
            var gap = (_gap > UsualGap ? _gap : UsualGap) * load;
            _gap = gap <= UsualGap ? TimeSpan.Zero : gap < OfferLimits.GapMax ? gap : OfferLimits.GapMax;
            _offers = 0;
            _periodStart = time.GetTimestamp();
            return _gap;
        }
    }
}
