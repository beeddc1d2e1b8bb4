namespace Weir.Routing.Delivery.Counting;

/// <summary>The limits of counting lines for alert rules.</summary>
internal static class CountLimits
{
    /// <summary>The number of buckets in a window. The edge of a window is accurate to one bucket.</summary>
    public const int BucketsPerWindow = 60;

    /// <summary>The most buckets that an <c>offset</c> may span. A longer offset makes the buckets wider.</summary>
    public const int BucketsPerOffset = 1440;

    /// <summary>The most groups of one counter and tenant, which is enough to group by host in a large fleet.</summary>
    public const int GroupsMax = 5000;

    /// <summary>The most series of all counters together.</summary>
    public const int SeriesMax = 20_000;

    /// <summary>The most buckets of all series together, at 24 bytes each.</summary>
    public const int BucketsMax = 600_000;

    /// <summary>The most buckets of one series. Only counts that could not be reported in time reach it, and their
    /// oldest buckets are then dropped.</summary>
    public const int SeriesBucketsMax = 4000;

    /// <summary>The limits for late counts, which left their window while a node could not report them.</summary>
    public const int LateSeriesMax = 2000, LateBucketsMax = 40_000;

    /// <summary>How long late counts are kept: enough for an outage over a weekend.</summary>
    public const long LateMsMax = 3 * TimeSpan.MillisecondsPerDay;

    /// <summary>The most bytes of lines that a new node buffers until it receives the counters.</summary>
    public const int EarlyBytesMax = 16 << 20;

    /// <summary>The most streams that a report lists for one series.</summary>
    public const int StreamsMax = 16;

    /// <summary>For a rule that reports new errors (<c>new = true</c>), a node reports each service and each kind of
    /// error once in this period.</summary>
    public const long KindPeriodMs = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The most kinds of error that a node reports for one service and rule in one
    /// <see cref="KindPeriodMs"/>.</summary>
    public const int KindsPerPeriodMax = 2000;

    /// <summary>Once the unreported counts of a rule and tenant have <see cref="FloodGroupsMax"/> groups, further kinds
    /// of error are dropped from each service that has had more than <see cref="KindsBeforeFlood"/> kinds in the
    /// current period. That leaves a fifth of <see cref="GroupsMax"/> for other services.</summary>
    public const int KindsBeforeFlood = 100, FloodGroupsMax = GroupsMax / 5 * 4;

    /// <summary>The most sources whose unfinished last entry is buffered, and the most bytes of those
    /// entries.</summary>
    public const int OpenEntriesMax = 20_000, OpenBytesMax = 32 << 20;

    /// <summary>How long an entry waits for its next line while its source is blocked.</summary>
    public const long BlockedEntryMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The longest scope of a service (its Compose project or namespace), in characters. Escaping can make it
    /// nine times as long in a group key.</summary>
    public const int ScopeLengthMax = 100;

    public const int LabelLengthMax = 200, GroupLengthMax = 2000, ExampleBytesMax = 500;

    /// <summary>Loki's <c>creation_grace_period</c>: it rejects entries that are further in the future.</summary>
    public const long FutureMsMax = 10 * TimeSpan.MillisecondsPerMinute;
}
