using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Counts entries, or their bytes, over the range that ends at each step.</summary>
/// <remarks>An entry falls into the ranges of a run of consecutive steps. Only the start and end of that run are
/// recorded, so an entry's cost does not depend on the run's length. Prefix sums then give the counts.</remarks>
/// <param name="reserve">Called before each new series with its number of values, to enforce the limits.</param>
internal sealed class RangeCounts(RangeQuery query, IReadOnlyList<long> steps, Action<int> reserve)
{
    private readonly Dictionary<string, Counts> _series = new(StringComparer.Ordinal);
    private readonly long _range = UnixNanoseconds.Of(query.Range);
    private readonly long _offset = UnixNanoseconds.Of(query.Offset);
    private readonly bool _isBytes = query.Function.StartsWith("bytes", StringComparison.Ordinal);
    private readonly double _divisor =
        query.Function.EndsWith("rate", StringComparison.Ordinal) ? query.Range.TotalSeconds : 1;

    /// <exception cref="StoreLimitException">The answer has too many series.</exception>
    public void Add(FoundEntry entry)
    {
        var labels = query.By is null ? entry.Labels : StoreSeries.Group(entry.Labels, query.By, query.IsWithout);
        var key = StoreSeries.KeyOf(labels);
        if (!_series.TryGetValue(key, out var counts))
        {
            reserve(steps.Count);
            _series[key] = counts = new Counts(labels, new long[steps.Count + 1], new long[steps.Count + 1]);
        }

        var amount = _isBytes ? entry.Group?.Bytes ?? Encoding.UTF8.GetByteCount(entry.Line) : entry.Group?.Lines ?? 1;
        var (first, end) = StepsOf(entry.Timestamp);
        counts.Amounts[first] += amount;
        counts.Amounts[end] -= amount;
        counts.Entries[first]++;
        counts.Entries[end]--;
    }

    /// <summary>Whether all entries between two times are counted by the same steps.</summary>
    public bool CountsAlike(long oldest, long newest) => StepsOf(oldest) == StepsOf(newest);

    public List<StoreSeries> Sum() => [.. _series.Values.Select(SeriesOf).Where(series => series.HasValues)];

    private StoreSeries SeriesOf(Counts counts)
    {
        var series = StoreSeries.Empty(counts.Labels, steps.Count);
        var (amount, entries) = (0L, 0L);
        for (var i = 0; i < steps.Count; i++)
        {
            amount += counts.Amounts[i];
            entries += counts.Entries[i];
            if (entries > 0) series.Values[i] = amount / _divisor;
        }

        return series;
    }

    private (int First, int End) StepsOf(long timestamp) =>
        (FirstStep(timestamp + _offset), FirstStep(timestamp + _offset + _range));

    /// <summary>Returns the index of the first step at or after a time, or the number of steps if there is
    /// none.</summary>
    private int FirstStep(long at)
    {
        var (low, high) = (0, steps.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (steps[middle] < at) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <param name="Amounts">For each step, the amount that has entered its range since the previous step, minus the
    /// amount that has left it.</param>
    private sealed record Counts(IReadOnlyDictionary<string, string> Labels, long[] Amounts, long[] Entries);
}
