using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Docker;

/// <summary>Runs <c>loki.source.docker</c>: reads the logs of containers, each line once and in the engine's
/// order.</summary>
/// <remarks>Each container has a supervised <see cref="ContainerTail"/>. When a target disappears, its tail stops at
/// once if the container is still running. A stopped container's log is read to its end first, because discovery drops
/// stopped containers whether or not they have been read.</remarks>
/// <param name="open">Opens the engine that the options name.</param>
/// <param name="ownId">The container that Weir runs in; "" for none. See <see cref="OwnContainer"/>.</param>
public sealed class DockerSource(
    IComponentHost host, ISourcePositions positions, Func<DockerSourceOptions, DockerEngine> open, string ownId)
    : Component<DockerSourceOptions>(host), IProgressSource
{
    private readonly DockerMetrics _metrics = new(host.Events, host.Id);
    private readonly RunningArguments<Arguments> _arguments = new();
    private readonly OptionalEngine _optional = new(host, positions);
    private readonly LegacyAccess _legacy = new(host, positions);
    private readonly RenamedSources _renamed = new(host, positions);
    private readonly TargetLog _targetLog = new(host.Events.Log, host.Id);
    private volatile SourceRun? _run;

    /// <summary>The storage of an Alloy that ran here before, for importing its positions.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>A <see cref="TailStatus"/> for each container.</summary>
    public override object? Status => _run?.Status;

    /// <summary>Returns whether the built-in configuration detected the engine's socket, rather than the user
    /// configuring it.</summary>
    internal Func<bool> IsDefault { get; init; } = () => false;

    /// <summary>Whether the engine is optional and its socket has never existed on this host.</summary>
    internal bool LacksEngine =>
        _arguments.Current?.Options is { Optional: true } options && _optional.IsAbsent(options.Host);

    SourceProgress IProgressSource.ReadProgress()
    {
        var progress = _run?.ReadProgress() ?? SourceProgress.None;
        return progress with { Faults = [.. progress.Faults, .. _legacy.FindFaults()] };
    }

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        await _legacy.WaitAsync(() => FindLegacyFile(_arguments.Current!.Options), cancel);
        Reloaded();
        await _renamed.InheritAllAsync(cancel);
        var watchedSince = await PositionKeeper.ReadWatchedSinceAsync(Host, positions, cancel);
        await _arguments.RunAsync(async (arguments, either) =>
        {
            if (arguments.Options.Optional) await _optional.WaitAsync(arguments.Options.Host, either);
            using var engine = open(arguments.Options);
            var context = new TailContext(
                Host, engine, positions, _metrics, () => _arguments.Current!.Options.ForwardTo, watchedSince, ownId,
                LegacyPositions.Read(FindLegacyFile(arguments.Options), Host))
            {
                KeepsEmptyLines = () => _arguments.Current!.Options.KeepsEmptyLines,
            };
            var run = new SourceRun(context, () => _arguments.Current!.Options, () => _arguments.Current!.Targets)
            {
                IsOptional = IsDefault()
                    && positions.List(Id).All(one => one.Source.Key == PositionKeeper.WatchedSinceKey),
            };
            _run = run;
            await run.RunAsync(either);
        }, cancel);
    }

    /// <inheritdoc/>
    public override void Reloaded() => _renamed.NoteLoaded(_arguments.Current!.Options.Host);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _renamed.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(DockerSourceOptions options, CancellationToken cancel)
    {
        var targets = TailTargets.Of(options, Labels, out var nameless);
        var kept = targets.Values.Where(target => (target.Labels.Stdout ?? target.Labels.Stderr) is not null);
        _targetLog.NoteRelabeled(kept.Select(target => target.Name), targets.Values.Select(target => target.Name));
        Alloy.Label(Id, () => TailTargets.LabelsOf(options));
        if (nameless > 0)
        {
            Log.Write(
                LogSeverity.Warn, Id, "targets without __meta_docker_container_id are ignored: "
                + "pass discovery.docker's targets, or keep that label when relabeling",
                new LogField("targets", nameless));
        }

        var goesOn = _arguments.Current?.Options is { } before && before.SameEngine(options)
            && before.Events == options.Events && before.Optional == options.Optional;
        await _arguments.ReplaceAsync(new Arguments(options, targets), goesOn);
        if (goesOn) _run?.Look();
    }

    private string FindLegacyFile(DockerSourceOptions options) => Alloy.PositionsOf(Id, options.LegacyPositionsFile);

    private sealed record Arguments(DockerSourceOptions Options, IReadOnlyDictionary<string, TailTarget> Targets);
}
