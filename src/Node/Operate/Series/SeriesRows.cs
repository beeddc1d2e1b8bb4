using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Series;

namespace Weir.Node.Operate.Series;

/// <summary>Groups the rows of one destination and tenant into metric families, and sums rows.</summary>
internal sealed class SeriesRows(ObservedGroup group)
{
    /// <summary>For each metric, whether it has buckets or quantiles.</summary>
    private readonly Dictionary<string, bool> _metrics = group.Rows.GroupBy(row => row.Key.Metric)
        .ToDictionary(rows => rows.Key, rows => rows.Any(row => row.Value.HasParts), StringComparer.Ordinal);

    /// <returns>The name of the histogram or summary that the metric is part of, or else its own. A gauge that merely
    /// ends in <c>_count</c> keeps its name.</returns>
    public string GetFamily(string metric)
    {
        var name = MetricFamilies.GetBase(metric).ToString();
        var isFamily = _metrics.GetValueOrDefault($"{name}_bucket") || _metrics.GetValueOrDefault(name)
            || (_metrics.ContainsKey($"{name}_sum") && _metrics.ContainsKey($"{name}_count"));
        return isFamily && _metrics.ContainsKey(metric) ? name : metric;
    }

    /// <param name="overlap">True if the same series can be in several of the rows, and must be counted only
    /// once.</param>
    public static SeriesAmount Sum(IReadOnlyCollection<ObservedRow> rows, bool overlap)
    {
        List<DistinctCount> counts = [.. rows.Select(row => row.Series)];
        if (overlap) counts = [Unite(counts)];
        return new SeriesAmount(
            counts.Sum(one => one.Count), Math.Round(rows.Sum(row => row.SamplesPerMinute), 1),
            counts.Exists(one => one.IsEstimate), rows.Any(row => row.IsPushed));
    }

    /// <returns>The labels of the rows together, the one with the most values first.</returns>
    public static List<SeriesLabelAnswer> ListLabels(IEnumerable<ObservedRow> rows) =>
    [
        .. rows.SelectMany(row => row.Labels).GroupBy(label => label.Key, label => label.Value).Select(label =>
        {
            var values = Unite([.. label.Select(one => one.Values)]);
            var examples = label.SelectMany(one => one.Examples).Distinct().Take(ObservedSeries.ExamplesMax);
            return new SeriesLabelAnswer(label.Key, values.Count, values.IsEstimate, [.. examples]);
        }).OrderByDescending(label => label.Values).ThenBy(label => label.Name, StringComparer.Ordinal),
    ];

    private static DistinctCount Unite(List<DistinctCount> counts)
    {
        if (counts.Count == 1) return counts[0];
        var (union, budget) = (new DistinctCount(), ByteBudget.CreateUnlimited());
        foreach (var count in counts) union.Merge(count.ToSketch(), budget);
        return union;
    }
}
