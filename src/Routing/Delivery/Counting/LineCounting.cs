using System.Collections.Concurrent;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Counts the lines that enter this node's destinations, until the counts are reported. Any thread.</summary>
internal sealed class LineCounting(TimeProvider time)
{
    private const int ReportBytesMax = 1 << 20;

    private readonly Lock _gate = new();
    private readonly HashSet<string> _overflowed = [];
    private CountTable _pending = new();
    private volatile CounterSet? _set;

    /// <summary>Without rules, this read is all that a batch costs.</summary>
    public bool IsActive => _set is not null;

    /// <summary>Set at the first count since the last report.</summary>
    public Signal Counted { get; } = new();

    /// <returns>False if a counter was left out, because it uses syntax of a later release.</returns>
    public bool Install(CounterList list)
    {
        LineCounter[] counters = [.. list.Specs.Select(Compile).OfType<LineCounter>()];
        _set = counters.Length == 0 ? null : new CounterSet(counters);
        return counters.Length == list.Specs.Count;
    }

    /// <inheritdoc cref="BatchCounter.Count" path="/param"/>
    public void Count(LogBatch batch, string destination, ReadOnlySpan<int> targetOf, string[] tenants)
    {
        if (_set is not { } set) return;
        var counter = set.Rent();
        if (counter.Count(batch, targetOf, tenants) is { Count: > 0 } tallies) Add(destination, tallies);
        set.Idle.Enqueue(counter);
    }

    /// <returns>The counters that have counts to report.</returns>
    public List<LineCounter> ListPending()
    {
        lock (_gate)
        {
            var (counters, now) = (_set?.ById ?? [], time.GetUtcNow().ToUnixTimeMilliseconds());
            _pending.Expire(id => counters.GetValueOrDefault(id) is not { } counter ? long.MaxValue
                : counter.IsByArrival ? 0 : counter.GetFirstBucket(now));
            return [.. _pending.Partitions.Select(partition => counters[partition.Counter]).Distinct()];
        }
    }

    /// <summary>Moves the counts into a report, as far as they fit.</summary>
    public CountReport TakeReport()
    {
        lock (_gate)
        {
            var (report, bytes) = (new CountReport { Overflowed = { _overflowed } }, 0);
            _overflowed.Clear();
            // Small partitions go first, so that a rule with thousands of groups does not delay the others.
            var partitions = _pending.Partitions.Select(_pending.Find).OrderBy(groups => groups.Count());
            report.Series.Add(partitions.SelectMany(groups => groups)
                .TakeWhile(series => (bytes += series.CalculateSize()) <= ReportBytesMax));
            foreach (var series in report.Series) _pending.Remove(series);
            report.HasMore = !_pending.IsEmpty;
            return report;
        }
    }

    public List<CountSeries> CopyPending()
    {
        lock (_gate) return [.. _pending.All.Select(series => series.Clone())];
    }

    public void Restore(IEnumerable<CountSeries> stored)
    {
        lock (_gate) _pending = CountTable.Restore(stored);
    }

    private void Add(string destination, IReadOnlyCollection<BucketTally> tallies)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_gate)
        {
            var wasEmpty = _pending.IsEmpty;
            foreach (var tally in tallies)
            {
                var counter = tally.Counter;
                if (!counter.IsByArrival && !counter.IsNeeded(tally.Bucket, now)) continue;
                var partition = new CountPartition(counter.Id, destination, tally.Tenant);
                var series = _pending.Add(counter, partition, tally.Group, tally.Bucket, tally.Lines, tally.Value);
                if (series is null) _overflowed.Add(counter.Id);
                else series.Example = tally.Example;
            }

            if (wasEmpty && !_pending.IsEmpty) Counted.Set();
        }
    }

    private static LineCounter? Compile(CounterSpec spec)
    {
        try
        {
            return new LineCounter(spec);
        }
        catch (LogQlException)
        {
            return null;
        }
    }

    private sealed class CounterSet
    {
        private readonly LineCounter[] _counters;
        private readonly Keywords?[] _keywords;
        private readonly KeywordIndex _index;

        public CounterSet(LineCounter[] counters)
        {
            (_counters, ById) = (counters, counters.ToDictionary(counter => counter.Id));
            _keywords = [.. counters.Select(counter => Keywords.Find(counter.Filter))];
            _index = new KeywordIndex(_keywords);
        }

        public Dictionary<string, LineCounter> ById { get; }

        /// <summary>At most one for each thread that has counted at the same time.</summary>
        public ConcurrentQueue<BatchCounter> Idle { get; } = new();

        public BatchCounter Rent() => Idle.TryDequeue(out var idle) ? idle : new(_counters, _keywords, _index);
    }
}
