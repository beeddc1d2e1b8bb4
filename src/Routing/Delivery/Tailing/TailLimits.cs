namespace Weir.Routing.Delivery.Tailing;

/// <summary>Times and sizes of live tails.</summary>
public static class TailLimits
{
    /// <summary>How often the requesting node renews a tail.</summary>
    public static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(3);

    /// <summary>A tail that is not renewed for this long is closed.</summary>
    public static readonly TimeSpan OrderLife = TimeSpan.FromSeconds(10);

    /// <summary>How often matching lines are sent to the requesting node.</summary>
    public static readonly TimeSpan SendEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>The most tails that filter a node's lines at once.</summary>
    public const int OrdersMax = 32;

    /// <summary>The most tails that a node's admin endpoint serves at once.</summary>
    public const int FeedsMax = 16;

    /// <summary>The most bytes that one tail buffers per <see cref="SendEvery"/> on the node that reads the lines,
    /// which is 1.3 MB per second. Further lines are left out of the tail, and counted.</summary>
    public const int PendingBytesMax = 256 << 10;

    /// <summary>The most bytes that one tail buffers per send interval. Above <see cref="PendingBytesMax"/>, only the
    /// remaining lines of multi-line entries that have already begun are added. The limit fits 1,000 lines with their
    /// labels.</summary>
    internal const int PendingEntryBytesMax = 3 * PendingBytesMax;

    /// <summary>A tail's unused rate accumulates for this long, to allow a burst.</summary>
    internal static readonly TimeSpan BurstMax = TimeSpan.FromSeconds(5);

    /// <summary>The most bytes of unfinished entries that a tail keeps, in case a later line matches.</summary>
    internal const int HeldBytesMax = 4 << 20;

    /// <summary>The most lines that a filter's parsers process per send interval, because they run on the sources'
    /// loops. Further lines are left out of the tail, and counted.</summary>
    internal const int ParsedLinesMax = 2000;

    /// <summary>The most bytes that are buffered for a client of a tail.</summary>
    public const int FeedBytesMax = 1 << 20;

    /// <summary>The most bytes of one line. Longer lines are truncated.</summary>
    public const int LineBytesMax = 16 << 10;

    /// <summary>The maximum length of a query, in characters.</summary>
    public const int QueryLengthMax = 4096;
}
