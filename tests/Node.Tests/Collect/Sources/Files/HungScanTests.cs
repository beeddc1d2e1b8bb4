using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class HungScanTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-hung-").FullName;
    private readonly ManualTime _time = new();
    private readonly HangingMount _mount = new();
    private readonly FileWatches _watches = new(new RecordingLog(), enabled: false);
    private readonly WakeSignal _wake;
    private readonly FileDiscovery _discovery;

    public HungScanTests()
    {
        _wake = new WakeSignal(_time);
        _discovery = new FileDiscovery(_watches, _time, _wake);
    }

    public void Dispose()
    {
        _mount.Outage?.TrySetResult();
        _discovery.Dispose();
        _wake.Dispose();
        _watches.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_glob_that_hangs_is_named_keeps_its_files_and_is_scanned_again_within_a_minute()
    {
        Create("nfs/a.log");
        await ScanAsync("nfs", "local");
        _mount.Outage = new();
        Create("local/b.log");

        Assert.Equal(["a.log", "b.log"], await ScanAsync("nfs", "local"));
        Assert.Empty(_discovery.FindFaults());
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(["a.log", "b.log"], await ScanAsync("nfs", "local"));
        var fault = Assert.Single(_discovery.FindFaults());
        Assert.Equal(("file.unresponsive", $"{_folder}/nfs/*.log"), (fault.Code, fault.Subject));
        Assert.Equal(1, _mount.Blocked);

        _mount.Outage.SetResult();
        await _wake.WaitAsync(Minute).AsTask().WaitAsync(Signals.Patience);
        File.Delete($"{_folder}/nfs/a.log");
        _time.Advance(Minute);

        Assert.Equal(["b.log"], await ScanAsync("nfs", "local"));
        Assert.Empty(_discovery.FindFaults());
    }

    [Fact]
    public async Task Many_globs_on_a_hung_mount_leave_threads_for_others_and_are_all_reported()
    {
        string[] hung = [.. Enumerable.Range(0, 3 * GlobScanner.ThreadsMax).Select(number => $"nfs/{number}")];
        _mount.Outage = new();
        Create("local/a.log");
        Create("later/b.log");

        Assert.Equal(["a.log"], await ScanAsync([.. hung, "local"]));
        _time.Advance(Minute);

        Assert.Equal(["a.log", "b.log"], await ScanAsync([.. hung, "local", "later"]));
        Assert.InRange(_mount.Blocked, 1, GlobScanner.ThreadsMax);
        Assert.Equal(hung.Length, _discovery.FindFaults().Count);
    }

    [Fact]
    public async Task A_glob_that_hangs_delays_no_stop_and_is_not_called_empty()
    {
        _mount.Outage = new();
        using var stop = new CancellationTokenSource();
        var patterns = CreatePatterns(["nfs"]);
        var scan = _discovery.ScanAsync(patterns, TimeSpan.Zero, _mount, stop.Token);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scan.WaitAsync(Signals.Patience));
        var matches = await _discovery.ScanAsync(patterns, TimeSpan.Zero, _mount, default);
        Assert.Empty(new GlobHealth(_time, TimeSpan.Zero).Review(matches, patterns, new([]), expectsFiles: true));
    }

    [Fact]
    public async Task A_changed_glob_keeps_the_files_that_it_matches_until_its_scan_returns()
    {
        foreach (var name in new[] { "nfs/a.log", "nfs/debug.log", "local/b.log" }) Create(name);
        await ScanAsync("nfs", "local");
        _mount.Outage = new();
        var changed = FileSourceFixture.Target(
            $"{_folder}/nfs/*", ("__path_exclude__", "**/debug.log"), ("job", "new"));

        await ScanPatternsAsync([changed]);
        var target = Assert.Single((await ScanPatternsAsync([changed])).Targets);

        Assert.Equal(FileSourceFixture.Target($"{_folder}/nfs/a.log", ("job", "new")), target);
        File.Delete($"{_folder}/nfs/a.log");
        _mount.Outage.SetResult();
        await _wake.WaitAsync(Minute).AsTask().WaitAsync(Signals.Patience);
        Assert.Empty((await ScanPatternsAsync([changed])).Targets);
    }

    private void Create(string name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_folder}/{name}")!);
        File.WriteAllText($"{_folder}/{name}", "");
    }

    private List<IReadOnlyDictionary<string, string>> CreatePatterns(string[] folders) =>
        [.. folders.Select(folder => FileSourceFixture.Target($"{_folder}/{folder}/*.log"))];

    private async Task<string[]> ScanAsync(params string[] folders)
    {
        var matches = await ScanPatternsAsync(CreatePatterns(folders));
        return [.. matches.Targets.Select(target => Path.GetFileName(target["__path__"]))];
    }

    private async Task<FileMatches> ScanPatternsAsync(List<IReadOnlyDictionary<string, string>> patterns)
    {
        var scan = _discovery.ScanAsync(patterns, TimeSpan.Zero, _mount, default);
        await Signals.PollAsync("the scan", () =>
        {
            // Time passes only while the current thread hangs, so that a slow machine stalls no other glob.
            if (_time.NextDue is not null && _mount.Blocked > _discovery.Stalled)
                _time.Advance(GlobScanner.StalledAfter);
            return scan.IsCompleted;
        });
        return await scan;
    }

    private sealed class HangingMount : LogFileSystem
    {
        private int _blocked;

        public TaskCompletionSource? Outage { get; set; }

        public int Blocked => Volatile.Read(ref _blocked);

        public override bool TryStat(string path, out FileFacts facts, out int error)
        {
            if (Outage is { Task.IsCompleted: false } && path.Contains("/nfs", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _blocked);
                Outage.Task.Wait();
                Interlocked.Decrement(ref _blocked);
            }

            return base.TryStat(path, out facts, out error);
        }
    }
}
