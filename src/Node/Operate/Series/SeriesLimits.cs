namespace Weir.Node.Operate.Series;

/// <summary>Time and size limits for the series report.</summary>
internal static class SeriesLimits
{
    /// <summary>The longest observation.</summary>
    public const int SecondsMax = 120;

    /// <summary>The observation time for samples that are pushed to Weir instead of scraped: the usual interval of a
    /// minute, plus the 5 s for which Prometheus holds a batch back.</summary>
    public const int PushSeconds = 65;

    /// <summary>The maximum number of concurrent observations on a node.</summary>
    public const int OpenMax = 4;

    public const int RowsDefault = 20;

    public const int RowsMax = 100_000;

    /// <summary>The maximum length of a metric, label or expression in a request, in characters.</summary>
    public const int TextLengthMax = 4096;

    /// <summary>The maximum number of targets or nodes that one list names.</summary>
    public const int NamedMax = 20;

    /// <summary>The factor by which the merged series counts of all nodes may exceed the size limits of one
    /// node.</summary>
    public const int FleetScale = 16;

    /// <summary>Requests in a row that a node may fail before it counts as missing.</summary>
    public const int AttemptsMax = 3;

    public static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>An observation ends if it has not been polled for this long. The polling node also waits this much
    /// longer than the observation lasts.</summary>
    public static readonly TimeSpan UnaskedMax = TimeSpan.FromSeconds(30);
}
