using Weir.Protocol.Cluster;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Identifies the series of one counter, destination and tenant. On the evaluator, the destination is empty,
/// because the counts of all destinations are added up by tenant.</summary>
internal readonly record struct CountPartition(string Counter, string Destination, string Tenant)
{
    public static CountPartition Of(CountSeries series) => new(series.Counter, series.Destination, series.Tenant);
}

/// <summary>Holds counts by group and time bucket. When the table is full, series are evicted from the tenant that uses
/// the most space, or from a tenant's largest counter. Not thread-safe.</summary>
internal sealed class CountTable(int seriesMax = CountLimits.SeriesMax, int bucketsMax = CountLimits.BucketsMax)
{
    /// <summary>The weight of a series in buckets, for comparing usage: the average number of buckets that the two
    /// limits allow per series.</summary>
    private const int SeriesWeight = CountLimits.BucketsMax / CountLimits.SeriesMax;

    /// <summary>An eviction removes one in this many series of a partition, so that the partition is rarely
    /// sorted.</summary>
    private const int EvictedPart = 20;

    private readonly Dictionary<CountPartition, Share> _partitions = [];
    private readonly Dictionary<string, int> _tenantWeights = [];

    /// <summary>Partitions that found no larger partition to evict from, since a series was last removed.</summary>
    private readonly HashSet<CountPartition> _largest = [];

    private readonly HashSet<string> _overflowed = [];
    private int _series, _buckets;

    public bool IsEmpty => _series == 0;

    public IEnumerable<CountPartition> Partitions => _partitions.Keys;

    public IEnumerable<CountSeries> All => _partitions.Values.SelectMany(share => share.Groups.Values);

    /// <summary>Counts up to this time may have been dropped at a limit; 0 if none were.</summary>
    public long LostUntilMs { get; set; }

    public IEnumerable<CountSeries> Find(CountPartition partition) =>
        _partitions.TryGetValue(partition, out var share) ? share.Groups.Values : [];

    public static CountTable Restore(IEnumerable<CountSeries> stored)
    {
        var table = new CountTable();
        foreach (var series in stored)
        {
            CountBuckets.Sort(series);
            table.Insert(series);
        }

        return table;
    }

    /// <returns>The ids of the counters that have lost lines at a limit since the last call.</returns>
    public List<string> TakeOverflowed()
    {
        var counters = _overflowed.ToList();
        _overflowed.Clear();
        return counters;
    }

    /// <returns>The series; null if the lines were dropped at a limit.</returns>
    public CountSeries? Add(
        LineCounter counter, CountPartition partition, string group, long bucket, long lines, double value)
    {
        var series = Find(partition, group);
        if (series is null || !CountBuckets.Contains(series, bucket))
        {
            if (!TryMakeRoom(partition, isNewSeries: series is null, bucket * counter.BucketMs)) return null;
            series = Find(partition, group) ?? Insert(new CountSeries
            {
                Counter = partition.Counter, Destination = partition.Destination, Tenant = partition.Tenant,
                Group = group,
            });
            Account(partition, 0, 1);
        }

        CountBuckets.Add(series, counter, bucket, lines, value);
        if (series.Buckets.Count <= CountLimits.SeriesBucketsMax) return series;
        LostUntilMs = Math.Max(LostUntilMs, series.Buckets[0] * counter.BucketMs);
        CountBuckets.RemoveFirst(series);
        Account(partition, 0, -1);
        return series;
    }

    /// <summary>Copies one bucket of a series from another table or a report, with the series' example.</summary>
    public void Copy(LineCounter counter, CountSeries source, int index)
    {
        var series = Add(
            counter, CountPartition.Of(source), source.Group, source.Buckets[index], source.Lines[index],
            source.Values[index]);
        series?.Example = source.Example;
        series?.Node = source.Node;
    }

    /// <summary>Removes a series. It is safe to call while <see cref="All"/> is being enumerated.</summary>
    public void Remove(CountSeries series)
    {
        var partition = CountPartition.Of(series);
        var groups = _partitions[partition].Groups;
        groups.Remove(series.Group);
        Account(partition, -1, -series.Buckets.Count);
        if (groups.Count == 0) _partitions.Remove(partition);
        _largest.Clear();
    }

    /// <summary>Removes the buckets that have left their window, and the series of unknown counters.</summary>
    /// <param name="late">The table that receives the removed buckets; null to drop them.</param>
    public void Expire(IReadOnlyDictionary<string, LineCounter> counters, long nowMs, CountTable? late = null)
    {
        foreach (var series in All)
        {
            if (!counters.TryGetValue(series.Counter, out var counter))
            {
                Remove(series);
                continue;
            }

            var expired = CountBuckets.Find(series, counter.GetFirstBucket(nowMs));
            for (var i = 0; i < expired; i++)
            {
                late?.Copy(counter, series, 0);
                CountBuckets.RemoveFirst(series);
            }

            if (expired > 0) Account(CountPartition.Of(series), 0, -expired);
            if (series.Buckets.Count == 0) Remove(series);
        }
    }

    /// <summary>Shifts all buckets by a step of the wall clock, so that the counts keep their age.</summary>
    /// <param name="getBucketMs">Returns the bucket width for a counter id. A width of 0 leaves the series
    /// unchanged.</param>
    public void Shift(long stepMs, Func<string, long> getBucketMs)
    {
        if (LostUntilMs > 0) LostUntilMs += stepMs;
        foreach (var series in All) CountBuckets.Shift(series, stepMs, getBucketMs(series.Counter));
    }

    private CountSeries? Find(CountPartition partition, string group) =>
        _partitions.GetValueOrDefault(partition)?.Groups.GetValueOrDefault(group);

    private bool TryMakeRoom(CountPartition partition, bool isNewSeries, long timeMs)
    {
        var groupCount = _partitions.GetValueOrDefault(partition)?.Groups.Count ?? 0;
        var hasAllGroups = isNewSeries && groupCount >= CountLimits.GroupsMax;
        if (!hasAllGroups && _buckets < bucketsMax && !(isNewSeries && _series >= seriesMax)) return true;

        LostUntilMs = Math.Max(LostUntilMs, timeMs);
        var giver = hasAllGroups ? null : FindLarger(partition);
        // An existing group must keep counting, or its alert would resolve. Evict from its own partition if necessary.
        if (!isNewSeries) giver ??= partition;
        _overflowed.Add((giver ?? partition).Counter);
        if (giver is null) return false;
        var groups = _partitions[giver.Value].Groups.Values;
        foreach (var series in groups.OrderBy(one => one.Lines.Sum()).Take(groups.Count / EvictedPart + 1).ToList())
            Remove(series);
        return true;
    }

    /// <returns>The largest partition of a clearly larger tenant, or else a clearly larger one of the same tenant.
    /// </returns>
    private CountPartition? FindLarger(CountPartition partition)
    {
        if (_largest.Contains(partition)) return null;
        var (tenant, weight) = _tenantWeights.MaxBy(one => one.Value);
        var isOtherTenant = IsClearlyLarger(weight, _tenantWeights.GetValueOrDefault(partition.Tenant));
        if (!isOtherTenant) tenant = partition.Tenant;
        if (_tenantWeights.ContainsKey(tenant))
        {
            var (largest, share) = _partitions.Where(one => one.Key.Tenant == tenant).MaxBy(one => one.Value.Weight);
            var own = _partitions.GetValueOrDefault(partition)?.Weight ?? 0;
            if (isOtherTenant || IsClearlyLarger(share.Weight, own)) return largest;
        }

        if (_largest.Count < seriesMax) _largest.Add(partition);
        return null;
    }

    /// <summary>Whether one weight exceeds the other by a margin, which keeps two equal partitions from evicting each
    /// other in turns.</summary>
    private static bool IsClearlyLarger(int weight, int other) => weight > other + other / 4 + 2 * SeriesWeight;

    private CountSeries Insert(CountSeries series)
    {
        var partition = CountPartition.Of(series);
        if (!_partitions.TryGetValue(partition, out var share)) _partitions[partition] = share = new();
        share.Groups[series.Group] = series;
        Account(partition, 1, series.Buckets.Count);
        return series;
    }

    private void Account(CountPartition partition, int series, int buckets)
    {
        var weight = series * SeriesWeight + buckets;
        _series += series;
        _buckets += buckets;
        _partitions[partition].Weight += weight;
        var total = _tenantWeights.GetValueOrDefault(partition.Tenant) + weight;
        if (total > 0) _tenantWeights[partition.Tenant] = total;
        else _tenantWeights.Remove(partition.Tenant);
    }

    private sealed class Share
    {
        public Dictionary<string, CountSeries> Groups { get; } = [];

        public int Weight { get; set; }
    }
}
