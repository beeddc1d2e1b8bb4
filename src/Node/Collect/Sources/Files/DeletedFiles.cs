using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Removes the positions of missing files when there are too many. Pods and dated logs never reuse a path, so
/// their positions would accumulate. Age alone removes none, because a disk may return after any time.</summary>
/// <param name="isTarget">Returns whether the component currently reads a path. Must be thread-safe.</param>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class DeletedFiles(
    string component, ISourcePositions positions, LogFileSystem fileSystem, TimeProvider time,
    Predicate<string> isTarget)
{
    /// <summary>Maximum number of paths whose positions are removed before a pause. New lines wait for the spool commit
    /// that removes them, which takes about 20 ms for this many rows.</summary>
    private const int PathsAtOnce = 5000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan CountInterval = TimeSpan.FromMinutes(1);

    private long? _checkedAt;
    private long? _countedAt;
    private int _left; // positions that remained after the last check
    private int _forgotten; // paths that the last check removed
    private int _unreturned; // paths removed since the last heap compaction

    public Action ReturnMemory { get; init; } = MemoryRelease.CompactHeap;

    public PositionLimit Limit { get; init; } = new(component, positions);

    /// <summary>The latest search for the positions of missing files. It runs in the background, because a former
    /// target may be on a hung mount.</summary>
    public Task Check { get; private set; } = Task.CompletedTask;

    /// <summary>Starts a background search for the positions of missing files: at the first call, and then once an
    /// hour, or sooner if the number of positions has grown by a tenth of the limit.</summary>
    /// <param name="tailed">The paths that have a tail, including former targets.</param>
    public void Sweep(
        ICollection<(string Path, int Slot)> tailed, IEnumerable<GlobPattern> globs, CancellationToken cancel)
    {
        Limit.NoteFollowed(tailed.Count);
        if (!Check.IsCompleted) return;
        // After many paths were removed, compact the heap to free their memory, because a busy node is never idle
        // enough to release it by itself. This must wait until the search has ended and dropped its list.
        _unreturned += _forgotten;
        if (_unreturned >= PathsAtOnce)
        {
            ReturnMemory();
            _unreturned = 0;
        }

        _left -= _forgotten;
        _forgotten = 0;
        if (_countedAt is { } counted && time.GetElapsedTime(counted) < CountInterval) return;
        _countedAt = time.GetTimestamp();
        var (all, missingMax) = (positions.List(component), Limit.MissingMax);
        var hasGrown = all.Count - _left > missingMax / 10;
        if (!hasGrown && _checkedAt is { } at && time.GetElapsedTime(at) < CheckInterval) return;
        _checkedAt = _countedAt;
        _left = all.Count;
        var before = Check;
        Check = Task.CompletedTask;
        before.GetAwaiter().GetResult();
        if (all.Count <= missingMax) return;
        var (open, roots) = (tailed.ToHashSet(), globs.SelectMany(glob => glob.FixedFolders).ToHashSet());
        Check = Task.Run(() => ForgetAsync(ChooseExcess(all, open, roots, missingMax), cancel), cancel);
    }

    private List<MissingPath> ChooseExcess(
        IReadOnlyList<SourcePosition> all, HashSet<(string Path, int Slot)> tailed, HashSet<string> roots, int max)
    {
        var unused = all.GroupBy(FileKeys.GetReader)
            .Where(path => path.Key.Path.Length > 0 && !tailed.Contains(path.Key)).ToList();
        if (unused.Count <= max) return [];
        var populated = new Dictionary<string, bool>(StringComparer.Ordinal);
        var missing = new List<MissingPath>();
        foreach (var folder in unused.GroupBy(path => Path.GetDirectoryName(path.Key.Path) ?? "/"))
        {
            if (TryList(folder.Key) is not { } present) continue;
            var root = FindRoot(folder.Key, roots) ?? folder.Key;
            if (!populated.TryGetValue(root, out var isMounted))
                populated[root] = isMounted = TryList(root)?.Length > 0;
            Array.Sort(present, StringComparer.Ordinal);
            // A path counts as missing only if no file name starts with it, so that positions are kept while a rotated
            // file exists.
            missing.AddRange(folder
                .Where(path => !FolderNames.Find(present, path.Key.Path).Any() && path.All(one => one.Held is null))
                .Select(path => new MissingPath(path, isMounted, path.Max(GetModified))));
        }

        return [.. missing.OrderBy(path => !path.IsMounted).ThenBy(path => path.Modified).SkipLast(max)];

        static long GetModified(SourcePosition position) => ReadPart.Of(position)?.Place.Modified ?? 0;
    }

    private async Task ForgetAsync(List<MissingPath> excess, CancellationToken cancel)
    {
        for (var i = 0; i < excess.Count; i++)
        {
            if (i % PathsAtOnce == PathsAtOnce - 1) await Task.Delay(Pause, time, cancel);
            var known = excess[i].Positions;
            var (path, slot) = known.Key;
            // Keep the positions if the path has become a target again, or if they have changed since the search.
            if (isTarget(path) || known.Any(one => positions.Find(one.Source) != one)) continue;
            foreach (var position in known) positions.Forget(position.Source);
            _forgotten++;
            var record = PathRecord.GetKey(component, path, slot);
            if (positions.Find(record) is not null) positions.Forget(record);
            var points = ResumePoints.GetKey(component, path, slot);
            if (positions.Find(points) is not null) positions.Forget(points);
        }
    }

    /// <returns>The folder or its nearest ancestor that is among <paramref name="roots"/>; null if there is none. A
    /// root is the folder before a glob's first wildcard, such as <c>/var/log</c> in
    /// <c>/var/log/*/app.log</c>.</returns>
    private static string? FindRoot(string? folder, HashSet<string> roots)
    {
        while (folder is not null && !roots.Contains(folder)) folder = Path.GetDirectoryName(folder);
        return folder;
    }

    /// <returns>Null if the folder cannot be read, which says nothing about its files.</returns>
    private string[]? TryList(string folder)
    {
        try
        {
            return fileSystem.List(folder);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is DirectoryNotFoundException ? [] : null;
        }
    }

    /// <param name="IsMounted">Whether the glob's folder before its first wildcard is readable and not empty. If not,
    /// its disk may be unmounted.</param>
    private sealed record MissingPath(
        IGrouping<(string Path, int Slot), SourcePosition> Positions, bool IsMounted, long Modified);
}
