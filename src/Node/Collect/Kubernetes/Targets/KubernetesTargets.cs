using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Runs <c>discovery.kubernetes</c>: exports the objects of a cluster as targets, and updates them within a
/// second. While the API is unreachable, the last targets are kept.</summary>
/// <param name="open">Opens the API that the options name.</param>
internal sealed class KubernetesTargets(
    IComponentHost host, ISourcePositions positions, Func<KubernetesClientOptions, KubernetesApi> open)
    : Component<KubernetesTargetsOptions>(host), IDiscovery, IPodDiscovery, IProgressSource
{
    private const string NamespaceLabel = "__meta_kubernetes_namespace";

    private readonly RunningArguments<KubernetesTargetsOptions> _arguments = new();
    private readonly SourceGaps _gaps = new(host.Id, positions, host.Time);
    private DiscoveredTargets? _exported;
    private volatile PodList? _pods;

    /// <inheritdoc/>
    public PodList? Pods => _pods;

    /// <inheritdoc/>
    public override object? Status => Volatile.Read(ref _exported)?.Targets;

    /// <summary>The file system that the node's file sources use.</summary>
    public LogFileSystem FileSystem { get; init; } = LogFileSystem.Default;

    /// <summary>If null, the folders of pod logs are polled instead of watched.</summary>
    public FileWatches? Watches { get; init; }

    public SourceProgress ReadProgress() => new([], null) { Faults = _gaps.FindFaults() };

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync((options, either) =>
        KubernetesLoop.RunAsync(
            Host, () => open(options.Client), api => FollowAsync(api, options, either), either), cancel);

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(KubernetesTargetsOptions options, CancellationToken cancel)
    {
        // Export an empty target list until the API has listed the objects, so that dependent components can be
        // evaluated at once.
        if (_exported is null) Publish(DiscoveredTargets.None);
        // Start a new pod list, so that pods which new selectors exclude do not count as deleted.
        _pods = options.Role == KubernetesRole.Pod ? new PodList(Time) : null;
        return _arguments.ReplaceAsync(options, goesOn: false);
    }

    private async Task FollowAsync(KubernetesApi api, KubernetesTargetsOptions options, CancellationToken cancel)
    {
        var pods = _pods;
        var changed = new Signal();
        var objects = new ClusterObjects(new WatchPool(api, changed.Set, Time), options);
        var targets = new ObjectTargets(objects, options.AttachMetadata);
        using var early = new EarlyPodLogs(FileSystem, Watches, changed.Set, Time);
        var folders = options.PodLogs is null
            ? null : new PodLogFolders(options.PodLogs, positions, _gaps, early, FileSystem, Time);
        folders?.Review([], targets, isCurrent: false);
        await KubernetesLoop.FollowAsync(
            changed, Export, Time, cancel, folders is null ? [objects.RunAsync] : [objects.RunAsync, PollAsync]);

        async Task PollAsync(CancellationToken stop)
        {
            while (true)
            {
                await Task.Delay(PodLogFolders.Period, Time, stop);
                if (folders.IsReviewDue()) changed.Set();
            }
        }

        void Export()
        {
            var isCurrent = objects.AreListed && objects.Faults.Count == 0;
            var withLogs = folders?.Review(objects.Pods.All, targets, isCurrent) ?? [];
            if (objects.IsClusterListed)
            {
                // A namespace that is not listed yet does not block the others. It keeps its previous targets, for
                // example across a reload.
                var unlisted = objects.FindUnlisted();
                var found = targets.Of(options.Role, LabelSelector.All).Concat(withLogs)
                    .Select(target => target.Labels);
                var kept = _exported!.Targets.Where(target => IsIn(unlisted, target));
                var next = new DiscoveredTargets([.. found.Where(target => !IsIn(unlisted, target)), .. kept]);
                pods?.Update(next.Targets, isComplete: unlisted.Count == 0);
                Publish(next);
                if (unlisted.Count == 0) Host.NoteListed();
            }

            Host.Report(objects.Faults, $"{_exported!.Targets.Count} targets");
        }
    }

    private static bool IsIn(HashSet<string> namespaces, IReadOnlyDictionary<string, string> target) =>
        namespaces.Contains(target.GetValueOrDefault(NamespaceLabel, ""));

    private void Publish(DiscoveredTargets targets)
    {
        Volatile.Write(ref _exported, targets);
        Host.Export(targets);
    }
}
