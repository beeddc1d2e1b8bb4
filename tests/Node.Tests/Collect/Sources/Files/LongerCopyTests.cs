using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A log is replaced by another file, as rsync does at every fetch.</summary>
public sealed class LongerCopyTests : IAsyncLifetime
{
    private FileSourceFixture Files { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Files.DisposeAsync();

    [Fact]
    public async Task A_longer_copy_continues_the_log_within_a_line_and_across_a_restart()
    {
        await StartAsync("one\ntw");

        Files.Replace("a.log", "one\ntwo\nthr");
        await ExpectAsync("one two");
        await Files.UntilDurableAsync("a.log", 8);
        await Files.KillAsync();
        Files.Replace("a.log", "one\ntwo\nthree\n");
        await Files.StartAsync("a.log");
        await ExpectAsync("three");
        Files.Replace("a.log", "one\ntwo\nthree\nfour\n");

        await ExpectAsync("three four");
    }

    [Theory]
    [InlineData("head\nok\n", false, "head ok head ok")] // a job's output equals its last
    [InlineData("head\n", false, "head ok head")]
    [InlineData("head\nno\nmore\n", false, "head ok head no more")]
    [InlineData("head\nok\nmore\n", true, "head ok head ok more")]
    public async Task Any_other_file_is_read_from_its_start(string text, bool isRotated, string expected)
    {
        await StartAsync("head\nok\n");

        if (isRotated) Files.Move("a.log", "a.log.1");
        Files.Replace("a.log", text);

        await ExpectAsync(expected);
    }

    [Theory]
    [InlineData(100, 1)]
    [InlineData(3000, 20)]
    public async Task A_difference_between_the_checksums_of_a_position_is_found(int count, int changed)
    {
        var lines = Enumerable.Range(0, count).Select(number => $"{number,999}\n").ToArray();
        await StartAsync(string.Concat(lines));

        Array.Fill(lines, $"{"changed",999}\n", count * 4 / 5, changed);
        Files.Replace("a.log", string.Concat(lines) + "end\n");

        await Files.Receiver.UntilLineAsync("end");
        Assert.Equal((2 * count) + 1, Files.Receiver.Lines.Count);
    }

    [Theory]
    [InlineData("a.log.1", false)]
    [InlineData("a.log.1", true)]
    [InlineData("a.log.1.gz", false)]
    [InlineData("a.log.1.gz", true)]
    [Trait("Kind", "Slow")]
    public async Task The_rest_is_read_from_a_rotated_copy_that_arrives_later(string name, bool isClosed)
    {
        if (isClosed) Files.Timings = Files.Timings with { UnlinkedQuiet = TimeSpan.Zero };
        await StartAsync("one\n");
        Files.Rewrite("origin", "one\ntwo\n");
        var isCompressed = Path.GetExtension(name) == ".gz";
        if (isCompressed) Files.Compress("origin", keepsTime: true);
        Files.Replace("a.log", "new\n");
        await ExpectAsync("one new");
        await Signals.PollAsync("the end of the old file",
            () => !isClosed || Files.Positions.Durable.Any(position => ReadPart.Of(position)?.Place.IsDone == true));
        Files.Replace("a.log", "new\nnewer\n");
        await ExpectAsync("one new newer");

        Files.Move(isCompressed ? "origin.gz" : "origin", name);
        await ExpectAsync("one new newer two");
        Files.Replace("a.log", "new\nnewer\nnewest\n");

        await ExpectAsync("one new newer two newest");
    }

    [Fact]
    public async Task A_rotated_copy_that_arrives_first_keeps_the_order()
    {
        await StartAsync("one\n");

        Files.Replace("a-20260301.log", "one\ntwo\n");
        Files.Replace("a.log", "new\n");

        await ExpectAsync("one two new");
    }

    [Fact]
    public async Task A_rotated_copy_in_an_unsupported_format_is_reported()
    {
        await StartAsync("one\n");

        Files.Replace("a.log.1.xz", "compressed");
        Files.Replace("a.log", "new\n");

        await Files.UntilFaultAsync("file.rotated_unreadable");
    }

    [Fact]
    public async Task An_application_that_still_writes_to_the_original_loses_no_line()
    {
        await StartAsync("one\n");
        using var original = File.OpenHandle(
            Files.PathOf("a.log"), access: FileAccess.Write, share: FileShare.ReadWrite);
        Files.Replace("a.log", "one\nedited\n");
        await ExpectAsync("one edited");

        RandomAccess.Write(original, "two\n"u8, 4);

        await ExpectAsync("one edited two");
    }

    [Fact]
    public async Task An_unread_file_that_is_replaced_during_a_stop_is_no_loss()
    {
        await RotateWhileBlockedAsync();
        await Files.StopAsync();
        await Files.KillAsync();

        Files.Replace("a.log", "waiting\nmore\n");
        await Files.StartAsync("a.log");

        await ExpectAsync("two waiting more");
    }

    [Fact]
    public async Task The_age_of_a_copy_hides_no_archive_of_an_unread_file()
    {
        await RotateWhileBlockedAsync();
        var thaw = new TaskCompletionSource();
        Files.FileSystem.Freeze = thaw.Task;

        Files.Compress("a.log.1", keepsTime: false);
        Files.Rewrite("a.log.2", "waiting\n");
        Files.Rewrite("a.log", "new\n");
        Files.Compress("a.log.2", keepsTime: false);
        Files.Replace("a.log", "new\nmore\n");
        thaw.SetResult();
        Files.Receiver.Reopen();

        await ExpectAsync("one two waiting new more");
    }

    private async Task RotateWhileBlockedAsync()
    {
        await StartAsync("one\n");
        var waiting = Files.Receiver.WaitingCount;
        Files.Receiver.Close();
        Files.Write("a.log", "two\n");
        await Files.Receiver.UntilAsync(() => Files.Receiver.WaitingCount > waiting, "a send that waits");
        Files.Move("a.log", "a.log.1");
        Files.Rewrite("a.log", "waiting\n");
        await Files.UntilShownAsync("the new file", state => state is { Size: 8, Position: 0 });
    }

    private async Task StartAsync(string text)
    {
        Files.Write("a.log", text);
        await Files.StartAsync("a.log");
        await Files.UntilDurableAsync("a.log", text.LastIndexOf('\n') + 1);
    }

    private async Task ExpectAsync(string text)
    {
        var lines = text.Split(' ');
        await Files.Receiver.UntilCountAsync(lines.Length);
        Assert.Equal(lines, Files.Receiver.Texts);
        Assert.Equal(0, Files.CountLost());
    }
}
