using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Delivery.Counting;

/// <summary>One range expression of an alert rule: which lines count, and how their buckets are combined. Immutable.
/// </summary>
internal sealed class LineCounter
{
    private readonly string _function = "count_over_time";

    /// <exception cref="LogQlException">The text is invalid, or cannot be counted on separate hosts.</exception>
    public LineCounter(CounterSpec spec)
    {
        Spec = spec;
        if (IsByArrival) (Filter, RangeMs) = (LogFilter.Parse(spec.Text), spec.WindowMs);
        else
        {
            var range = LogQlParser.Parse(spec.Text) as RangeQuery
                ?? throw new LogQlException(spec.Text, 0, "expected a range expression");
            Filter = new LogFilter
            {
                Query = range.Lines,
                DetectsLevel = spec.Text.Contains(LineLevels.Detected, StringComparison.Ordinal)
                    || spec.By.Contains(LineLevels.Detected),
            };
            (_function, IsUnwrapped) = (range.Function, range.IsUnwrapped);
            (RangeMs, OffsetMs) = ((long)range.Range.TotalMilliseconds, (long)range.Offset.TotalMilliseconds);
        }

        CountsBytes = _function is "bytes_over_time" or "bytes_rate";
        BucketMs = spec.ListsKinds ? 1000 : Math.Max(
            1000, Math.Max(RangeMs / CountLimits.BucketsPerWindow, OffsetMs / CountLimits.BucketsPerOffset));
    }

    public CounterSpec Spec { get; private set; }

    public string Id => Spec.Id;

    public LogFilter Filter { get; }

    /// <summary>Whether the rule uses the short form, which counts a line by the time it was read instead of by its
    /// timestamp.</summary>
    public bool IsByArrival => Spec.WindowMs > 0;

    public bool IsUnwrapped { get; }

    public bool CountsBytes { get; }

    public long RangeMs { get; }

    public long OffsetMs { get; }

    public long BucketMs { get; }

    /// <summary>How long a line affects the result.</summary>
    public long WindowMs => RangeMs + OffsetMs;

    /// <summary>Whether partial results of the function can be merged.</summary>
    public static bool IsCombinable(string function) => function is "count_over_time" or "rate" or "bytes_over_time"
        or "bytes_rate" or "absent_over_time" or "sum_over_time" or "avg_over_time" or "min_over_time"
        or "max_over_time";

    /// <param name="spec">The new spec, which must count the same lines in the same way.</param>
    public LineCounter With(CounterSpec spec)
    {
        var copy = (LineCounter)MemberwiseClone();
        copy.Spec = spec;
        return copy;
    }

    /// <summary>Like a window, a bucket includes its end and excludes its start.</summary>
    public long GetBucket(long timeMs) => (timeMs + BucketMs - 1) / BucketMs;

    public long GetFirstBucket(long nowMs) => GetBucket(nowMs - OffsetMs - RangeMs + 1);

    /// <summary>Whether the bucket is in the window, or will enter it.</summary>
    public bool IsNeeded(long bucket, long nowMs) =>
        bucket >= GetFirstBucket(nowMs) && bucket <= GetBucket(nowMs + CountLimits.FutureMsMax);

    public double Combine(double one, double other) => _function switch
    {
        "min_over_time" => Math.Min(one, other),
        "max_over_time" => Math.Max(one, other),
        _ => one + other,
    };

    /// <returns>The value of the range expression; null if the window has no line.</returns>
    public double? Evaluate(CountSeries series, long nowMs)
    {
        var (first, last) = (GetFirstBucket(nowMs), GetBucket(nowMs - OffsetMs));
        var (lines, value) = (0.0, 0.0);
        for (var i = CountBuckets.Find(series, first); i < series.Buckets.Count && series.Buckets[i] <= last; i++)
        {
            value = lines == 0 ? series.Values[i] : Combine(value, series.Values[i]);
            lines += series.Lines[i];
        }

        return lines == 0 ? null : _function switch
        {
            "rate" or "bytes_rate" => value / (RangeMs / 1000.0),
            "avg_over_time" => value / lines,
            _ => value,
        };
    }
}
