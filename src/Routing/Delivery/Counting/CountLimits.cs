namespace Weir.Routing.Delivery.Counting;

/// <summary>The limits of counting lines for alert rules.</summary>
internal static class CountLimits
{
    /// <summary>The edge of a window is exact to one bucket.</summary>
    public const int BucketsPerWindow = 60;

    /// <summary>A long <c>offset</c> widens the buckets, so that it needs no more than these.</summary>
    public const int BucketsPerOffset = 1440;

    /// <summary>Of one counter and tenant: enough to group by host in a large fleet.</summary>
    public const int GroupsMax = 5000;

    /// <summary>Of all counters.</summary>
    public const int SeriesMax = 20_000;

    /// <summary>Of all series, at 24 bytes each.</summary>
    public const int BucketsMax = 600_000;

    /// <summary>Of one series. Only late counts can have more, and the oldest are dropped.</summary>
    public const int SeriesBucketsMax = 4000;

    /// <summary>The counts that have left their window while a node could not report them.</summary>
    public const int LateSeriesMax = 2000, LateBucketsMax = 40_000;

    /// <summary>How long late counts are kept: enough for an outage over a weekend.</summary>
    public const long LateMsMax = 3 * TimeSpan.MillisecondsPerDay;

    /// <summary>The lines that a new node keeps until it has the counters.</summary>
    public const int EarlyBytesMax = 16 << 20;

    /// <summary>The streams that one series of a report names.</summary>
    public const int StreamsMax = 16;

    /// <summary>For a <c>new</c> rule, a node reports each service and kind of error once in this time.</summary>
    public const long KindPeriodMs = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Of one service and rule.</summary>
    public const int KindsPerPeriodMax = 2000;

    /// <summary>A service with more kinds in a period leaves the last fifth of the groups to other services.</summary>
    public const int KindsBeforeFlood = 100, FloodGroupsMax = GroupsMax / 5 * 4;

    /// <summary>The sources whose last entry is kept until it has ended, and the bytes of those entries.</summary>
    public const int OpenEntriesMax = 20_000, OpenBytesMax = 32 << 20;

    /// <summary>How long an entry waits for its next line while its source is blocked.</summary>
    public const long BlockedEntryMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>A scope is escaped in its group, which takes up to nine times its length.</summary>
    public const int ScopeLengthMax = 100;

    public const int LabelLengthMax = 200, GroupLengthMax = 2000, ExampleBytesMax = 500;

    /// <summary>Loki's <c>creation_grace_period</c>: it rejects entries that are further in the future.</summary>
    public const long FutureMsMax = 10 * TimeSpan.MillisecondsPerMinute;
}
