using System.Text.Json.Serialization;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operations.Requests;

/// <summary>All of the cluster, as this node knows it.</summary>
/// <param name="Node">The node that answers.</param>
/// <param name="Broker">Null: no node uses one.</param>
internal sealed record ClusterAnswer(
    string Node, IReadOnlyList<MemberView> Members, IReadOnlyList<ShardView> Shards, IReadOnlyList<LaneView> Lanes,
    BrokerView? Broker, DeadLettersView DeadLetters)
{
    /// <summary>Null: it is whole.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LeftOutOfCluster? LeftOut { get; init; }

    /// <summary>A node alone is agent and writer.</summary>
    public bool IsFleetWithoutBroker() =>
        (LeftOut is not null || Members is not [{ Roles.Count: 2 }]) && Members.All(member => member.Broker is null);
}

/// <summary>What a brief answer counts and does not list.</summary>
internal sealed record LeftOutOfCluster(int Nodes, int LiveNodes, int TroubledNodes, int TroubledLanes);
