using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A loss is reported; a routine removal is not.</summary>
public sealed class FileLossTests
{
    [Fact]
    public async Task A_file_that_was_removed_while_down_is_in_the_ledger_once()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("read\n");

        files.Write("next", "");
        File.Move(files.PathOf("next"), files.PathOf("a.log"), overwrite: true);
        await files.ReadAndKillAsync("");
        await files.ReadAndKillAsync("new\n");

        var notes = new List<LedgerNote>();
        files.Host.Events.Ledger.TakeTo(notes);
        Assert.Equal(1, Assert.Single(notes, note => note.Outcome == "missed: file_removed").Lines);
    }

    [Fact]
    public async Task The_archive_of_its_predecessor_does_not_hide_the_loss_of_an_unread_file()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log.1", "history\n");
        files.Rewrite("a.log", "");
        files.Compress("a.log.1", keepsTime: true);
        await files.ReadAndKillAsync("");

        files.Write("a.log", "unread\n");
        files.Write("next", "");
        File.Move(files.PathOf("next"), files.PathOf("a.log"), overwrite: true);
        await files.ReadAndKillAsync("new\n");

        Assert.Equal(1, files.CountLost());
    }

    [Fact]
    public async Task A_rotated_file_that_was_read_to_its_end_may_be_removed()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("1\n");
        files.Move("a.log", "a.log.1");
        await files.ReadAndKillAsync("two\n");

        File.Delete(files.PathOf("a.log.1"));
        files.Write("a.log", "three\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("three");

        Assert.Equal(0, files.CountLost());
    }

    [Fact]
    [Provokes("file.truncated_while_down")]
    public async Task A_truncation_while_down_without_a_copy_is_a_doubt()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("read\n");

        files.Rewrite("a.log", "new\n");
        await files.StartAsync("a.log");

        await files.Host.UntilCodesAsync("file.truncated_while_down");
        Assert.Equal(0, files.CountLost());
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("unread\n", 1)]
    public async Task A_truncation_under_backpressure_is_a_loss_if_lines_were_unread(string unread, int lost)
    {
        await using var files = await BlockAsync();
        files.Write("a.log", unread);
        await files.UntilShownAsync("the backlog", state => state.Size == 5 + unread.Length);

        files.Rewrite("a.log", "a new and longer run\n");
        files.Receiver.Reopen();
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(lost, files.CountLost());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task Bytes_that_are_shown_as_unread_are_a_loss_if_truncated_at_once(int writtenAtCall)
    {
        await using var files = await BlockAsync();
        var calls = 0;
        var truncated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        files.FileSystem.Measuring = () =>
        {
            if (++calls == writtenAtCall) files.Write("a.log", "unread\n");
            if (truncated.Task.IsCompleted || files.UnreadBytes <= "read\n".Length) return;
            files.Rewrite("a.log", "a new and longer run\n");
            truncated.SetResult();
        };
        await truncated.Task.WaitAsync(Signals.Patience);

        files.Receiver.Reopen();
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(1, files.CountLost());
    }

    [Fact]
    public async Task A_backlog_is_stored_without_a_stop_and_is_a_loss_if_its_file_is_gone_after_a_kill()
    {
        await using var files = await BlockAsync();
        await files.Receiver.UntilAsync(
            () => files.Positions.Durable.Any(one => PathRecord.Parse(one)?.Ends.Count > 0), "the record");
        await files.KillAsync();

        File.Delete(files.PathOf("a.log"));
        await files.StartAsync("other.log");

        var notes = new List<LedgerNote>();
        await Signals.PollAsync("the loss", () =>
        {
            files.Host.Events.Ledger.TakeTo(notes);
            return notes.Exists(note => note.Outcome == "missed: file_removed");
        });
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task A_file_that_is_truncated_before_its_first_read_is_a_loss_without_a_copy(bool isCopied, int lost)
    {
        await using var files = await BlockAsync();
        files.Move("a.log", "a.log.2");
        files.Rewrite("a.log", "waits for its turn\n");
        await files.UntilShownAsync("the new file", state => state.Pending == 1 && state.Size > 5);

        if (isCopied) File.Copy(files.PathOf("a.log"), files.PathOf("a.log.1"));
        files.Rewrite("a.log", "new\n");
        await files.UntilShownAsync("the truncation", state => state.Size == 4);
        files.Receiver.Reopen();
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal((lost, 3 - lost), ((int)files.CountLost(), files.Receiver.Lines.Count));
    }

    [Fact]
    public async Task A_file_that_moved_to_another_target_while_down_is_neither_lost_nor_read_twice()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("read\n");

        files.Write("a.log", "unread\n");
        files.Move("a.log", "b.log");
        await files.StartAsync("b.log");
        await files.UntilDurableAsync("b.log", 12);
        await Signals.PollAsync("the record is removed", () => files.Positions.Find(
            PathRecord.GetKey(files.Host.Id, files.PathOf("a.log"), 0)) is null);

        Assert.Equal(["unread"], files.Receiver.Texts);
        Assert.Empty(files.ReadProgress().Faults);
    }

    [Fact]
    public async Task All_copies_made_during_hours_of_backpressure_are_read()
    {
        await using var files = await BlockAsync();

        files.Rewrite("a.log.2", "read\n1\n");
        files.Rewrite("a.log.1", "2\n");
        files.Rewrite("a.log", "3\n");
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(2));
        files.Receiver.Reopen();
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(["read", "1", "2", "3"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_file_whose_target_goes_before_its_deletion_is_noticed_is_finished()
    {
        await using var files = new FileSourceFixture(inotify: false);
        var never = TimeSpan.FromHours(1);
        files.Options = files.Options with { FileWatch = new() { MinPollFrequency = never, MaxPollFrequency = never } };
        files.Timings = files.Timings with { UnlinkedQuiet = TimeSpan.Zero };
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);

        File.Delete(files.PathOf("a.log"));
        await files.ApplyAsync([]);

        await Signals.PollAsync("the finished position", () =>
            files.Positions.Durable.Any(position => ReadPart.Of(position) is { Place.IsDone: true }));
    }

    [Fact]
    public async Task A_deleted_pod_is_no_problem_while_discovery_catches_up()
    {
        await using var files = new FileSourceFixture();
        files.Timings = files.Timings with { MissingPatience = TimeSpan.FromHours(1) };
        Directory.CreateDirectory(files.PathOf("pod"));
        files.Write("pod/0.log", "one\nlast");
        await files.StartAsync("pod/0.log");
        await files.Receiver.UntilCountAsync(1);

        Directory.Delete(files.PathOf("pod"), recursive: true);
        await files.Receiver.UntilLineAsync("last"); // sent once the removal is noticed

        Assert.Null(Assert.Single(files.States).Problem);
    }

    private static async Task<FileSourceFixture> BlockAsync()
    {
        var files = new FileSourceFixture(inotify: false);
        files.Receiver.Close();
        files.Write("a.log", "read\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "a send that waits");
        return files;
    }
}
