using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Runs rules over stored lines, and finds when they would have fired. Every line counts by its timestamp,
/// whatever its destination.</summary>
internal interface IRuleReplay
{
    IReadOnlyList<Fault> Faults { get; }

    /// <param name="batch">Must not be older than earlier batches. The caller keeps ownership.</param>
    /// <param name="tenant">"" for <c>fake</c>.</param>
    void Add(LogBatch batch, string tenant);

    /// <returns>Every alert that has fired, in the order of firing. Those without <c>ResolvedAt</c> still fire, or are
    /// events.</returns>
    List<AlertRecord> Finish(long toMs);
}

/// <summary>Replays rules that count lines.</summary>
internal sealed class RuleReplay : IRuleReplay
{
    private readonly AlertMemory _memory = new(new AlertSnapshot());
    private readonly IReadOnlyList<AlertRule> _rules;
    private readonly Dictionary<string, LineCounter> _counters;
    private readonly BatchCounter? _counting;
    private readonly Dictionary<string, Fault> _faults = [];
    private readonly List<AlertRecord> _ended = [];

    /// <summary>By counter id: the tenants in which it has matched.</summary>
    private readonly Dictionary<string, HashSet<string>> _tenants;

    private readonly HashSet<string> _seenTenants = [];
    private readonly long _fromMs, _stepMs;
    private long _nextMs;

    public RuleReplay(IReadOnlyList<AlertRule> rules, long fromMs)
    {
        _rules = rules;
        _fromMs = fromMs;
        _stepMs = rules.Select(RuleEvaluator.GetIntervalMs).Append(AlertTracker.IntervalMsMax).Min();
        _nextMs = (fromMs + _stepMs - 1) / _stepMs * _stepMs;
        _counters = rules.SelectMany(rule => rule.Expression.Counters).DistinctBy(counter => counter.Id)
            .ToDictionary(counter => counter.Id);
        _tenants = _counters.Keys.ToDictionary(id => id, _ => new HashSet<string>());
        if (_counters.Count > 0) _counting = new CounterSet([.. _counters.Values]) { IsReplay = true }.Rent();
    }

    public IReadOnlyList<Fault> Faults => [.. _faults.Values];

    public void Add(LogBatch batch, string tenant)
    {
        if (_counting is null || batch.Count == 0) return;
        if (tenant.Length == 0) tenant = StoreRoutes.DefaultTenant;
        _seenTenants.Add(tenant);
        var tallies = _counting.Count(batch, "", new int[batch.Count], [tenant]);
        foreach (var tally in tallies.OrderBy(tally => (tally.Bucket - 1) * tally.Counter.BucketMs))
        {
            var counter = tally.Counter;
            EvaluateUntil((tally.Bucket - 1) * counter.BucketMs);
            var partition = new CountPartition(counter.Id, "", tenant);
            var series = _memory.Counts.Add(counter, partition, tally.Group, tally.Bucket, tally.Lines, tally.Value);
            series?.Example = tally.Example;
            _tenants[counter.Id].Add(tenant);
        }
    }

    public List<AlertRecord> Finish(long toMs)
    {
        EvaluateUntil(toMs);
        Evaluate(toMs, isLast: true);
        return [.. _ended.Concat(_memory.Snapshot.Active.Values).Where(alert => alert.FiredAt > 0)
            .OrderBy(alert => alert.FiredAt)];
    }

    private void EvaluateUntil(long timeMs)
    {
        for (; _nextMs <= timeMs; _nextMs += _stepMs) Evaluate(_nextMs, isLast: false);
    }

    private void Evaluate(long now, bool isLast)
    {
        _memory.Counts.Expire(_counters, now);
        var overflowed = _memory.Counts.TakeOverflowed();
        var tracker = new AlertTracker(_memory, [], now);
        foreach (var rule in _rules)
        {
            var intervalMs = RuleEvaluator.GetIntervalMs(rule);
            if (rule.Expression.Counters.Any(counter => overflowed.Contains(counter.Id)))
                _faults[rule.Id] = AlertFaults.TooManyGroups.Create(rule.Name);
            if (!isLast && now / intervalMs == (now - _stepMs) / intervalMs) continue;
            foreach (var tenant in ListTenants(rule).Union(tracker.Find(rule.Id).Select(alert => alert.Tenant)))
                Evaluate(tracker, rule, tenant, now);
        }

        _ended.AddRange(_memory.Snapshot.Resolved.Take(AlertLimits.QueuedMax - _ended.Count));
        if (_ended.Count == AlertLimits.QueuedMax && _memory.Snapshot.Resolved.LastOrDefault() is { } last)
            _faults[last.Rule] = AlertFaults.TooManyGroups.Create(last.Name);
        _memory.Snapshot.Resolved.Clear();
    }

    private IEnumerable<string> ListTenants(AlertRule rule) => rule.Expression.Scope.Tenants.Count > 0
        ? rule.Expression.Scope.Tenants
        : rule.Expression.Counters.SelectMany(counter => _tenants[counter.Id])
            .DefaultIfEmpty(_seenTenants.Count == 1 ? _seenTenants.First() : StoreRoutes.DefaultTenant);

    private void Evaluate(AlertTracker tracker, AlertRule rule, string tenant, long now)
    {
        var counters = rule.Expression.Counters;
        var policy = new AlertPolicy(rule.Id, rule.Name, tenant, rule.For, rule.KeepFiringFor, rule.Labels.Keys)
        {
            MayFire = rule.Expression.Trend != RuleTrend.Any || counters.All(one => now - _fromMs >= one.WindowMs),
        };
        try
        {
            var groups = rule.Expression.ReadGroups(
                counter => _memory.Counts.Find(new CountPartition(counter.Id, "", tenant)), now);
            var conditions = ListTenants(rule).Contains(tenant)
                ? new RuleConditions(rule, MissingCounts.None, "", now).Create(groups, []) : [];
            if (!tracker.Update(policy, conditions)) _faults[rule.Id] = AlertFaults.TooManyGroups.Create(rule.Name);
        }
        catch (StoreLimitException failed)
        {
            _faults[rule.Id] = AlertFaults.RuleFailed.Create(rule.Name).With("error", failed.Message);
        }
    }
}
