namespace Weir.Routing.Cluster.Overview;

/// <summary>Lines that the ledger lacks, or has twice: defects of Weir.</summary>
internal sealed class LedgerProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => (facts.Lines?.Sources ?? [])
        .Where(source => source.Difference > 0)
        .Select(source => new Problem(
            ProblemLevel.Error, facts.Names.Of(source.Node ?? ""), $"lines of {source.Key}", $"components/{source.Key}",
            source.Lost > 0
                ? $"{Counted.Of(source.Lost, [source.Key])} were read but are unaccounted for"
                : $"{Counted.Of(source.Doubled, [source.Key])} more were delivered than read",
            (facts.Shards.Count > 0 ? "this is expected if a writer was removed with its ledger; otherwise it is " : "")
                + "a bug in Weir: please report it with a `weir support` bundle", facts.Lines!.Since));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var sources = facts.Lines!.Sources.Where(source => source.Difference > 0).ToList();
        return Counted.Of(sources.Sum(source => source.Difference), sources.Select(source => source.Key))
            + " do not add up";
    }
}
