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

    /// <summary>Each counter and tenant gets these groups even if others have used up the shared limits.</summary>
    public const int GroupsReserved = 5;

    /// <summary>Pairs of a counter and a tenant.</summary>
    public const int PartitionsMax = 5000;

    public const int LabelLengthMax = 200, GroupLengthMax = 2000, ExampleBytesMax = 500;

    /// <summary>Loki's <c>creation_grace_period</c>: it rejects entries that are further in the future.</summary>
    public const long FutureMsMax = 10 * TimeSpan.MillisecondsPerMinute;
}
