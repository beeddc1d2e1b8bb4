using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Store;

/// <summary>Takes the numbers that a query unwraps from lines together, over the range behind each step.</summary>
/// <param name="reserve">Asked before each new series, with the number of its values.</param>
internal sealed class RangeSamples(RangeQuery query, IReadOnlyList<long> steps, Action<int> reserve)
{
    /// <summary>Numbers that one query may read: 32 MB.</summary>
    public const int NumbersMax = 2_000_000;

    private readonly Dictionary<string, Samples> _series = new(StringComparer.Ordinal);

    private int _numbers;

    /// <exception cref="StoreLimitException">There are too many series or numbers.</exception>
    public void Add(FoundEntry entry)
    {
        if (double.IsNaN(entry.Number)) return;
        if (++_numbers > NumbersMax)
            throw new StoreLimitException($"the query reads more than {NumbersMax} numbers: use a shorter range");
        var labels = query.By is null ? entry.Labels : StoreSeries.Group(entry.Labels, query.By, query.IsWithout);
        var key = StoreSeries.KeyOf(labels);
        if (!_series.TryGetValue(key, out var series))
        {
            reserve(steps.Count);
            _series[key] = series = new Samples(labels, []);
        }

        series.Numbers.Add((entry.Timestamp, entry.Number));
    }

    public List<StoreSeries> Sum() => [.. _series.Values.Select(SeriesOf).Where(series => series.HasValues)];

    private StoreSeries SeriesOf(Samples samples)
    {
        var series = StoreSeries.Empty(samples.Labels, steps.Count);
        var inOrder = samples.Numbers.OrderBy(number => number.At).ToArray();
        long[] times = [.. inOrder.Select(number => number.At)];
        double[] values = [.. inOrder.Select(number => number.Value)];
        var (first, end) = (0, 0);
        for (var i = 0; i < steps.Count; i++)
        {
            var to = steps[i] - UnixNanoseconds.Of(query.Offset);
            while (end < times.Length && times[end] <= to) end++;
            while (first < end && times[first] <= to - UnixNanoseconds.Of(query.Range)) first++;
            if (end > first) series.Values[i] = Evaluate(new ArraySegment<double>(values, first, end - first));
        }

        return series;
    }

    private double Evaluate(ArraySegment<double> values) => query.Function switch
    {
        "rate" => values.Sum() / query.Range.TotalSeconds,
        "sum_over_time" => values.Sum(),
        "avg_over_time" => values.Average(),
        "min_over_time" => values.Min(),
        "max_over_time" => values.Max(),
        "first_over_time" => values[0],
        "last_over_time" => values[^1],
        "stdvar_over_time" => Variance(values),
        "stddev_over_time" => Math.Sqrt(Variance(values)),
        _ => Quantile([.. values.Order()], query.Quantile),
    };

    public static double Variance(IReadOnlyCollection<double> values)
    {
        var mean = values.Average();
        return values.Average(value => (value - mean) * (value - mean));
    }

    /// <summary>Between the two values next to it, as Prometheus has it.</summary>
    private static double Quantile(double[] sorted, double quantile)
    {
        if (quantile is < 0 or > 1) return quantile < 0 ? double.NegativeInfinity : double.PositiveInfinity;
        var rank = quantile * (sorted.Length - 1);
        var below = (int)rank;
        var above = Math.Min(below + 1, sorted.Length - 1);
        return sorted[below] + (sorted[above] - sorted[below]) * (rank - below);
    }

    private sealed record Samples(IReadOnlyDictionary<string, string> Labels, List<(long At, double Value)> Numbers);
}
