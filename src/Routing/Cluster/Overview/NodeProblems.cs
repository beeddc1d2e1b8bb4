using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Nodes that went silent without a goodbye, other than the hosts of <see cref="HostProblems"/>.
/// </summary>
internal sealed class NodeProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Members
        .Where(member => member.Condition == MemberCondition.Gone)
        .ExceptBy(facts.AbsentHosts.Select(host => host.Id), member => member.Id)
        .Select(member => new Problem(
            ProblemLevel.Error, facts.Names.Of(member.Id), "node", $"nodes/{member.Id}",
            $"nothing is heard of it: it crashed, or its host or network is down{WaitingOf(member)}",
            "see whether the host is up and weir runs there; what its spool holds is sent when it is back",
            member.LastSeen));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "node")} went silent";

    /// <summary>It is lost if the host's disk is. The lanes of a writer with shards tell of the broker too.</summary>
    private static string WaitingOf(Member member) =>
        member.State.Shards.Count == 0
        && member.State.Lanes.Sum(lane => Math.Max(lane.BacklogBytes, 0)) is > 0 and var bytes
            ? $"; at its last report {Amount.Bytes(bytes)} waited in its spool" : "";
}
