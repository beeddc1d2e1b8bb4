using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Why a node of the <see cref="Roster"/> cannot be asked, and which answers are partial without it.</summary>
/// <param name="Name">As the caller may see it.</param>
internal sealed record Absence(string Name, HostStatus Status, DateTimeOffset LastSeen)
{
    /// <summary>It had a store, a backlog or dead letters.</summary>
    public bool HasLines { get; init; }

    public bool HasUndeliveredData { get; init; }

    /// <summary>The services that it ran when it went; null if they are unknown.</summary>
    public ServiceDigest? Services { get; init; }

    /// <summary>It should be running, so every answer is partial.</summary>
    public bool IsUnexpected => Status is not (HostStatus.Stopped or HostStatus.Retired);

    /// <summary>An account of undelivered data is partial.</summary>
    public bool HidesBacklog => IsUnexpected || (Status == HostStatus.Stopped && HasUndeliveredData);

    /// <summary>Whether a search of the lines since that time is partial.</summary>
    public bool HidesLines(DateTimeOffset since) =>
        IsUnexpected || (Status == HostStatus.Stopped && HasLines && LastSeen >= since);

    public string Describe() => $"node {Name} is {(Status == HostStatus.Stopped ? "stopped" : "unreachable")}";
}
