using System.Globalization;
using Google.Protobuf;
using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Turns the results of one rule and tenant into conditions.</summary>
internal sealed class RuleConditions(AlertRule rule, MissingCounts missing, string externalUrl, long now)
{
    public const string LateAnnotation = "late_counts";

    /// <param name="episodes">The episodes that late counts have revealed, and that no alert has covered.</param>
    /// <exception cref="StoreLimitException">The rule exceeds a query limit.</exception>
    public List<Condition> Create(List<GroupValue> groups, IEnumerable<Episode> episodes)
    {
        var byKey = episodes.ToLookup(episode => episode.Key);
        var past = byKey.Select(same => same.Where(one => one.End > 0).ToList()).Where(ended => ended.Count > 0);
        var findGroups = IndexLazily(groups);
        var current = rule.Expression.Evaluate(groups).Select(result => CreateOne(result, findGroups));
        return [.. past.Select(CreateLate).Concat(current.Select(condition =>
            condition with { Since = byKey[condition.Key].FirstOrDefault()?.Start ?? 0 }))];
    }

    private static string Format(long time) => DateTimeOffset.FromUnixTimeMilliseconds(time)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private Condition CreateLate(List<Episode> ended)
    {
        var (first, last) = (ended[0], ended[^1]);
        var condition = CreateOne(last.Result, IndexLazily(last.Groups));
        var times = ended.Count > 1 ? $" {ended.Count} times" : "";
        return condition with
        {
            Since = first.Start,
            IsLate = true,
            Annotate = alert =>
            {
                condition.Annotate!(alert);
                alert.Annotations[LateAnnotation] = $"the condition held{times} between {Format(first.Start)} and "
                    + $"{Format(last.End)}, while the counts of {last.Node} were delayed";
            },
        };
    }

    /// <summary>Builds the index of groups on first use, because most evaluations have no result.</summary>
    private Func<StoreSeries, List<CountSeries>> IndexLazily(List<GroupValue> groups)
    {
        Func<IReadOnlyDictionary<string, string>, IEnumerable<GroupValue>>? index = null;
        return result => [.. (index ??= rule.Expression.Index(groups))(result.Labels).Select(one => one.Series)];
    }

    private Condition CreateOne(StoreSeries result, Func<StoreSeries, List<CountSeries>> findGroups)
    {
        var data = new AlertData(result.Labels, result.Values[0], externalUrl);
        return new Condition(StoreSeries.KeyOf(result.Labels), alert =>
        {
            foreach (var (name, value) in result.Labels) alert.Labels[name] = value;
            foreach (var (name, template) in rule.Labels) alert.Labels[name] = template.Expand(data, now);
        })
        {
            Annotate = alert => Annotate(alert, data, findGroups(result)),
        };
    }

    private void Annotate(AlertRecord alert, AlertData data, List<CountSeries> own)
    {
        var expression = rule.Expression;
        foreach (var (name, template) in rule.Annotations) alert.Annotations[name] = template.Expand(data, now);
        alert.Value = data.Value;
        alert.Filter = expression.SearchFilter;
        alert.WindowMs = expression.Counters.Count > 0 ? expression.Counters[0].WindowMs : 0;

        alert.Example = own.Count > 0 && expression.Scope.KeepsExample ? own[0].Example : "";
        alert.Node = own.Count > 0 ? own[0].Node : "";
        var holding = missing.ListHolding(alert)
            .Aggregate(ByteString.Empty, (set, node) => NodeSet.Add(set, node.Slot));
        alert.Nodes = own.Aggregate(holding, NodeSet.AddContributors);
        if (expression.Trend != RuleTrend.Monotone) MissingCounts.Annotate(alert, missing.ListSuspects(alert));
    }
}
