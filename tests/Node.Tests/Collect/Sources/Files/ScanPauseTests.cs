using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class ScanPauseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-scan-").FullName;
    private readonly ManualTime _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("a small tree", 1, 1, 0, 0, 100)]
    [InlineData("a huge tree", 500, 500, 0, 3, 10_000)]
    [InlineData("a small tree on a busy node", 5000, 10, 0, 8, 200)]
    [InlineData("the same, with a garbage collection", 5000, 10, 1, 8, 300)]
    [InlineData("a process that was frozen twice", 610, 10, 2, 0, 400)]
    [InlineData("many requests to a file server", 810, 10, 400, 0, 16_200)]
    [InlineData("a mount that hung", 31_000, 0, 1, 0, 30_100)]
    [InlineData("a mount that hung for an hour", 3_600_000, 0, 1, 1, 60_000)]
    public void The_pause_follows_the_work_of_a_scan_and_not_its_wait_for_a_CPU(
        string scan, int elapsedMs, int cpuMs, int sleeps, int preemptions, int expectedMs)
    {
        var usage = new ThreadUsage(TimeSpan.FromMilliseconds(cpuMs), sleeps, preemptions);

        var pause = ScanPause.Limit(ScanPause.Calculate(TimeSpan.FromMilliseconds(elapsedMs), usage));

        Assert.Equal((scan, expectedMs), (scan, (int)pause.TotalMilliseconds));
    }

    [Fact]
    public void The_kernel_counts_the_work_and_the_sleeps_of_a_thread()
    {
        var before = ThreadUsage.Read();
        using var never = new ManualResetEventSlim(initialState: false, spinCount: 0);

        never.Wait(TimeSpan.FromMilliseconds(20));
        var after = ThreadUsage.Read();

        Assert.True(after.Cpu > TimeSpan.Zero);
        Assert.True(after.Subtract(before).Sleeps > 0);
    }

    [Fact]
    public async Task A_folder_that_appears_before_its_parent_is_watched_causes_another_scan()
    {
        using var watches = new FileWatches(new RecordingLog(), enabled: true);
        using var wake = new WakeSignal(_time);
        using var glob = new WatchedGlob(new GlobQuery($"{_folder}/*/0.log", ""), watches, _time, wake);
        Directory.CreateDirectory($"{_folder}/early");

        glob.Scan(youngerThan: 0, new LateFolder(_folder));

        await wake.WaitAsync(TimeSpan.FromHours(1)).AsTask().WaitAsync(Signals.Patience);
    }

    /// <summary>Creates a folder after the first listing of its parent.</summary>
    private sealed class LateFolder(string parent) : LogFileSystem
    {
        public override bool TryStat(string path, out FileFacts facts, out int error)
        {
            if (path == $"{parent}/early/0.log") Directory.CreateDirectory($"{parent}/late");
            return base.TryStat(path, out facts, out error);
        }
    }
}
