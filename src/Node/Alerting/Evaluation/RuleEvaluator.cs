using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Node.Store;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>Evaluates the rules on the summed counts, for each tenant. It lives as long as this node is the
/// evaluator. Callers hold the state's gate.</summary>
internal sealed class RuleEvaluator(AlertState state, CountCollector nodes)
{
    private const long IntervalMsMax = 10_000;

    private readonly Dictionary<string, (long At, Fault? Fault)> _results = [];
    private bool _hasStarted;

    /// <summary>A result changes with new counts, or when a bucket leaves the window.</summary>
    public static long GetIntervalMs(AlertRule rule) =>
        rule.Expression.Counters.Select(counter => counter.BucketMs).Append(IntervalMsMax).Min();

    /// <summary>Starts observing new counters, and removes old counters and buckets.</summary>
    public void Prepare(EvaluationRound round)
    {
        var (records, counters) = (state.Snapshot.Counters, round.Settings.Counters);
        foreach (var id in records.Keys.Except(counters.Keys).ToList()) records.Remove(id);
        foreach (var (id, counter) in counters)
        {
            var window = counter.RangeMs + counter.OffsetMs;
            if (!records.TryGetValue(id, out var record))
            {
                records[id] = new CounterRecord { ReadyAt = round.Now + window };
                state.NoteChange(isUrgent: false);
            }
            else if (!_hasStarted)
            {
                // Nothing was observed during a downtime. A short one must not postpone a daily rule by a day.
                var downtime = round.Now - state.Snapshot.SavedAt;
                record.ReadyAt = Math.Max(record.ReadyAt, round.Now + Math.Min(window, downtime));
            }
        }

        _hasStarted = true;
        state.Counts.Expire(id => counters.GetValueOrDefault(id)?.GetFirstBucket(round.Now) ?? long.MaxValue);
    }

    public List<Fault> Evaluate(EvaluationRound round, AlertTracker tracker)
    {
        var rules = round.Settings.Rules.ToDictionary(rule => rule.Id);
        foreach (var id in _results.Keys.Where(id => !rules.ContainsKey(id))) _results.Remove(id);
        state.Snapshot.Active.Values.Where(alert => alert.Tenant.Length > 0 && !rules.ContainsKey(alert.Rule))
            .ToList().ForEach(tracker.End);

        var counted = state.Counts.Partitions.ToLookup(one => one.Counter, one => one.Tenant);
        foreach (var rule in rules.Values)
        {
            var interval = rule.Expression.Counters is [{ IsByArrival: true }] ? 1 : GetIntervalMs(rule);
            if (round.Now / interval != _results.GetValueOrDefault(rule.Id).At / interval)
                _results[rule.Id] = (round.Now, Evaluate(round, tracker, rule, ListTenants(round, rule, counted)));
        }

        return [.. _results.Values.Select(one => one.Fault).Concat(rules.Values.Select(round.Destinations.Check))
            .OfType<Fault>()];
    }

    /// <summary>Unless a rule names its tenants, a service is absent only in the tenants where it has been.</summary>
    private HashSet<string> ListTenants(EvaluationRound round, AlertRule rule, ILookup<string, string> counted)
    {
        var (expression, destinations) = (rule.Expression, round.Destinations);
        if (expression.Scope.Tenants.Count > 0) return [.. expression.Scope.Tenants];
        return [.. expression.Counters.SelectMany(counter => counted[counter.Id]
                .Concat(expression.DetectsAbsence ? state.Snapshot.Counters[counter.Id].Tenants : []))
            .DefaultIfEmpty(destinations.ResolveTenant(destinations.Choose(expression.Scope.Destination), ""))];
    }

    private Fault? Evaluate(EvaluationRound round, AlertTracker tracker, AlertRule rule, HashSet<string> tenants)
    {
        var counters = rule.Expression.Counters;
        var isObserved = counters.All(counter => round.Now >= state.Snapshot.Counters[counter.Id].ReadyAt);
        var isWhole = counters.All(one => round.Now - state.Snapshot.Counters[one.Id].OverflowedAt > one.RangeMs);
        Fault? failure = null;
        foreach (var tenant in tenants.Union(tracker.Find(rule.Id).Select(alert => alert.Tenant)))
        {
            var policy = new AlertPolicy(rule.Id, rule.Name, tenant, rule.For, rule.KeepFiringFor, rule.Labels.Keys)
            {
                MayFire = !rule.Expression.DetectsAbsence || counters.Count == 0
                    || (isObserved && nodes.IsComplete(tenant)),
                IsHeld = alert => !NodeSet.Intersect(alert.Nodes, nodes.Missing).IsEmpty,
            };
            try
            {
                var groups = ReadGroups(counters, tenant, round.Now);
                var results = tenants.Contains(tenant)
                    ? rule.Expression.Evaluate(groups.ToLookup(group => group.Series.Counter)) : [];
                isWhole &= tracker.Update(policy, results.Where(result => result.HasValues).Select(result =>
                    new Condition(StoreSeries.KeyOf(result.Labels), it => Describe(it, rule, result, groups, round))));
            }
            catch (StoreLimitException failed)
            {
                failure = AlertFaults.RuleFailed.Create(rule.Name).With("error", failed.Message);
            }
        }

        return failure ?? (isWhole ? null : AlertFaults.TooManyGroups.Create(rule.Name));
    }

    private List<GroupValue> ReadGroups(IEnumerable<LineCounter> counters, string tenant, long now) =>
    [
        .. from counter in counters
        from series in state.Counts.Find(new CountPartition(counter.Id, "", tenant))
        let value = counter.Evaluate(series, now)
        where value is not null
        select new GroupValue(series, GroupKey.Parse(series.Group), value.Value),
    ];

    private void Describe(
        AlertRecord alert, AlertRule rule, StoreSeries result, List<GroupValue> groups, EvaluationRound round)
    {
        var data = new AlertData(result.Labels, result.Values[0], round.Settings.Options.ExternalUrl);
        foreach (var (name, value) in result.Labels) alert.Labels[name] = value;
        foreach (var (name, template) in rule.Labels) alert.Labels[name] = template.Expand(data, round.Now);
        foreach (var (name, template) in rule.Annotations) alert.Annotations[name] = template.Expand(data, round.Now);
        (alert.Value, alert.Filter) = (data.Value, rule.Expression.SearchFilter);
        alert.WindowMs = rule.Expression.Counters is [var first, ..] ? first.RangeMs + first.OffsetMs : 0;

        var labels = result.Labels.ToArray();
        var own = groups.FindAll(group => AreCompatible(labels, group.Labels));
        (alert.Example, alert.Node) = own is [{ Series: var series }, ..] ? (series.Example, series.Node) : ("", "");
        alert.Nodes = own.SelectMany(group => new[] { group.Series.Nodes, group.Series.EarlierNodes })
            .Aggregate(NodeSet.Intersect(alert.Nodes, nodes.Missing), NodeSet.Unite);
    }

    /// <summary>A group contributes to a result unless they differ in a label that both have.</summary>
    private static bool AreCompatible(KeyValuePair<string, string>[] result, Dictionary<string, string> group)
    {
        foreach (var (name, value) in result)
            if (group.TryGetValue(name, out var own) && own != value) return false;
        return true;
    }
}
