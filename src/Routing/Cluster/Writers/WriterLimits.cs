namespace Weir.Routing.Cluster.Writers;

/// <summary>Timeouts and size limits that only writers use.</summary>
internal static class WriterLimits
{
    /// <summary>The maximum compressed size of all offers that a writer holds. Half is for offers that are making
    /// progress, in equal parts for the endpoints. The other half is for offers whose endpoint accepts nothing or whose
    /// upload is slow.</summary>
    public const long BudgetBytes = 256L << 20;

    /// <summary>The maximum number of concurrent pushes per writer actor. With 16 slots, a tenant has 64 pushes of 1
    /// MiB, or 400 MiB per second at 150 ms each.</summary>
    public const int PushesMax = 4;

    /// <summary>The maximum number of announced offers that are queued for a slot. Further calls wait, in
    /// order.</summary>
    public const int AnnouncementsMax = 256;

    /// <summary>Batches whose bytes a writer actor fetches at a time: one for each push.</summary>
    public const int FetchedBatchesMax = PushesMax;

    /// <summary>An upload that takes longer than this stops counting against the fetch limit, so that other hosts'
    /// uploads can start.</summary>
    public static readonly TimeSpan SlowFetchAfter = TimeSpan.FromSeconds(1);

    /// <summary>How soon a writer tells a host to wait if it cannot fetch its offer yet. It is short, because hosts
    /// limit their unanswered proposals.</summary>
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

    /// <summary>How long a writer serves a slot for which the cluster has named no owner, before it asks
    /// again.</summary>
    public static readonly TimeSpan StandInFor = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of writer actors on one writer: 16 slots for each of 10,000 tenants.</summary>
    public const int SlotsMax = 160_000;

    /// <summary>The maximum size of the remembered outcomes, including their dead letters. The oldest are dropped
    /// first.</summary>
    public const long OutcomeBytesMax = 64L << 20;
}
