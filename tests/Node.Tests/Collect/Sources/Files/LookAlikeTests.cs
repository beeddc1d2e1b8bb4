using System.Text;
using Weir.Node.Collect.Sources.Files.Tailing;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Files that hold some of the same bytes: which are the same, which are copies, which are others.</summary>
[Trait("Kind", "Slow")]
public sealed class LookAlikeTests
{
    private static readonly string Banner = Text("plugin of the worker is loaded and ready, number", 4);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_shorter_run_that_begins_alike_is_read_whole(bool down)
    {
        await using var files = await ReadAsync(Banner + Text("copied", 20));
        if (down) await files.KillAsync();

        files.Rewrite("a.log", Banner + "aborted\n");
        if (down) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("aborted");

        Assert.Equal(LinesOf(Banner + "aborted\n"), files.Receiver.Texts.Skip(down ? 0 : 24));
    }

    [Fact]
    public async Task A_file_that_nobody_wrote_to_has_lost_its_end_though_that_is_the_end_of_a_line()
    {
        await using var files = await ReadAsync(Banner + Text("copied", 20));
        await files.KillAsync();

        var written = File.GetLastWriteTimeUtc(files.PathOf("a.log"));
        files.Rewrite("a.log", Banner);
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), written.AddSeconds(-1));
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", Banner.Length);
        files.Write("a.log", "new\n");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts);
    }

    [Fact]
    public async Task What_was_added_to_a_large_file_that_lost_its_end_is_read_with_few_lines_before_it()
    {
        var words = $"a line of {FileSourceFixture.FormatTime()}";
        await using var files = await ReadAsync(Text(words, 12_000));
        await files.UntilPointsAsync("a.log");
        await files.KillAsync();

        files.Rewrite("a.log", Text(words, 11_000) + "booted\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("booted");

        Assert.StartsWith("a line", files.Receiver.Texts[0], StringComparison.Ordinal);
        Assert.InRange(files.Receiver.Texts.Sum(line => line.Length), 1, ResumePoints.StepBytes);
    }

    [Fact]
    public async Task A_longer_run_with_the_same_bytes_before_the_position_is_read_whole()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "monday\n" + Banner);
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), TimeProvider.System.GetUtcNow().UtcDateTime.AddDays(-4));
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(5);

        // In one write, as if the source had not looked in between.
        await using (var file = new FileStream(files.PathOf("a.log"), FileMode.Open, FileAccess.Write))
            file.Write(Encoding.UTF8.GetBytes($"friday\n{Banner}more\n"));
        await files.Receiver.UntilLineAsync("more");

        Assert.Equal(LinesOf($"friday\n{Banner}more\n"), files.Receiver.Texts.Skip(5));
    }

    [Theory]
    [InlineData("a.log.1", false, 300_000)]
    [InlineData("a.log.1", false, 0)]
    [InlineData("a.log.1", true, 300_000)]
    [InlineData("a.1.log", true, 0)]
    [InlineData("a.log.saved", true, 300_000)]
    public async Task A_copy_that_is_written_into_the_last_one_doubles_and_loses_nothing(
        string copy, bool down, int quiet)
    {
        await using var files = await ReadAsync("first\n", quiet);
        var (wanted, got) = (new List<string> { "first" }, new List<string>());

        for (var round = 0; round < 3; round++)
        {
            if (down) got.AddRange((await files.KillAsync()).Select(line => line.Line));
            var next = Text($"round {round} line", 3 + round);
            files.Write("a.log", $"late {round}\n");
            files.Rewrite(copy, files.Read("a.log"));
            files.Rewrite("a.log", next);
            if (down) await files.StartAsync("a.log");
            await files.UntilDurableAsync("a.log", next.Length);
            wanted.AddRange([$"late {round}", .. LinesOf(next)]);
        }

        Assert.Equal(wanted, got.Concat(files.Receiver.Texts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_copy_that_lacks_the_last_lines_that_were_read_is_not_read(bool down)
    {
        await using var files = await ReadAsync(Banner);
        files.Rewrite("a.log.1", Banner);
        files.Write("a.log", "between\n");
        await files.UntilDurableAsync("a.log", Banner.Length + 8);
        if (down) await files.KillAsync();

        files.Rewrite("a.log", "new\n");
        if (down) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts.Skip(down ? 0 : 5));
    }

    [Theory]
    [InlineData("a-debug.log", true)]
    [InlineData("a-debug.log", false)]
    [InlineData("a-2.log", true)]
    [InlineData("a-2.log", false)]
    [InlineData("a.log.trace", false)]
    public async Task A_neighbour_that_begins_alike_is_not_read(string neighbour, bool down)
    {
        await using var files = new FileSourceFixture();
        files.Write(neighbour, Banner);
        files.Write("a.log", Banner);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", Banner.Length);
        if (down) await files.KillAsync();

        files.Write(neighbour, "secret\n");
        files.Rewrite("a.log", "again\n");
        if (down) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("again");

        Assert.Equal(["again"], files.Receiver.Texts.Skip(down ? 0 : 4));
    }

    [Theory]
    [InlineData("a.log.1", "two four")]
    [InlineData("a-1.log", "two three four")]
    public async Task A_number_in_the_stem_means_rotation_only_where_a_known_file_got_one(string rotated, string read)
    {
        await using var files = await ReadAsync("one\n");
        await files.KillAsync();

        files.Write("a.log", "two\n");
        files.Move("a.log", rotated);
        files.Rewrite("a-2.log", "three\n");
        files.Rewrite("a.log", "four\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("four");

        Assert.Equal(read, string.Join(' ', files.Receiver.Texts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_behind_a_link_is_rotated_in_its_own_folder(bool down)
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("pods/till"));
        Directory.CreateDirectory(files.PathOf("pods/links"));
        // ".." starts where the link lies, not where the path seems to be.
        Directory.CreateSymbolicLink(files.PathOf("containers"), "pods/links");
        File.CreateSymbolicLink(files.PathOf("containers/till.log"), "../till/0.log");
        files.Write("pods/till/0.log", "1\n");
        await files.StartAsync("containers/till.log");
        await files.UntilDurableAsync("containers/till.log", 2);
        if (down) await files.KillAsync();

        files.Write("pods/till/0.log", "2\n");
        files.Move("pods/till/0.log", "pods/till/0.log.20260301-101500");
        if (!down) await files.UntilShownAsync("that the file is missed", state => state.Problem is not null);
        files.Rewrite("pods/till/0.log", "3\n");
        files.Move("pods/till/0.log", "pods/till/0.log.20260301-102000");
        files.Rewrite("pods/till/0.log", "4\n");
        if (down) await files.StartAsync("containers/till.log");
        await files.Receiver.UntilLineAsync("4");

        Assert.Equal(["2", "3", "4"], files.Receiver.Texts.Skip(down ? 0 : 1));
    }

    private static async Task<FileSourceFixture> ReadAsync(string text, int quiet = 300_000)
    {
        var files = new FileSourceFixture();
        files.Timings = files.Timings with { RenamedQuiet = TimeSpan.FromMilliseconds(quiet) };
        files.Write("a.log", text);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", text.Length);
        return files;
    }

    private static string Text(string words, int lines) =>
        string.Concat(Enumerable.Range(0, lines).Select(line => $"{words} {line}\n"));

    private static string[] LinesOf(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
