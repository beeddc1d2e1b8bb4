using Weir.Node.Deliver.Store;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Finds the labels that pass unchanged from each counter of a query to its result. A counter's group
/// contributes to a result series if both have the same values for those labels.</summary>
internal static class KeptLabels
{
    /// <returns>The places where the query reads a counter, from left to right.</returns>
    public static List<Leaf> Find(LogQlQuery outer) => [.. Walk(outer, _ => true)];

    private static IEnumerable<Leaf> Walk(LogQlQuery query, Func<string, bool> isKept) => query switch
    {
        RangeQuery range => [new(
            ((UnwrapStage)range.Lines.Stages[0]).Label, range.Function == "absent_over_time" ? _ => false : isKept)],
        AggregateQuery { Function: "topk" or "bottomk" or "sort" or "sort_desc" } selection =>
            Walk(selection.Inner, isKept),
        AggregateQuery aggregate =>
            Walk(aggregate.Inner, name => isKept(name) && (aggregate.By ?? []).Contains(name) != aggregate.IsWithout),
        LabelReplaceQuery replace => Walk(replace.Inner, name => isKept(name) && name != replace.Target),
        BinaryQuery binary => WalkOperands(binary, isKept),
        _ => [],
    };

    private static IEnumerable<Leaf> WalkOperands(BinaryQuery binary, Func<string, bool> isKept)
    {
        var matching = binary.Matching;
        Func<string, bool> isMatched = name => isKept(name) && matching.Labels.Contains(name) == matching.IsOn;
        Func<string, bool> isOwn = name => isKept(name) && !matching.Included.Contains(name);
        var (left, right) = binary switch
        {
            { Left: NumberQuery } or { Right: NumberQuery } or { Operator: "or" } => (isKept, isKept),
            { Operator: "and" or "unless" } => (isKept, isMatched),
            { Matching.Cardinality: MatchCardinality.ManyToOne } => (isOwn, isMatched),
            { Matching.Cardinality: MatchCardinality.OneToMany } => (isMatched, isOwn),
            _ => (isMatched, isMatched),
        };
        return Walk(binary.Left, left).Concat(Walk(binary.Right, right));
    }

    /// <param name="IsKept">Whether the label with this name passes unchanged from the counter to the result.</param>
    internal sealed record Leaf(string Counter, Func<string, bool> IsKept)
    {
        public string GetKey(IReadOnlyDictionary<string, string> labels) =>
            StoreSeries.KeyOf(labels.Where(label => IsKept(label.Key)).ToDictionary());
    }
}
