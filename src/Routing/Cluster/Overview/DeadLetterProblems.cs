using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds dead letters from earlier rejections that wait for an operator. Each node reports the ones that it
/// retries itself.</summary>
internal sealed class DeadLetterProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts)
    {
        // Current rejections are reported as the lane's problem.
        var kept = CountWaiting(facts);
        if (kept <= 0 || facts.DeadLetters.RefusedLately > 0) yield break;
        var writers = facts.Shown.Where(member => member.IsWriter).ToList();
        var fault = RejectionFaults.DeadLetters.Create().With("count", kept)
            .With(Fault.Promtail, writers.Exists(writer => writer.State.IsPromtail));
        var remedy = fault.RemedyParts with { ReloadsWriters = facts.Shown.Count > 1 || writers.Count == 0 };
        yield return Problem.Create(fault, "", "dead letters", "deadletters", null).WithRemedy(remedy);
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(CountWaiting(facts), "dead letter")} to resend or discard";

    private static long CountWaiting(ClusterFacts facts) => facts.DeadLetters.Kept - facts.DeadLetters.Retried;
}
