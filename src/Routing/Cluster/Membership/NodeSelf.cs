namespace Weir.Routing.Cluster.Membership;

/// <summary>The identity of this node, which is fixed for the life of its process.</summary>
/// <param name="Id">The node's unique, persistent id, of at most <see cref="MembershipLimits.IdLengthMax"/>
/// characters.</param>
/// <param name="Name">The display name, usually the host name.</param>
/// <param name="Roles"><see cref="Agent"/>, <see cref="Writer"/> or both.</param>
/// <param name="StartedAt">When the process started. It distinguishes the runs of a node.</param>
public sealed record NodeSelf(
    string Id, string Name, IReadOnlyList<string> Roles, string Version, DateTimeOffset StartedAt)
{
    /// <summary>Role of a node that collects.</summary>
    public const string Agent = "agent";

    /// <summary>Role of a node that owns shards and pushes.</summary>
    public const string Writer = "writer";
}
