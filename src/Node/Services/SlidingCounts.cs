namespace Weir.Node.Services;

/// <summary>Counts in the equal parts of a period that ends now. Times count from any start, and never go back. Not
/// thread-safe.</summary>
internal sealed class SlidingCounts(TimeSpan period)
{
    private const int Buckets = ServiceLimits.TrendBuckets;

    /// <summary>A few lines in the first seconds are no rate.</summary>
    private const double SecondsMin = 10;

    private readonly long[] _counts = new long[Buckets]; // the newest last
    private long _newest;

    private TimeSpan Step => period / Buckets;

    public void Add(TimeSpan now, long count)
    {
        Advance(now);
        _counts[^1] += count;
    }

    /// <returns>The oldest first.</returns>
    public long[] Read(TimeSpan now)
    {
        Advance(now);
        return [.. _counts];
    }

    /// <returns>The average per second in the newest buckets, the last of which is incomplete.</returns>
    public double ReadRate(TimeSpan now, int buckets = Buckets)
    {
        var sum = Read(now).TakeLast(buckets).Sum();
        var start = Step * Math.Max(0, _newest - buckets + 1);
        return sum / Math.Max(SecondsMin, (now - start).TotalSeconds);
    }

    private void Advance(TimeSpan now)
    {
        var bucket = now.Ticks / Step.Ticks;
        var passed = (int)Math.Min(bucket - _newest, Buckets);
        if (passed <= 0) return;
        _counts.AsSpan(passed).CopyTo(_counts);
        _counts.AsSpan(Buckets - passed).Clear();
        _newest = bucket;
    }
}
