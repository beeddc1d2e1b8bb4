using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

public enum MemberCondition : byte
{
    Alive,

    /// <summary>Not heard of for <see cref="MembershipLimits.LateAfter"/>.</summary>
    Late,

    /// <summary>Not heard of for <see cref="MembershipLimits.GoneAfter"/>: it counts no more.</summary>
    Gone,

    /// <summary>It said goodbye.</summary>
    Left,

    /// <summary>This node hears nobody, for its broker is away or takes nothing: how the other one is, is not
    /// known.</summary>
    Unknown,
}

/// <summary>A node as it described itself last.</summary>
/// <param name="State">Never changed.</param>
/// <param name="LastSeen">When that came here, by this node's clock.</param>
public sealed record Member(
    string Id, DateTimeOffset StartedAt, MemberCondition Condition, DateTimeOffset LastSeen, NodeState State)
{
    /// <summary>How long it has been there since <see cref="LastSeen"/> with nothing new to say.</summary>
    internal TimeSpan Age { get; init; }

    /// <summary>Whether it counts as a part of the cluster.</summary>
    public bool IsLive => Condition is MemberCondition.Alive or MemberCondition.Late;

    /// <summary>Whether what it said last is shown as the state of the cluster.</summary>
    public bool IsShown => IsLive || (Condition == MemberCondition.Unknown && LostWriter.Length == 0 && !IsRecalled);

    /// <summary>The id of the unreachable writer because of which its condition is unknown; otherwise "".</summary>
    internal string LostWriter { get; init; } = "";

    /// <summary>A host's second goodbye, after its last push; null if there was none.</summary>
    internal Goodbye? LastGoodbye { get; init; }

    /// <summary>Set by the <see cref="Roster"/> for each node that is not live.</summary>
    internal Absence? Absence { get; init; }

    /// <summary>Only the inventory knows of it, so its state has no more than its name, role, tenants and backlog.
    /// </summary>
    internal bool IsRecalled { get; init; }

    /// <summary>Set in <see cref="Roster.Listed"/>: it is not expected back.</summary>
    internal bool IsRetired { get; init; }

    /// <summary>Set in <see cref="Roster.Listed"/>: the inventory reports its absence as a problem.</summary>
    internal bool IsProblem { get; init; }

    public bool IsWriter => State.Roles.Contains(NodeSelf.Writer);

    /// <summary>Whether it uses the queues of version 0.1. Later builds have that version number too, but they tell
    /// their clock.</summary>
    internal static bool IsFormer(NodeState state) => state is { Broker: not null, ClockMs: 0 };
}
