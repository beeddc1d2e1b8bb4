using System.Globalization;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Events;

/// <summary>Runs <c>loki.source.kubernetes_events</c>: sends a log line for each new or updated Kubernetes
/// event.</summary>
/// <param name="open">Opens the API that the options name.</param>
/// <param name="sharing">Returns how the work is divided among Weir's nodes, or null if this node reads
/// everything.</param>
internal sealed class EventSource(
    IComponentHost host, ISourcePositions positions, Func<KubernetesClientOptions, KubernetesApi> open,
    Func<IWorkSharing?> sharing) : Component<EventSourceOptions>(host), IProgressSource
{
    private const int NanosecondsPerMicrosecond = 1000;

    private readonly RunningArguments<EventSourceOptions> _arguments = new();
    private readonly LegacyAccess _legacy = new(host, positions);
    private readonly RenamedSources _renamed = new(host, positions);
    private volatile IReadOnlyList<(string, TimestampBacklog)> _backlogs = [];

    /// <summary>Returns the storage of an Alloy that ran here before, for importing its positions.</summary>
    public Func<AlloyStorage> Alloy { get; init; } = () => AlloyStorage.None;

    public SourceProgress ReadProgress() => TimestampBacklog.Combine(_backlogs) with { Faults = _legacy.FindFaults() };

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        await _legacy.WaitAsync(() => Alloy().PositionsOf(Id, configured: ""), cancel);
        Reloaded();
        await _renamed.InheritAllAsync(cancel);
        await _arguments.RunAsync((options, either) => KubernetesLoop.RunAsync(
            Host, () => open(options.Client), api => WatchAsync(api, options.Namespaces, either), either), cancel);
    }

    /// <inheritdoc/>
    public override void Reloaded()
    {
        // A position is a resource version, which means nothing in another cluster.
        var client = _arguments.Current!.Client;
        _renamed.NoteLoaded($"{client.ApiServer} {client.KubeconfigFile}");
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _renamed.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(EventSourceOptions options, CancellationToken cancel)
    {
        var goesOn = _arguments.Current is { } before
            && OptionEquality.AreEqual(before.Client, options.Client)
            && before.Namespaces.SequenceEqual(options.Namespaces);
        return _arguments.ReplaceAsync(options, goesOn);
    }

    private async Task WatchAsync(KubernetesApi api, IReadOnlyList<string> namespaces, CancellationToken cancel)
    {
        var watches = new List<EventWatch>();
        var names = namespaces.Count == 0 ? [""] : namespaces.Distinct().ToList();
        foreach (var name in names)
        {
            var hash = Host.Labels.Of([new Label("events", name.Length == 0 ? "*" : name)]).Hash;
            watches.Add(new EventWatch(Host, positions, api, name, () => _arguments.Current!,
                () => !_arguments.Current!.IsClustered || sharing()?.IsOurs(Id, hash) != false,
                () => ReadBefore(name), Report));
        }

        _backlogs = [.. names.Zip(watches, (name, watch) => (name, watch.Backlog))];
        await Task.WhenAll(watches.Zip(names, (watch, name) => Host.Supervisor
            .CreateChild(name.Length == 0 ? "events" : name, "namespace")
            .RunAsync(watch.RunAsync, RestartPolicy.Forever, cancel)));

        void Report()
        {
            lock (watches) Host.Report([.. watches.Select(watch => watch.Problem).OfType<Fault>()], "watching events");
        }
    }

    private long ReadBefore(string name)
    {
        if (!Alloy().TryFind(Id, out var file)) return 0;
        var cursor = LegacyPositions.Read(file, Host)
            .FindCursor(name.Length == 0 ? "cursor-events" : $"cursor-events-{name}");
        return long.TryParse(cursor, NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds)
            ? microseconds * NanosecondsPerMicrosecond : 0;
    }
}
