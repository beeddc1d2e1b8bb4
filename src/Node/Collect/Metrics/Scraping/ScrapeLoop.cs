using System.Collections.Concurrent;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>Scrapes the targets of a component's jobs at their intervals, and forwards the samples.</summary>
/// <remarks>One loop starts all scrapes. They run concurrently, so a slow target delays only itself.</remarks>
/// <param name="sharing">Returns the cluster's work sharing, or null if this node scrapes all targets.</param>
/// <param name="report">Receives the targets' faults and a status text. It may be called from any thread.</param>
internal sealed class ScrapeLoop(
    IComponentHost host, Func<IReadOnlyList<ISamplesReceiver>> receivers, Func<IWorkSharing?> sharing,
    Action<IReadOnlyList<Fault>, string> report) : IDisposable
{
    /// <summary>A scrape that starts this close to its scheduled time gets that time as its timestamp, because regular
    /// intervals compress better.</summary>
    private static readonly TimeSpan ToleranceMax = TimeSpan.FromMilliseconds(2);

    /// <summary>The longest wait of the loop, which applies when no scrape is due.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromDays(1);

    /// <summary>More than the kinds of faults that a scrape can have.</summary>
    private const int FaultKindsMax = 32;

    private readonly ScrapeMetrics _metrics = new(host.Events.Metrics, host.Id, host.Events.Ledger);
    private readonly SeriesHandover _handover = new();
    private readonly WakeSignal _wake = new(host.Time);
    private readonly PriorityQueue<TargetScraper, TimeSpan> _due = new();
    private readonly ConcurrentQueue<PageClient> _retired = new();
    private readonly Lock _reporting = new();
    private readonly long _epoch = host.Time.GetTimestamp();
    private volatile TargetScraper[] _scrapers = [];
    private volatile IReadOnlyList<string> _unusable = [];
    private volatile IReadOnlyList<ScrapeJob>? _jobs;
    private volatile Fault? _targetLimit;
    private IReadOnlyList<ScrapeJob>? _followed;

    public DateTimeOffset Started { get; } = host.Time.GetUtcNow();

    /// <summary>The jobs from the last call of <see cref="Replace"/>.</summary>
    public IReadOnlyList<ScrapeJob> Jobs => _jobs ?? [];

    public ScrapeStatus Status => new(
        [
            .. _scrapers.Where(scraper => scraper is { IsGone: false, IsElsewhere: false })
                .Select(scraper => scraper.Status),
        ],
        _unusable);

    /// <summary>A scraper for each target, including removed targets whose series still have to be marked
    /// stale.</summary>
    public IReadOnlyList<TargetScraper> Scrapers => _scrapers;

    private TimeSpan Now => host.Time.GetElapsedTime(_epoch);

    public SourceProgress ReadProgress() => new([], _scrapers.Max(scraper => scraper.LastSuccess))
    {
        Faults =
        [
            .. _scrapers.Where(scraper => scraper.IsHung)
                .Select(scraper => ScrapeFaults.Hung.Create(scraper.Target.Shown.ToString())),
        ],
    };

    /// <summary>Replaces the jobs, and takes ownership of their clients. Calls must not overlap.</summary>
    /// <param name="jobs">The new jobs. Jobs with the same name must have different targets.</param>
    public void Replace(IReadOnlyList<ScrapeJob> jobs)
    {
        var before = Jobs;
        _unusable = [.. jobs.SelectMany(job => job.Unusable)];
        _jobs = jobs;
        foreach (var client in before.Select(job => job.Client).Except(jobs.Select(job => job.Client)))
            _retired.Enqueue(client);
        _wake.Pulse();
    }

    /// <summary>Scrapes until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        await using var stopping = cancel.Register(_wake.Pulse);
        using var share = host.Events.HeldSources.AddUnpausable();
        try
        {
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                // Collect the HTTP clients of replaced jobs before reading the current jobs, so that no current job
                // uses a client that is about to be disposed.
                var retired = TakeRetired();
                if (_jobs is { } jobs && !ReferenceEquals(_followed, jobs)) Follow(jobs);
                if (retired is not null) _ = DisposeAfterAsync(retired, [.. _scrapers.Select(one => one.Running)]);
                await _wake.WaitAsync(await StartDueAsync(cancel));
            }
        }
        finally
        {
            foreach (var scraper in _scrapers)
                await scraper.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        foreach (var scraper in _scrapers) scraper.Dispose();
        foreach (var client in _retired.Union(Jobs.Select(job => job.Client))) client.Dispose();
        _wake.Dispose();
        _metrics.Targets.Set(0);
    }

    /// <returns>Null if no client has been retired.</returns>
    private List<PageClient>? TakeRetired()
    {
        List<PageClient>? retired = null;
        while (_retired.TryDequeue(out var client)) (retired ??= []).Add(client);
        return retired;
    }

    /// <summary>Applies new jobs. Targets that remain keep their series and their schedule.</summary>
    private void Follow(IReadOnlyList<ScrapeJob> jobs)
    {
        var known = _scrapers.ToDictionary(scraper => (scraper.Job.Name, scraper.Target));
        var kept = new List<TargetScraper>();
        var missing = new List<(ScrapeJob Job, ScrapeTarget Target)>();
        foreach (var job in jobs)
        foreach (var target in job.Targets)
        {
            if (known.Remove((job.Name, target), out var scraper))
            {
                scraper.Job = job;
                kept.Add(scraper);
            }
            else missing.Add((job, target));
        }

        // If a new target has the same labels as a removed one, reuse the scraper, so that the series continue even
        // with another address, job or interval.
        var byLabels = known.Values.GroupBy(scraper => scraper.Target.Labels)
            .ToDictionary(group => group.Key, group => group.First());
        var limit = host.Events.Memory.Room.Fit(kept.Count + missing.Count, MemoryCosts.Target);
        _targetLimit = limit.IsLowered ? limit.CreateFault("targets", "further ones are not scraped") : null;
        foreach (var (job, target) in missing.Take(limit.Value - kept.Count))
        {
            if (byLabels.Remove(target.Labels, out var scraper))
            {
                known.Remove((scraper.Job.Name, scraper.Target));
                _due.Remove(scraper, out _, out _);
            }
            else
            {
                scraper = new TargetScraper(host, _metrics, _handover, receivers, ReportHealth);
                host.Events.UnscrapedTargets.Add(scraper, host.Time);
            }

            (scraper.Job, scraper.Target) = (job, target);
            _due.Enqueue(scraper, Now + FirstWait(job, target));
            kept.Add(scraper);
        }

        foreach (var scraper in kept) scraper.IsGone = false;
        foreach (var scraper in known.Values) scraper.IsGone = true;
        _scrapers = [.. kept, .. known.Values];
        _followed = jobs;
        ReportHealth();
    }

    /// <summary>Disposes the HTTP clients of replaced jobs, after the running scrapes that may still use them have
    /// ended.</summary>
    private static async Task DisposeAfterAsync(List<PageClient> clients, Task[] users)
    {
        await Task.WhenAll(users).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var client in clients) client.Dispose();
    }

    /// <summary>Starts the scrapes that are due.</summary>
    /// <returns>The time until the next scrape is due.</returns>
    private async ValueTask<TimeSpan> StartDueAsync(CancellationToken cancel)
    {
        while (_due.TryPeek(out var scraper, out var due))
        {
            var now = Now;
            if (due > now) return due - now < Idle ? due - now : Idle;
            // Schedule the next scrape at the first interval boundary after now. This skips the scrapes that were
            // missed while the host was suspended.
            var interval = scraper.Target.Interval;
            _due.DequeueEnqueue(scraper, due + interval * (Math.Floor((now - due) / interval) + 1));
            if (!scraper.Running.IsCompleted) scraper.Skip();
            else if (scraper.IsEnded && scraper.IsGone) Remove(scraper);
            else if (!IsOurs(scraper)) Leave(scraper);
            else await scraper.StartAsync(TimeOf(due), IsShared(scraper), cancel);
        }

        return Idle;
    }

    private bool IsShared(TargetScraper scraper) => scraper.Job.Options.IsClustered && sharing() is not null;

    private bool IsOurs(TargetScraper scraper) => !scraper.Job.Options.IsClustered
        || sharing() is not { } nodes || nodes.IsOurs(host.Id, scraper.Target.Labels.Hash);

    /// <summary>Leaves a target to another node, which scrapes it and marks its series stale when they end.</summary>
    private void Leave(TargetScraper scraper)
    {
        var isNews = !scraper.IsElsewhere;
        if (scraper.Leave()) _metrics.Moved.Increment();
        if (isNews) ReportHealth();
    }

    private void Remove(TargetScraper scraper)
    {
        _scrapers = [.. _scrapers.Where(other => other != scraper)];
        _due.Remove(scraper, out _, out _);
        scraper.Dispose();
    }

    private DateTimeOffset TimeOf(TimeSpan due)
    {
        var (planned, now) = (Started + due, host.Time.GetUtcNow());
        return (now - planned).Duration() <= ToleranceMax ? planned : now;
    }

    /// <summary>Returns the delay before a target's first scrape. Targets are spread over the interval, each at an
    /// offset that is stable across restarts.</summary>
    private TimeSpan FirstWait(ScrapeJob job, ScrapeTarget target)
    {
        var interval = target.Interval.Ticks;
        // Mix the job's name into the offset, so that two jobs scrape targets with equal labels at different times. A
        // backend accepts only one sample per series and timestamp.
        var ofJob = job.Name.Length == 0 ? 0 : TableHash.Of(Encoding.UTF8.GetBytes(job.Name), 0);
        var offset = (long)((target.Labels.Hash ^ ofJob) % (ulong)interval);
        return TimeSpan.FromTicks((offset + interval - (host.Time.GetUtcNow().Ticks % interval)) % interval);
    }

    /// <summary>Reports the combined health of all targets. Scrapes call it from their own threads.</summary>
    private void ReportHealth()
    {
        lock (_reporting)
        {
            var (all, isBlocked) = (0, false);
            Span<int> more = stackalloc int[FaultKindsMax]; // the further targets with each fault
            List<Fault> faults = _unusable is [var first, ..] unusable
                ? [ScrapeFaults.TargetInvalid.Create().With("targets", unusable.Count).With("error", first)] : [];
            foreach (var scraper in _scrapers)
            {
                if (scraper.IsGone || scraper.IsElsewhere) continue;
                all++;
                isBlocked |= scraper.IsBlocked;
                if (scraper.Fault is not { } fault) continue;
                // Keep one fault of each kind, because every target that fails causes a report.
                var known = 0;
                while (known < faults.Count && faults[known].Kind != fault.Kind) known++;
                if (known == faults.Count) faults.Add(fault);
                else more[known]++;
            }

            for (var i = 0; i < faults.Count; i++) faults[i] = faults[i] with { More = more[i] };
            if (_targetLimit is { } limit) faults.Add(limit);
            if (isBlocked) faults.Add(ScrapeFaults.Blocked.Create());
            _metrics.Targets.Set(all);
            report(faults, all == 1 ? "1 target" : $"{all} targets");
        }
    }
}
