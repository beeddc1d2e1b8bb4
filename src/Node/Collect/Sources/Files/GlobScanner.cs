using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Scans globs in turn on one thread. A system call on a hung mount cannot be cancelled, so a scan that stalls
/// keeps its thread, and another thread takes the remaining globs.</summary>
/// <remarks>Not thread-safe: only one loop may call it.</remarks>
/// <param name="wake">Pulsed when a stalled scan returns.</param>
internal sealed class GlobScanner(TimeProvider time, WakeSignal wake)
{
    public const int ThreadsMax = 16;

    /// <summary>A glob whose path resembles that of a hung glob is scanned only while fewer than this many scans hang.
    /// The remaining threads are reserved for globs that are probably on another mount.</summary>
    public const int SimilarThreadsMax = 8;

    public static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(1);

    /// <summary>The globs that are left out of scans, because their last scan exceeded <see cref="StalledAfter"/>. A
    /// glob stays here until that scan has returned and a pause has passed.</summary>
    private readonly Dictionary<WatchedGlob, Stall> _stalls = [];

    /// <summary>The number of globs that scans leave out because they hang or were slow.</summary>
    public int Stalled => _stalls.Count;

    /// <summary>The time until a glob that was slow may be scanned again; null if there is none.</summary>
    public TimeSpan? NextRetry =>
        _stalls.Values.Where(stall => stall.Scan.IsCompleted).Min(stall => (TimeSpan?)GetRest(stall));

    /// <summary>Returns a task that completes when the glob's stalled scan, if any, has returned.</summary>
    public Task GetScan(WatchedGlob glob) => _stalls.GetValueOrDefault(glob)?.Scan ?? Task.CompletedTask;

    /// <returns>The minimum pause before the next call.</returns>
    public async Task<TimeSpan> ScanAsync(
        IReadOnlyList<WatchedGlob> globs, Action<WatchedGlob> scan, CancellationToken cancel)
    {
        foreach (var stall in _stalls.Values.Where(stall => stall.Scan.IsCompleted).ToList())
        {
            if (GetRest(stall) > TimeSpan.Zero) continue;
            _stalls.Remove(stall.Glob);
            await stall.Scan;
        }

        var left = globs.Where(glob => !_stalls.ContainsKey(glob)).ToList();
        while (left.Count > 0)
        {
            left = await ScanUntilStallAsync(Choose(left), scan, cancel);
            cancel.ThrowIfCancellationRequested();
        }

        // Each glob requires a pause in proportion to the cost of its scan, so return their sum. Stalled globs are left
        // out, because each waits out its pause separately.
        var ticks = globs.Where(glob => !_stalls.ContainsKey(glob)).Sum(glob => glob.Pause.Ticks);
        return ScanPause.Limit(TimeSpan.FromTicks(ticks));
    }

    private TimeSpan GetRest(Stall stall)
    {
        var rest = ScanPause.Limit(stall.Glob.Pause) - time.GetElapsedTime(stall.Glob.ScannedAt);
        return rest > TimeSpan.Zero ? rest : TimeSpan.Zero;
    }

    /// <summary>Chooses the globs that may be scanned while others hang. Looking up a path's mount would hang too, so
    /// similar paths are assumed to share a mount.</summary>
    private List<WatchedGlob> Choose(List<WatchedGlob> globs)
    {
        var hung = _stalls.Values.Where(stall => !stall.Scan.IsCompleted).ToList();
        if (hung.Count == 0) return globs;
        var since = hung.Min(stall => stall.Since);
        var shared = hung.Min(stall => Compare(stall.Glob, hung[0].Glob));
        var chosen = new List<WatchedGlob>();
        foreach (var glob in globs.OrderBy(glob => hung.Max(stall => Compare(stall.Glob, glob))))
        {
            var isSuspect = glob.ScannedAt < since && Compare(glob, hung[0].Glob) >= shared;
            if (hung.Count < (isSuspect ? SimilarThreadsMax : ThreadsMax)) chosen.Add(glob);
            else glob.Postpone();
        }

        return chosen;

        static int Compare(WatchedGlob a, WatchedGlob b) => a.Path.AsSpan().CommonPrefixLength(b.Path);
    }

    /// <returns>The globs whose scans were not started.</returns>
    private async Task<List<WatchedGlob>> ScanUntilStallAsync(
        List<WatchedGlob> globs, Action<WatchedGlob> scan, CancellationToken cancel)
    {
        if (globs.Count == 0) return [];
        var current = 0;
        // Once a scan has stalled, use a dedicated thread, so that further hung scans cannot starve the thread pool.
        var options = Stalled > 0 ? TaskCreationOptions.LongRunning : TaskCreationOptions.None;
        var worker = Task.Factory.StartNew(ScanAll, CancellationToken.None, options, TaskScheduler.Default);
        while (!worker.IsCompleted)
        {
            var index = Volatile.Read(ref current);
            await worker.WaitAsync(StalledAfter, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (worker.IsCompleted || index == globs.Count) break;
            // If the worker is still scanning the same glob, mark that glob as stalled, and make the worker stop after
            // it.
            if (Interlocked.CompareExchange(ref current, globs.Count, index) != index) continue;
            _stalls.Add(globs[index], new Stall(globs[index], worker, time.GetTimestamp()));
            _ = worker.ContinueWith(_ => wake.Pulse(), TaskScheduler.Default);
            return globs[(index + 1)..];
        }

        await worker;
        return [];

        void ScanAll()
        {
            for (var next = 0; next < globs.Count; next = Interlocked.Increment(ref current)) scan(globs[next]);
        }
    }

    private sealed record Stall(WatchedGlob Glob, Task Scan, long Since);
}
