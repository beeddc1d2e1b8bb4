using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>One glob, with its last result and the watches on its folders.</summary>
/// <remarks>During a scan, the scanning thread owns this object. Any thread may read the properties and
/// faults.</remarks>
internal sealed class WatchedGlob(GlobQuery query, FileWatches watches, TimeProvider time, WakeSignal wake)
    : IDisposable
{
    // A folder can have any number of old logs. Those that were written to last are the likeliest to wake up.
    private const int IgnoredFilesMax = 10_000;

    private readonly Dictionary<string, IDisposable> _folders = new(StringComparer.Ordinal);
    private readonly HangWatch _hangs = new(time);
    private volatile GlobResult? _result;
    private GlobResult? _inherited; // the cached result of Inherit; used only by the component's loop
    private long _scannedAt;
    private bool _isPostponed;

    public string Path => query.Path;

    /// <summary>Null until the first scan has returned.</summary>
    public GlobResult? Result => _result;

    /// <summary>The timestamp at which the last scan returned.</summary>
    public long ScannedAt => Volatile.Read(ref _scannedAt);

    /// <summary>How long discovery should pause because of the cost of this glob's last scan.
    /// <see cref="ScanPause.Limit"/> has not been applied to the value yet.</summary>
    public TimeSpan Pause { get; private set; }

    public IReadOnlyList<Fault> FindFaults() => _hangs.FindFaults(Path);

    /// <summary>Returns a provisional result for use until the first scan has returned: the given paths that match this
    /// glob.</summary>
    /// <param name="paths">The files that were targets before this glob was configured.</param>
    public GlobResult Inherit(IEnumerable<string> paths) => _inherited ??= query.Filter(paths);

    /// <summary>Clears the results of a glob that was removed while its scan hangs. They would be stale if a reload
    /// restored the glob.</summary>
    public void ForgetFiles()
    {
        _result = null;
        _inherited = null;
    }

    /// <summary>Records that this glob's scan was skipped, because hung scans of other globs occupy all threads that it
    /// may use. The time that it waits counts as a hang of this glob too.</summary>
    public void Postpone()
    {
        if (!_isPostponed) _hangs.SetAccessing(true);
        _isPostponed = true;
        Pause = TimeSpan.Zero;
    }

    /// <summary>Finds the glob's files, and updates the watches on its folders. Blocks for as long as the file system
    /// does.</summary>
    public void Scan(long youngerThan, LogFileSystem fileSystem)
    {
        _isPostponed = false;
        var started = time.GetTimestamp();
        var usage = ThreadUsage.Read();
        var result = _hangs.Watch(() =>
        {
            var found = query.Find(youngerThan, fileSystem);
            if (!Watch(found.Folders)) return found;

            // Scan again, because names may have appeared before their folder was watched. New subfolders need yet
            // another scan.
            found = query.Find(youngerThan, fileSystem);
            if (Watch(found.Folders)) wake.Pulse();
            return found;
        });
        // If the file list has not changed, keep the previous list. Otherwise each scan would leave thousands of dead
        // strings in the garbage collector's older generations.
        var before = _result?.Files ?? [];
        _result = result with
        {
            Files = before.SequenceEqual(result.Files) ? before : result.Files, Ignored = KeepFirstIgnored(result),
        };
        Pause = ScanPause.Calculate(time.GetElapsedTime(started), ThreadUsage.Read().Subtract(usage));
        Volatile.Write(ref _scannedAt, time.GetTimestamp());
    }

    public void Dispose()
    {
        foreach (var watch in _folders.Values) watch.Dispose();
        _folders.Clear();
    }

    /// <summary>Keeps the ignored files of the first scan that had any. When such a file is written to, its earlier
    /// size tells where its history ends.</summary>
    private IReadOnlyList<IgnoredFile> KeepFirstIgnored(GlobResult result)
    {
        var first = _result?.Ignored ?? [];
        if (first.Count > 0) return first;
        return [.. result.Ignored.OrderByDescending(file => file.Facts.Modified).Take(IgnoredFilesMax)];
    }

    /// <returns>True if a new watch was added.</returns>
    private bool Watch(HashSet<string> folders)
    {
        foreach (var gone in _folders.Keys.Where(folder => !folders.Contains(folder)).ToList())
        {
            _folders.Remove(gone, out var watch);
            watch!.Dispose();
        }

        var added = false;
        foreach (var folder in folders)
        {
            if (_folders.ContainsKey(folder)) continue;
            if (watches.TryWatch(folder, null, _ => wake.Pulse()) is not { } watch) continue;
            _folders.Add(folder, watch);
            added = true;
        }

        return added;
    }
}
