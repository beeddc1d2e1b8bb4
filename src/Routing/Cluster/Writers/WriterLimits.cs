namespace Weir.Routing.Cluster.Writers;

/// <summary>Times and sizes that only a writer has to know.</summary>
internal static class WriterLimits
{
    /// <summary>Compressed bytes of all offers that a writer holds. Half is for those that flow, in equal parts for
    /// the endpoints; half for those whose endpoint takes nothing or whose upload is slow.</summary>
    public const long BudgetBytes = 256L << 20;

    /// <summary>Pushes of one writer actor at a time. With 16 slots a tenant has 64: 400 MiB a second at 150 ms a
    /// push.</summary>
    public const int PushesMax = 4;

    /// <summary>Announcements queued for a slot's stream. Further calls wait for a place, in order.</summary>
    public const int AnnouncementsMax = 256;

    /// <summary>Batches whose bytes a writer actor fetches at a time: one for each push.</summary>
    public const int FetchedBatchesMax = PushesMax;

    /// <summary>A fetch that takes longer makes way for those of other hosts, and continues beside them.</summary>
    public static readonly TimeSpan SlowFetchAfter = TimeSpan.FromSeconds(1);

    /// <summary>A proposal without demand is answered this soon, because hosts limit their unanswered ones.</summary>
    public static readonly TimeSpan FirstWaitsAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Offers in a push. A lookup asks for the streams of all of them.</summary>
    public const int OffersMax = 256;

    /// <summary>Shortest time between two small pushes of a writer actor. The first after a quiet time goes at
    /// once.</summary>
    public static readonly TimeSpan PushGap = TimeSpan.FromMilliseconds(400);

    /// <summary>A writer actor without offers for this long ends, and its tenant's metrics go.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    /// <summary>How long the cluster may take to name an owner. After that, the writer that was asked does the work
    /// itself: the lease keeps that safe.</summary>
    public static readonly TimeSpan LocateWithin = TimeSpan.FromSeconds(1);

    /// <summary>For how long it does so, before it asks again.</summary>
    public static readonly TimeSpan StandInFor = TimeSpan.FromSeconds(10);

    /// <summary>Writer actors of one writer: 16 slots of 10,000 tenants.</summary>
    public const int SlotsMax = 160_000;

    /// <summary>Bytes of the outcomes that are remembered, with their dead letters. The oldest go first.</summary>
    public const long OutcomeBytesMax = 64L << 20;
}
