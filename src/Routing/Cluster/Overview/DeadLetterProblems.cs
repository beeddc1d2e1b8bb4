using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Entries that were refused some time ago, and are kept until somebody decides.</summary>
internal sealed class DeadLetterProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts)
    {
        // What is refused now is the lane's problem.
        if (facts.DeadLetters is not { Kept: > 0 and var kept, RefusedLately: 0 }) yield break;
        yield return Problem.Create(
            RejectionFaults.DeadLetters.Create().With("count", kept), "", "dead letters", "deadletters", null);
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(facts.DeadLetters.Kept, "dead letter")} to resend or discard";
}
