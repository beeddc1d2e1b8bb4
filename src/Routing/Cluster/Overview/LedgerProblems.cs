using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds lines that the ledger lacks or counts twice. Both indicate a bug in Weir.</summary>
internal sealed class LedgerProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => (facts.Ledger?.Sources ?? [])
        // With a broker, a line is in the ledgers of two nodes, so only all ledgers together balance.
        .Where(source => source.Difference > 0 && (facts.Lines is not null || !facts.HasBroker))
        .Select(source => Problem.Create(
            LossFaults.Unaccounted.Create(source.Key ?? "").With("has_broker", facts.Shards.Count > 0).With(
                source.Lost > 0 ? "lost" : "doubled",
                Counted.Of(source.Lost > 0 ? source.Lost : source.Doubled, [source.Key])),
            facts.Names.Of(source.Node ?? ""), $"lines of {source.Key}", $"components/{source.Key}",
            facts.Ledger!.Since));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var sources = facts.Ledger!.Sources.Where(source => source.Difference > 0).ToList();
        return Counted.Of(sources.Sum(source => source.Difference), sources.Select(source => source.Key))
            + " do not add up";
    }
}
