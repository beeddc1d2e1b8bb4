using Weir.Node.Collect.Sources.Files.Tailing;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A new file starts with all lines of the old one. It is either a copy, or the next run of a job.</summary>
public sealed class RepeatedReportTests
{
    private const string Traceback = "Traceback (most recent call last):\n  File \"a.py\", line 3\nKeyError: 7\n";

    private static readonly Dictionary<string, (Func<string> Text, bool KeepsTime, Outcome Expected)> Inputs = new()
    {
        ["a report without dates"] = (() => "Checking\nERROR billing failed\n", false, Outcome.ReadAgain),
        ["the same after rsync -a"] = (() => "Checking\nERROR billing failed\n", true, Outcome.SkippedWithNote),
        ["a short log"] = (() => Date(2), false, Outcome.Skipped),
        ["a busy log after rsync -a"] = (() => Date(200), true, Outcome.Skipped),
        ["a quiet log after rsync -r"] = (() => Date(20, minutesOld: 10), false, Outcome.SkippedWithNote),
        ["a log that is fetched daily"] = (() => Date(50, minutesOld: 23 * 60), false, Outcome.SkippedWithNote),
        ["a log with a header"] = (() => "#Version: 1.0\n" + Date(50, 10), false, Outcome.SkippedWithNote),
        ["a log within one second"] = (() => Date(50, 10, age: _ => 0), false, Outcome.SkippedWithNote),
        ["a log with slow requests"] = (
            () => Date(50, 10, age: left => left % 5 == 2 ? left + 30 : left), false, Outcome.SkippedWithNote),
        ["a log with tracebacks"] = (() => Date(50, after: Traceback), false, Outcome.SkippedWithNote),
        ["a log with long tracebacks"] = (
            () => Date(60, after: $"{Traceback}{new string('x', 12_000)}\n"), false, Outcome.SkippedWithNote),
        ["a report with few dates"] = (() => Date(19, minutesOld: 10), false, Outcome.ReadAgain),
        ["a report with old dates"] = (() => Date(50, minutesOld: 25 * 60), false, Outcome.ReadAgain),
        ["a report of future dates"] = (() => Date(50, minutesOld: -48 * 60), false, Outcome.ReadAgain),
        ["a report with the newest first"] = (() => Date(50, 10, age: left => 50 - left), false, Outcome.ReadAgain),
        ["a report sorted by name"] = (() => Date(50, 10, age: left => left * 27 % 50), false, Outcome.ReadAgain),
        ["a failure that quotes a log"] = (() => "ERROR the import failed\n" + Date(50, 10), false, Outcome.ReadAgain),
    };

    private enum Outcome { ReadAgain, Skipped, SkippedWithNote }

    public static IEnumerable<object[]> Rows =>
        Inputs.Keys.SelectMany(name => new object[][] { [name, false], [name, true] });

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Equal_lines_are_skipped_only_on_evidence(string input, bool isDown)
    {
        var (createText, keepsTime, expected) = Inputs[input];
        var text = createText();
        var lines = text.Count(letter => letter == '\n');
        await using var files = new FileSourceFixture();
        files.Write("a.log", text);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", text.Length);
        if (isDown) await files.KillAsync();

        files.Replace("a.log", text + "end\n", keepsTime);
        if (isDown) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("end");

        Assert.Equal(expected == Outcome.ReadAgain ? lines + 1 : 1, files.Receiver.Lines.Count - (isDown ? 0 : lines));
        Assert.Equal(0, files.CountLost());
        Assert.Equal(expected == Outcome.SkippedWithNote, HasNote(files));
    }

    [Fact]
    public async Task A_log_with_tracebacks_that_lost_its_tail_resumes_near_the_cut()
    {
        await using var files = new FileSourceFixture();
        var kept = Date(2000, after: Traceback);
        files.Write("a.log", kept + Date(10, after: Traceback));
        await files.StartAsync("a.log");
        await files.UntilPointsAsync("a.log");
        await files.KillAsync();

        files.Rewrite("a.log", kept + "end\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("end");

        Assert.InRange(files.Receiver.Texts.Sum(line => line.Length), 1, ResumePoints.StepBytes);
        Assert.True(HasNote(files));
    }

    [Fact]
    public async Task A_log_that_is_moved_to_another_disk_while_it_is_read_is_not_sent_again()
    {
        await using var files = new FileSourceFixture();
        var written = TimeProvider.System.GetUtcNow().UtcDateTime.AddMinutes(-1);
        foreach (var name in (string[])["a.log", "moved"])
        {
            files.Write(name, "one\n");
            File.SetLastWriteTimeUtc(files.PathOf(name), written);
        }

        await files.StartAsync("a.log");
        await files.UntilShownAsync("the first line", state => state.Position > 0);
        var inode = files.States[0].Inode;
        File.Move(files.PathOf("moved"), files.PathOf("a.log"), overwrite: true);
        await files.UntilShownAsync("the new file", state => state.Inode != inode);
        files.Write("a.log", "two\n");
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["one", "two"], files.Receiver.Texts);
    }

    [Fact]
    public async Task An_identical_report_that_was_written_during_a_stop_is_read()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("failed\n");

        files.Replace("a.log", "failed\n", keepsTime: false);
        await files.StartAsync("a.log");

        await files.Receiver.UntilLineAsync("failed");
    }

    [Fact]
    public async Task A_log_without_dates_resumes_after_its_device_got_another_number()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("one\n");
        var read = files.Positions.Durable.Select(ReadPart.Of).OfType<ReadPart>().Single();
        var place = read.Place with { Identity = read.Place.Identity with { Device = 0xabcdef } };
        files.Positions.Begin(read.Position with { Context = place.Format() }).Release();

        files.Write("a.log", "two\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["two"], files.Receiver.Texts);
    }

    private static bool HasNote(FileSourceFixture files) =>
        files.ReadProgress().Faults.Any(fault => fault.Code == "file.copy_assumed");

    /// <param name="age">The further age of an entry in seconds, from the number of entries after it.</param>
    private static string Date(int entries, int minutesOld = 0, string after = "", Func<int, int>? age = null)
    {
        var newest = TimeProvider.System.GetUtcNow().AddMinutes(-minutesOld);
        return string.Concat(Enumerable.Range(0, entries).Reverse()
            .Select(left => $"{newest.AddSeconds(-(age?.Invoke(left) ?? left)):s}Z order {left} failed\n{after}"));
    }
}
