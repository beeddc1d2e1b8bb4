namespace Weir.Node.Watch.Services;

/// <summary>Counts in equal buckets of a sliding window that ends now. Times are measured from any fixed start, and
/// must not decrease. Not thread-safe.</summary>
internal sealed class SlidingCounts(TimeSpan period)
{
    private const int Buckets = ServiceLimits.TrendBuckets;

    /// <summary>The shortest time that a rate is averaged over, so that a few lines in the first seconds do not inflate
    /// it.</summary>
    private const double SecondsMin = 10;

    // the counts from the oldest non-empty bucket on, which keeps short-lived services small
    private long[] _counts = [];
    private long _newest;

    private TimeSpan Step => period / Buckets;

    public void Add(TimeSpan now, long count)
    {
        if (_counts.Length == 0 || GetBucket(now) > _newest)
        {
            _counts = [.. Read(now).AsSpan(..^1).TrimStart(0L), 0];
            _newest = GetBucket(now);
        }

        _counts[^1] += count;
    }

    /// <returns>The count of each bucket, oldest first.</returns>
    public long[] Read(TimeSpan now)
    {
        var counts = new long[Buckets];
        var end = Buckets - (int)Math.Clamp(GetBucket(now) - _newest, 0, Buckets);
        var kept = Math.Min(end, _counts.Length);
        _counts.AsSpan(^kept).CopyTo(counts.AsSpan(end - kept));
        return counts;
    }

    /// <returns>The average per second in the newest buckets, the last of which is incomplete.</returns>
    public double ReadRate(TimeSpan now, int buckets = Buckets)
    {
        var sum = Read(now).TakeLast(buckets).Sum();
        var start = Step * Math.Max(0, GetBucket(now) - buckets + 1);
        return sum / Math.Max(SecondsMin, (now - start).TotalSeconds);
    }

    private long GetBucket(TimeSpan now) => now.Ticks / Step.Ticks;
}
