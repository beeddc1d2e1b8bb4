using Weir.Node.Alerting.Rules;
using Weir.Node.Store;

namespace Weir.Node.Alerting.Evaluation;

/// <param name="Value">Of the series that is nearest to firing, without the final comparison; null without a series.
/// </param>
internal sealed record RuleValue(string Tenant, double? Value, int Series);

/// <summary>A rule that runs, with its current values.</summary>
/// <param name="IsKept">It is invalid or its file is missing, and its last good form runs.</param>
/// <param name="ObservedAt">It cannot fire before then, for lack of history; 0 if it needs none.</param>
internal sealed record RunningRule(AlertRule Rule, bool IsKept, long ObservedAt, IReadOnlyList<RuleValue> Values)
{
    public static List<RunningRule> List(EvaluationRound round, AlertMemory memory)
    {
        var counted = RuleEvaluator.ListCounted(memory.Counts);
        return round.Rules.Rules.ConvertAll(rule => new RunningRule(
            rule, round.Rules.IsKept(rule),
            rule.Expression.Trend != RuleTrend.Any ? 0 : round.Rules.ListCounters(rule)
                .Select(one => memory.Snapshot.Counters.GetValueOrDefault(one.Id)?.ReadyAt ?? round.Now + one.WindowMs)
                .DefaultIfEmpty().Max(),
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
