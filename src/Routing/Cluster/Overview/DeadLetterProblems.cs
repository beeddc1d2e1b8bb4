using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds dead letters from earlier rejections, which are kept until an operator resends or discards
/// them.</summary>
internal sealed class DeadLetterProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts)
    {
        // Current rejections are reported as the lane's problem.
        if (facts.DeadLetters is not { Kept: > 0 and var kept, RefusedLately: 0 }) yield break;
        // Check for a Loki destination: only dead letters of loki.write need a setting changed before a resend.
        var hasLines = facts.Destinations.Any(destination => FragmentKinds.Of(destination.Id) == FragmentKind.LokiPush);
        var writers = facts.Shown.Where(member => member.IsWriter).ToList();
        var fault = RejectionFaults.DeadLetters.Create().With("count", kept).With("has_lines", hasLines)
            .With(Fault.Promtail, writers.Exists(writer => writer.State.IsPromtail));
        var remedy = fault.RemedyParts with { ReloadsWriters = facts.Shown.Count > 1 || writers.Count == 0 };
        yield return Problem.Create(fault, "", "dead letters", "deadletters", null).WithRemedy(remedy);
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(facts.DeadLetters.Kept, "dead letter")} to resend or discard";
}
