using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Data that was lost in the last hour. Each node reports its losses in its state, so they stay visible when
/// that node or another one stops answering.</summary>
internal sealed class LossProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => Find(facts, areNotes: false);

    public static IEnumerable<Problem> FindNotes(ClusterFacts facts) => Find(facts, areNotes: true);

    private static IEnumerable<Problem> Find(ClusterFacts facts, bool areNotes) =>
        from loss in ReadStates(facts)
        where (loss.Fault.Level == FaultLevel.Note) == areNotes
        group loss by (loss.Fault.Code, loss.Fault.Subject, loss.Fault["reason"], loss.Fault["stream"]) into alike
        let fault = Sum([.. alike.Select(one => one.Fault)])
        let nodes = alike.Select(one => facts.Names.Of(one.Node)).ToList()
        select Problem.Create(
            fault, nodes[0], fault.Subject is "" ? "spool" : $"lines of {fault.Subject}",
            fault.Subject is "" ? "spool" : $"components/{fault.Subject}", fault.Since) with { Nodes = nodes };

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) => string.Join(", and ", found
        .OrderByDescending(problem => problem.Level).Select(problem => problem.Fault!)
        .GroupBy(fault => fault.Kind.Summary ?? fault.Kind.Cause)
        .Select(alike => FaultText.Render(alike.Key, Sum([.. alike]))));

    private static IEnumerable<(string Node, Fault Fault)> ReadStates(ClusterFacts facts) =>
        from member in facts.Members
        from fault in member.State.Spool?.Losses.Select(FaultMessages.Read) ?? []
        where member.IsLive || GetNumber(fault, "until_ms") > facts.Now.ToUnixTimeMilliseconds()
        select (member.Id, fault.FitTo(fault.Subject, member.State.IsPromtail));

    private static Fault Sum(Fault[] faults) =>
        faults[0].With("count", (long)faults.Sum(fault => (double)GetNumber(fault, "count"))) with
        {
            Since = faults.Min(fault => fault.Since),
        };

    private static long GetNumber(Fault fault, string name) => long.TryParse(fault[name], out var number) ? number : 0;
}
