namespace Weir.Routing.Cluster.Writers;

/// <summary>Timeouts and size limits that only writers use.</summary>
internal static class WriterLimits
{
    /// <summary>The maximum compressed size of all offers that a writer holds. Half is for flowing offers, in equal
    /// parts for the endpoints. The other half is for offers whose endpoint accepts nothing or whose upload is
    /// slow.</summary>
    public const long BudgetBytes = 256L << 20;

    /// <summary>The maximum number of concurrent pushes per writer actor. With 16 slots a tenant has 64, or 400 MiB per
    /// second at 150 ms per push.</summary>
    public const int PushesMax = 4;

    /// <summary>Announcements queued for a slot's stream. Further calls wait for a place, in order.</summary>
    public const int AnnouncementsMax = 256;

    /// <summary>Batches whose bytes a writer actor fetches at a time: one for each push.</summary>
    public const int FetchedBatchesMax = PushesMax;

    /// <summary>A fetch that takes longer makes way for those of other hosts, and continues beside them.</summary>
    public static readonly TimeSpan SlowFetchAfter = TimeSpan.FromSeconds(1);

    /// <summary>A proposal without demand is answered this soon, because hosts limit their unanswered
    /// proposals.</summary>
    public static readonly TimeSpan FirstWaitsAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>The maximum number of offers in a push. A lookup queries the streams of all of them.</summary>
    public const int OffersMax = 256;

    /// <summary>The minimum time between two small pushes of a writer actor. The first push after an idle period is
    /// sent at once.</summary>
    public static readonly TimeSpan PushGap = TimeSpan.FromMilliseconds(400);

    /// <summary>A writer actor that has no offers for this long stops, and its tenant's metrics are removed.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    /// <summary>How long the cluster may take to name an owner. After that, the writer that was asked does the work
    /// itself: the lease keeps that safe.</summary>
    public static readonly TimeSpan LocateWithin = TimeSpan.FromSeconds(1);

    /// <summary>How long a writer stands in for an owner before it asks the cluster again.</summary>
    public static readonly TimeSpan StandInFor = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of writer actors on one writer: 16 slots for each of 10,000 tenants.</summary>
    public const int SlotsMax = 160_000;

    /// <summary>The maximum size of the remembered outcomes, including their dead letters. The oldest are dropped
    /// first.</summary>
    public const long OutcomeBytesMax = 64L << 20;
}
