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
            DescribeSilence(SumBacklog(member)),
            "check that the host is up and that Weir runs there; it sends its backlog when it is back"
            + (facts.HasBroker ? "" : $"; if it is gone for good, run `weir cluster forget {member.Id}`"),
            member.LastSeen));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "node")} went silent";

    /// <param name="backlogBytes">At the node's last report. The backlog is lost if the node's disk is.</param>
    public static string DescribeSilence(long backlogBytes) =>
        "nothing is heard from the node: it crashed, or its host or network is down"
        + (backlogBytes > 0 ? $"; its last reported backlog was {Amount.Bytes(backlogBytes)}" : "");

    /// <summary>The lanes of a writer with shards also count data in the broker.</summary>
    private static long SumBacklog(Member member) =>
        member.State.Shards.Count == 0 ? member.State.Lanes.Sum(lane => Math.Max(lane.BacklogBytes, 0)) : 0;
}
