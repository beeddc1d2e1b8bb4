using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Completes a row's figures for the time before a node started, which its <see cref="ServiceMeter"/> did not
/// see. The figures come from the stores, or are marked as unknown. Pure.</summary>
internal static class LineFigures
{
    /// <summary>The precision of a stored line's age. A store's summaries have timestamps only to the minute.</summary>
    private const double StoredPrecisionSeconds = 60;

    /// <param name="row">The row with the figures from the meters.</param>
    public static ServiceRow Complete(ServiceRow row, List<ServicePart> parts)
    {
        var meters = parts.FindAll(part => part.HasMeteredMs);
        var meteredMs = meters.Min(part => (long?)part.MeteredMs);
        var hasSeenLines = row.LastLineAgeSeconds is not null;
        // Check whether the meters have run for less than a day. If no part has a meter, assume this unless a line of
        // the service was seen.
        var lacksDay = meteredMs is null ? !hasSeenLines : meteredMs < ServiceLimits.ListedFor.TotalMilliseconds;
        if (!lacksDay) return row;
        row = row with
        {
            BytesPerDay = row.BytesPerDay > 0 ? row.BytesPerDay : null,
            UnknownTrendParts = CountUnknown(meteredMs ?? 0),
        };

        // A writer's store can have the same lines as the copies on the hosts, so the larger count is used.
        var stored = parts.Select(part => part.Stored).OfType<StoredVolume>().GroupBy(volume => volume.IsCentral)
            .MaxBy(volumes => volumes.Sum(volume => (double)volume.Bytes))?.ToList();
        if (stored is null) return AddPeriod(row, meters);
        // Use the store only if it has lines from before the meters started. Otherwise it has at most the lines that
        // the meters left out, such as the old lines of a file. Those are stamped with the time when they were first
        // read, so they would inflate the daily volume.
        var hasEarlierLines = !hasSeenLines || stored.Exists(volume => volume.FirstLineAgeMs > meteredMs);
        if (!hasEarlierLines) return AddPeriod(row, meters);
        var coversAllHosts = stored[0].IsCentral || meters.TrueForAll(part => part.Stored is not null);
        var coveredMs = coversAllHosts ? stored.Min(volume => volume.CoveredMs) : 0;
        var periodMs = Math.Max(meters.Max(part => (long?)part.MeteredMs) ?? 0, stored.Max(one => one.FirstLineAgeMs));
        row = AddStored(row, stored) with
        {
            UnknownTrendParts = Math.Min(row.UnknownTrendParts, CountUnknown(coveredMs)),
        };
        var isEarly = row.BytesPerDay > 0 && periodMs < ServiceLimits.DailyFigureAfter.TotalMilliseconds;
        return isEarly ? row with { MeasuredBytes = row.BytesPerDay, MeasuredSeconds = periodMs / 1000 } : row;
    }

    /// <summary>Replaces the daily volume with what was measured, unless a node has counted for long enough.</summary>
    private static ServiceRow AddPeriod(ServiceRow row, List<ServicePart> meters)
    {
        var longestMs = meters.Max(part => (long?)part.MeteredMs);
        var isEarly = row.BytesPerDay is not null && longestMs < ServiceLimits.DailyFigureAfter.TotalMilliseconds;
        return !isEarly ? row
            : row with { BytesPerDay = null, MeasuredBytes = row.BytesPerDay, MeasuredSeconds = longestMs / 1000 };
    }

    private static ServiceRow AddStored(ServiceRow row, List<StoredVolume> stored)
    {
        var trend = ServiceRows.AddUp(stored.Select(volume => volume.Lines));
        var age = stored.Min(volume => volume.LastLineAgeMs) / 1000.0;
        var isMeterNewer = row.LastLineAgeSeconds <= age + StoredPrecisionSeconds;
        return row with
        {
            BytesPerDay = Math.Max(row.BytesPerDay ?? 0, stored.Sum(volume => (double)volume.Bytes)),
            LineTrend = trend.Sum() > row.LineTrend.Sum() ? trend : row.LineTrend,
            LastLineAgeSeconds = isMeterNewer ? row.LastLineAgeSeconds : age,
        };
    }

    private static int CountUnknown(long knownMs)
    {
        var known = Math.Ceiling(knownMs / ServiceLimits.TrendPeriod.TotalMilliseconds * ServiceLimits.TrendBuckets);
        return ServiceLimits.TrendBuckets - (int)Math.Clamp(known, 0, ServiceLimits.TrendBuckets);
    }
}
