using System.Runtime.InteropServices;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Scans globs periodically, and as soon as a new name appears in a scanned folder.</summary>
internal sealed class FileDiscovery(FileWatches watches, TimeProvider time, WakeSignal wake) : IDisposable
{
    private readonly GlobScanner _scanner = new(time, wake);
    private readonly Dictionary<GlobQuery, WatchedGlob> _globs = [];
    private volatile WatchedGlob[] _wanted = [];
    private (object Patterns, FileMatches Matches)? _last;
    private long _scannedAt;
    private TimeSpan _gap;

    /// <inheritdoc cref="GlobScanner.Stalled"/>
    public int Stalled => _scanner.Stalled;

    /// <summary>The paths that the component currently tails. A newly configured glob uses those that it matches until
    /// its first scan returns. If null, the targets of the last scan are used instead.</summary>
    public IEnumerable<string>? Followed { private get; set; }

    /// <inheritdoc cref="GlobQuery.PrefersLiterals"/>
    public bool PrefersLiterals { private get; set; }

    /// <summary>Returns a fault for each glob whose scan hangs. Thread-safe.</summary>
    public IReadOnlyList<Fault> FindFaults() => [.. _wanted.SelectMany(glob => glob.FindFaults())];

    /// <summary>Finds the files that the patterns match. If a glob's scan hangs, the result of its last scan is used.
    /// Until the first scan of a new glob returns, the previous targets that match it are used.</summary>
    public async Task<FileMatches> ScanAsync(
        IReadOnlyList<IReadOnlyDictionary<string, string>> patterns, TimeSpan ignoreOlderThan,
        LogFileSystem fileSystem, CancellationToken cancel)
    {
        var youngerThan = ignoreOlderThan > TimeSpan.Zero ? UnixNanoseconds.Of(time.GetUtcNow() - ignoreOlderThan) : 0;
        var globs = patterns.Select(GetGlob).ToList();
        _wanted = [.. globs.Distinct()];
        _gap = await _scanner.ScanAsync(_wanted, glob => glob.Scan(youngerThan, fileSystem), cancel);
        if (_globs.Count > _wanted.Length) RemoveUnwanted();
        var matches = new FileMatches();
        var earlier = Followed ?? _last?.Matches.Targets.Select(target => target[FileMatcher.PathLabel]);
        foreach (var (pattern, glob) in patterns.Zip(globs))
        {
            var result = glob.Result;
            matches.IsIncomplete |= result is null;
            matches.Add(pattern, result ?? glob.Inherit(earlier ?? []));
        }

        if (_last is { } last && ReferenceEquals(last.Patterns, patterns))
        {
            matches.KeepUnlisted(last.Matches);
            // If the targets have not changed, keep the previous objects. Otherwise each scan would leave thousands of
            // dead objects in the garbage collector's older generations.
            if (matches.HasSameTargets(last.Matches))
                last.Matches.Targets.CopyTo(CollectionsMarshal.AsSpan(matches.Targets));
        }

        _last = (patterns, matches);
        _scannedAt = time.GetTimestamp();
        return matches;
    }

    /// <summary>Waits until the next scan is due, or the wake signal is pulsed.</summary>
    public async ValueTask WaitAsync(TimeSpan period, CancellationToken cancel)
    {
        var retry = _scanner.NextRetry;
        await wake.WaitAsync(retry < period ? retry.Value : period);
        var rest = _gap - time.GetElapsedTime(_scannedAt);
        if (rest > TimeSpan.Zero) await Task.Delay(rest, time, cancel);
    }

    public void Dispose()
    {
        _wanted = [];
        RemoveUnwanted();
        foreach (var glob in _globs.Values)
            _ = _scanner.GetScan(glob).ContinueWith(_ => glob.Dispose(), TaskScheduler.Default);
        _globs.Clear();
    }

    private WatchedGlob GetGlob(IReadOnlyDictionary<string, string> pattern)
    {
        var query = GlobQuery.Of(pattern) with { PrefersLiterals = PrefersLiterals };
        if (!_globs.TryGetValue(query, out var glob)) _globs[query] = glob = new(query, watches, time, wake);
        return glob;
    }

    private void RemoveUnwanted()
    {
        var wanted = _wanted.ToHashSet();
        foreach (var (query, glob) in _globs)
        {
            if (wanted.Contains(glob)) continue;
            glob.ForgetFiles();
            if (!_scanner.GetScan(glob).IsCompleted) continue;
            _globs.Remove(query);
            glob.Dispose();
        }
    }
}
