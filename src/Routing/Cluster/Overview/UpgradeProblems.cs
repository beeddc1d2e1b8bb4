using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds the running nodes whose version is not supported in this fleet.</summary>
internal sealed class UpgradeProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        from member in facts.Members
        where member.IsLive && member.NeedsUpgrade
        let fault = NodeFaults.UpgradeNeeded.Create().With("minimum", $"{PreviousRelease.VersionMin}")
        select Problem.Create(fault, facts.Names.Of(member.Id), "version", $"nodes/{member.Id}", null);

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "node needs", "nodes need")} an upgrade";
}
