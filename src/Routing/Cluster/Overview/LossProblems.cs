using Weir.Routing.Cluster.OlderNodes;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Data that was lost in the last hour. Each node reports its losses in its state, so they stay visible when
/// that node or another one stops answering.</summary>
internal sealed class LossProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => Find(facts, areNotes: false);

    public static IEnumerable<Problem> FindNotes(ClusterFacts facts) => Find(facts, areNotes: true);

    private static IEnumerable<Problem> Find(ClusterFacts facts, bool areNotes) =>
        from loss in ReadStates(facts).Concat(ReadLedger(facts))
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

    /// <summary>Reads from the ledger the losses of nodes of 0.3 and earlier, which do not report them in their state.
    /// A row without a node is the sum of several nodes, so it can repeat losses that newer nodes have
    /// reported.</summary>
    private static IEnumerable<(string Node, Fault Fault)> ReadLedger(ClusterFacts facts)
    {
        var older = facts.Shown.Where(one => OlderLanes.OmitsLosses(one.State)).Select(one => one.Id).ToHashSet();
        return
            from row in facts.Ledger?.Sources ?? []
            where row.Node is null ? older.Count > 0 : older.Contains(row.Node)
            from lost in row.Missed.Concat(row.Dropped.Where(one => one.Reason == DropReason.BacklogFull))
            let fault = Losses.CreateFault(row.Key ?? "", lost.Reason, lost.Lines)
            select (row.Node ?? "", fault with { Since = facts.Ledger!.Since });
    }

    private static Fault Sum(Fault[] faults) =>
        faults[0].With("count", (long)faults.Sum(fault => (double)GetNumber(fault, "count"))) with
        {
            Since = faults.Min(fault => fault.Since),
        };

    private static long GetNumber(Fault fault, string name) => long.TryParse(fault[name], out var number) ? number : 0;
}
