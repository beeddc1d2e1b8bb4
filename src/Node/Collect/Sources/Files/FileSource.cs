using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary><c>loki.source.file</c>: tails files, and keeps their exact positions across rotations and
/// restarts.</summary>
public sealed class FileSource : Component<FileSourceOptions>, IFileRestarts, IProgressSource
{
    // Maximum number of compressed files that are read concurrently. Each needs a decoder and a 1 MiB buffer for
    // decompressed data.
    private const int ArchivesAtOnceMax = 4;

    // How often finished tails are removed if file_match is off, in which case no periodic scan does it.
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(10);

    private readonly ISourcePositions _positions;
    private readonly FileWatches _watches;
    private readonly FileTimings _timings;
    private readonly FileMetrics _metrics;
    private readonly WakeSignal _wake;
    private readonly FileDiscovery _discovery;
    private readonly FileOwners _owners = new();
    private readonly SemaphoreSlim _archiveTurns = new(ArchivesAtOnceMax);
    private readonly DiscoveryHorizon _horizon;
    private readonly RenamedSources _renamed;
    private readonly FileHistory _history;
    private readonly TargetPaths _targets;
    private readonly ClosedFiles _closed;
    private readonly SourceGaps _gaps;
    private readonly GlobHealth _globHealth;
    private readonly LegacyAccess _legacyAccess;
    private readonly SourceExclusions _exclusions;
    private readonly Dictionary<(string Path, int Slot), FileTail> _tails = [];
    private IReadOnlyList<FileTail> _shown = [];
    private FileSourceOptions _options = new();
    private FileSourceOptions? _applied;
    private TailAssignment? _assigned;
    private VanishedFiles? _vanished;
    // True if the source started without positions, and a private /tmp hides legacy_positions_file.
    private bool _lacksLegacy;
    private LegacyPositions? _legacy;

    public FileSource(
        IComponentHost host, ISourcePositions positions, FileWatches watches, FileTimings? timings = null)
        : base(host)
    {
        _positions = positions;
        _watches = watches;
        _timings = timings ?? new FileTimings();
        _metrics = new FileMetrics(Events.Metrics, Id);
        _horizon = new DiscoveryHorizon(Id, positions, Time);
        _renamed = new RenamedSources(host, positions);
        _history = new FileHistory(host, positions, _horizon, _renamed);
        _targets = new TargetPaths(positions, Id, _owners);
        _wake = new WakeSignal(Time);
        _discovery = new FileDiscovery(watches, Time, _wake);
        _closed = new ClosedFiles(watches, _owners, Time, _wake);
        _gaps = new SourceGaps(Id, positions, Time);
        _globHealth = new GlobHealth(Time, _timings.MissingPatience);
        _legacyAccess = new LegacyAccess(host, positions);
        _exclusions = new SourceExclusions(host);
    }

    /// <summary>The folder in which a previous Alloy installation kept its positions.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>The files, as a list of <see cref="FileTailState"/>.</summary>
    public override object Status =>
        _shown.Select(tail => tail.State).OrderBy(state => state.Path, StringComparer.Ordinal).ToList();

    internal LogFileSystem FileSystem { get; init; } = LogFileSystem.Default;

    internal PrivateTmp PrivateTmp { get; init; } = PrivateTmp.OfProcess;

    private FolderNames Folders => field ??= new FolderNames(Time, FileSystem, _targets.Contains);

    private DeletedPods DeletedPods => field ??= new DeletedPods(Host, _positions, FileSystem);

    public bool TryRestart(string path, bool atEnd)
    {
        var tails = _shown.Where(tail => tail.State.Path == path).ToList();
        foreach (var tail in tails) tail.Restart(atEnd ? FileRestart.AtEnd : FileRestart.AtStart);
        return tails.Count > 0;
    }

    SourceProgress IProgressSource.ReadProgress()
    {
        var tails = _shown;
        var readAt = tails.Count == 0 ? 0 : tails.Max(tail => tail.ReadAt);
        return new SourceProgress(
            [.. tails.Select(tail => tail.Unread).OfType<UnreadData>()],
            readAt == 0 ? null : UnixNanoseconds.ToTime(readAt))
        {
            Faults =
            [
                .. tails.SelectMany(tail => tail.FindTimedFaults()), .. _discovery.FindFaults(),
                .. _closed.FindFaults(), .. _gaps.FindFaults(), .. _legacyAccess.FindFaults(),
            ],
        };
    }

    public override async Task RunAsync(CancellationToken cancel)
    {
        await _legacyAccess.WaitAsync(() => FindLegacyFile(Volatile.Read(ref _options)), cancel);
        await using var stopping = cancel.Register(_wake.Pulse);
        _horizon.Load();
        _renamed.NoteLoaded();
        var deleted = new DeletedFiles(Id, _positions, FileSystem, Time, _targets.Contains);
        try
        {
            for (;;)
            {
                cancel.ThrowIfCancellationRequested();
                var options = Volatile.Read(ref _options);
                var matches = await SyncAsync(options, cancel);
                var hasTargets = _tails.Count > 0 || options.FileMatch.Enabled || !_horizon.AwaitsTargets;
                _vanished ??= new VanishedFiles(Id, _positions, FileSystem, _exclusions.IsExcluded, _wake);
                StartFormer(
                    hasTargets ? [.. _vanished.Take(_assigned!.Paths), .. DeletedPods.TakeUnfinished()] : [], options);
                _shown = [.. _tails.Values];
                ReportHealth(matches, options);
                var globs = ListOrigins(matches, options).SelectMany(origin => origin.Globs).Select(one => one.Glob);
                if (hasTargets) deleted.Sweep(_tails.Keys, globs, cancel);
                var period = options.FileMatch.Enabled ? options.FileMatch.SyncPeriod : SweepPeriod;
                var isBusy = _closed.IsSearching || _history.AwaitsScan;
                if (isBusy && period > ClosedFiles.SearchPeriod) period = ClosedFiles.SearchPeriod;
                await _discovery.WaitAsync(CommonPeriod.Rest(period, Time), cancel);
            }
        }
        finally
        {
            await StopTailsAsync();
            _history.SaveIgnored();
            _horizon.Save();
        }
    }

    public override void Reloaded()
    {
        _renamed.NoteLoaded();
        _history.NoteChange();
        _wake.Pulse();
    }

    public override async ValueTask DisposeAsync()
    {
        await StopTailsAsync();
        _renamed.Dispose();
        _closed.Dispose();
        _discovery.Dispose();
        _wake.Dispose();
        await base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(FileSourceOptions options, CancellationToken cancel)
    {
        _exclusions.Apply(options);
        _history.NoteChange();
        Volatile.Write(ref _options, options);
        _wake.Pulse();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<FileMatches> SyncAsync(FileSourceOptions options, CancellationToken cancel)
    {
        if (_applied is not null && !ReadsAlike(_applied, options)) await StopTailsAsync();
        _applied = options;
        _discovery.PrefersLiterals = options.IsPromtailJob;
        var matches = await _discovery.ScanAsync(
            options.FileMatch.Enabled ? options.Targets : [], options.FileMatch.IgnoreOlderThan, FileSystem, cancel);
        if (!options.FileMatch.Enabled) matches = ListNamed(options);
        if (options.IsExcluded is { } isExcluded)
        {
            matches.Targets.RemoveAll(target => isExcluded(target[FileMatcher.PathLabel]));
            matches.Faults.RemoveAll(fault => fault.Subject.Length > 0 && isExcluded(fault.Subject));
        }

        if (_assigned is null || !_assigned.Matches.HasSameTargets(matches))
            _assigned = new TailAssignment(matches, _tails, Labels);
        var wanted = _assigned.Slots;
        _targets.AreMatched = options.FileMatch.Enabled;
        _targets.Set(_assigned.Paths, _assigned.Rotated);
        _discovery.Followed = _assigned.Paths;
        Folders.Clear();
        Alloy.Label(Id, () => wanted.Select(one => KeyValuePair.Create(
            FileKeys.ReaderOf(one.Key.Path, one.Key.Slot),
            one.Value.Labels.ToArray().Where(label => label.Name != TargetPaths.FileNameLabel))));
        await RetireUnwantedAsync(wanted);
        await _history.ReviewAsync(options, matches, cancel);
        _lacksLegacy = PrivateTmp.Hides(options.LegacyPositionsFile) && (_lacksLegacy || IsFirstStart);
        await StartMissingAsync(wanted, options, cancel);
        return matches;
    }

    private bool IsFirstStart => _tails.Count == 0 && !Alloy.TryFind(Id, out _)
        && !_positions.List(Id).Any(position => FileKeys.TryParse(position.Source.Key, out _, out _, out _));

    private static FileMatches ListNamed(FileSourceOptions options)
    {
        var matches = new FileMatches();
        foreach (var target in options.Targets)
        {
            if (target.TryGetValue(FileMatcher.PathLabel, out var path) && path.Length > 0)
                matches.Targets.Add(FileMatcher.TargetOf(target, AbsolutePath.Of(path)));
            else matches.Faults.Add(FileMatcher.NoPath);
        }

        return matches;
    }

    internal static LabelSet GetLabels(string path, IReadOnlyDictionary<string, string> target, LabelSets sets) =>
        sets.Of(target
            .Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal))
            .Append(new(TargetPaths.FileNameLabel, path)));

    private async ValueTask RetireUnwantedAsync(Dictionary<(string Path, int Slot), LabelSet> wanted)
    {
        foreach (var (key, tail) in _tails.ToList())
        {
            if (wanted.TryGetValue(key, out var labels) && !tail.IsDone)
            {
                tail.Labels = labels;
                tail.Revive();
                continue;
            }

            if (!DeletedPods.MayStillWrite(key.Path)) tail.Retire(_exclusions.IsExcluded(key.Path));
            if (!tail.IsDone) continue;
            _tails.Remove(key);
            await tail.DisposeAsync();
        }
    }

    private async ValueTask StartMissingAsync(
        Dictionary<(string Path, int Slot), LabelSet> wanted, FileSourceOptions options, CancellationToken cancel)
    {
        var missing = wanted.Where(target => !_tails.ContainsKey(target.Key)).ToList();
        if (missing.Count == 0) return;
        var setting = Setting(options);
        await new RenamedFileSources(Id, _positions, _renamed, _horizon)
            .InheritAsync(missing.ConvertAll(one => one.Key), options, cancel);
        var known = FileKeys.Group(_positions.List(Id), missing.Select(one => one.Key.Path));
        var added = new List<(FileTail Tail, List<SourcePosition> Positions)>();
        if (_legacy is null || _legacy.IsDenied) _legacy = LegacyPositions.Read(FindLegacyFile(options), Host);
        foreach (var (key, labels) in missing)
        {
            var positions = known[key].ToList();
            if ((positions.Count > 0 ? default(StartAt) : StartOf(key.Path, options)) is not { } start) continue;
            start = start with { RotatedSince = _horizon.AllRuns };
            var tail = new FileTail(setting, key.Path, key.Slot, labels, start);
            _tails.Add(key, tail);
            added.Add((tail, positions));
        }

        // All tails claim their files before any starts, so that none opens a file that was renamed from another tail's
        // path.
        foreach (var (tail, positions) in added) tail.Recover(positions);
        ContainerRuns.Order(added.Select(one => one.Tail));
        _shown = [.. _tails.Values]; // publish the status before the tails send their first lines
        foreach (var (tail, _) in added) tail.Start();
    }

    /// <summary>Starts tails that only finish the remaining files of paths that are no longer targets. Also reopens
    /// closed files that have been written to again.</summary>
    private void StartFormer(List<FormerTarget> former, FileSourceOptions options)
    {
        var written = _closed.Review();
        foreach (var file in written.Where(file => !_tails.ContainsKey(file.Path.Reader)))
        {
            // If the path still exists but is no longer a target, it was excluded on purpose, so ignore the new writes.
            if (FileSystem.TryStat(file.Path.Name, out _, out _)) file.Settle();
            else former.Add(new FormerTarget(file.Path.Reader, file.Path.Labels.Labels.ToArray()));
        }

        var added = former.Where(one => !_tails.ContainsKey(one.Reader)).DistinctBy(one => one.Reader).ToList();
        var known = FileKeys.Group(added.Count > 0 ? _positions.List(Id) : [], added.Select(one => one.Reader.Path));
        foreach (var (key, labels) in added)
        {
            var tail = _tails[key] = new FileTail(Setting(options), key.Path, key.Slot, Labels.Of(labels), default);
            tail.Retire();
            tail.Recover([.. known[key]]);
        }

        foreach (var file in written) _tails.GetValueOrDefault(file.Path.Reader)?.Reopen(file);
        foreach (var one in added) _tails[one.Reader].Start();
    }

    private string FindLegacyFile(FileSourceOptions options) => Alloy.PositionsOf(Id, options.LegacyPositionsFile);

    /// <summary>Chooses where to start reading a path that has no stored position. Returns null if
    /// <c>on_positions_file_error</c> says to skip it.</summary>
    private StartAt? StartOf(string path, FileSourceOptions options)
    {
        if (options.FindStart is { } find) return find(path);
        if (_legacy!.Find(path) is { } offset)
        {
            _metrics.LegacyPositions.Increment();
            return new StartAt(offset) { SavedAt = _legacy.SavedAt };
        }

        var damaged = _legacy.Damage is not null;
        if (damaged && options.OnPositionsFileError == PositionsFileError.Skip) return null;
        if (options.TailFromEnd && options.Decompression is not { Enabled: true }) return _history.FindStart(path);
        var fromEnd = damaged && options.OnPositionsFileError == PositionsFileError.RestartFromEnd;
        return fromEnd ? new StartAt(Offset: null, _horizon.ThisRun, _horizon.IsStarting) : default(StartAt);
    }

    private FileTailSetting Setting(FileSourceOptions options) => new()
    {
        Component = Id,
        Supervisor = Host.Supervisor,
        Positions = _positions,
        Watches = _watches,
        Events = Events,
        Time = Time,
        Timings = _timings,
        Metrics = _metrics,
        Owners = _owners,
        Closed = _closed,
        Gaps = _gaps,
        Folders = Folders,
        FileSystem = FileSystem,
        OpenInlet = () => new FanOut(() => Volatile.Read(ref _options).ForwardTo) { Source = Host },
        Targets = _targets,
        FindExclusion = _exclusions.Find,
        ProblemChanged = _wake,
        Format = TextFormat.Find(options.Encoding)
            ?? throw new ComponentException($"encoding \"{options.Encoding}\" is not supported"),
        Polling = options.FileWatch,
        FlushAfter = options.FlushAfter,
        FlushesClosed = options.FlushesClosed,
        Decompression = options.Decompression is { Enabled: true } compressed ? compressed : null,
        ArchiveTurns = _archiveTurns,
    };

    private void ReportHealth(FileMatches matches, FileSourceOptions options)
    {
        var faults = _globHealth.Review(
            matches, options.Targets, PrivateTmp, options.FileMatch is { Enabled: true, IgnoreOlderThan.Ticks: 0 });
        // Take a snapshot of the tails' faults before FindSkipped decides which denied files are only notes. A file
        // that is denied in between is then not reported as a problem by mistake.
        var remarks = _shown.Select(tail => (Tail: tail, tail.Fault)).Where(one => one.Fault is not null).ToList();
        if (remarks.Count > 0)
        {
            var skipped = GlobHealth.FindSkipped(_shown, ListOrigins(matches, options), Labels);
            faults.AddRange(remarks.Where(one => !PrivateTmp.Hides(one.Tail.Path))
                .Select(one => skipped.Contains(one.Tail) ? one.Fault!.ChangeKind(FileFaults.Skipped) : one.Fault!));
        }

        // Only warn if systemd's PrivateTmp hides legacy_positions_file, and do not wait for the file. The host may
        // have no such file, and waiting would then leave all logs unread.
        if (_lacksLegacy) faults.Add(FileFaults.PositionsHidden.Create(options.LegacyPositionsFile));
        Host.Report(faults, Amount.Of(_tails.Count, "file"));
    }

    /// <summary>Lazily lists the glob scans that may have produced this source's targets: its own scan if
    /// <c>file_match</c> is enabled, and otherwise the scans of all <c>local.file_match</c> components.</summary>
    private IEnumerable<FileMatches> ListOrigins(FileMatches own, FileSourceOptions options)
    {
        if (options.FileMatch.Enabled) yield return own;
        foreach (var other in options.FileMatch.Enabled ? [] : Host.ListConfigured() ?? [])
            if (other.Component is LocalFileMatch { Matches: { } matches }) yield return matches;
    }

    private async ValueTask StopTailsAsync()
    {
        var tails = _tails.Values.ToList();
        _tails.Clear();
        (_shown, _assigned) = ([], null);
        // Stopping the tails closes files that were deleted but still open. So repeat the search for paths that were
        // being tailed and have vanished, as after a restart.
        _vanished = null;
        await PerishableFiles.FinishAsync(tails);
        foreach (var tail in tails) await tail.DisposeAsync();
    }

    private static bool ReadsAlike(FileSourceOptions a, FileSourceOptions b) =>
        a.Encoding == b.Encoding && a.Decompression == b.Decompression && a.FileWatch == b.FileWatch
        && a.FlushAfter == b.FlushAfter;
}
