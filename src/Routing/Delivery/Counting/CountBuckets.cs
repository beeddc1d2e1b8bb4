using Weir.Protocol.Cluster;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Operations on the time buckets of one series, which are kept in ascending order.</summary>
internal static class CountBuckets
{
    /// <returns>The index of the first bucket that is not before the given one.</returns>
    public static int Find(CountSeries series, long bucket)
    {
        var low = 0;
        for (var high = series.Buckets.Count; low < high;)
        {
            var middle = (low + high) / 2;
            if (series.Buckets[middle] < bucket) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    public static bool Contains(CountSeries series, long bucket)
    {
        var at = Find(series, bucket);
        return at < series.Buckets.Count && series.Buckets[at] == bucket;
    }

    public static void Add(CountSeries series, LineCounter counter, long bucket, long lines, double value)
    {
        var at = Find(series, bucket);
        if (at < series.Buckets.Count && series.Buckets[at] == bucket)
        {
            series.Lines[at] += lines;
            series.Values[at] = counter.Combine(series.Values[at], value);
            return;
        }

        series.Buckets.Insert(at, bucket);
        series.Lines.Insert(at, lines);
        series.Values.Insert(at, value);
    }

    public static void RemoveFirst(CountSeries series)
    {
        series.Buckets.RemoveAt(0);
        series.Lines.RemoveAt(0);
        series.Values.RemoveAt(0);
    }

    /// <summary>Sorts the buckets of a series that was read from storage, where they may be in any order.</summary>
    public static void Sort(CountSeries series)
    {
        var sorted = series.Buckets.Zip(series.Lines, series.Values).OrderBy(one => one.First).ToList();
        for (var i = 0; i < sorted.Count; i++) (series.Buckets[i], series.Lines[i], series.Values[i]) = sorted[i];
    }

    /// <returns>The clock step in buckets, rounded to the nearest whole number.</returns>
    public static long GetShift(long stepMs, long bucketMs) => (long)Math.Round((double)stepMs / bucketMs);

    /// <param name="bucketMs">The bucket width; 0 for an unknown counter, whose series is not changed.</param>
    public static void Shift(CountSeries series, long stepMs, long bucketMs)
    {
        var shift = bucketMs > 0 ? GetShift(stepMs, bucketMs) : 0;
        for (var i = 0; i < series.Buckets.Count; i++) series.Buckets[i] += shift;
    }
}
