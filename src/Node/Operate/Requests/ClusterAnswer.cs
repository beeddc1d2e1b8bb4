using System.Text.Json.Serialization;
using Weir.Node.Features;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Requests;

/// <summary>The response of <c>/api/v1/cluster</c>: the whole cluster as this node knows it.</summary>
/// <param name="Node">The node that answers.</param>
/// <param name="Broker">Null if no node uses a broker.</param>
internal sealed record ClusterAnswer(
    string Node, IReadOnlyList<MemberView> Members, IReadOnlyList<ShardView> Shards, IReadOnlyList<LaneView> Lanes,
    BrokerView? Broker, DeadLettersView DeadLetters)
{
    /// <summary>Messages that say which nodes' lanes are not included, and why.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>Counts of the rows that a brief response omits. Null if the response is complete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LeftOutOfCluster? LeftOut { get; init; }

    /// <summary>Null unless the node that answers is a writer of a fleet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WriterMembership? WriterCluster { get; init; }

    /// <summary>Null if no page was requested, or if the node's release has no paging.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClusterPage? Page { get; init; }

    /// <summary>Whether this is a fleet without RabbitMQ. A single node with both roles is standalone, not a
    /// fleet.</summary>
    public bool IsFleetWithoutBroker() =>
        (LeftOut is not null || Members is not [{ Roles.Count: 2 }]) && Members.All(member => member.Broker is null);
}

/// <summary>A page's position in its list, and the totals that a client cannot compute from one page.</summary>
/// <param name="Offset">Matching rows before this page.</param>
/// <param name="Matched">Rows that match the filter, on all pages.</param>
/// <param name="Nodes">The number of nodes in the whole fleet.</param>
/// <param name="Lanes">The number of lanes in the whole fleet.</param>
/// <param name="Names">The names of the nodes that the response refers to, by id.</param>
/// <param name="BytesPerSecond">The sum over all lanes, by destination.</param>
internal sealed record ClusterPage(
    int Offset, int Matched, int Nodes, int Lanes, IReadOnlyDictionary<string, string> Names,
    IReadOnlyDictionary<string, double> BytesPerSecond);

/// <summary>The numbers of nodes and lanes that a brief response does not list.</summary>
internal sealed record LeftOutOfCluster(int Nodes, int LiveNodes, int TroubledNodes, int TroubledLanes);
