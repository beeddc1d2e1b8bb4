using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>Runs <c>loki.source.podlogs</c>: reads the logs of the pods that <c>PodLogs</c> objects select.</summary>
/// <param name="open">Opens the API that the options name.</param>
/// <param name="sharing">Returns how the work is divided among Weir's nodes, or null if this node reads
/// everything.</param>
internal sealed class PodLogsSource(
    IComponentHost host, ISourcePositions positions, Func<KubernetesClientOptions, KubernetesApi> open,
    Func<IWorkSharing?> sharing) : Component<PodLogsOptions>(host), IProgressSource
{
    private static readonly Dictionary<string, PodTarget> None = [];

    private readonly PodMetrics _metrics = new(host.Events, host.Id);
    private readonly RunningArguments<PodLogsOptions> _arguments = new();
    private readonly RenamedSources _renamed = new(host, positions);
    private volatile IReadOnlyDictionary<string, PodTarget> _targets = None;
    private volatile PodTails? _tails;

    /// <summary>A <see cref="ContainerLogs.TailStatus"/> for each container.</summary>
    public override object? Status => _tails?.Status;

    public SourceProgress ReadProgress() => _tails?.ReadProgress() ?? SourceProgress.None;

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        Reloaded();
        await _renamed.InheritAllAsync(cancel);
        await _arguments.RunAsync((options, either) => KubernetesLoop.RunAsync(
            Host, () => open(options.Client), api => FollowAsync(api, options, either), either), cancel);
    }

    /// <inheritdoc/>
    public override void Reloaded() => _renamed.NoteLoaded();

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _renamed.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(PodLogsOptions options, CancellationToken cancel)
    {
        var goesOn = _arguments.Current is { } before
            && OptionEquality.AreEqual(before with { ForwardTo = options.ForwardTo }, options);
        return _arguments.ReplaceAsync(options, goesOn);
    }

    private Task FollowAsync(KubernetesApi api, PodLogsOptions options, CancellationToken cancel)
    {
        var changed = new Signal();
        var wanted = new PodLogsTargets(api, options, changed.Set, Time);
        var context = new PodContext(
            Host, positions, api, _metrics, () => _arguments.Current!.ForwardTo, options.TailFromEnd)
        {
            Find = key => _targets.GetValueOrDefault(key),
            IsClustered = () => options.IsClustered,
        };
        var tails = _tails = new PodTails(
            context, target => !options.IsClustered || sharing()?.IsOurs(Id, target.Hash) != false, changed.Set);
        return KubernetesLoop.FollowAsync(
            changed, Find, Time, cancel, wanted.RunAsync, all => tails.RunAsync(() => _targets, all));

        void Find()
        {
            IReadOnlyList<string> unusable = [];
            if (wanted.AreListed) _targets = wanted.Find(Labels, out unusable);
            tails.Look();
            var invalid = unusable.Select(error => KubernetesFaults.PodLogsInvalid.Create().With("error", error));
            Host.Report([.. wanted.Faults, .. invalid, .. tails.Faults], $"tailing {_targets.Count} containers");
        }
    }
}
