using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Collect.Sources;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>The status of one resource, as part of the component's status.</summary>
/// <param name="Jobs">The names of the resource's scrape jobs.</param>
internal sealed record ResourceStatus(
    string Namespace, string Name, IReadOnlyList<string> Jobs, IReadOnlyList<string> Problems);

/// <summary>The component's status.</summary>
/// <param name="Unusable">The reasons why some targets cannot be scraped at all.</param>
internal sealed record MonitorStatus(
    IReadOnlyList<ResourceStatus> Resources, IReadOnlyList<TargetStatus> Targets, IReadOnlyList<string> Unusable);

/// <summary>Implements the four <c>prometheus.operator.…</c> components. Each watches one kind of resource, turns the
/// resources into jobs, and scrapes them. While the API is unreachable, the last jobs keep running.</summary>
internal sealed class MonitorComponent : Component<MonitorOptions>, IProgressSource, IScraping
{
    private readonly Func<KubernetesClientOptions, KubernetesApi> _open;
    private readonly RunningArguments<MonitorOptions> _arguments = new();
    private readonly Signal _changed = new();
    private readonly MonitorHealth _health;
    private readonly ScrapeLoop _loop;
    private readonly MonitorJobs _jobs;

    /// <param name="open">Opens the API that the options name.</param>
    /// <param name="sharing">Returns the cluster's work sharing, or null if this node scrapes all targets.</param>
    public MonitorComponent(
        IComponentHost host, Func<KubernetesClientOptions, KubernetesApi> open, Func<IWorkSharing?> sharing)
        : base(host)
    {
        _open = open;
        _health = new MonitorHealth(host);
        _loop = new ScrapeLoop(host, () => _arguments.Current!.ForwardTo, sharing, _health.ReportTargets);
        _jobs = new MonitorJobs(host, _loop);
    }

    /// <inheritdoc/>
    public override object? Status
    {
        get
        {
            var (targets, unusable) = _loop.Status;
            var resources = _jobs.Monitors.Select(one => new ResourceStatus(
                one.Resource.Metadata.Namespace, one.Resource.Metadata.Name, [.. one.Jobs.Select(job => job.Name)],
                [.. one.Faults.Select(fault => fault.Message)]));
            return new MonitorStatus([.. resources], targets, unusable);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<TargetScraper> Scrapers => _loop.Scrapers;

    public SourceProgress ReadProgress() => _loop.ReadProgress();

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] running =
        [
            _loop.RunAsync(both.Token),
            _arguments.RunAsync((options, either) => KubernetesLoop.RunAsync(
                Host, () => _open(options.Client), api => WatchAsync(api, options.SyncTimeout, either), either),
                both.Token),
        ];
        await Task.WhenAny(running);
        await both.CancelAsync();
        await Task.WhenAll(running);
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _loop.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(MonitorOptions options, CancellationToken cancel)
    {
        var goesOn = _arguments.Current is { } before && before.SyncTimeout == options.SyncTimeout
            && OptionEquality.AreEqual(before.Client, options.Client);
        await _arguments.ReplaceAsync(options, goesOn);
        _changed.Set();
    }

    private async Task WatchAsync(KubernetesApi api, TimeSpan syncTimeout, CancellationToken cancel)
    {
        var pool = new WatchPool(api, _changed.Set, Time);
        using var late = new CancellationTokenSource(syncTimeout, Time);
        await using var waking = late.Token.Register(_changed.Set);
        try
        {
            Act();
            await KubernetesLoop.FollowAsync(_changed, Act, Time, cancel);
        }
        finally
        {
            await pool.StopAsync();
        }

        void Act() => Follow(_arguments.Current!, pool, late.IsCancellationRequested);
    }

    /// <param name="isLate">Whether <c>informer_sync_timeout</c> has passed.</param>
    private void Follow(MonitorOptions options, WatchPool pool, bool isLate)
    {
        var names = options.Namespaces.Count == 0 || options.Namespaces.Contains("") ? [""] : options.Namespaces;
        var lists = names.Distinct().ToDictionary(name => name, name => pool.Open<MonitorObject>(
            options.Kind.PathIn(name)));
        // Find the namespaces that have not been listed yet before reading the objects. In the other order, a listing
        // that completes in between would make its resources look deleted.
        var unknown = lists.Where(list => !list.Value.IsListed).Select(list => list.Key).ToList();
        var selector = options.Selector.Selector;
        _jobs.Follow(
            lists.Values.SelectMany(list => list.Objects).Where(one => selector.Matches(one.Metadata.Labels)),
            name => unknown.Contains("") || unknown.Contains(name), options, pool);
        pool.RunOnly(_jobs.Monitors.SelectMany(one => one.Reading?.Watches ?? []).Concat(lists.Values).ToHashSet());

        List<Fault> faults = [.. lists.Values.Select(FindFault).OfType<Fault>()];
        if (unknown.Count < lists.Count || faults.Count > 0)
            _health.ReportResources(options.Kind, faults, _jobs.Monitors);

        Fault? FindFault(ObjectWatch<MonitorObject> list) =>
            list.Fault ?? (list.IsListed || !isLate ? null : KubernetesFaults.Unreachable.Create(pool.Api.Host)
                .With("error", $"not synced within informer_sync_timeout, {GoDuration.Format(options.SyncTimeout)}"));
    }
}
