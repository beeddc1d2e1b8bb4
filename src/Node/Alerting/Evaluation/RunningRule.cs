using Weir.Node.Alerting.Rules;
using Weir.Node.Store;

namespace Weir.Node.Alerting.Evaluation;

/// <param name="Value">Of the series that is nearest to firing, without the final comparison; null without a series.
/// </param>
internal sealed record RuleValue(string Tenant, double? Value, int Series);

/// <summary>A rule that runs, with its current values.</summary>
/// <param name="IsKept">It is invalid or its file is missing, and its last good form runs.</param>
internal sealed record RunningRule(AlertRule Rule, bool IsKept, IReadOnlyList<RuleValue> Values)
{
    public static List<RunningRule> List(EvaluationRound round, AlertMemory memory)
    {
        var counted = RuleEvaluator.ListCounted(memory.Counts);
        return round.Rules.Rules.ConvertAll(rule => new RunningRule(
            rule, round.Rules.IsKept(rule),
            [.. RuleEvaluator.ListTenants(round, memory.Snapshot, rule, counted).Order(StringComparer.Ordinal)
                .Select(tenant => Measure(round, memory, rule, tenant))]));
    }

    private static RuleValue Measure(EvaluationRound round, AlertMemory memory, AlertRule rule, string tenant)
    {
        try
        {
            var values = rule.Expression.Measure(round.Rules.ReadGroups(rule, memory.Counts, tenant, round.Now));
            double? nearest = values.Count > 0 && double.IsFinite(values[0]) ? values[0] : null;
            return new RuleValue(tenant, nearest, values.Count);
        }
        catch (StoreLimitException)
        {
            return new RuleValue(tenant, null, 0); // the evaluator reports it
        }
    }
}
