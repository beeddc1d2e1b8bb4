using Weir.Node.Metrics.Exporters;
using Weir.Node.Platform.Linux;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Metrics.Scraping;

/// <summary>The component's status.</summary>
/// <param name="Unusable">Why targets are not scraped at all.</param>
public sealed record ScrapeStatus(IReadOnlyList<TargetStatus> Targets, IReadOnlyList<string> Unusable);

/// <summary><c>prometheus.scrape</c>: asks targets for their metrics at their intervals and sends them on.</summary>
/// <remarks>One loop starts all scrapes. Each runs by itself, so a slow target delays only itself.</remarks>
internal sealed class ScrapeComponent : Component<ScrapeOptions>
{
    /// <summary>A scrape that begins this much beside its time gets that time: even steps compress better.</summary>
    private static readonly TimeSpan ToleranceMax = TimeSpan.FromMilliseconds(2);

    /// <summary>Targets without a due time: the loop waits for other arguments.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromDays(1);

    private readonly ExporterPages _exporters;
    private readonly Func<IWorkSharing?> _sharing;
    private readonly ScrapeMetrics _metrics;
    private readonly WakeSignal _wake;
    private readonly PriorityQueue<TargetScraper, TimeSpan> _due = new();
    private readonly Lock _reporting = new();
    private readonly long _epoch;
    private readonly DateTimeOffset _started;
    private volatile TargetScraper[] _scrapers = [];
    private volatile IReadOnlyList<string> _unusable = [];
    private volatile ScrapeSettings? _settings;
    private ScrapeSettings? _followed;

    /// <param name="sharing">Null: this node scrapes all targets.</param>
    public ScrapeComponent(IComponentHost host, ExporterPages exporters, Func<IWorkSharing?> sharing)
        : base(host)
    {
        (_exporters, _sharing) = (exporters, sharing);
        _metrics = new ScrapeMetrics(Events.Metrics, Id, Events.Ledger);
        _wake = new WakeSignal(Time);
        _epoch = Time.GetTimestamp();
        _started = Time.GetUtcNow();
    }

    /// <inheritdoc/>
    public override object? Status => new ScrapeStatus(
        [
            .. _scrapers.Where(scraper => scraper is { IsGone: false, IsElsewhere: false })
                .Select(scraper => scraper.Status),
        ],
        _unusable);

    /// <summary>One for each target, and for those whose series are still to be ended.</summary>
    internal IReadOnlyList<TargetScraper> Scrapers => _scrapers;

    private TimeSpan Now => Time.GetElapsedTime(_epoch);

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        await using var stopping = cancel.Register(_wake.Pulse);
        try
        {
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                var settings = _settings!;
                if (!ReferenceEquals(_followed, settings)) Follow(settings);
                await _wake.WaitAsync(await StartDueAsync(settings, cancel));
            }
        }
        finally
        {
            foreach (var scraper in _scrapers)
                await scraper.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        foreach (var scraper in _scrapers) scraper.Dispose();
        _settings?.Client.Dispose();
        _wake.Dispose();
        _metrics.Targets.Set(0);
        await base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(ScrapeOptions options, CancellationToken cancel)
    {
        var client = _settings?.Client is { } known && OptionEquality.AreEqual(known.Http, options.Http)
            ? known : new PageClient(options.Http, _exporters, Time);
        var defaults = new TargetDefaults
        {
            JobName = options.JobName.Length > 0 ? options.JobName : Id,
            Scheme = options.Scheme,
            MetricsPath = options.MetricsPath,
            Parameters = options.Parameters,
            Interval = options.ScrapeInterval,
            Timeout = options.Timeout,
        };
        var (targets, unusable) = (new HashSet<ScrapeTarget>(), new List<string>());
        foreach (var labels in options.Targets)
        {
            if (ScrapeTarget.Create(labels, defaults, Labels, out var problem) is { } target) targets.Add(target);
            else unusable.Add(problem);
        }

        var refusal = options.TargetLimit > 0 && targets.Count > options.TargetLimit
            ? $"target_limit exceeded: {targets.Count} targets, not {options.TargetLimit} at the most" : "";
        _unusable = unusable;
        var rules = options.Rules;
        // Before this node began, or on another one of the cluster, newer samples may have been sent.
        if (options is { StartTimestampZeroIngestion: true, IsClustered: false })
            rules = rules with { StartsAfter = _started.ToUnixTimeMilliseconds() };
        _settings = new ScrapeSettings(options, rules, client, [.. targets], refusal);
        _wake.Pulse();
        return ValueTask.CompletedTask;
    }

    /// <summary>Takes over other targets: those that stay keep their series and their times.</summary>
    private void Follow(ScrapeSettings settings)
    {
        var known = _scrapers.ToDictionary(scraper => scraper.Target);
        var kept = new List<TargetScraper>();
        var missing = new List<ScrapeTarget>();
        foreach (var target in settings.Targets)
        {
            if (known.Remove(target, out var scraper)) kept.Add(scraper);
            else missing.Add(target);
        }

        // The same series from another place, or at another interval, go on.
        var byLabels = known.Values.GroupBy(scraper => scraper.Target.Labels)
            .ToDictionary(group => group.Key, group => group.First());
        foreach (var target in missing)
        {
            if (byLabels.Remove(target.Labels, out var scraper)) known.Remove(scraper.Target);
            else scraper = new TargetScraper(Host, _metrics, () => _settings!.Options.ForwardTo, ReportHealth);
            scraper.Target = target;
            _due.Remove(scraper, out _, out _);
            _due.Enqueue(scraper, Now + FirstWait(target));
            kept.Add(scraper);
        }

        foreach (var scraper in kept) scraper.IsGone = false;
        foreach (var scraper in known.Values) scraper.IsGone = true;
        _scrapers = [.. kept, .. known.Values];
        if (_followed is not null && !ReferenceEquals(_followed.Client, settings.Client))
            _ = DisposeAfterAsync(_followed.Client, [.. _scrapers.Select(scraper => scraper.Running)]);
        _followed = settings;
        ReportHealth();
    }

    /// <summary>Scrapes that use a former client end by their timeout at the latest.</summary>
    private static async Task DisposeAfterAsync(PageClient client, Task[] users)
    {
        await Task.WhenAll(users).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Dispose();
    }

    /// <summary>Starts what is due.</summary>
    /// <returns>How long until the next is.</returns>
    private async ValueTask<TimeSpan> StartDueAsync(ScrapeSettings settings, CancellationToken cancel)
    {
        while (_due.TryPeek(out var scraper, out var due))
        {
            var now = Now;
            if (due > now) return due - now < Idle ? due - now : Idle;
            // After a pause of the host, times that have passed are left out.
            var interval = scraper.Target.Interval;
            _due.DequeueEnqueue(scraper, due + interval * (Math.Floor((now - due) / interval) + 1));
            if (!scraper.Running.IsCompleted) scraper.Skip();
            else if (scraper.IsEnded && scraper.IsGone) Remove(scraper);
            else if (!IsOurs(scraper.Target, settings)) Leave(scraper);
            else await scraper.StartAsync(settings, TimeOf(due), cancel);
        }

        return Idle;
    }

    private bool IsOurs(ScrapeTarget target, ScrapeSettings settings) => !settings.Options.IsClustered
        || _sharing() is not { } sharing || sharing.IsOurs(Id, target.Labels.Hash);

    /// <summary>Another node scrapes it, and marks its series stale when they end.</summary>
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
        var (planned, now) = (_started + due, Time.GetUtcNow());
        return (now - planned).Duration() <= ToleranceMax ? planned : now;
    }

    /// <summary>Targets are spread over the interval, each at the same place in it after every start.</summary>
    private TimeSpan FirstWait(ScrapeTarget target)
    {
        var interval = target.Interval.Ticks;
        var offset = (long)(target.Labels.Hash % (ulong)interval);
        return TimeSpan.FromTicks((offset + interval - (Time.GetUtcNow().Ticks % interval)) % interval);
    }

    /// <summary>Says how the targets are, taken together. Scrapes call it from their own threads.</summary>
    private void ReportHealth()
    {
        lock (_reporting)
        {
            var (all, failing, isBlocked) = (0, 0, false);
            TargetScraper? first = null, doubtful = null;
            foreach (var scraper in _scrapers)
            {
                if (scraper.IsGone || scraper.IsElsewhere) continue;
                all++;
                isBlocked |= scraper.IsBlocked;
                if (scraper.Warning.Length > 0) doubtful ??= scraper;
                if (scraper.Problem.Length == 0) continue;
                failing++;
                first ??= scraper;
            }

            _metrics.Targets.Set(all);
            if (isBlocked)
                Host.Report(HealthState.Blocked, "scrapes are left out: what it forwards to takes no more samples");
            else if (_unusable is [var unusable, ..])
                Host.Report(HealthState.Degraded, $"{Count(_unusable.Count)} cannot be used: {unusable}");
            else if (first is not null)
                Host.Report(HealthState.Degraded,
                    $"{Which(failing, all)} be scraped: {first.Target.Url}: {first.Problem}");
            else if (doubtful is not null)
                Host.Report(HealthState.Degraded, $"{doubtful.Target.Url}: {doubtful.Warning}");
            else
                Host.Report(HealthState.Healthy, Count(all));
        }
    }

    /// <summary>Without numbers: each new text is logged, and many targets often fail together.</summary>
    private static string Which(int failing, int all) =>
        failing == 1 ? "a target cannot" : failing == all ? "no target can" : "some targets cannot";

    private static string Count(int targets) => targets == 1 ? "1 target" : $"{targets} targets";
}
