using Weir.Node.Kubernetes.Api;
using Weir.Node.Sources;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Kubernetes.Logs;

/// <summary><c>loki.source.podlogs</c>: the logs of the pods that <c>PodLogs</c> objects select.</summary>
/// <param name="open">Opens the API that the options name.</param>
/// <param name="sharing">Who reads what in a cluster; null: this node reads all.</param>
internal sealed class PodLogsSource(
    IComponentHost host, ISourcePositions positions, Func<KubernetesClientOptions, KubernetesApi> open,
    Func<IWorkSharing?> sharing) : Component<PodLogsOptions>(host)
{
    private static readonly Dictionary<string, PodTarget> None = [];

    private readonly PodMetrics _metrics = new(host.Events, host.Id);
    private readonly RunningArguments<PodLogsOptions> _arguments = new();
    private volatile IReadOnlyDictionary<string, PodTarget> _targets = None;
    private volatile PodTails? _tails;

    /// <summary>A <see cref="Docker.TailStatus"/> for each container.</summary>
    public override object? Status => _tails?.Status;

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync((options, either) =>
        KubernetesLoop.RunAsync(
            Host, () => open(options.Client), api => FollowAsync(api, options, either), either), cancel);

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
            Report(api, wanted.Problem, unusable);
        }
    }

    private void Report(KubernetesApi api, string problem, IReadOnlyList<string> unusable)
    {
        var count = $"tailing {_targets.Count} containers";
        if (problem.Length > 0)
            Host.Report(HealthState.Unhealthy, $"cannot watch the cluster at {api.Host}; {count}: {problem}");
        else if (unusable.Count > 0)
            Host.Report(HealthState.Unhealthy, $"{count}; a PodLogs object cannot be used: {unusable[0]}");
        else if (_tails?.Problem is { } unread) Host.Report(unread.State, unread.Text);
        else Host.Report(HealthState.Healthy, count);
    }
}
