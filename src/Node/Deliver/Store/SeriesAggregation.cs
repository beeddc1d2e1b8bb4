using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Applies LogQL's vector functions, which aggregate, select, sort or relabel series.</summary>
internal static class SeriesAggregation
{
    public static IReadOnlyList<StoreSeries> Apply(AggregateQuery query, IReadOnlyList<StoreSeries> inner, int steps) =>
        query.Function switch
        {
            "topk" or "bottomk" => Select(query, inner, steps),
            "sort" => [.. inner.OrderBy(series => series.Total)],
            "sort_desc" => [.. inner.OrderByDescending(series => series.Total)],
            _ =>
            [
                .. inner.GroupBy(series => StoreSeries.KeyOf(Group(query, series.Labels)), StringComparer.Ordinal)
                    .Select(group => Join(query, [.. group], steps)),
            ],
        };

    /// <exception cref="StoreLimitException">Two series have the same labels afterwards.</exception>
    public static IReadOnlyList<StoreSeries> Replace(LabelReplaceQuery query, IReadOnlyList<StoreSeries> inner)
    {
        StoreSeries[] replaced = [.. inner.Select(series =>
        {
            if (!query.Pattern.TryExpand(
                series.Labels.GetValueOrDefault(query.Source, ""), query.Replacement, out var value)) return series;
            var labels = StoreSeries.Group(series.Labels, [query.Target], isWithout: true);
            if (value.Length > 0) labels[query.Target] = value;
            return series with { Labels = labels };
        })];
        return replaced.DistinctBy(series => StoreSeries.KeyOf(series.Labels)).Count() == replaced.Length ? replaced
            : throw new StoreLimitException("label_replace gives two series the same labels: write to another label");
    }

    private static StoreSeries Join(AggregateQuery query, StoreSeries[] group, int steps)
    {
        var join = new SeriesJoin(query.Function, steps);
        foreach (var series in group)
            for (var step = 0; step < steps; step++) join.Add(step, series.Values[step]);
        return join.Complete(Group(query, group[0].Labels));
    }

    private static List<StoreSeries> Select(AggregateQuery query, IReadOnlyList<StoreSeries> inner, int steps)
    {
        var sign = query.Function == "topk" ? -1 : 1;
        var selected = inner.Select(series => StoreSeries.Empty(series.Labels, steps)).ToList();
        var groups = Enumerable.Range(0, inner.Count)
            .GroupBy(i => StoreSeries.KeyOf(Group(query, inner[i].Labels)), StringComparer.Ordinal)
            .Select(group => group.ToList()).ToList();
        for (var step = 0; step < steps; step++)
        {
            foreach (var group in groups)
            {
                foreach (var i in group.Where(i => !double.IsNaN(inner[i].Values[step]))
                    .OrderBy(i => sign * inner[i].Values[step]).Take(query.Count))
                    selected[i].Values[step] = inner[i].Values[step];
            }
        }

        return [.. selected.Where(series => series.HasValues)];
    }

    public static Dictionary<string, string> Group(AggregateQuery query, IReadOnlyDictionary<string, string> labels) =>
        StoreSeries.Group(labels, query.By ?? [], query.IsWithout);
}
