using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Writers of version 0.1 that own shards: they do not read the queues that newer agents fill.</summary>
internal sealed class FormerWriterProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts)
    {
        var live = facts.Members.Where(member => member.IsLive && member.State.Broker is not null)
            .ToLookup(member => Member.IsFormer(member.State));
        if (!live[false].Any(member => member.State.Roles.Contains(NodeSelf.Agent))) yield break;
        foreach (var writer in live[true].Where(member => member.State.Shards.Count > 0))
        {
            var name = facts.Names.Of(writer.Id);
            var fault = BrokerFaults.OlderWriter.Create().With("shards", writer.State.Shards.Count)
                .With("drain", live[false].Any(member => member.IsWriter) ? name : null);
            yield return Problem.Create(fault, name, "writer of an older version", $"nodes/{writer.Id}", null);
        }
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"lines from newer nodes are waiting for {Amount.Of(found.Count, "writer")} of an older version";
}
