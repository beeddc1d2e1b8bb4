using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Store;

/// <summary>Counts entries, or their bytes, over the range behind each step.</summary>
/// <remarks>An entry is seen by a run of steps. Only where that run begins and ends is written down, so an entry costs
/// the same whatever the steps; sums over the steps give the counts.</remarks>
/// <param name="reserve">Asked before each new series, with the number of its values.</param>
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

    /// <summary>Whether the same steps see all entries between two times.</summary>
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

    /// <summary>The first step at or behind an instant; the number of steps when there is none.</summary>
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

    /// <param name="Amounts">At each step, what enters its range less what has left it since the step before.</param>
    private sealed record Counts(IReadOnlyDictionary<string, string> Labels, long[] Amounts, long[] Entries);
}
