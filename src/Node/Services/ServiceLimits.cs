using Weir.Node.Operations.Search;

namespace Weir.Node.Services;

/// <summary>The periods and sizes of the list of services.</summary>
internal static class ServiceLimits
{
    /// <summary>On one node: at most about 5 MB.</summary>
    public const int ServicesMax = 5000;

    /// <summary>In the answer of one node, about 4 MB. A store has one for each pod of a StatefulSet.</summary>
    public const int PartsMax = 15_000;

    /// <summary>The container labels of one node.</summary>
    public const int ContainersMax = 2000;

    /// <summary>In the answer of one node, the newest first.</summary>
    public const int DeploysMax = 2000;

    /// <summary>Rows of an answer, with those in trouble first.</summary>
    public const int RowsMax = 5000;

    /// <summary>The hosts and containers that a row names, and the nodes that an answer names as missing.</summary>
    public const int NamesMax = 100;

    /// <summary>Half of the requests that a node can have in progress.</summary>
    public const int NodesAtOnceMax = 512;

    public const int TrendBuckets = PatternScan.TrendBuckets;

    public static readonly TimeSpan TrendPeriod = TimeSpan.FromHours(1);

    /// <summary>A service without a container is listed for this long after its last line.</summary>
    public static readonly TimeSpan ListedFor = TimeSpan.FromDays(1);

    /// <summary>For the scan of a store or a backlog. The node's other requests wait meanwhile.</summary>
    public static readonly TimeSpan ScanTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>How long the list waits for the answers of up to 2,000 nodes, and again for each 2,000 more.</summary>
    public static TimeSpan GetFleetTimeMax(int nodes) => TimeSpan.FromSeconds(2.4) * (1 + nodes / 2000);
}
