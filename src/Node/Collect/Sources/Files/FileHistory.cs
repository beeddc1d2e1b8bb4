using System.Buffers;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Knows the history that <c>tail_from_end</c> skips: what the files of a glob held when the glob was added.
/// It stores that time for each configured glob, and the sizes of files that <c>ignore_older_than</c> leaves
/// out.</summary>
/// <remarks>The globs of a discovery come and go with their targets, and appear later than their files. For them,
/// <see cref="DiscoveryHorizon"/> decides. Only <see cref="NoteChange"/> is thread-safe.</remarks>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class FileHistory(
    IComponentHost host, ISourcePositions positions, DiscoveryHorizon horizon, RenamedSources renamed)
{
    private const string Version = "1";
    private const long Unchanged = long.MinValue;

    // For this long after a glob was added, a file without a creation time counts as history.
    private static readonly TimeSpan FirstScanDelayMax = TimeSpan.FromMinutes(1);

    private static readonly SearchValues<char> Wildcards = SearchValues.Create(@"*?[{\");

    private readonly Dictionary<string, KnownGlob> _globs = new(StringComparer.Ordinal);
    private ILookup<string, KnownGlob>? _byPath;
    private List<KnownGlob> _withWildcards = [];
    private HashSet<string> _configured = [];
    private List<LocalFileMatch> _matchers = [];
    private HashSet<IReadOnlyList<IgnoredFile>> _ignored = [];
    private FileMatches? _own;
    private FileSourceOptions? _reviewed;
    private long _changedAt = host.Time.GetTimestamp();
    private bool _isTidy;

    /// <summary>Whether a <c>local.file_match</c> has not scanned yet. If it finds only old files, its exports do not
    /// change, so nothing would wake the source.</summary>
    public bool AwaitsScan => _matchers.Exists(matcher => matcher.Matches is null);

    /// <summary>Records the time of a change that may have added globs. The review can come much later.</summary>
    public void NoteChange() => Interlocked.CompareExchange(ref _changedAt, host.Time.GetTimestamp(), Unchanged);

    /// <summary>Stores new globs and ignored files. Call it after each scan, before tails start.</summary>
    public async ValueTask ReviewAsync(FileSourceOptions options, FileMatches own, CancellationToken cancel)
    {
        var changedAt = Interlocked.Exchange(ref _changedAt, Unchanged);
        if (changedAt != Unchanged || !ReferenceEquals(options, _reviewed))
            await AddGlobsAsync(options, changedAt == Unchanged ? host.Time.GetTimestamp() : changedAt, cancel);
        _reviewed = options;
        _own = options.TailFromEnd ? own : null;
        foreach (var key in SaveIgnored()) await positions.ResumeAsync(key, cancel);
        if (!_isTidy && horizon.IsSettled) ForgetUnused();
    }

    /// <summary>Chooses where to start a path that has no position.</summary>
    public StartAt FindStart(string path)
    {
        var start = new StartAt(Offset: null, horizon.AllRuns, horizon.IsFirstRun && horizon.IsStarting);
        // If several globs select the path, the oldest decides, so that editing a glob skips no file that it had.
        var first = _withWildcards.Where(glob => glob.Pattern?.Matches(path) == true).Concat(_byPath?[path] ?? [])
            .Where(glob => glob.Exclusion?.Matches(path) != true).MinBy(glob => glob.AddedAt);
        if (first is not null)
        {
            // A stored time can lie in the future if the clock was set back.
            var addedAt = Math.Min(first.AddedAt, ToUnixTime(first.SeenAt));
            var isStarting = first.IsNew && host.Time.GetElapsedTime(first.SeenAt) < FirstScanDelayMax;
            start = new StartAt(Offset: null, addedAt, isStarting);
        }

        return start with { Ignored = positions.Find(new SourceKey(GetSizesComponent(host.Id), path)) };
    }

    /// <summary>Stores the sizes of ignored files that are history, unless they are known already.</summary>
    /// <returns>The keys of the new rows.</returns>
    public List<SourceKey> SaveIgnored()
    {
        var scans = _matchers.Select(matcher => matcher.Matches).Append(_own).OfType<FileMatches>();
        var lists = scans.SelectMany(matches => matches.Ignored).ToHashSet();
        var files = lists.Except(_ignored).SelectMany(list => list).DistinctBy(file => file.Path).ToList();
        _ignored = lists;
        if (files.Count == 0) return [];

        var read = FileKeys.Group(positions.List(host.Id), files.Select(file => file.Path));
        var keys = new List<SourceKey>();
        foreach (var file in files.Where(file => !read.Contains((file.Path, 0))))
        {
            var start = FindStart(file.Path);
            if (start.WasIgnored(file.Facts) || !start.IsAtEndOf(file.Facts)) continue;
            var key = new SourceKey(GetSizesComponent(host.Id), file.Path);
            positions.Begin(new SourcePosition(key, file.Facts.Size, IgnoredFile.Identify(file.Facts))).Release();
            keys.Add(key);
        }

        return keys;
    }

    private static string GetGlobsComponent(string component) => $"globs {component}";

    private static string GetSizesComponent(string component) => $"ignored {component}";

    private static string FormatKey(GlobQuery glob) =>
        $"{Uri.EscapeDataString(glob.Path)} {Uri.EscapeDataString(glob.Exclude)}";

    private long ToUnixTime(long timestamp) =>
        UnixNanoseconds.Of(host.Time.GetUtcNow() - host.Time.GetElapsedTime(timestamp));

    private async Task AddGlobsAsync(FileSourceOptions options, long changedAt, CancellationToken cancel)
    {
        var configured = FindConfigured(options);
        if (configured.SetEquals(_configured)) return;
        var component = GetGlobsComponent(host.Id);
        // A source that this one has replaced under the same name may have rows that are not committed yet.
        foreach (var key in configured) await positions.ResumeAsync(new SourceKey(component, key), cancel);
        await InheritAsync(configured, options, cancel);
        foreach (var row in positions.List(component).Where(row => row.Context == Version))
            _globs.TryAdd(row.Source.Key, KnownGlob.Parse(row, changedAt, isNew: false));
        foreach (var key in configured.Where(key => !_globs.ContainsKey(key)))
        {
            var row = new SourcePosition(new SourceKey(component, key), ToUnixTime(changedAt), Version);
            positions.Begin(row).Release();
            _globs[key] = KnownGlob.Parse(row, changedAt, isNew: true);
        }

        _configured = configured;
        _isTidy = false;
        IndexGlobs();
    }

    /// <summary>Finds the source's <c>local.file_match</c> components, and returns the keys of its globs. There are
    /// none if a discovery takes part.</summary>
    private HashSet<string> FindConfigured(FileSourceOptions options)
    {
        var used = options.TailFromEnd
            ? SourceRoute.ListUsed(host, other => other.Component is LocalFileMatch or IDiscovery) : null;
        _matchers = [.. (used ?? []).Select(other => other.Component).OfType<LocalFileMatch>()];
        if (used is null || used.Exists(other => other.Component is IDiscovery)) return [];
        var targets = used.Count == 0 ? options.Targets : used
            .Select(other => other.Options).OfType<LocalFileMatchOptions>().SelectMany(match => match.PathTargets);
        return [.. targets.Select(GlobQuery.Of).Where(glob => glob.Path.Length > 0).Select(FormatKey)];
    }

    private async Task InheritAsync(HashSet<string> configured, FileSourceOptions options, CancellationToken cancel)
    {
        var stored = positions.List(GetGlobsComponent(host.Id)).Select(row => row.Source.Key);
        var missing = configured.Except(stored).ToHashSet();
        if (missing.Count == 0) return;
        var former = renamed.ListFormer(options.IsPromtailJob).FindAll(id => ListShared(id).Any());
        foreach (var id in await renamed.WaitForStopAsync(former, cancel))
            await renamed.InheritAsync(id, ListShared(id).Concat(positions.List(GetSizesComponent(id))), cancel);

        IEnumerable<SourcePosition> ListShared(string id) =>
            positions.List(GetGlobsComponent(id)).Where(row => missing.Contains(row.Source.Key));
    }

    /// <summary>Forgets globs that are no longer configured, and files that are no longer ignored. Until the run has
    /// settled, the files that began or woke up during the downtime may still need them.</summary>
    private void ForgetUnused()
    {
        _isTidy = true;
        foreach (var key in _globs.Keys.Except(_configured).ToList()) _globs.Remove(key);
        IndexGlobs();
        var ignored = _ignored.SelectMany(list => list).Select(file => file.Path).ToHashSet();
        var unused = positions.List(GetGlobsComponent(host.Id)).Where(row => !_configured.Contains(row.Source.Key))
            .Concat(positions.List(GetSizesComponent(host.Id)).Where(row => !ignored.Contains(row.Source.Key)));
        foreach (var row in unused) positions.Forget(row.Source);
    }

    private void IndexGlobs()
    {
        // A source can list thousands of plain paths, so they are looked up instead of matched.
        _byPath = _globs.Values.ToLookup(glob => glob.Path, StringComparer.Ordinal);
        _withWildcards = [.. _globs.Values.Where(glob => glob.Pattern is not null)];
    }

    /// <param name="Path">The glob's text as an absolute path.</param>
    /// <param name="AddedAt">When the glob was first configured, in Unix nanoseconds.</param>
    /// <param name="SeenAt">When this run first had the glob, as a <see cref="TimeProvider"/> timestamp.</param>
    /// <param name="IsNew">Whether the glob was added in this run.</param>
    private sealed record KnownGlob(string Path, long AddedAt, long SeenAt, bool IsNew)
    {
        /// <summary>Null if the glob has no wildcard, or is invalid.</summary>
        public GlobPattern? Pattern { get; private init; }

        public GlobPattern? Exclusion { get; private init; }

        public static KnownGlob Parse(SourcePosition row, long seenAt, bool isNew)
        {
            var texts = Array.ConvertAll(row.Source.Key.Split(' '), Uri.UnescapeDataString);
            var query = new GlobQuery(texts[0], texts[^1]);
            var glob = new KnownGlob(AbsolutePath.Of(query.Path), row.Offset, seenAt, isNew);
            try
            {
                var pattern = query.Path.AsSpan().ContainsAny(Wildcards) ? GlobPattern.Parse(query.Path) : null;
                return glob with { Pattern = pattern, Exclusion = query.ParseExclusion() };
            }
            catch (GlobException)
            {
                // The text is a plain path, or else its scan reports the error.
                return glob;
            }
        }
    }
}
