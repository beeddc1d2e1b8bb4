using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <param name="Value">The value of the series that is nearest to firing, before the final comparison; null if there is
/// no series.</param>
internal sealed record RuleValue(string Tenant, double? Value, int Series);

/// <summary>A rule that runs, with its current values.</summary>
/// <param name="IsKept">The rule is invalid or its file is missing, so its last valid form runs.</param>
internal sealed record RunningRule(AlertRule Rule, bool IsKept, IReadOnlyList<RuleValue> Values)
{
    /// <summary>When the first hour of a <c>new</c> rule ends; otherwise null.</summary>
    public long? LearningUntil { get; init; }

    /// <summary>The services of a <c>new</c> rule that are in their first hour.</summary>
    public IReadOnlyList<string> LearningServices { get; init; } = [];

    public static List<RunningRule> List(EvaluationRound round, AlertMemory memory)
    {
        var counted = RuleEvaluator.ListCounted(memory.Counts);
        return round.Rules.Rules.ConvertAll(rule => rule.IsNew ? CountKinds(round, memory, rule) : new RunningRule(
            rule, round.Rules.IsKept(rule),
            [.. RuleEvaluator.ListTenants(round, memory.Snapshot, rule, counted).Order(StringComparer.Ordinal)
                .Select(tenant => Measure(round, memory, rule, tenant))]));
    }

    /// <summary>Describes a <c>new</c> rule. Its value is the number of remembered base fingerprints
    /// (<c>ErrorIdentity.Base</c>), each of which can stand for several kinds of errors. Each service counts as a
    /// series.</summary>
    private static RunningRule CountKinds(EvaluationRound round, AlertMemory memory, AlertRule rule)
    {
        var state = memory.Snapshot.Kinds;
        var id = state?.Rules.FirstOrDefault(one => one.Value.Rule == rule.Id).Key;
        var now = round.Now + (state?.ClockOffsetMs ?? 0);
        var services = memory.Kinds.Services.Where(one => one.Key.Memory == id && !one.Key.IsOfDetails).ToList();
        var values = services.GroupBy(one => one.Key.Tenant, (tenant, same) => new RuleValue(
            tenant, same.Sum(one => one.Value.Kinds.Keys.Count(fingerprint => one.Value.Knows(fingerprint, now))),
            same.Count()));
        return new(rule, round.Rules.IsKept(rule), [.. values.OrderBy(one => one.Tenant, StringComparer.Ordinal)])
        {
            LearningUntil = NewErrors.FindLearningEnd(state, rule.Id, round.Now),
            LearningServices = [.. services.Where(one => now - one.Value.Since < AlertLimits.LearningMs)
                .Select(one => one.Key.Service).Distinct().Order(StringComparer.Ordinal)],
        };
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
            return new RuleValue(tenant, null, 0); // RuleEvaluator reports this failure as a fault
        }
    }
}
