using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>The status of one target, as part of the component's status.</summary>
/// <param name="Health"><c>up</c>, <c>down</c>, or <c>unknown</c> before the first scrape.</param>
/// <param name="LastError">The error of the last scrape, or null if there was none.</param>
/// <param name="LastWarning">Why samples of the last scrape were dropped, or null if none were.</param>
/// <param name="Skipped">The number of scrapes skipped because the previous one had not finished.</param>
public sealed record TargetStatus(
    string Job, string Url, string Health, IReadOnlyDictionary<string, string> Labels, string? LastError,
    string? LastWarning, DateTimeOffset? LastScrape, TimeSpan? LastScrapeDuration, int Samples, long Skipped);

/// <summary>Scrapes one target, tracks its series and health, and forwards its samples.</summary>
/// <remarks>One scrape at a time; the component's loop starts them.</remarks>
internal sealed class TargetScraper(
    IComponentHost host, ScrapeMetrics metrics, SeriesHandover handover,
    Func<IReadOnlyList<ISamplesReceiver>> receivers, Action changed) : IDisposable
{
    /// <summary>If this many consecutive sends each took so long that a scrape was skipped, the target is reported as
    /// blocked even while no send is running.</summary>
    private const int LateSendsMax = 2;

    /// <summary>A scrape counts as hung once it has run this long past its timeout. That can happen because a timeout
    /// cannot interrupt a system call in a built-in exporter.</summary>
    private static readonly TimeSpan HungAfter = TimeSpan.FromSeconds(30);

    private readonly SamplesFanOut _inlet = new(receivers);
    private readonly KeptMemory _memory = new(host.Events.Memory.Room, guaranteedBytes: MemoryCosts.Target / 2);
    private readonly PageReader _reader = new();
    private readonly UnscrapedTargets _unscraped = host.Events.UnscrapedTargets;
    private TargetSamples? _samples;
    private (ScrapeRules Rules, LabelSet Labels) _madeFor;
    private volatile Outcome _last = new("", "", null, default, 0);
    private volatile bool _isSending;
    private volatile bool _hasSkipped;
    private long _skipped;
    private volatile int _lateSends;
    private volatile bool _isFetching;
    private long _fetchStarted;
    private long _lastSentAt = long.MinValue;
    private volatile Outcome? _lastSuccess;
    private int _pageBytes;
    private List<LabelSet> _offered = [];
    private int _turnsGone; // how often a scrape was due since discovery removed the target

    public ScrapeJob Job { get; set; } = null!;

    public ScrapeTarget Target { get; set; } = null!;

    /// <summary>Whether discovery has removed the target. Its series are marked stale when its next scrape is
    /// due.</summary>
    public bool IsGone { get; set; }

    /// <summary>Whether discovery has removed the target and none of its series is left to mark stale. The scraper can
    /// then be disposed, once <see cref="Running"/> has completed.</summary>
    public bool IsEnded => _turnsGone > 0 && _offered.Count == 0;

    /// <summary>Whether another node of the cluster scrapes the target.</summary>
    public bool IsElsewhere { get; private set; }

    /// <summary>The running scrape, or the last one.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Whether backpressure on the target's samples has caused scrapes to be skipped.</summary>
    public bool IsBlocked => (_isSending && _hasSkipped) || _lateSends >= LateSendsMax;

    public bool IsHung => _isFetching && host.Time.GetElapsedTime(_fetchStarted) > Target.Timeout + HungAfter;

    /// <summary>Why the last scrape failed or dropped samples.</summary>
    public Fault? Fault => _last.Fault;

    public DateTimeOffset? LastSuccess => _lastSuccess?.At;

    /// <summary>The <see cref="ScrapeMark.SentAt"/> of the last scrape that was sent completely.</summary>
    public long LastSentAt => Interlocked.Read(ref _lastSentAt);

    public TargetStatus Status
    {
        get
        {
            var (last, labels) = (_last, new Dictionary<string, string>(StringComparer.Ordinal));
            foreach (var label in Target.Labels.Labels) labels[label.Name] = label.Value;
            var health = last.At is null ? "unknown" : last.Problem.Length > 0 ? "down" : "up";
            return new TargetStatus(
                labels["job"], Target.Shown.ToString(), health, labels, last.Problem.Length > 0 ? last.Problem : null,
                last.Warning.Length > 0 ? last.Warning : null, last.At, last.At is null ? null : last.Took,
                last.Samples, Interlocked.Read(ref _skipped));
        }
    }

    /// <summary>Starts a scrape, or marks the series of a removed target stale. No scrape may be running.</summary>
    /// <param name="at">The timestamp for the samples.</param>
    /// <param name="isShared">Whether other nodes scrape targets of the same job.</param>
    /// <exception cref="Exception">Rethrows an unexpected exception of the previous scrape. A target's failure never
    /// causes one.</exception>
    public async ValueTask StartAsync(DateTimeOffset at, bool isShared, CancellationToken cancel)
    {
        var (before, job, target) = (Running, Job, Target);
        Running = Task.CompletedTask;
        await before;
        _hasSkipped = false;
        IsElsewhere = false;
        var turns = _turnsGone = IsGone ? _turnsGone + 1 : 0;
        Running = Task.Run(
            () => turns > 0 ? RetireAsync(turns, at, isShared, cancel) : ScrapeAsync(job, target, at, cancel), cancel);
    }

    /// <summary>Forgets the target's series without marking them stale, because another node continues them. No scrape
    /// may be running.</summary>
    /// <returns>Whether this node had scraped the target.</returns>
    public bool Leave()
    {
        var wasHere = _samples is not null;
        (_samples, _madeFor, _last) = (null, default, new Outcome("", "", null, default, 0));
        _memory.Resize(0);
        IsElsewhere = true;
        _turnsGone = IsGone ? 1 : 0;
        _ = WithdrawOffer();
        _unscraped.NoteScraped(this, _unscraped.Round);
        return wasHere;
    }

    /// <summary>Records that a scrape was skipped because the previous one is still running.</summary>
    public void Skip()
    {
        Interlocked.Increment(ref _skipped);
        metrics.Skipped.Increment();
        _hasSkipped = true;
        if (_isSending) changed();
    }

    public void Dispose()
    {
        _unscraped.Remove(this);
        _memory.Resize(0);
        _inlet.Dispose();
    }

    private async Task ScrapeAsync(ScrapeJob job, ScrapeTarget target, DateTimeOffset at, CancellationToken cancel)
    {
        // If the scrape rules or the target's labels have changed, the series get new labels. Mark the old series
        // stale, 1 ms before this scrape.
        if (_madeFor != (job.Rules, target.Labels))
        {
            await EndAsync(at.AddMilliseconds(-1), cancel);
            _samples = new TargetSamples(host.Labels, target.Labels, job.Rules) { Memory = _memory };
            _madeFor = (job.Rules, target.Labels);
        }

        if (_last.At is { } before) metrics.Began(target.Interval, at - before);
        var (samples, started) = (_samples!, host.Time.GetTimestamp());
        using var page = new TargetPage(_pageBytes) { Memory = host.Events.Memory.Pages };
        (_fetchStarted, _isFetching) = (started, true);
        var answer = job.Refusal.Length > 0
            ? PageAnswer.Failed(ScrapeFailure.TargetLimit, job.Refusal)
            : await job.Client.FetchAsync(target, job.Options, page, cancel);
        _isFetching = false;
        samples.Begin(at.ToUnixTimeMilliseconds(), answer.Failure == ScrapeFailure.None ? page.Written.Length : 0);
        if (answer.Failure == ScrapeFailure.None) answer = Read(page, answer, job.Options, target, at, samples);
        var counts = answer.Failure == ScrapeFailure.None ? samples.End() : samples.Fail();
        ReportMemoryLimits(page, answer, samples);
        if (answer.Failure == ScrapeFailure.None) samples.Claim(handover);
        // A target that discovery removed and then added again may still have old series that wait for a replacement
        // target to continue them. End that wait, and mark the series stale that no target has continued.
        if (_offered.Count > 0) samples.MarkStale(WithdrawOffer(), at.ToUnixTimeMilliseconds());
        var outcome = new Outcome(
            answer.Problem, WarningOf(counts), at, host.Time.GetElapsedTime(started), counts.Kept,
            Classify(target, answer, counts));
        Report(samples, counts, outcome.Took, answer.Failure);
        if (job.Options.ExtraMetrics)
        {
            samples.Report("scrape_timeout_seconds", target.Timeout.TotalSeconds);
            samples.Report("scrape_sample_limit", job.Options.SampleLimit);
            samples.Report("scrape_body_size_bytes",
                answer.Failure == ScrapeFailure.BodySizeLimit ? -1 : page.Written.Length);
        }

        // Size the next scrape's buffer 1/16 larger than this response. After a failure, there is no estimate.
        _pageBytes = answer.Failure == ScrapeFailure.None ? page.Written.Length + page.Written.Length / 16 : 0;
        page.Dispose(); // free the buffer before sending, which may be slow
        if (answer.Failure != ScrapeFailure.None)
            FailureLog.Write(job.Options.ScrapeFailureLogFile, at, target, answer.Problem, host);
        Note(answer.Failure, counts, outcome);
        var scrape = new ScrapeMark(this, host.Time.GetTimestamp(), target.Interval);
        var round = _unscraped.Round;
        await SendAsync(samples, scrape, cancel);
        Interlocked.Exchange(ref _lastSentAt, scrape.SentAt);
        _unscraped.NoteScraped(this, round);
    }

    /// <summary>Marks the series of a removed target stale. A series with a different <c>instance</c> label than the
    /// target's, as with <c>honor_labels</c>, may be continued by a replacement target. It is marked stale only if no
    /// target continues it within <see cref="SeriesHandover.IntervalsMax"/> scrape intervals.</summary>
    /// <param name="turn">How often a scrape has been due since the target was removed, starting at 1.</param>
    private async Task RetireAsync(int turn, DateTimeOffset at, bool isShared, CancellationToken cancel)
    {
        if (_samples is null) return;
        if (turn == 1)
        {
            // Offer the series that a replacement target could continue. In a cluster, the replacement may be scraped
            // by another node, so these series are forgotten without a stale marker.
            var portable = _samples.ReleasePortableSeries();
            if (!isShared) handover.Offer(_offered = portable);
            await EndAsync(at, cancel);
        }
        else if (turn > SeriesHandover.IntervalsMax)
        {
            _samples.MarkStale(WithdrawOffer(), at.ToUnixTimeMilliseconds());
            await SendAsync(_samples, default, cancel);
        }
    }

    /// <returns>The series that this removed target offered to replacement targets, and that none of them has
    /// continued.</returns>
    private List<LabelSet> WithdrawOffer()
    {
        var unclaimed = handover.Withdraw(_offered);
        _offered = [];
        return unclaimed;
    }

    /// <summary>Marks all series stale.</summary>
    private async Task EndAsync(DateTimeOffset at, CancellationToken cancel)
    {
        if (_samples is null) return;
        _samples.EndTarget(at.ToUnixTimeMilliseconds());
        await SendAsync(_samples, default, cancel);
    }

    private PageAnswer Read(
        TargetPage page, PageAnswer answer, ScrapeOptions options, ScrapeTarget target, DateTimeOffset at,
        TargetSamples samples)
    {
        var keepsClassic = target.ScrapesClassicHistograms ?? options.ScrapeClassicHistograms;
        var reading = new PageOptions(at.ToUnixTimeMilliseconds())
        {
            HonorsTimestamps = options.HonorTimestamps,
            ReadsNativeHistograms = target.ScrapesNativeHistograms ?? options.ReadsNativeHistograms,
            HistogramBucketsMax = options.NativeHistogramBucketLimit,
            HistogramFactorMin = options.NativeHistogramMinBucketFactor,
            ReadsClassicBesideNative = keepsClassic,
        };
        var converts = target.ConvertsClassicHistograms ?? options.ConvertClassicHistogramsToNhcb;
        var histograms = converts ? new ClassicHistograms(samples, keepsClassic) : null;
        var sink = histograms ?? (ISampleSink)samples;
        var starts = options.StartTimestampZeroIngestion && answer.Format == ExpositionFormat.OpenMetrics
            ? new StartTimes(sink) : null;
        if (_reader.TryRead(page.Written, answer.Format, reading, starts ?? sink, out var problem))
        {
            starts?.End();
            histograms?.End();
            problem = samples.Problem;
        }

        if (problem.Length == 0) return answer;
        return PageAnswer.Failed(
            samples.HasTooMany ? ScrapeFailure.SampleLimit : ScrapeFailure.Page, problem);
    }

    private void ReportMemoryLimits(TargetPage page, PageAnswer answer, TargetSamples samples)
    {
        if (samples.SeriesFitted > 0)
        {
            host.ReportLimit(samples.DescribeSeriesLimit().CreateFault("series of a target", "its scrapes fail"));
        }
        else if (samples.SeriesSizeLimit is { } size)
        {
            host.ReportLimit(size.CreateFault("bytes of a series", "its target's scrapes fail"));
        }
        else if (answer.Failure == ScrapeFailure.BodySizeLimit && page.Limit.IsLowered)
        {
            host.ReportLimit(page.Limit.CreateFault("bytes of a response", "the target's scrapes fail"));
        }
    }

    private static void Report(
        TargetSamples samples, in ScrapeCounts counts, TimeSpan took, ScrapeFailure failure)
    {
        samples.Report("up", failure == ScrapeFailure.None ? 1 : 0);
        samples.Report("scrape_duration_seconds", took.TotalSeconds);
        samples.Report("scrape_samples_scraped", counts.Scraped);
        samples.Report("scrape_samples_post_metric_relabeling", counts.Kept);
        samples.Report("scrape_series_added", counts.SeriesAdded);
    }

    private void Note(ScrapeFailure failure, in ScrapeCounts counts, Outcome outcome)
    {
        if (counts.Duplicates > 0) metrics.Duplicates.Add(counts.Duplicates);
        if (counts.OutOfBounds > 0) metrics.OutOfBounds.Add(counts.OutOfBounds);
        if (counts.Dropped > 0) metrics.Dropped(counts.Dropped);
        if (failure != ScrapeFailure.None) metrics.Failed(failure);
        else _lastSuccess = outcome;
        var before = _last;
        _last = outcome;
        if (before.Fault != outcome.Fault) changed();
    }

    private static Fault? Classify(ScrapeTarget target, PageAnswer answer, in ScrapeCounts counts)
    {
        var error = answer.Failure == ScrapeFailure.None ? WarningOf(counts) : answer.Problem;
        var kind = answer.Failure switch
        {
            ScrapeFailure.None => error.Length > 0 ? ScrapeFaults.SamplesDropped : null,
            ScrapeFailure.Timeout => ScrapeFaults.Timeout,
            ScrapeFailure.Status => ScrapeFaults.Rejected,
            ScrapeFailure.Page => ScrapeFaults.InvalidResponse,
            ScrapeFailure.BodySizeLimit or ScrapeFailure.SampleLimit => ScrapeFaults.TooLarge,
            ScrapeFailure.TargetLimit => ScrapeFaults.TooManyTargets,
            ScrapeFailure.Exporter => ScrapeFaults.ExporterFailed,
            _ => ScrapeFaults.Unreachable,
        };
        return kind?.Create(target.Shown.ToString()).With("error", error).With("redirected", answer.IsRedirected);
    }

    private static string WarningOf(in ScrapeCounts counts)
    {
        if (counts.Duplicates + counts.OutOfBounds == 0) return "";
        var reasons = new List<string>();
        if (counts.Duplicates > 0) reasons.Add("the response has a duplicate series");
        if (counts.OutOfBounds > 0) reasons.Add("samples are more than 10 min ahead or 30 days old");
        return "samples were dropped: " + string.Join(", ", reasons);
    }

    private async ValueTask SendAsync(TargetSamples samples, ScrapeMark scrape, CancellationToken cancel)
    {
        var skipped = Interlocked.Read(ref _skipped);
        _isSending = true;
        using var grace = new SendGrace(() => IsBlocked, host.Time, cancel);
        try
        {
            var batches = samples.Take();
            var total = Math.Max(batches.Sum(batch => batch.Count), 1.0);
            var origin = Job.CreateOrigin(Target);
            var sent = 0;
            foreach (var batch in batches)
            {
                var (count, started) = (batch.Count, host.Time.GetTimestamp());
                if (!_unscraped.IsEmpty) batch.StartupPart = new ScrapePart(sent / total, (sent + count) / total);
                sent += count;
                batch.Losses = metrics;
                batch.Scrape = scrape;
                batch.Origin = origin;
                await _inlet.SendAsync(batch, grace.Token);
                metrics.Latency.Observe(host.Time.GetElapsedTime(started).TotalSeconds);
                metrics.Forwarded.Add(count);
            }
        }
        finally
        {
            var wasLate = _lateSends > 0;
            _lateSends = Interlocked.Read(ref _skipped) > skipped ? _lateSends + 1 : 0;
            _isSending = false;
            if (_hasSkipped || wasLate) changed();
        }
    }

    private sealed record Outcome(
        string Problem, string Warning, DateTimeOffset? At, TimeSpan Took, int Samples,
        Fault? Fault = null);
}
