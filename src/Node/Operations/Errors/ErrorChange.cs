using Weir.Node.Operations.Search;
using Weir.Protocol.Time;

namespace Weir.Node.Operations.Errors;

/// <summary>In the order of the list.</summary>
internal enum ErrorChange { New, Growing, None, Old }

/// <summary>Decides whether a kind of error is new or growing.</summary>
internal static class ErrorChanges
{
    /// <summary>How long a kind must have been absent from the stored lines to be new, ns.</summary>
    private const long AbsenceMin = 3600 * UnixNanoseconds.PerSecond;

    /// <summary>The end of the trend that is compared with the time before it: two hours of a day.</summary>
    private const int RecentBuckets = 2;

    /// <summary>A kind has stopped after a pause of this length, ns, and of this many times its usual pause.</summary>
    private const long PauseMin = 180 * UnixNanoseconds.PerSecond, PauseFactor = 4;

    private const int GrowthFactorMin = 2;

    /// <summary>Fewer additional entries occur by chance.</summary>
    private const int GrowthMin = 10;

    /// <summary>The time before a span must be at least this share of it for a comparison.</summary>
    private const double ComparedShareMin = 0.1;

    /// <param name="readFrom">From this time on, the stores that have the kind were read in full, ns.</param>
    /// <param name="from">The period, ns.</param>
    public static ErrorChange Of(ErrorKind kind, long readFrom, long from, long to)
    {
        if (kind.IsOld) return ErrorChange.Old;
        // The trend holds stored entries only, and a live sample has no past.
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
