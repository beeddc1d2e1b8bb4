using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>Runs <c>loki.source.kubernetes</c>: reads the logs of the containers that its targets name.</summary>
/// <param name="open">Opens the API that the options name.</param>
/// <param name="sharing">Returns how the work is divided among Weir's nodes, or null if this node reads
/// everything.</param>
internal sealed class PodLogSource(
    IComponentHost host, ISourcePositions positions, Func<KubernetesClientOptions, KubernetesApi> open,
    Func<IWorkSharing?> sharing) : Component<PodLogOptions>(host), IProgressSource
{
    private readonly PodMetrics _metrics = new(host.Events, host.Id);
    private readonly RunningArguments<Arguments> _arguments = new();
    private readonly RenamedSources _renamed = new(host, positions);
    private readonly Lock _reporting = new();
    private volatile PodTails? _tails;

    /// <summary>A <see cref="ContainerLogs.TailStatus"/> for each container.</summary>
    public override object? Status => _tails?.Status;

    public SourceProgress ReadProgress() => _tails?.ReadProgress() ?? SourceProgress.None;

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        Reloaded();
        await _renamed.InheritAllAsync(cancel);
        await _arguments.RunAsync((arguments, either) => KubernetesLoop.RunAsync(
            Host, () => open(arguments.Options.Client), api => ReadAsync(api, either), either), cancel);
    }

    /// <inheritdoc/>
    public override void Reloaded() => _renamed.NoteLoaded();

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _renamed.Dispose();
        return base.DisposeAsync();
    }

    private Task ReadAsync(KubernetesApi api, CancellationToken cancel)
    {
        var context = new PodContext(
            Host, positions, api, _metrics, () => _arguments.Current!.Options.ForwardTo, FromEnd: false)
        {
            Find = key => _arguments.Current!.Targets.GetValueOrDefault(key),
            IsClustered = () => _arguments.Current!.Options.IsClustered,
        };
        var tails = new PodTails(context, target => !_arguments.Current!.Options.IsClustered
            || sharing()?.IsOurs(Id, target.Hash) != false, Report);
        _tails = tails;
        Report();
        return tails.RunAsync(() => _arguments.Current!.Targets, cancel);
    }

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(PodLogOptions options, CancellationToken cancel)
    {
        var targets = new Dictionary<string, PodTarget>(StringComparer.Ordinal);
        var nameless = 0;
        foreach (var labels in options.Targets)
        {
            // A container has one target for each port. The first is used.
            if (PodTarget.Of(labels, Id, Labels) is { } target) targets.TryAdd(target.Key, target);
            else nameless++;
        }

        if (nameless > 0)
        {
            Log.Write(LogSeverity.Warn, Id, "targets without a pod container are ignored: use targets from "
                + "discovery.kubernetes with the role pod, or keep its __meta labels when relabeling",
                new LogField("targets", nameless));
        }

        var arguments = new Arguments(options, targets);
        var goesOn = OptionEquality.AreEqual(_arguments.Current?.Options.Client, options.Client);
        await _arguments.ReplaceAsync(arguments, goesOn);
        if (!goesOn) return;
        Report();
        _tails?.Look();
    }

    private void Report()
    {
        lock (_reporting)
        {
            // If no tails were started, the API client is unusable. Do not overwrite the report of that fault.
            if (_tails is { } tails)
                Host.Report(tails.Faults, $"{_arguments.Current!.Targets.Count} container targets");
        }
    }

    private sealed record Arguments(PodLogOptions Options, IReadOnlyDictionary<string, PodTarget> Targets);
}
