using Weir.Node.Collect.Sources.FileLog;
using Weir.Node.Collect.Sources.Files;
using Weir.Protocol.Time;
using Weir.Support;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Positions that were stored while the clock was two hours ahead.</summary>
public sealed class FileClockStepTests
{
    private static readonly TimeSpan Step = TimeSpan.FromHours(2);
    private static readonly string Banner = new string('=', 80) + "\n";

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Files_rotated_after_the_correction_are_read(bool copies, bool compresses)
    {
        await using var files = await ReadAheadAsync("read\n");

        foreach (var (line, name) in new[] { ("1\n", "a.log.2"), ("2\n", "a.log.1") })
        {
            files.Write("a.log", line);
            if (copies) files.Rewrite(name, files.Read("a.log"));
            else files.Move("a.log", name);
            if (compresses) files.Compress(name, keepsTime: true);
            files.Rewrite("a.log", "");
        }

        files.Write("a.log", "3\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(["1", "2", "3"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_shorter_run_after_the_correction_is_not_taken_for_a_file_that_lost_its_end()
    {
        await using var files = await ReadAheadAsync(Banner + "the first run is done\n");

        files.Rewrite("a.log", Banner + "aborted\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("aborted");

        Assert.Equal(2, files.Receiver.Texts.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Files_created_after_the_correction_are_new(bool restarts)
    {
        var (time, positions) = (new ManualTime(), new LedgerPositions());
        var (horizon, first) = Start();

        time.SetClock(-Step);
        if (restarts) (horizon, first) = Start();

        var now = UnixNanoseconds.Of(time.GetUtcNow());
        Assert.Equal(now, horizon.ThisRun);
        Assert.InRange(horizon.AllRuns, now - UnixNanoseconds.Of(TimeSpan.FromMinutes(10)), now);
        Assert.InRange(first.FindStart().OldBefore, 0, now);

        (DiscoveryHorizon, FirstStart) Start()
        {
            var started = new DiscoveryHorizon("a", positions, time);
            started.Load();
            return (started, new FirstStart("a", "*.log", positions, time));
        }
    }

    private static async Task<FileSourceFixture> ReadAheadAsync(string text)
    {
        var files = new FileSourceFixture();
        files.Write("a.log.9", "history\n");
        files.Rewrite("a.log", text);
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), TimeProvider.System.GetUtcNow().UtcDateTime + Step);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", text.Length);
        await files.KillAsync();
        return files;
    }
}
