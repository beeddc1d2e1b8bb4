using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Components that say of themselves what is wrong.</summary>
internal sealed class ComponentProblems : IProblemKind
{
    // Where the text itself has no remedy; the first that fits counts.
    private static readonly (string Text, string Remedy)[] Remedies =
    [
        ("in use", "another process uses this port: stop it, or give the component another port"),
        (" engine", "check that Docker is running and that Weir's user can access its socket (group docker)"),
        ("it faulted", "`weir status --tree` shows the cause; if it persists, report it with a `weir support` bundle"),
        ("drop every one", "compare its rules with the labels of its targets (`weir nodes NODE`)"),
        ("no more samples", "fix the spool or lane problem first; scraping then resumes automatically"),
        ("be scraped:", "check that the target is running and reachable; `weir nodes NODE` lists all targets"),
        ("ermission denied", "give Weir's user read permission"),
    ];

    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.TroublesOf(TroubleKind.Other).Select(trouble =>
    {
        var (cause, remedy) = Advice.Of(trouble.Message);
        if (remedy.Length == 0)
        {
            remedy = Remedies.FirstOrDefault(one => cause.Contains(one.Text, StringComparison.Ordinal)).Remedy
                ?? "correct its arguments, then `weir reload`; `weir nodes NODE` shows its details";
        }

        return new Problem(
            trouble.IsDegraded ? ProblemLevel.Warning : ProblemLevel.Error, facts.Names.Of(trouble.Node),
            trouble.Component, $"components/{trouble.Component}", cause, remedy, trouble.Since);
    });

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        found.Count(one => one.Level == ProblemLevel.Error) is > 0 and var failing
            ? $"{Amount.Of(failing, "component is", "components are")} unhealthy"
            : $"{Amount.Of(found.Count, "component is", "components are")} degraded";
}
