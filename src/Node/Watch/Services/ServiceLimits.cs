using Weir.Node.Operate.Search;

namespace Weir.Node.Watch.Services;

/// <summary>The periods and sizes of the list of services.</summary>
internal static class ServiceLimits
{
    /// <summary>The maximum number of services that one node tracks, about 5 MB.</summary>
    public const int ServicesMax = 5000;

    /// <summary>The maximum number of per-service entries (parts) in one node's answer, about 4 MB. A store has an
    /// entry for each pod of a StatefulSet.</summary>
    public const int PartsMax = 15_000;

    /// <summary>The maximum number of container labels that one node tracks.</summary>
    public const int ContainersMax = 2000;

    /// <summary>The maximum number of deploys in one node's answer. The newest are kept.</summary>
    public const int DeploysMax = 2000;

    /// <summary>The maximum number of rows in a response. Services in trouble are kept first.</summary>
    public const int RowsMax = 5000;

    /// <summary>The maximum number of hosts or containers that a row names, and of nodes that a response names as
    /// missing.</summary>
    public const int NamesMax = 100;

    /// <summary>The maximum number of nodes that are asked concurrently: half of a node's limit on open
    /// requests.</summary>
    public const int NodesAtOnceMax = 512;

    public const int TrendBuckets = PatternScan.TrendBuckets;

    public static readonly TimeSpan TrendPeriod = TimeSpan.FromHours(1);

    /// <summary>A service without a container is listed for this long after its last line.</summary>
    public static readonly TimeSpan ListedFor = TimeSpan.FromDays(1);

    /// <summary>The time limit for scanning a store or a backlog. The node's other requests wait meanwhile.</summary>
    public static readonly TimeSpan ScanTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>How long the list waits for the answers of up to 2,000 nodes, and again for each 2,000 more.</summary>
    public static TimeSpan GetFleetTimeMax(int nodes) => TimeSpan.FromSeconds(2.4) * (1 + nodes / 2000);

    /// <summary>After this time, a node scales the bytes that it has counted to a day. Earlier, one burst would
    /// dominate the figure.</summary>
    public static readonly TimeSpan DailyFigureAfter = TimeSpan.FromHours(12);
}
