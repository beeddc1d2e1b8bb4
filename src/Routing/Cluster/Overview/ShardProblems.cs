using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Shards that no writer owns: what agents hand over waits in the broker.</summary>
internal sealed class ShardProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        from destination in facts.Destinations
        let shards = facts.Shards.Where(shard => shard.Destination == destination.Id).ToList()
        let orphans = shards.Count(shard => shard.Owner.Length == 0)
        // Without the broker no owner is heard of: that is the broker's problem.
        where orphans > 0 && !facts.Shown.Any(member => member.State.Broker is { TroubledSinceMs: not 0 })
        select new Problem(
            destination.IsDefined ? ProblemLevel.Warning : ProblemLevel.Error, "", $"shards of {destination.Id}",
            "shards", destination.IsDefined
                ? $"{orphans} of {shards.Count} have no owner, so their data stays in the broker"
                : "no live writer has endpoints for this destination, so its data stays in the broker",
            destination.IsDefined
                ? "writers normally claim them within seconds; otherwise, check `weir nodes` for an unhealthy writer"
                : "start a writer that has endpoints for this destination",
            null);

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var orphans = facts.Shards.Count(shard => shard.Owner.Length == 0);
        return $"{Amount.Of(orphans, "shard has", "shards have")} no owner";
    }
}
