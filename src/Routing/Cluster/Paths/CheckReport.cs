using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Whether the fleet survives the loss of any one writer.</summary>
internal enum CheckVerdict
{
    Unknown,
    Survives,
    Fails,
}

/// <summary>The progress or the result of <c>weir cluster check</c>.</summary>
/// <param name="StartedAt">Null if this node has run no check.</param>
/// <param name="Tested">The number of nodes that have answered or timed out.</param>
internal sealed record CheckReport(DateTimeOffset? StartedAt, bool IsRunning, int Tested, int Nodes)
{
    public const string FleetRoute = "/api/v1/cluster/check";

    /// <summary>The route with which a host tests its own paths. It is never forwarded to a writer.</summary>
    public const string HostRoute = "/api/v1/paths";

    public CheckVerdict Verdict { get; init; }

    /// <summary>The verdict in sentences.</summary>
    public IReadOnlyList<string> Summary { get; init; } = [];

    /// <summary>The names of the writers whose loss would stop some delivery.</summary>
    public IReadOnlyList<string> CriticalWriters { get; init; } = [];

    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<PathGroup> Groups { get; init; } = [];
}

/// <summary>A writer, or all hosts that have the same results.</summary>
/// <param name="Names">The names of the first nodes in the group.</param>
internal sealed record PathGroup(bool IsWriter, int Count, IReadOnlyList<string> Names, IReadOnlyList<PathView> Paths);

/// <param name="Target">The writers or the endpoint at that address; "" if they are not known.</param>
internal sealed record PathView(PathKind Kind, string Target, string Address, PathState State, string Cause);

/// <summary>A node with the results of its tests.</summary>
internal sealed record TestedNode(string Id, string Name)
{
    /// <summary>The writer's record; null if the node is a host.</summary>
    public KnownWriter? Writer { get; init; }

    /// <summary>Whether the node is connected, so that it can be asked.</summary>
    public bool IsLinked { get; init; } = true;

    /// <summary>The node's test results; null if it has not reported them.</summary>
    public IReadOnlyList<PathResult>? Paths { get; init; }
}
