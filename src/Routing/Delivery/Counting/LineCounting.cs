using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Counts the lines that enter this node's destinations, and holds the counts until they are reported.
/// Thread-safe.</summary>
internal sealed class LineCounting(TimeProvider time)
{
    private const int ReportBytesMax = 1 << 20;

    private readonly Lock _gate = new();
    private readonly ClockSetback _clock = new(time);
    private readonly CountTable _pending = new();

    /// <summary>Counts that have left their window. They have limits of their own, and displace no current ones.
    /// </summary>
    private readonly CountTable _late = new(CountLimits.LateSeriesMax, CountLimits.LateBucketsMax);

    /// <summary>By counter id: the source components whose lines have matched.</summary>
    private readonly Dictionary<string, HashSet<string>> _sources = [];

    private volatile CounterSet? _set;
    private volatile KindCounting? _kinds;
    private Dictionary<string, LineCounter> _counters = [];
    private EarlyLines? _early;
    private volatile bool _isExpecting;
    private long _sinceMs;

    /// <summary>Whether lines need to be counted. On a node without rules, this check is the only cost per
    /// batch.</summary>
    public bool IsActive => _isExpecting || _set is not null || _kinds is not null;

    /// <summary>Set at the first count since the last report, and when an unfinished entry begins to wait for
    /// <see cref="EndEntries"/> while none was waiting.</summary>
    public Signal Counted { get; } = new();

    /// <summary>Returns whether the source component with this id is under backpressure. A blocked source does not
    /// count as silent.</summary>
    public Func<string, bool> IsBlocked { get; set; } = _ => false;

    /// <summary>Keeps the lines from now on, to count them after the next <see cref="Install"/>.</summary>
    public void ExpectCounters()
    {
        lock (_gate) _early = new EarlyLines();
        _isExpecting = true;
    }

    /// <returns>False if a counter was left out, because it uses syntax of a later release.</returns>
    public bool Install(CounterList list)
    {
        LineCounter[] counters = [.. list.Specs.Select(Compile).OfType<LineCounter>()];
        var ofLines = Array.FindAll(counters, counter => !counter.Spec.ListsKinds);
        var ofKinds = Array.FindAll(counters, counter => counter.Spec.ListsKinds);
        var set = ofLines.Length == 0 ? null : new CounterSet(ofLines);
        lock (_gate)
        {
            _counters = counters.ToDictionary(counter => counter.Id);
            _set = set;
            _kinds = ofKinds.Length == 0 ? null : new KindCounting(ofKinds, _kinds?.Entries ?? new(), AddKinds);
            _isExpecting = false;
            foreach (var id in _sources.Keys.Except(_counters.Keys).ToList()) _sources.Remove(id);
        }

        return counters.Length == list.Specs.Count;
    }

    /// <inheritdoc cref="BatchCounter.Count" path="/param"/>
    public void Count(LogBatch batch, string destination, ReadOnlySpan<int> targetOf, string[] tenants)
    {
        if (_isExpecting)
        {
            lock (_gate)
            {
                if (_isExpecting)
                {
                    _early!.Add(batch, destination, targetOf, tenants, time.GetTimestamp());
                    return;
                }
            }
        }

        Match(batch, ((IBatch)batch).Source, destination, targetOf, tenants, TimeSpan.Zero);
    }

    /// <summary>Counts and releases the buffered lines, once the counters have arrived.</summary>
    /// <returns>The number of lines that went uncounted because they did not fit into the buffer.</returns>
    public long CountEarlyLines()
    {
        EarlyLines? early;
        lock (_gate)
        {
            early = _isExpecting ? null : _early;
            if (early is null) return 0;
            _early = null;
        }

        foreach (var batch in early.Batches)
        {
            using var lines = batch.Lines;
            var age = time.GetElapsedTime(batch.ReadAt);
            Match(lines, batch.Source, batch.Destination, batch.TargetOf, batch.Tenants, age);
        }

        return IsActive ? early.LeftOut : 0;
    }

    /// <summary>Finds the kinds of the entries that have ended because their source is silent.</summary>
    /// <param name="isLast">The sources have stopped, so all entries have ended.</param>
    /// <returns>Whether an entry still waits for its next line.</returns>
    public bool EndEntries(bool isLast) => _kinds?.EndSilent(GetReadTime(TimeSpan.Zero), IsBlocked, isLast) == true;

    /// <returns>The counters that have counts to report.</returns>
    public List<LineCounter> ListPending()
    {
        lock (_gate)
        {
            var (counters, now) = (_counters, ReadClock());
            _pending.Expire(counters, now, _late);
            _late.Expire(counters, now - CountLimits.LateMsMax);
            return [.. _pending.Partitions.Concat(_late.Partitions).Select(one => counters[one.Counter]).Distinct()];
        }
    }

    /// <returns>The ids of the counters that have matched lines, but none from the given source components.</returns>
    public List<string> ListIndependent(IReadOnlyCollection<string> sources)
    {
        lock (_gate) return [.. _sources.Where(one => !one.Value.Overlaps(sources)).Select(one => one.Key)];
    }

    /// <summary>Moves the counts into a report, as far as they fit.</summary>
    public CountReport TakeReport()
    {
        lock (_gate)
        {
            var report = new CountReport { ClockMs = ReadClock() };
            report.Overflowed.Add(_pending.TakeOverflowed().Union(_late.TakeOverflowed()));
            report.SinceMs = _sinceMs;
            report.LostUntilMs = _late.LostUntilMs;
            var bytes = 0;
            foreach (var table in (CountTable[])[_pending, _late])
            {
                // Small partitions go first, so that a rule with thousands of groups does not delay the others.
                var taken = table.Partitions.Select(table.Find).OrderBy(groups => groups.Count())
                    .SelectMany(groups => groups)
                    .TakeWhile(series => (bytes += series.CalculateSize()) <= ReportBytesMax).ToList();
                taken.ForEach(table.Remove);
                report.Series.Add(taken);
            }

            report.HasMore = !_pending.IsEmpty || !_late.IsEmpty;
            if (!report.HasMore) _sinceMs = _late.LostUntilMs = 0;
            return report;
        }
    }

    /// <summary>Shifts the times in a report that was taken before the wall clock was stepped.</summary>
    public void Shift(CountReport report, long stepMs)
    {
        if (report.SinceMs != 0) report.SinceMs += stepMs;
        if (report.LostUntilMs != 0) report.LostUntilMs += stepMs;
        foreach (var series in report.Series) CountBuckets.Shift(series, stepMs, GetBucketMs(series.Counter));
    }

    /// <summary>Copies the counts that are not in a report yet.</summary>
    public void Save(StoredCountReports stored)
    {
        lock (_gate)
        {
            stored.Pending.Add(_late.All.Concat(_pending.All).Select(series => series.Clone()));
            stored.SinceMs = _sinceMs;
            stored.LostUntilMs = _late.LostUntilMs;
        }
    }

    /// <summary>Restores the counts that were saved. Call it after <see cref="Install"/>.</summary>
    public void Restore(StoredCountReports stored)
    {
        lock (_gate)
        {
            var now = ReadClock();
            _sinceMs = stored.SinceMs;
            _late.LostUntilMs = stored.LostUntilMs;
            foreach (var series in stored.Pending.Select(one => one.Clone()))
            {
                if (!_counters.TryGetValue(series.Counter, out var counter)) continue;
                if (counter.IsByArrival && series.Buckets is [0]) series.Buckets[0] = counter.GetBucket(now);
                for (var i = 0; i < series.Buckets.Count; i++)
                    (series.Buckets[i] < counter.GetFirstBucket(now) ? _late : _pending).Copy(counter, series, i);
            }
        }
    }

    private void Match(
        LogBatch batch, string source, string destination, ReadOnlySpan<int> targetOf, string[] tenants, TimeSpan age)
    {
        if (_kinds?.Read(batch, source, destination, targetOf, tenants, GetReadTime(age)) == true) Counted.Set();
        if (_set is not { } set) return;
        var counter = set.Rent();
        var tallies = counter.Count(batch, destination, targetOf, tenants);
        if (tallies.Count > 0) Add(source, destination, tallies, age);
        set.Return(counter);
    }

    /// <param name="age">How long ago the lines were read.</param>
    private void Add(string source, string destination, IReadOnlyCollection<BucketTally> tallies, TimeSpan age)
    {
        lock (_gate)
        {
            var readAt = ReadClock() - (long)age.TotalMilliseconds;
            var wasEmpty = _pending.IsEmpty;
            foreach (var tally in tallies)
            {
                var counter = tally.Counter;
                if (!_sources.TryGetValue(counter.Id, out var sources)) _sources[counter.Id] = sources = [];
                sources.Add(source);
                var bucket = counter.IsByArrival ? counter.GetBucket(readAt) : tally.Bucket;
                if (!counter.IsNeeded(bucket, readAt)) continue;
                var partition = new CountPartition(counter.Id, destination, tally.Tenant);
                if (_pending.Add(counter, partition, tally.Group, bucket, tally.Lines, tally.Value) is not { } series)
                    continue;
                series.Example = tally.Example;
                for (var i = 0; i < tally.Streams?.Count; i++) StreamHashes.Add(series, tally.Streams[i]);
                _sinceMs = _sinceMs == 0 ? readAt : Math.Min(_sinceMs, readAt);
            }

            if (wasEmpty && !_pending.IsEmpty) Counted.Set();
        }
    }

    private void AddKinds(List<KindSighting> sightings)
    {
        lock (_gate)
        {
            var now = ReadClock();
            var wasEmpty = _pending.IsEmpty;
            foreach (var kind in sightings)
            {
                var partition = new CountPartition(kind.Counter.Id, kind.Destination, kind.Tenant);
                if (kind.IsFlood && _pending.Find(partition).Count() >= CountLimits.FloodGroupsMax) continue;
                var bucket = kind.Counter.GetBucket(Math.Min(kind.ReadAtMs, now));
                _pending.Add(kind.Counter, partition, kind.Key.Format(), bucket, 1, 1)?.Example = kind.Example;
            }

            if (wasEmpty && !_pending.IsEmpty) Counted.Set();
        }
    }

    private ReadTime GetReadTime(TimeSpan age) => new(
        (time.GetUtcNow() - age).ToUnixTimeMilliseconds(), (long)time.GetElapsedTime(0).TotalMilliseconds);

    /// <summary>Reads the wall clock. If it was stepped, shifts the counts so that they keep their age.</summary>
    private long ReadClock()
    {
        var now = _clock.Read(out var stepMs);
        if (stepMs == 0) return now;
        _pending.Shift(stepMs, GetBucketMs);
        _late.Shift(stepMs, GetBucketMs);
        if (_sinceMs != 0) _sinceMs += stepMs;
        return now;
    }

    private long GetBucketMs(string id) => _counters.GetValueOrDefault(id)?.BucketMs ?? 0;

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
}
