using Weir.Node.Collect.Metrics.Exporters;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>The component's status.</summary>
/// <param name="Unusable">The reasons why some targets cannot be scraped at all.</param>
public sealed record ScrapeStatus(IReadOnlyList<TargetStatus> Targets, IReadOnlyList<string> Unusable);

/// <summary><c>prometheus.scrape</c>: scrapes targets at their intervals, and forwards the samples.</summary>
internal sealed class ScrapeComponent : Component<ScrapeOptions>, IProgressSource, IScraping, IDiscoveryConsumer
{
    private readonly ExporterPages _exporters;
    private readonly ScrapeLoop _loop;
    private IReadOnlyList<string> _unlisted = [];
    private IReadOnlyList<ScrapeJob> _former = [];

    /// <param name="sharing">Returns the cluster's work sharing, or null if this node scrapes all targets.</param>
    public ScrapeComponent(IComponentHost host, ExporterPages exporters, Func<IWorkSharing?> sharing)
        : base(host)
    {
        _exporters = exporters;
        _loop = new ScrapeLoop(host, () => _loop!.Jobs[0].Options.ForwardTo, sharing, host.Report);
    }

    /// <inheritdoc/>
    public override object? Status => _loop.Status;

    /// <inheritdoc/>
    public IReadOnlyList<TargetScraper> Scrapers => _loop.Scrapers;

    public SourceProgress ReadProgress() => _loop.ReadProgress();

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _loop.RunAsync(cancel);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _loop.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(ScrapeOptions options, CancellationToken cancel)
    {
        var client = _loop.Jobs is [{ Client: var known }, ..] && OptionEquality.AreEqual(known.Http, options.Http)
            ? known : new PageClient(options.Http, _exporters, Time);
        var named = options.JobName.Length > 0 ? options : options with { JobName = Id };
        var job = ScrapeJob.Create("", named, client, Labels, _loop.Started);
        _loop.Replace([job, .. KeepFormerTargets(job)]);
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns jobs for the targets from before a reload, while a new discovery component has not delivered
    /// its first listing. They keep being scraped, so that their series are not marked stale.</summary>
    private IEnumerable<ScrapeJob> KeepFormerTargets(ScrapeJob next)
    {
        var unlisted = Host.UnlistedDiscoveries;
        if (unlisted.Count == 0) _former = [];
        else if (unlisted.Except(_unlisted).Any()) _former = [.. _loop.Jobs.Where(job => job.Targets.Count > 0)];
        _unlisted = unlisted;
        if (_former.Count == 0) return [];
        var listed = next.Targets.Select(target => target.Labels).ToHashSet();
        return _former.Select(job => job with
        {
            Targets = [.. job.Targets.Where(target => !listed.Contains(target.Labels))],
            Unusable = [],
        });
    }
}
