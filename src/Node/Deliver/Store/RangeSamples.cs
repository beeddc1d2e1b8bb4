using System.Runtime.InteropServices;
using Weir.Protocol.Checksums;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Aggregates the numbers that a query unwraps from lines, over the range that ends at each step.</summary>
/// <param name="outer">The aggregation that combines the series. Only its groups keep their labels and count towards
/// the limits, so each line may be its own series. If null, each series is a group.</param>
/// <param name="reserve">Called before each new group with its number of values, to enforce the limits.</param>
internal sealed class RangeSamples(
    RangeQuery query, AggregateQuery? outer, IReadOnlyList<long> steps, Action<int> reserve)
{
    /// <summary>The limit on numbers that one query may read, about 48 MB.</summary>
    public const int NumbersMax = 2_000_000;

    private readonly Dictionary<string, SampleGroup> _groups = new(StringComparer.Ordinal);
    private readonly long[] _ends = [.. steps.Select(step => step - UnixNanoseconds.Of(query.Offset))];
    private readonly long _range = UnixNanoseconds.Of(query.Range);

    private int _numbers;

    /// <exception cref="StoreLimitException">There are too many series or numbers.</exception>
    public void Add(FoundEntry entry)
    {
        if (double.IsNaN(entry.Number)) return;
        if (++_numbers > NumbersMax)
            throw new StoreLimitException($"the query reads more than {NumbersMax} numbers: use a shorter range");
        var labels = query.By is null ? entry.Labels : StoreSeries.Group(entry.Labels, query.By, query.IsWithout);
        var series = 0UL;
        if (outer is not null)
        {
            series = TableHash.Of(MemoryMarshal.AsBytes(StoreSeries.KeyOf(labels).AsSpan()), seed: 0);
            labels = SeriesAggregation.Group(outer, labels);
        }

        var key = StoreSeries.KeyOf(labels);
        if (!_groups.TryGetValue(key, out var group))
        {
            reserve(steps.Count);
            _groups[key] = group = new SampleGroup(labels, []);
        }

        group.Samples.Add(new Sample(series, entry.Timestamp, entry.Number));
    }

    public List<StoreSeries> Sum() => [.. _groups.Values.Select(Join).Where(series => series.HasValues)];

    private StoreSeries Join(SampleGroup group)
    {
        // Without an outer aggregation, use "sum", which returns a single series unchanged.
        var join = new SeriesJoin(outer?.Function ?? "sum", steps.Count);
        // A stable sort keeps the order of lines with the same time.
        var samples = group.Samples.OrderBy(sample => (sample.Series, sample.At)).ToArray();
        var values = Array.ConvertAll(samples, sample => sample.Value);
        for (int start = 0, end = 0; start < samples.Length; start = end)
        {
            while (end < samples.Length && samples[end].Series == samples[start].Series) end++;
            AddSeries(samples.AsSpan(start..end), new ArraySegment<double>(values, start, end - start), join);
        }

        return join.Complete(group.Labels);
    }

    /// <summary>Evaluates one series, at the steps from its first sample until its last one has left the range.
    /// </summary>
    private void AddSeries(ReadOnlySpan<Sample> samples, ArraySegment<double> values, SeriesJoin join)
    {
        var found = Array.BinarySearch(_ends, samples[0].At);
        var first = 0;
        var end = 0;
        for (var step = found < 0 ? ~found : found; step < _ends.Length && first < samples.Length; step++)
        {
            while (end < samples.Length && samples[end].At <= _ends[step]) end++;
            while (first < end && samples[first].At <= _ends[step] - _range) first++;
            if (end > first) join.Add(step, Evaluate(values[first..end]));
        }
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

    /// <summary>Computes a quantile by interpolating between the two nearest values, as Prometheus does.</summary>
    private static double Quantile(double[] sorted, double quantile)
    {
        if (quantile is < 0 or > 1) return quantile < 0 ? double.NegativeInfinity : double.PositiveInfinity;
        var rank = quantile * (sorted.Length - 1);
        var below = (int)rank;
        var above = Math.Min(below + 1, sorted.Length - 1);
        return sorted[below] + (sorted[above] - sorted[below]) * (rank - below);
    }

    /// <param name="Series">The hash of the series' labels. Loki also distinguishes series by a hash.</param>
    private readonly record struct Sample(ulong Series, long At, double Value);

    private sealed record SampleGroup(IReadOnlyDictionary<string, string> Labels, List<Sample> Samples);
}
