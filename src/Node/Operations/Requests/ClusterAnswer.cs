using System.Text.Json.Serialization;
using Weir.Node.Features;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operations.Requests;

/// <summary>All of the cluster, as this node knows it.</summary>
/// <param name="Node">The node that answers.</param>
/// <param name="Broker">Null: no node uses one.</param>
internal sealed record ClusterAnswer(
    string Node, IReadOnlyList<MemberView> Members, IReadOnlyList<ShardView> Shards, IReadOnlyList<LaneView> Lanes,
    BrokerView? Broker, DeadLettersView DeadLetters)
{
    /// <summary>The nodes whose lanes are not included.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>Null: it is whole.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LeftOutOfCluster? LeftOut { get; init; }

    /// <summary>Null unless the node that answers is a writer of a fleet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WriterMembership? WriterCluster { get; init; }

    /// <summary>Null: no page was requested, or the node is of a release without paging.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClusterPage? Page { get; init; }

    /// <summary>A node alone is agent and writer.</summary>
    public bool IsFleetWithoutBroker() =>
        (LeftOut is not null || Members is not [{ Roles.Count: 2 }]) && Members.All(member => member.Broker is null);
}

/// <summary>Where a page is in its list, and what a client would otherwise need all rows for.</summary>
/// <param name="Offset">Matching rows before this page.</param>
/// <param name="Matched">Rows that match the filter, on all pages.</param>
/// <param name="Nodes">In the whole fleet.</param>
/// <param name="Lanes">In the whole fleet.</param>
/// <param name="Names">Of the nodes that the answer refers to, by id.</param>
/// <param name="BytesPerSecond">The sum over all lanes, by destination.</param>
internal sealed record ClusterPage(
    int Offset, int Matched, int Nodes, int Lanes, IReadOnlyDictionary<string, string> Names,
    IReadOnlyDictionary<string, double> BytesPerSecond);

/// <summary>What a brief answer counts and does not list.</summary>
internal sealed record LeftOutOfCluster(int Nodes, int LiveNodes, int TroubledNodes, int TroubledLanes);
