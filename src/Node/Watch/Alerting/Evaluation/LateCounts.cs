using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>A period in which a rule's condition held for one series.</summary>
/// <param name="End">When the condition stopped holding; 0 if it still holds.</param>
/// <param name="Groups">The groups that <paramref name="Result"/> was computed from.</param>
/// <param name="Node">The name of a node whose counts were late.</param>
internal sealed record Episode(
    string Key, long Start, long End, StoreSeries Result, List<GroupValue> Groups, string Node);

/// <summary>Evaluates past windows again when a node reports counts that it could not report in time. It lives for one
/// term of the evaluator.</summary>
internal sealed class LateCounts(CountTable current, long startedAt)
{
    private const int HistoryBucketsMax = 200_000;

    /// <summary>How much history is kept while no node is missing, because it takes time to notice a missing
    /// node.</summary>
    private const long HistoryMsMin = 60_000;

    /// <summary>The work limit for replaying late counts, measured as evaluation steps multiplied by groups. It applies
    /// to one rule and tenant, and to one whole evaluation, and takes about a quarter of a second.</summary>
    private const int WorkMax = 100_000;

    /// <summary>The late periods that wait to be replayed, by rule id and tenant.</summary>
    private readonly Dictionary<(string Rule, string Tenant), Gap> _waiting = [];

    private readonly Dictionary<CountPartition, Gap> _reported = [];
    private int _work;

    /// <summary>The start of the history. Earlier windows have expired, or precede this evaluator's term.</summary>
    private long _keptFrom = startedAt;

    /// <summary>The buckets that have left their window.</summary>
    public CountTable History { get; } = new(CountLimits.SeriesMax, HistoryBucketsMax);

    public bool IsWaiting => _waiting.Count > 0;

    public void Expire(EvaluationRound round, bool expectsCounts)
    {
        var keptMs = expectsCounts || IsWaiting ? CountLimits.LateMsMax : HistoryMsMin;
        History.Expire(round.Rules.Counters, round.Now - keptMs);
        _keptFrom = Math.Max(_keptFrom, round.Now - keptMs);
    }

    /// <summary>Records that counts up to the given time may have been lost.</summary>
    public void NoteLoss(long until) => History.LostUntilMs = Math.Max(History.LostUntilMs, until);

    /// <param name="since">When the oldest of the late lines was read.</param>
    public void Note(CountPartition partition, long since, string node) =>
        _reported[partition] = new Gap(since, node).Unite(_reported.GetValueOrDefault(partition));

    /// <summary>Queues a replay for the rules and tenants that have received late counts since the last call.</summary>
    public void Plan(RuleSet rules)
    {
        _work = 0;
        foreach (var key in _waiting.Keys.Where(key => !CanReplay(key.Rule))) _waiting.Remove(key);
        if (_reported.Count == 0) return;
        var gaps = _reported.ToLookup(one => one.Key.Counter);
        foreach (var rule in rules.Rules.Where(rule => rule.Expression.Trend != RuleTrend.Any))
        {
            foreach (var (partition, gap) in rules.ListCounters(rule).SelectMany(counter => gaps[counter.Id]))
            {
                var key = (rule.Id, partition.Tenant);
                _waiting[key] = gap.Unite(_waiting.GetValueOrDefault(key));
            }
        }

        _reported.Clear();

        bool CanReplay(string id) => rules.Rules.Find(rule => rule.Id == id)?.Expression
            is { Trend: not RuleTrend.Any, Counters.Count: > 0 };
    }

    /// <returns>The tenants that wait for <see cref="Replay"/>, by rule id.</returns>
    public ILookup<string, string> ListWaiting() => _waiting.Keys.ToLookup(key => key.Rule, key => key.Tenant);

    /// <returns>The episodes that lasted for the rule's pending time or are still ongoing. Empty if nothing waits to be
    /// replayed, or if the round's work limit is reached.</returns>
    /// <exception cref="StoreLimitException">The rule exceeds a query limit.</exception>
    public List<Episode> Replay(EvaluationRound round, AlertRule rule, string tenant)
    {
        if (_work >= WorkMax || !_waiting.Remove((rule.Id, tenant), out var gap)) return [];
        var counters = round.Rules.ListCounters(rule);
        // Replay a ratio only from the time when its windows are complete, because it is wrong if one side lacks
        // counts.
        var wholeFrom = Math.Max(_keptFrom, History.LostUntilMs + counters.Max(one => one.WindowMs));
        var from = rule.Expression.Trend == RuleTrend.Ratio ? Math.Max(gap.Since, wholeFrom) : gap.Since;
        if (from >= round.Now) return [];

        var series = counters.ToDictionary(counter => counter.Id, counter => Merge(counter, tenant));
        var open = new Dictionary<string, Episode>();
        var episodes = new List<Episode>();
        foreach (var step in ListSteps(counters, series, from, round.Now))
        {
            var groups = rule.Expression.ReadGroups(counter => series[round.Rules.Resolve(counter).Id], step);
            var results = rule.Expression.Evaluate(groups).DistinctBy(one => StoreSeries.KeyOf(one.Labels))
                .ToDictionary(result => StoreSeries.KeyOf(result.Labels));
            foreach (var (key, result) in results)
                open.TryAdd(key, new Episode(key, step, 0, result, groups, gap.Node));
            foreach (var ended in open.Values.Where(episode => !results.ContainsKey(episode.Key)))
            {
                open.Remove(ended.Key);
                if (step - ended.Start > rule.For.TotalMilliseconds) episodes.Add(ended with { End = step });
            }
        }

        return [.. episodes, .. open.Values];
    }

    private List<CountSeries> Merge(LineCounter counter, string tenant)
    {
        var partition = new CountPartition(counter.Id, "", tenant);
        var merged = History.Find(partition).ToDictionary(series => series.Group, series => series.Clone());
        foreach (var series in current.Find(partition))
        {
            if (merged.TryAdd(series.Group, series)) continue;
            foreach (var (bucket, lines, value) in series.Buckets.Zip(series.Lines, series.Values))
                CountBuckets.Add(merged[series.Group], counter, bucket, lines, value);
        }

        return [.. merged.Values];
    }

    /// <returns>The times at which a bucket enters or leaves a window, thinned out to the limit of work.</returns>
    private List<long> ListSteps(
        List<LineCounter> counters, Dictionary<string, List<CountSeries>> series, long from, long now)
    {
        SortedSet<long> steps = [from];
        foreach (var counter in counters)
        {
            foreach (var bucket in series[counter.Id].SelectMany(one => one.Buckets).Distinct())
            {
                steps.Add((bucket - 1) * counter.BucketMs + counter.OffsetMs + 1);
                steps.Add(bucket * counter.BucketMs + counter.WindowMs);
            }
        }

        var inRange = steps.GetViewBetween(from, now - 1);
        var work = (long)inRange.Count * (series.Values.Sum(groups => groups.Count) + 1);
        var stride = (int)(work / WorkMax) + 1;
        _work += (int)(work / stride);
        return [.. inRange.Where((_, i) => i % stride == 0), now];
    }

    private sealed record Gap(long Since, string Node)
    {
        public Gap Unite(Gap? other) => other?.Since < Since ? other : this;
    }
}
