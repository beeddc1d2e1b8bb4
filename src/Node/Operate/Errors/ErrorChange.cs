using Weir.Node.Operate.Search;
using Weir.Protocol.Time;

namespace Weir.Node.Operate.Errors;

/// <summary>How a kind of error has changed. The list of errors is sorted in this order.</summary>
internal enum ErrorChange { New, Growing, None, Old }

/// <summary>Decides whether a kind of error is new or growing.</summary>
internal static class ErrorChanges
{
    /// <summary>How long a kind of error must have been absent from the stored lines to count as new, in
    /// nanoseconds.</summary>
    private const long AbsenceMin = 3600 * UnixNanoseconds.PerSecond;

    /// <summary>The number of final trend buckets that are compared with the earlier time. For a period of one day,
    /// they cover two hours.</summary>
    private const int RecentBuckets = 2;

    /// <summary>A kind has stopped if it has been absent for both <c>PauseMin</c> nanoseconds and <c>PauseFactor</c>
    /// times its usual interval.</summary>
    private const long PauseMin = 180 * UnixNanoseconds.PerSecond, PauseFactor = 4;

    private const int GrowthFactorMin = 2;

    /// <summary>The minimum number of additional entries that counts as growth. Fewer can occur by chance.</summary>
    private const int GrowthMin = 10;

    /// <summary>A kind can count as growing in a time span only if the stored history before that span is at least this
    /// fraction of the span's length. For example, a span of 10 hours needs 1 hour of history.</summary>
    private const double ComparedShareMin = 0.1;

    /// <param name="readFrom">The time from which the stores with this kind of error were read in full, in Unix
    /// nanoseconds.</param>
    /// <param name="from">The start of the period, in Unix nanoseconds.</param>
    public static ErrorChange Of(ErrorKind kind, long readFrom, long from, long to)
    {
        if (kind.IsOld) return ErrorChange.Old;
        // The trend counts only stored entries. A live sample has no history to compare with.
        var stored = kind.Trend.Sum(count => (double)count);
        if (stored == 0) return ErrorChange.None;
        if (kind.PreviousCount == 0 && Math.Max(kind.First, from) - readFrom >= AbsenceMin) return ErrorChange.New;
        var previous = kind.PreviousCount - kind.OlderCount;
        readFrom = Math.Max(readFrom, ErrorGrouping.GetComparisonStart(from, to));
        var usualPause = (kind.Last - Math.Max(kind.First, from)) / stored;
        if (to - kind.Last > Math.Max(PauseMin, PauseFactor * usualPause)) return ErrorChange.None;
        var recent = kind.Trend.TakeLast(RecentBuckets).Sum(count => (double)count);
        var recentFrom = from + (kind.Trend.Length - RecentBuckets) * ErrorGrouping.GetStep(from, to);
        var isGrowing = HasGrown(stored, from, previous)
            || HasGrown(recent, recentFrom, previous + stored - recent);
        return isGrowing ? ErrorChange.Growing : ErrorChange.None;

        bool HasGrown(double count, long start, double earlier)
        {
            var share = (double)(start - readFrom) / Math.Max(1, to - start);
            return share >= ComparedShareMin && count >= GrowthFactorMin * earlier / share + GrowthMin;
        }
    }
}
