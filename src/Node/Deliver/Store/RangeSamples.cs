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
        var window = new SlidingWindow(values);
        var quantiles = query.Function == "quantile_over_time" ? new SlidingQuantile(values) : null;
        var first = 0;
        var end = 0;
        for (var step = found < 0 ? ~found : found; step < _ends.Length && first < samples.Length; step++)
        {
            while (end < samples.Length && samples[end].At <= _ends[step]) end++;
            while (first < end && samples[first].At <= _ends[step] - _range) first++;
            if (end == first) continue;
            join.Add(step, query.Function switch
            {
                "first_over_time" => values[first],
                "last_over_time" => values[end - 1],
                _ => quantiles?.MoveTo(first, end, query.Quantile) ?? Evaluate(window.MoveTo(first, end)),
            });
        }
    }

    private double Evaluate(in RangeSummary range) => query.Function switch
    {
        "rate" => range.Sum / query.Range.TotalSeconds,
        "sum_over_time" => range.Sum,
        "avg_over_time" => range.Sum / range.Count,
        "min_over_time" => range.Min,
        "max_over_time" => range.Max,
        "stdvar_over_time" => range.Squares / range.Count,
        _ => Math.Sqrt(range.Squares / range.Count),
    };

    public static double Variance(IReadOnlyCollection<double> values)
    {
        var mean = values.Average();
        return values.Average(value => (value - mean) * (value - mean));
    }

    /// <param name="Series">The hash of the series' labels. Loki also distinguishes series by a hash.</param>
    private readonly record struct Sample(ulong Series, long At, double Value);

    private sealed record SampleGroup(IReadOnlyDictionary<string, string> Labels, List<Sample> Samples);
}
