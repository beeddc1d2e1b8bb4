namespace Weir.Routing.Cluster.Overview;

/// <summary>A newest configuration that is not in force, or that likely does not do what is meant.</summary>
internal sealed class ConfigurationProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        facts.TroublesOf(TroubleKind.Configuration).Select(trouble => new Problem(
            trouble.IsDegraded ? ProblemLevel.Warning : ProblemLevel.Error, facts.Names.Of(trouble.Node),
            "configuration", "configuration", trouble.Message,
            "fix the problems that `weir doctor` lists, then `weir reload`",
            trouble.Since));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        found.Any(one => one.Level == ProblemLevel.Error)
            ? "the latest configuration failed to load" : "the configuration has warnings";
}
