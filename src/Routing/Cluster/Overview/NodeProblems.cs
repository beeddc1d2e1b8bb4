using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds nodes that went silent without a goodbye, except those that <see cref="HostProblems"/>
/// reports.</summary>
internal sealed class NodeProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Members
        .Where(member => member.Condition == MemberCondition.Gone)
        .ExceptBy(facts.AbsentHosts.Select(host => host.Id), member => member.Id)
        .Select(member => Problem.Create(
            NodeFaults.Silent.Create().WithPositive("backlog", SumBacklog(member))
                .With("id", facts.HasBroker ? null : member.Id).With("address", facts.FindWriterAddress(member.Id)),
            facts.Names.Of(member.Id), "node", $"nodes/{member.Id}", member.LastSeen) with
        {
            Title = $"{(member.IsWriter ? "writer" : "host")} {facts.Names.Of(member.Id)}",
        });

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        found.All(problem => problem.Fault!["address"].Length > 0)
            ? $"{Amount.Of(found.Count, "writer is", "writers are")} unreachable"
            : $"{Amount.Of(found.Count, "node")} went silent";

    /// <summary>Sums a node's own backlog. Returns 0 for a writer with shards, whose lanes also count data in the
    /// broker.</summary>
    private static long SumBacklog(Member member) =>
        member.State.Shards.Count == 0 ? member.State.Lanes.Sum(lane => Math.Max(lane.BacklogBytes, 0)) : 0;
}
