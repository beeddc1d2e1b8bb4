namespace Weir.Node.Operate.Search;

/// <summary>Time and size limits for searches.</summary>
internal static class SearchLimits
{
    /// <summary>The time limit for a search on one node, including its time in the queue. The node then returns a
    /// partial result.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(20);

    /// <summary>How long all nodes together may take.</summary>
    public static readonly TimeSpan FleetTimeMax = TimeSpan.FromSeconds(40);

    /// <summary>A search is cancelled if its caller has not polled it for this long.</summary>
    public static readonly TimeSpan UnaskedMax = TimeSpan.FromSeconds(6);

    /// <summary>The maximum number of running and queued searches on a node.</summary>
    public const int OpenMax = 16;

    /// <summary>The maximum number of nodes that one search asks concurrently.</summary>
    public const int NodesAtOnceMax = 64;

    public const int LinesDefault = 100;

    public const int LinesMax = 10_000;

    /// <summary>The maximum number of context lines on each side of a line.</summary>
    public const int ContextMax = 1000;

    public const int BucketsMax = 120;

    /// <summary>The maximum number of label names in a count, and of values for each name. The most frequent ones are
    /// kept.</summary>
    public const int LabelsMax = 50;

    /// <summary>The concurrency limit for line searches, and separately for counts, patterns and errors. With four or
    /// more cores, they together use at most half, which leaves the rest to delivery.</summary>
    public static int RunningMax => Math.Max(1, Environment.ProcessorCount / 4);
}
