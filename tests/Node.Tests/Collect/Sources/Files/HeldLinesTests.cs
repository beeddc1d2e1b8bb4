using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Lines that a stage keeps while their file is rotated, or the source is killed.</summary>
public sealed class HeldLinesTests
{
    private const string First = "t stdout F first\n";
    private const string Part = "t stdout P a\n";

    [Fact]
    public async Task A_CRI_line_goes_on_in_the_next_file_and_both_positions_pass_it()
    {
        await using var files = await ReadAsync(new CriOptions(), First + Part, First.Length);

        files.Move("a.log", "a.log.1");
        files.Write("a.log", "t stdout F b\nt stdout P c\n");
        await files.UntilDurableAsync("a.log", First.Length + Part.Length);
        await files.UntilDurableAsync("a.log", 13);
        var before = await files.KillAsync();
        files.Write("a.log", "t stdout F d\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["first", "ab"], before.Select(line => line.Line));
        Assert.Equal(["cd"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_kill_while_parts_of_two_files_are_kept_loses_none()
    {
        await using var files = await ReadAsync(new CriOptions(), First + Part, First.Length);
        files.Move("a.log", "a.log.1");
        files.Write("a.log", "t stdout P bb\n");
        await files.UntilShownAsync("the second part read", state => state is { Pending: 1, Position: 14 });
        await files.KillAsync();

        files.Write("a.log", "t stdout F c\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["abbc"], files.Receiver.Texts);
    }

    [Fact]
    public async Task Late_lines_of_the_old_file_come_once_after_what_was_kept_of_it()
    {
        await using var files = await ReadAsync(new CriOptions(), First + Part, First.Length);
        files.Move("a.log", "a.log.1");
        files.Write("a.log", "t stderr F new\n");
        await files.Receiver.UntilLineAsync("new");

        files.Write("a.log.1", "t stdout F late\n");
        await files.UntilDurableAsync("a.log", files.Read("a.log.1").Length);
        await files.UntilDurableAsync("a.log", 15);

        Assert.Equal(["first", "new", "a", "late"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_block_goes_on_in_the_next_file(bool copies)
    {
        await using var files = await ReadAsync(Blocks(), "E one\nE two\n at 1\n", 6);

        if (copies) files.Rewrite("a.log.1", files.Read("a.log"));
        else files.Move("a.log", "a.log.1");
        files.Rewrite("a.log", " at 2\nE three\n");
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(["E one", "E two\n at 1\n at 2"], files.Receiver.Texts);
        Assert.Equal(copies ? 1 : 0, files.Counter("weir_source_file_copies_found_total", "a.log"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(500)]
    public async Task A_restart_while_a_block_is_kept_reads_that_block_again_and_nothing_before_it(int blocks)
    {
        var done = string.Concat(Enumerable.Range(0, blocks).Select(block => $"E block {block}\n"));
        await using var files = await ReadAsync(Blocks(), done + "E last\n at 1\n", done.Length);
        await files.KillAsync();

        files.Write("a.log", " at 2\nE next\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["E last\n at 1\n at 2"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_restart_behind_a_rate_limit_continues_within_the_batch()
    {
        var limit = new LimitOptions { Rate = 0.001, Burst = 2 };
        await using var files = await ReadAsync(limit, "one\ntwo\nthree\nfour\n", "one\ntwo\n".Length);
        var before = await files.KillAsync();

        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(["one", "two"], before.Select(line => line.Line));
        Assert.Equal(["three", "four"], files.Receiver.Texts);
    }

    private static MultilineOptions Blocks() => new() { FirstLine = "^E", WaitMax = TimeSpan.FromHours(1) };

    private static async Task<FileSourceFixture> ReadAsync(IStageOptions stage, string text, int heldFrom)
    {
        var files = new FileSourceFixture { Stages = [stage] };
        files.Write("a.log", text);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", heldFrom);
        return files;
    }
}
