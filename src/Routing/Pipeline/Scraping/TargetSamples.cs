using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>The counts of one scrape, for its report series such as <c>scrape_samples_scraped</c>.</summary>
public struct ScrapeCounts
{
    /// <summary>The samples in the response.</summary>
    public int Scraped { get; set; }

    /// <summary>Samples that are sent on.</summary>
    public int Kept { get; set; }

    /// <summary>The series that the previous scrape did not have.</summary>
    public int SeriesAdded { get; set; }

    /// <summary>The samples that were skipped because the response already had their series.</summary>
    public int Duplicates { get; set; }

    /// <summary>The samples that were skipped because their timestamp is too old or too far in the future.</summary>
    public int OutOfBounds { get; set; }

    /// <summary>Samples that a rule dropped.</summary>
    internal int Dropped { get; set; }
}

/// <summary>Converts the scrape responses of one target to batches, and adds staleness markers for series that have
/// ended.</summary>
/// <remarks>Not thread-safe. For each scrape, call <see cref="Begin"/>, add the samples, and then call
/// <see cref="End"/> or <see cref="Fail"/>.</remarks>
public sealed class TargetSamples(LabelSets sets, LabelSet target, ScrapeRules rules) : ISampleSink
{
    /// <summary>The maximum number of samples that are kept from one response, regardless of the configured limits. The
    /// samples that relabeling rules drop are counted separately, with the same limit. Each series takes about 300
    /// bytes.</summary>
    public const int SamplesMax = 1_000_000;

    /// <summary>The most samples in one batch. They take 80 KB, which keeps the batch off the large object
    /// heap.</summary>
    private const int BatchSamplesMax = 2048;

    /// <summary>A series that returns within this many scrapes, as happens behind a load balancer, keeps its cached
    /// labels, unless the table has grown too large in the meantime.</summary>
    private const int AbsentScrapesMax = 8;

    /// <summary>The table is compacted once more than 1/16 of its series are absent. Below that, the copy does not pay
    /// off.</summary>
    private const int AbsentPart = 16;

    /// <summary>A response of up to 1/16 of the room fits into the rest of the heap.</summary>
    private const int FreePagePart = 16;

    /// <summary>How far in the future a timestamp may be, as in Prometheus. A sample from further ahead would make
    /// later samples out of order.</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(10);

    /// <summary>The maximum age of a sample's timestamp. Older samples are skipped, because backends reject them, and
    /// one can get a whole request rejected.</summary>
    private static readonly TimeSpan BehindMax = TimeSpan.FromDays(30);

    private readonly SeriesTable _table = new();
    private readonly LabelJoiner _labels = new(sets, target, rules);
    private readonly Dictionary<string, LabelSet> _reports = new(StringComparer.Ordinal);
    private readonly List<int> _appeared = [];
    private List<SampleBatch> _batches = [];
    private Dictionary<LabelSet, int>? _places; // table indexes by labels, built only if the scrape has new series
    private ScrapeCounts _counts;
    private long _now;
    private long _pageBytes;
    // the time of the previous scrape; a counter gets a zero sample at its start time only if it started later
    private long _before = rules.StartsAfter;
    private int _scrape;
    private int _live;
    private int _liveSeen;
    private int _pageSeries; // the number of kept and dropped samples in the last successful scrape

    /// <summary>The number of series whose labels are cached, including those that ended recently.</summary>
    internal int SeriesKnown => _table.Count;

    /// <summary>Accounts for the series in the heap's room. Null if only the configured limits apply.</summary>
    internal KeptMemory? Memory { get; init; }

    /// <summary>The number of series at which the room was full in this scrape; 0 if they have all fitted.</summary>
    internal int SeriesFitted { get; private set; }

    /// <summary>The limit on the size of one series, if a series of this scrape has exceeded it.</summary>
    internal MemoryLimit? SeriesSizeLimit { get; private set; }

    /// <summary>Whether the response has more samples than the limit allows.</summary>
    public bool HasTooMany { get; private set; }

    /// <summary>Why the whole scrape is rejected. Empty if it is not.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The text of the series that probably comes next, as a hint for the parser. Always empty here, because
    /// only a hash of each series' text is kept.</summary>
    public ReadOnlySpan<byte> Expected => default;

    /// <param name="now">Milliseconds since the Unix epoch.</param>
    /// <param name="pageBytes">The size of the response.</param>
    public void Begin(long now, int pageBytes = 0)
    {
        _pageBytes = pageBytes;
        if (_scrape > 0) _before = _now;
        _now = now;
        _scrape++;
        _liveSeen = 0;
        _counts = default;
        _appeared.Clear();
        _places = null;
        Problem = "";
        HasTooMany = false;
        (SeriesFitted, SeriesSizeLimit) = (0, null);
    }

    /// <inheritdoc/>
    public bool Add(in ExposedSample sample)
    {
        _counts.Scraped++;
        if (HasTooMany) return true; // past the limit, samples are only counted for the report
        var at = _table.Find(sample.Series);
        if (_table.All[at].Labels is null)
        {
            if (Memory?.Room.Fit(sample.Series.Length, MemoryCosts.SeriesByte) is { IsLowered: true } size)
            {
                SeriesSizeLimit = size;
                return Refuse("a series is larger than the memory limit allows");
            }

            if (!TryKeepSeries())
            {
                SeriesFitted = _table.Count;
                return Refuse("the response has more series than the memory limit allows");
            }

            if (!TryAddSeries(at, sample)) return false;
        }

        at = _table.All[at].First;
        ref var series = ref _table.All[at];
        if (rules.MetricRules is not null && series.Labels!.Count == 0) return Drop(ref series);
        if (rules.SampleLimit > 0 && _counts.Scraped - _counts.Dropped > rules.SampleLimit)
            return Refuse($"sample_limit exceeded: more than {rules.SampleLimit} samples");

        var isAgain = series.Scrape == _scrape;
        if (isAgain && !sample.HasTimestamp)
        {
            _counts.Duplicates++;
            return true;
        }

        if (!isAgain && series.IsLive) _liveSeen++;
        series.Scrape = _scrape;
        if (sample.HasTimestamp && !IsWithinBounds(sample.Timestamp))
        {
            _counts.OutOfBounds++;
            return true;
        }

        var isTracked = !sample.HasTimestamp || rules.TracksTimestampsStaleness;
        if (!isAgain && !series.IsLive && isTracked) _appeared.Add(at);
        if (++_counts.Kept > SamplesMax) return Refuse($"the response has more than {SamplesMax} samples");
        if (sample.Start > _before && sample.Start < sample.Timestamp)
            BatchWithRoom().Add(series.Labels!, sample.Start, 0);
        var batch = BatchWithRoom();
        batch.Add(series.Labels!, sample.Timestamp, sample.Value);
        if (!sample.Wire.IsEmpty) Attach(batch, ref series, sample);
        return true;
    }

    /// <inheritdoc/>
    public void Describe(ReadOnlySpan<byte> metadata)
    {
        if (rules.HonorsMetadata) BatchWithRoom().Describe(metadata);
    }

    /// <summary>Ends a successful scrape, and marks the series stale that it no longer contained.</summary>
    public ScrapeCounts End()
    {
        foreach (var at in _appeared) _table.All[at].IsLive = true;
        if (_liveSeen < _live) MarkStale(except: _scrape);
        _live = _liveSeen + _appeared.Count;
        _counts.SeriesAdded = _appeared.Count;
        // Evict the cached labels of absent series: at once if the table has grown too large, or else every few
        // scrapes.
        _pageSeries = _counts.Kept + _counts.Dropped;
        if (_table.Count > 2 * _pageSeries + 1024) _table.Compact(_scrape);
        else if (_scrape % AbsentScrapesMax == 0) ForgetAbsent();
        _places = null;
        Memory?.Resize((long)_table.Count * MemoryCosts.ScrapedSeries);
        return _counts;
    }

    /// <summary>Ends a failed scrape. None of its samples are sent, and all series are marked stale.</summary>
    public ScrapeCounts Fail()
    {
        foreach (var batch in _batches) batch.Dispose();
        _batches = [];
        _appeared.Clear();
        if (_live > 0) MarkStale(except: -1);
        _live = 0;
        // Clear the table if it has grown too large, as when a target exceeds sample_limit with new series each time.
        var seriesMax = 2 * (_pageSeries + _counts.Kept + _counts.Dropped) + 1024;
        if (SeriesFitted > 0 || _table.Count > Math.Min(seriesMax, SamplesMax)) _table.Compact(int.MaxValue);
        _places = null;
        Memory?.Resize((long)_table.Count * MemoryCosts.ScrapedSeries);
        return _counts with { Kept = 0, SeriesAdded = 0 };
    }

    /// <summary>Adds a sample about the scrape itself, such as <c>up</c>.</summary>
    public void Report(string name, double value)
    {
        if (!_reports.TryGetValue(name, out var labels))
            _reports[name] = labels = sets.With(target, SeriesLabels.Name, name);
        BatchWithRoom().Add(labels, _now, value);
    }

    /// <summary>Marks all series of the target stale, including its report series, because the target is
    /// gone.</summary>
    public void EndTarget(long now)
    {
        Begin(now);
        _ = Fail();
        foreach (var labels in _reports.Values) BatchWithRoom().Add(labels, _now, SampleNumber.Stale);
        _reports.Clear();
    }

    /// <summary>Returns the batches to send, in order. The caller takes ownership of them.</summary>
    public IReadOnlyList<SampleBatch> Take()
    {
        var batches = _batches;
        _batches = [];
        for (var i = 0; i < batches.Count; i++) batches[i].Position = new ScrapePosition(i, batches.Count - 1 - i);
        return batches;
    }

    /// <summary>Stops tracking the live series that another target could continue, and returns them. These are the
    /// series whose <c>instance</c> label is not this target's own, because of <c>honor_labels</c> or a relabeling
    /// rule.</summary>
    internal List<LabelSet> ReleasePortableSeries()
    {
        var portable = new List<LabelSet>();
        _ = target.TryGet("instance", out var own);
        foreach (ref var known in _table.All)
        {
            if (!known.IsLive || (known.Labels!.TryGet("instance", out var instance) && instance == own)) continue;
            known.IsLive = false;
            portable.Add(known.Labels);
        }

        _live -= portable.Count;
        return portable;
    }

    /// <summary>Reports the series of the last scrape as continued by this target, so that a removed target that had
    /// the same series does not mark them stale.</summary>
    internal void Claim(SeriesHandover handover)
    {
        if (handover.IsEmpty) return;
        foreach (ref readonly var known in _table.All)
            if (known.Scrape == _scrape && known.Labels is { } labels) handover.Claim(labels);
    }

    /// <summary>Adds staleness markers for series from <see cref="ReleasePortableSeries"/>.</summary>
    internal void MarkStale(List<LabelSet> series, long now)
    {
        foreach (var labels in series) BatchWithRoom().Add(labels, now, SampleNumber.Stale);
    }

    /// <summary>Describes the limit at <see cref="SeriesFitted"/>, with the memory for the whole response.</summary>
    internal MemoryLimit DescribeSeriesLimit()
    {
        var limit = Memory!.DescribeLimit(SeriesFitted, _counts.Scraped, 2 * MemoryCosts.ScrapedSeries);
        return limit with { OtherBytes = limit.OtherBytes + MemoryCosts.PageByte * _pageBytes };
    }

    private bool TryKeepSeries()
    {
        if (Memory is null) return true;
        var page = MemoryCosts.PageByte * Math.Max(_pageBytes - Memory.Room.BytesMax / FreePagePart, 0);
        return Memory.TryResize((long)_table.Count * MemoryCosts.ScrapedSeries + page);
    }

    private void ForgetAbsent()
    {
        var oldest = _scrape - AbsentScrapesMax;
        var absent = 0;
        // Entries that only repeat a series with another label order have the scrape number 0, and do not count as
        // absent.
        foreach (ref readonly var known in _table.All)
            if (known.Scrape > 0 && known.Scrape < oldest) absent++;
        if (absent > _table.Count / AbsentPart) _table.Compact(oldest);
    }

    private bool TryAddSeries(int at, in ExposedSample sample)
    {
        if (_places is null)
        {
            _places = new Dictionary<LabelSet, int>(_table.Count);
            foreach (ref readonly var known in _table.All)
                if (known.Labels is not null) _places.TryAdd(known.Labels, known.First);
        }

        if (_labels.Create(sample, out var problem) is not { } labels)
        {
            Problem = problem;
            return false;
        }

        ref var series = ref _table.All[at];
        series.Labels = labels;
        if (labels.Count > 0 && !_places.TryAdd(labels, at)) series.First = _places[labels];
        return true;
    }

    /// <summary>Counts a sample that the rules drop. The series stays cached, so that the rules are not evaluated
    /// again.</summary>
    private bool Drop(ref KnownSeries series)
    {
        series.Scrape = _scrape;
        return ++_counts.Dropped <= SamplesMax || Refuse($"the response has more than {SamplesMax} samples");
    }

    private bool Refuse(string problem)
    {
        HasTooMany = true;
        Problem = problem;
        return true;
    }

    private bool IsWithinBounds(long timestamp) => timestamp <= _now + (long)AheadMax.TotalMilliseconds
        && timestamp >= _now - (long)BehindMax.TotalMilliseconds;

    /// <summary>Attaches a sample's histogram and exemplars. Targets repeat an exemplar until there is a newer one, so
    /// an unchanged exemplar is not sent again.</summary>
    private static void Attach(SampleBatch batch, ref KnownSeries series, in ExposedSample sample)
    {
        var hash = TableHash.Of(sample.Wire, 0);
        if (!sample.IsHistogram && hash == series.Exemplars) return;
        series.Exemplars = hash;
        batch.Attach(sample.Wire, sample.IsHistogram);
    }

    /// <param name="except">The number of the scrape whose series stay live.</param>
    private void MarkStale(int except)
    {
        foreach (ref var known in _table.All)
        {
            if (!known.IsLive || known.Scrape == except) continue;
            known.IsLive = false;
            BatchWithRoom().Add(known.Labels!, _now, SampleNumber.Stale);
        }
    }

    private SampleBatch BatchWithRoom()
    {
        if (_batches.Count == 0 || _batches[^1].Count == BatchSamplesMax)
            _batches.Add(new SampleBatch(Math.Clamp(_table.Count + _reports.Count, 1, BatchSamplesMax)));
        return _batches[^1];
    }
}
