using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Routing.Cluster.Membership;

public enum MemberCondition : byte
{
    Alive,

    /// <summary>The node has not reported for <see cref="MembershipLimits.LateAfter"/>.</summary>
    Late,

    /// <summary>The node has not reported for <see cref="MembershipLimits.GoneAfter"/>, and no longer counts as a part
    /// of the cluster.</summary>
    Gone,

    /// <summary>The node has said goodbye.</summary>
    Left,

    /// <summary>The node's condition is unknown, because the broker or the writer through which it reports is
    /// unavailable.</summary>
    Unknown,
}

/// <summary>A node with the state that it last reported.</summary>
/// <param name="State">The reported state. Do not modify it.</param>
/// <param name="LastSeen">When the state arrived, by this node's clock.</param>
public sealed record Member(
    string Id, DateTimeOffset StartedAt, MemberCondition Condition, DateTimeOffset LastSeen, NodeState State)
{
    /// <summary>How long the node has stayed linked since <see cref="LastSeen"/> without reporting a change.</summary>
    internal TimeSpan Age { get; init; }

    /// <summary>Whether the node counts as a part of the cluster.</summary>
    public bool IsLive => Condition is MemberCondition.Alive or MemberCondition.Late;

    /// <summary>Whether the node's last report is included in the displayed state of the cluster.</summary>
    public bool IsShown => IsLive || (Condition == MemberCondition.Unknown && LostWriter.Length == 0 && !IsRecalled);

    /// <summary>The id of the unreachable writer that makes the node's condition unknown; otherwise "".</summary>
    internal string LostWriter { get; init; } = "";

    /// <summary>A host's second goodbye, after its last push; null if there was none.</summary>
    internal Goodbye? LastGoodbye { get; init; }

    /// <summary>Set by the <see cref="Roster"/> for each node that is not live.</summary>
    internal Absence? Absence { get; init; }

    /// <summary>Whether only the inventory knows the node. Its state then has only its name, role, tenants and
    /// backlog.</summary>
    internal bool IsRecalled { get; init; }

    /// <summary>Whether the node is not expected back. Only set in <see cref="Roster.Listed"/>.</summary>
    internal bool IsRetired { get; init; }

    /// <summary>Whether the inventory reports the node's absence as a problem. Only set in
    /// <see cref="Roster.Listed"/>.</summary>
    internal bool IsProblem { get; init; }

    public bool IsWriter => State.Roles.Contains(NodeSelf.Writer);

    /// <summary>Whether the node's version is below the minimum for this fleet. Such a node could misread a search or a
    /// change to its backlog, so it gets neither.</summary>
    internal bool NeedsUpgrade => PreviousRelease.IsNewerThan(State.Version);

    /// <summary>Returns the word by which <c>weir cluster hosts</c> names the node's state. The node must come from
    /// <see cref="Roster.Nodes"/>.</summary>
    internal string GetStatus() => (Absence?.Status ?? HostStatus.Alive).ToString().ToLowerInvariant();
}
