using Weir.Protocol.Cluster;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The series of one counter and tenant. The evaluator resolves the destination, and leaves it empty.
/// </summary>
internal readonly record struct CountPartition(string Counter, string Destination, string Tenant);

/// <summary>Counts by group and time bucket, within <see cref="CountLimits"/>. Not thread-safe.</summary>
internal sealed class CountTable
{
    private readonly Dictionary<CountPartition, Dictionary<string, CountSeries>> _partitions = [];
    private int _series, _buckets;

    public bool IsEmpty => _series == 0;

    public IEnumerable<CountPartition> Partitions => _partitions.Keys;

    public IEnumerable<CountSeries> All => _partitions.Values.SelectMany(groups => groups.Values);

    public IEnumerable<CountSeries> Find(CountPartition partition) =>
        _partitions.TryGetValue(partition, out var groups) ? groups.Values : [];

    public static CountTable Restore(IEnumerable<CountSeries> stored)
    {
        var table = new CountTable();
        foreach (var series in stored) table.Insert(series);
        return table;
    }

    /// <returns>The series; null if a limit leaves the lines out.</returns>
    public CountSeries? Add(
        LineCounter counter, CountPartition partition, string group, long bucket, long lines, double value)
    {
        var groups = _partitions.GetValueOrDefault(partition);
        var series = groups?.GetValueOrDefault(group);
        if (series?.Buckets.IndexOf(bucket) is >= 0 and int at)
        {
            series.Lines[at] += lines;
            series.Values[at] = counter.Combine(series.Values[at], value);
            return series;
        }

        var groupCount = (groups?.Count ?? 0) + (series is null ? 1 : 0);
        var isFull = _buckets >= CountLimits.BucketsMax || (series is null && _series >= CountLimits.SeriesMax);
        if (groupCount > (isFull ? CountLimits.GroupsReserved : CountLimits.GroupsMax)
            || _buckets >= 2 * CountLimits.BucketsMax
            || (groups is null && _partitions.Count >= CountLimits.PartitionsMax))
            return null;
        series ??= Insert(new CountSeries
        {
            Counter = partition.Counter, Destination = partition.Destination, Tenant = partition.Tenant, Group = group,
        });
        series.Buckets.Add(bucket);
        series.Lines.Add(lines);
        series.Values.Add(value);
        _buckets++;
        return series;
    }

    /// <summary>May be called while <see cref="All"/> is enumerated.</summary>
    public void Remove(CountSeries series)
    {
        var partition = new CountPartition(series.Counter, series.Destination, series.Tenant);
        _partitions[partition].Remove(series.Group);
        if (_partitions[partition].Count == 0) _partitions.Remove(partition);
        (_series, _buckets) = (_series - 1, _buckets - series.Buckets.Count);
    }

    /// <summary>Removes old buckets, and the series that become empty.</summary>
    /// <param name="getFirstBucket">The first bucket to keep, by counter id.</param>
    public void Expire(Func<string, long> getFirstBucket)
    {
        foreach (var series in All)
        {
            var first = getFirstBucket(series.Counter);
            for (var i = series.Buckets.Count - 1; i >= 0; i--)
            {
                if (series.Buckets[i] >= first) continue;
                series.Buckets.RemoveAt(i);
                series.Lines.RemoveAt(i);
                series.Values.RemoveAt(i);
                _buckets--;
            }

            if (series.Buckets.Count == 0) Remove(series);
        }
    }

    private CountSeries Insert(CountSeries series)
    {
        var partition = new CountPartition(series.Counter, series.Destination, series.Tenant);
        if (!_partitions.TryGetValue(partition, out var groups)) _partitions[partition] = groups = [];
        (_series, _buckets) = (_series + 1, _buckets + series.Buckets.Count);
        return groups[series.Group] = series;
    }
}
