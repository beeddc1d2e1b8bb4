using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Why a node of the <see cref="Roster"/> cannot be asked, and which answers are partial without it.</summary>
/// <param name="Name">The node's name, as the caller is allowed to see it.</param>
internal sealed record Absence(string Name, HostStatus Status, DateTimeOffset LastSeen)
{
    /// <summary>Whether the node had a store, a backlog or dead letters.</summary>
    public bool HasLines { get; init; }

    public bool HasUndeliveredData { get; init; }

    /// <summary>The services that the node ran when it was last seen; null if they are unknown.</summary>
    public ServiceDigest? Services { get; init; }

    /// <summary>Whether the node should be running, which makes every answer partial.</summary>
    public bool IsUnexpected => Status is not (HostStatus.Stopped or HostStatus.Retired);

    /// <summary>Whether a report of undelivered data is partial without this node.</summary>
    public bool HidesBacklog => IsUnexpected || (Status == HostStatus.Stopped && HasUndeliveredData);

    /// <summary>Whether a search for lines since the given time is incomplete without this node.</summary>
    public bool HidesLines(DateTimeOffset since) =>
        IsUnexpected || (Status == HostStatus.Stopped && HasLines && LastSeen >= since);

    public string Describe() => $"node {Name} is {(Status == HostStatus.Stopped ? "stopped" : "unreachable")}";
}
