using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A log loses its last lines, and the application writes on before the source looks.</summary>
public sealed class LostTailTests : IAsyncLifetime
{
    private const int Lines = 4000;
    private const int LineBytes = 100;

    private FileSourceFixture Files { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Files.DisposeAsync();

    [Theory]
    [InlineData(30, 100, 0, false)]
    [InlineData(30, 30, 0, false)]
    [InlineData(30, 10, 0, false)]
    [InlineData(30, 100, 0, true)]
    [InlineData(30, 10, 0, true)]
    [InlineData(1500, 1000, 0, false)]
    [InlineData(2, 100, 60, false)] // a quiet log
    public async Task All_new_lines_arrive_after_few_old_ones(int lost, int added, int secondsApart, bool isRotated)
    {
        var old = CreateLines("old", Lines, secondsApart);
        await ReadAsync(Join(old));
        await Files.KillAsync();

        string[] lines = [.. old[..^lost], .. CreateLines("new", added)];
        Files.Rewrite("a.log", Join(lines));
        if (isRotated) Files.Move("a.log", "a.log.1");
        Files.Write("a.log", "end\n");
        await Files.StartAsync("a.log");
        await Files.Receiver.UntilLineAsync("end");

        var arrived = Files.Receiver.Texts.SkipLast(1).ToList();
        Assert.Equal(lines.TakeLast(arrived.Count), arrived);
        Assert.InRange(arrived.Count - added, 0, Math.Max(lost, (ResumePoints.StepBytes / LineBytes) + 1));
        Assert.Equal(1, Files.Counter("weir_source_file_cut_short_total", "a.log"));
        Assert.Equal(0, Files.CountLost());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_log_that_loses_its_end_while_it_is_read_resumes_shortly_before_the_cut(bool inotify)
    {
        await using var files = new FileSourceFixture(inotify);
        files.Write("a.log", Join(CreateLines("old", Lines)));
        await files.StartAsync("a.log");
        await files.UntilPointsAsync("a.log");

        files.AwaitTick();
        await using (var file = File.OpenWrite(files.PathOf("a.log"))) file.SetLength(file.Length - 1234);
        files.Write("a.log", "\nend\n");
        await files.Receiver.UntilLineAsync("end");

        Assert.InRange(files.Receiver.Lines.Count - Lines, 1, ResumePoints.StepBytes / LineBytes);
        Assert.Equal(1, files.Counter("weir_source_file_cut_short_total", "a.log"));
    }

    [Theory]
    [InlineData("", 1, "")]
    [InlineData("", 1, "an unfinished line")]
    [InlineData("", 100, "")]
    [InlineData("2020-01-01 00:00:00", 1, "")]
    public async Task A_large_report_with_another_ending_is_read_whole(string date, int added, string unfinished)
    {
        var rows = Enumerable.Range(0, Lines).Select(number => $"{date} row {number,40}").ToArray();
        await ReadAsync(Join(rows));
        await Files.KillAsync();

        string[] lines = [.. rows[..^30], .. CreateLines("finished", added)];
        Files.Rewrite("a.log", Join(lines) + unfinished);
        await Files.StartAsync("a.log");
        await Files.Receiver.UntilLineAsync(lines[^1]);

        Assert.Equal(lines, Files.Receiver.Texts);
    }

    [Fact]
    public async Task A_tail_of_zeros_in_utf16_is_passed()
    {
        var old = CreateLines("old", Lines / 4);
        await File.WriteAllTextAsync(Files.PathOf("a.log"), Join(old), Encoding.Unicode);
        await ReadAsync("");
        await Files.KillAsync();

        var text = Join(old[..^5]) + new string('\0', 5 * LineBytes) + "end\n";
        await File.WriteAllTextAsync(Files.PathOf("a.log"), text, Encoding.Unicode);
        await Files.StartAsync("a.log");
        await Files.Receiver.UntilLineAsync("end");

        Assert.InRange(Files.Receiver.Lines.Count, 1, ResumePoints.StepBytes / LineBytes);
    }

    [Fact]
    public void Few_points_keep_the_duplicates_below_the_loss() => Fuzz.Run(200, random =>
    {
        Files.Write("a.log", "");
        using var handle = File.OpenHandle(Files.PathOf("a.log"));
        var content = new PlainContent(handle);
        var offset = random.NextInt64(1, 2L << random.Next(40));
        var lost = random.NextInt64(Math.Min(offset, 1L << random.Next(29)));

        var points = new ResumePoints(1, []).Advance(content, random.NextInt64(offset)).Advance(content, offset);

        var resumed = points.Points.LastOrDefault(point => point.Offset <= offset - lost).Offset;
        Assert.InRange(offset - lost - resumed, 0, Math.Max(lost, ResumePoints.StepBytes));
        Assert.InRange(points.Points.Count, 0, 30);
        Assert.Equal(points.Points, ResumePoints.Parse(points.Format())!.Points);
    });

    [Theory]
    [InlineData("p1 7 32768:ab 65536:cd", true)]
    [InlineData("p2 7 32768:ab", false)]
    [InlineData("p1 7 32768", false)]
    [InlineData("p1 7 -1:ab", false)]
    public void Points_are_stored_as_documented(string text, bool isValid) =>
        Assert.Equal(isValid ? text : null, ResumePoints.Parse(text)?.Format());

    private static string[] CreateLines(string word, int count, int secondsApart = 0) =>
    [
        .. Enumerable.Range(1, count).Select(number =>
            FileSourceFixture.FormatTime(TimeSpan.FromSeconds((count - number) * secondsApart))
            + $"{word} {number}".PadLeft(LineBytes - "2026-01-01T00:00:00Z\n".Length)),
    ];

    private static string Join(string[] lines) => string.Join('\n', lines) + "\n";

    private async Task ReadAsync(string text)
    {
        Files.Write("a.log", text);
        await Files.StartAsync("a.log");
        await Files.UntilPointsAsync("a.log");
    }
}
