using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Evaluates the rules on the summed counts, for each tenant. It lives for one term of the evaluator.
/// </summary>
internal sealed class RuleEvaluator(AlertMemory memory, NodeRoster nodes, LateCounts late)
{
    private readonly Dictionary<string, (long At, Fault? Fault)> _results = [];

    /// <summary>Returns how often a rule is evaluated. Its result changes only with new counts, or when a bucket leaves
    /// the window.</summary>
    public static long GetIntervalMs(AlertRule rule) =>
        rule.Expression.Counters.Select(counter => counter.BucketMs).Append(AlertTracker.IntervalMsMax).Min();

    /// <returns>The tenants that have counts, by counter id.</returns>
    public static ILookup<string, string> ListCounted(CountTable counts) =>
        counts.Partitions.ToLookup(one => one.Counter, one => one.Tenant);

    /// <summary>Lists the tenants for which a rule is evaluated: those that it names, or else those that have counts. A
    /// rule that detects absence also covers the tenants in which its lines have appeared before, except those whose
    /// streams have since moved to another tenant.</summary>
    public static HashSet<string> ListTenants(
        EvaluationRound round, AlertSnapshot stored, AlertRule rule, ILookup<string, string> counted)
    {
        var (expression, destinations) = (rule.Expression, round.Destinations);
        if (expression.Scope.Tenants.Count > 0) return [.. expression.Scope.Tenants];
        var counters = round.Rules.ListCounters(rule);
        var tenants = counters.SelectMany(counter => counted[counter.Id]).ToHashSet();
        if (expression.DetectsAbsence)
        {
            var known =
                from counter in counters
                let record = stored.Counters.GetValueOrDefault(counter.Id)
                from tenant in record?.Tenants ?? []
                group TenantMoves.HasLeft(record!, tenant, counter.WindowMs) by tenant;
            foreach (var hasLeft in known)
            {
                if (hasLeft.Contains(false)) tenants.Add(hasLeft.Key);
                else tenants.Remove(hasLeft.Key);
            }
        }

        if (tenants.Count == 0)
            tenants.Add(destinations.ResolveTenant(destinations.Choose(expression.Scope.Destination), ""));
        return tenants;
    }

    public List<Fault> Evaluate(EvaluationRound round, AlertTracker tracker)
    {
        var rules = round.Rules;
        foreach (var id in _results.Keys.Where(id => !rules.Records.ContainsKey(id))) _results.Remove(id);
        memory.Snapshot.Active.Values.Where(alert => alert.Tenant.Length > 0 && !IsCovered(rules, alert)).ToList()
            .ForEach(tracker.Remove);

        late.Plan(rules);
        var (counted, waiting) = (ListCounted(memory.Counts), late.ListWaiting());
        foreach (var rule in rules.Rules)
        {
            if (rule.IsNew)
            {
                _results[rule.Id] = (round.Now, CheckKinds(round, rule));
                continue;
            }

            var interval = rule.Expression.Short is null ? GetIntervalMs(rule) : 1;
            var isDue = round.Now / interval != _results.GetValueOrDefault(rule.Id).At / interval;
            if (!isDue && !waiting.Contains(rule.Id)) continue;
            var tenants = ListTenants(round, memory.Snapshot, rule, counted);
            tenants.UnionWith(waiting[rule.Id]);
            _results[rule.Id] = (round.Now, Evaluate(round, tracker, rule, tenants));
        }

        return [.. _results.Values.Select(one => one.Fault).Concat(rules.Rules.Select(round.Destinations.Check))
            .OfType<Fault>()];
    }

    private static bool IsCovered(RuleSet rules, AlertRecord alert) =>
        rules.Records.TryGetValue(alert.Rule, out var rule) && !rule.IsNew
        && (rule.Tenants.Count == 0 || rule.Tenants.Contains(alert.Tenant));

    /// <summary>Returns a fault if a <c>new</c> rule has overflowed within the last hour. <see cref="NewErrors"/>
    /// evaluates these rules.</summary>
    private Fault? CheckKinds(EvaluationRound round, AlertRule rule) =>
        round.Now - GetRecord(round.Rules.ListCounters(rule)[0]).OverflowedAt > TimeSpan.MillisecondsPerHour ? null
            : AlertFaults.TooManyGroups.Create(rule.Name).With("new", true);

    private Fault? Evaluate(EvaluationRound round, AlertTracker tracker, AlertRule rule, HashSet<string> tenants)
    {
        var counters = round.Rules.ListCounters(rule);
        var isWhole = counters.TrueForAll(one => round.Now - GetRecord(one).OverflowedAt > one.RangeMs);
        var alerts = tracker.Find(rule.Id).Where(one => IsCovered(round.Rules, one)).ToLookup(one => one.Tenant);
        Fault? failure = null;
        foreach (var tenant in tenants.Union(alerts.Select(same => same.Key)))
        {
            var missing = nodes.FindMissing(counters, tenant, round.Now);
            var policy = CreatePolicy(rule, tenant, counters, missing, round.Now);
            try
            {
                var episodes = policy.IsDelayed ? [] : late.Replay(round, rule, tenant);
                episodes.RemoveAll(one => tracker.HasCovered(
                    AlertTracker.GetKey(rule.Id, tenant, one.Key), one.Start, one.End > 0 ? one.End : round.Now));
                var conditions = !tenants.Contains(tenant) ? []
                    : new RuleConditions(rule, missing, round.Settings.Options.ExternalUrl, round.Now)
                        .Create(round.Rules.ReadGroups(rule, memory.Counts, tenant, round.Now), episodes);
                isWhole &= tracker.Update(policy, conditions);
                foreach (var alert in alerts[tenant].Where(alert => alert.HeldAt > 0))
                    MissingCounts.Annotate(alert, missing.ListHolding(alert));
            }
            catch (StoreLimitException failed)
            {
                failure = AlertFaults.RuleFailed.Create(rule.Name).With("error", failed.Message);
            }
        }

        return failure ?? (isWhole ? null : AlertFaults.TooManyGroups.Create(rule.Name));
    }

    private AlertPolicy CreatePolicy(
        AlertRule rule, string tenant, List<LineCounter> counters, MissingCounts missing, long now)
    {
        var trend = rule.Expression.Trend;
        return new AlertPolicy(rule.Id, rule.Name, tenant, rule.For, rule.KeepFiringFor, rule.Labels.Keys)
        {
            MayFire = trend != RuleTrend.Any || counters.TrueForAll(counter => now >= GetRecord(counter).ReadyAt),
            IsDelayed = trend != RuleTrend.Monotone && missing.IsRecent,
            IsHeld = alert => missing.Holds(alert) || IsEdited(alert) || IsAdopted(alert),
            IsResumed = alert => IsEdited(alert) || IsAdopted(alert)
                || (now - alert.HeldAt < AlertLimits.DoubtMsMax && nodes.HasReturning(alert.Nodes, now)),
        };

        // Whether the alert fired before the rule was edited, so that the new counter has not seen the lines that
        // caused it.
        bool IsEdited(AlertRecord alert) => alert.FiredAt > 0 && counters.Exists(counter =>
            alert.FiredAt < GetRecord(counter).CreatedAt && now < GetRecord(counter).CreatedAt + counter.WindowMs);

        // Whether the alert was taken over from another writer, which counted lines that may still be in the window.
        bool IsAdopted(AlertRecord alert) => trend != RuleTrend.Any && alert.CountedElsewhereAt > 0
            && counters.Exists(counter => now < alert.CountedElsewhereAt + counter.WindowMs);
    }

    private CounterRecord GetRecord(LineCounter counter) => memory.Snapshot.Counters[counter.Id];
}
