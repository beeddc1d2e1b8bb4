using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds shards that no writer owns. The data that agents send to them waits in the broker.</summary>
internal sealed class ShardProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        from destination in facts.Destinations
        let shards = facts.Shards.Where(shard => shard.Destination == destination.Id).ToList()
        let orphans = shards.Count(shard => shard.Owner.Length == 0)
        // While the broker is down, owners cannot report. That is reported as the broker's problem.
        where orphans > 0 && !facts.Shown.Any(member => member.State.Broker is { TroubledSinceMs: not 0 })
        let fault = destination.IsDefined
            ? BrokerFaults.ShardsUnowned.Create().With("unowned", orphans).With("shards", shards.Count)
            : BrokerFaults.NoWriter.Create()
        select Problem.Create(fault, "", $"shards of {destination.Id}", "shards", null);

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var orphans = facts.Shards.Count(shard => shard.Owner.Length == 0);
        return $"{Amount.Of(orphans, "shard has", "shards have")} no owner";
    }
}
