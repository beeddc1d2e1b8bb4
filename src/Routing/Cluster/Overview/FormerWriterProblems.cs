using Weir.Routing.Cluster.Membership;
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
            yield return new Problem(
                ProblemLevel.Error, name, "writer of an older version", $"nodes/{writer.Id}",
                $"it owns {Amount.Of(writer.State.Shards.Count, "shard")} and does not read the queues of newer nodes, "
                + "so their data for these shards stays in the broker",
                live[false].Any(member => member.IsWriter)
                    ? $"upgrade it, or let the newer writers take its shards: `weir drain {name}`"
                    : "upgrade it to deliver the backlog", null);
        }
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"lines from newer nodes are waiting for {Amount.Of(found.Count, "writer")} of an older version";
}
