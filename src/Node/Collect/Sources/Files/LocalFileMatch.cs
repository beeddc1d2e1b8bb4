using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary><c>local.file_match</c> finds the files that match patterns, and keeps the list current.</summary>
[Component("local.file_match", Exports = typeof(LocalFileMatchExports))]
public sealed record LocalFileMatchOptions
{
    /// <summary>Patterns in <c>__path__</c>, with the labels of their files. <c>__path_exclude__</c> can have a pattern
    /// of files to exclude.</summary>
    [Argument("path_targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> PathTargets { get; init; } = [];

    /// <summary>How often the component looks for new files. They are detected immediately when inotify can watch the
    /// directory.</summary>
    [Range(Min = "10ms", Max = "24h"), Clamped]
    [Argument("sync_period")]
    public TimeSpan SyncPeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Ignores files last modified longer ago than this. 0 disables the check.</summary>
    [Argument("ignore_older_than")]
    public TimeSpan IgnoreOlderThan { get; init; }

    /// <summary>Whether the patterns may find no readable file. If true, that is a note instead of a problem. A file
    /// that becomes unreadable after it was read is still a problem. Weir only.</summary>
    [Argument("optional")]
    public bool Optional { get; init; }
}

/// <summary>Exports of <c>local.file_match</c>.</summary>
public sealed record LocalFileMatchExports
{
    /// <summary>A target for each file: the labels of its pattern, and its path in <c>__path__</c>.</summary>
    [Export("targets")]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];
}

/// <summary><c>local.file_match</c>: the files that globs match, kept current.</summary>
public sealed class LocalFileMatch : Component<LocalFileMatchOptions>, IProgressSource
{
    private readonly WakeSignal _wake;
    private readonly FileDiscovery _discovery;
    private readonly GlobHealth _health;
    private LocalFileMatchOptions _options = new();
    private volatile Exclusions _exclusions = Exclusions.None;
    private LocalFileMatchOptions? _scanned;
    private FileMatches? _exported;

    public LocalFileMatch(IComponentHost host, FileWatches watches)
        : base(host)
    {
        _wake = new WakeSignal(Time);
        _discovery = new FileDiscovery(watches, Time, _wake);
        _health = new GlobHealth(Time, new FileTimings().MissingPatience);
    }

    /// <summary>The exported targets.</summary>
    public override object? Status => Volatile.Read(ref _exported)?.Targets;

    internal LogFileSystem FileSystem { get; init; } = LogFileSystem.Default;

    /// <summary>The exported targets, with their globs.</summary>
    internal FileMatches? Matches => Volatile.Read(ref _exported);

    internal Exclusions Exclusions => _exclusions;

    SourceProgress IProgressSource.ReadProgress() => new([], null) { Faults = _discovery.FindFaults() };

    public override async Task RunAsync(CancellationToken cancel)
    {
        await using var stopping = cancel.Register(_wake.Pulse);
        for (;;)
        {
            cancel.ThrowIfCancellationRequested();
            var options = Volatile.Read(ref _options);
            var matches = await _discovery.ScanAsync(
                options.PathTargets, options.IgnoreOlderThan, FileSystem, cancel);
            Publish(matches, options);
            await _discovery.WaitAsync(options.SyncPeriod, cancel);
        }
    }

    public override ValueTask DisposeAsync()
    {
        _discovery.Dispose();
        _wake.Dispose();
        return base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(LocalFileMatchOptions options, CancellationToken cancel)
    {
        _exclusions = new Exclusions(options.PathTargets);
        Volatile.Write(ref _options, options);
        // Export an empty list until the first scan, so that dependent components can be evaluated at once.
        if (Volatile.Read(ref _exported) is null) Host.Export(new LocalFileMatchExports());
        _wake.Pulse();
        return ValueTask.CompletedTask;
    }

    private void Publish(FileMatches matches, LocalFileMatchOptions options)
    {
        if (_exported is not { } before || !before.HasSameTargets(matches) || !ReferenceEquals(options, _scanned))
        {
            _scanned = options;
            matches.IsOptional = options.Optional;
            Volatile.Write(ref _exported, matches);
            Host.Export(new LocalFileMatchExports { Targets = matches.Targets });
        }

        var faults = _health.Review(
            matches, options.PathTargets, PrivateTmp.OfProcess, options.IgnoreOlderThan == TimeSpan.Zero);
        Host.Report(options.Optional ? faults.ConvertAll(Demote) : faults, Amount.Of(matches.Targets.Count, "file"));
    }

    private static Fault Demote(Fault fault) =>
        fault.Level == FaultLevel.Warning || fault.Kind == FileFaults.FolderUnreadable
            ? fault with { Level = FaultLevel.Note } : fault;
}
