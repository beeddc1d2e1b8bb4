using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>logrotate in each mode, with its copies beside the log or in an <c>olddir</c>.</summary>
public sealed class OldFolderTests
{
    public static TheoryData<string, string, string> Rotations()
    {
        string[] modes = ["create", "create compress", "copytruncate", "copytruncate compress"];
        string[] folders = ["", "old/", "archive/2026/"];
        string[] states = ["running", "blocked", "stopped"];
        var all = new TheoryData<string, string, string>();
        foreach (var mode in modes)
            foreach (var folder in folders)
                foreach (var state in states) all.Add(mode, folder, state);
        return all;
    }

    [Theory]
    [MemberData(nameof(Rotations))]
    public async Task Every_line_is_read_once_and_nothing_is_reported(string mode, string folder, string state)
    {
        await using var files = new FileSourceFixture(inotify: false);
        Directory.CreateDirectory(files.PathOf(folder));
        if (state == "blocked") files.Receiver.Close();
        files.Write("a.log", Line(1) + "\n");
        await files.StartAsync("a.log");
        if (state == "blocked") await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "a wait");
        else await files.UntilDurableAsync("a.log", Line(1).Length + 1);
        var before = state == "stopped" ? await files.KillAsync() : [];

        for (var rotation = 1; rotation <= 2; rotation++)
        {
            files.AwaitTick();
            files.Write("a.log", Line(rotation + 1) + "\n");
            Rotate(files, mode, $"{folder}a.log-2026030{rotation}");
            if (state == "running") await files.Receiver.UntilCountAsync(rotation + 1);
        }

        files.Write("a.log", Line(4) + "\n");
        if (state == "stopped") await files.StartAsync("a.log");
        files.Receiver.Reopen();
        await files.Receiver.UntilLineAsync(Line(4));

        Assert.Equal(Enumerable.Range(1, 4).Select(Line), before.Select(one => one.Line).Concat(files.Receiver.Texts));
        Assert.Equal(0, files.CountLost());
        Assert.Null(Assert.Single(files.States).Hint);
    }

    [Fact]
    public async Task The_copy_of_a_log_that_was_empty_at_the_stop_is_read()
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("old"));
        await files.ReadAndKillAsync("");

        files.Rewrite("a.log", "one\n");
        Rotate(files, "copytruncate", "old/a.log.1");
        files.Write("a.log", "two\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["one", "two"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_copy_that_is_compressed_while_its_folder_is_searched_is_read()
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("old"));
        await files.ReadAndKillAsync(Line(1) + "\n");
        files.AwaitTick();
        files.Write("a.log", Line(2) + "\n");
        Rotate(files, "copytruncate", "old/a.log.1");
        files.Write("a.log", Line(3) + "\n");
        files.FileSystem.Opening = path =>
        {
            if (path == files.PathOf("old/a.log.1") && File.Exists(path))
                files.Compress("old/a.log.1", keepsTime: true);
        };

        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync(Line(3));

        Assert.Equal([Line(2), Line(3)], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_folder_with_a_log_of_the_same_name_is_not_searched()
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("worker"));
        await files.ReadAndKillAsync("banner\n");

        files.Write("worker/a.log.1", "banner\nforeign\n");
        files.Write("worker/a.log", "");
        files.Rewrite("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData("unread\n", "", 1)]
    [InlineData("", "a new run that is longer than the first\n", 0)]
    public async Task A_truncation_between_two_reads_is_a_loss_if_the_file_had_grown(
        string appended, string rewritten, int lost)
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        time.Advance(TimeSpan.FromSeconds(1));
        await using var files = new FileSourceFixture(time: time);
        files.Write("a.log", "read\n");
        files.Write("b.log", new string('x', ReadGap.ShortReadBytes) + "\n"); // so its next read is not put off
        await files.StartAsync("a.log", "b.log");
        await files.UntilDurableAsync("a.log", 5);
        await files.UntilDurableAsync("b.log", ReadGap.ShortReadBytes + 1);

        // The clock stands still, so a.log is not read again. The line of b.log shows that inotify has been heard.
        if (appended.Length > 0) files.Write("a.log", appended);
        else files.Rewrite("a.log", rewritten);
        files.Write("b.log", "heard\n");
        await files.Receiver.UntilLineAsync("heard");
        files.Rewrite("a.log", "next\n");
        time.Advance(TimeSpan.FromSeconds(1));
        await files.Receiver.UntilLineAsync("next");

        Assert.Equal(files.Receiver.Texts.Contains("unread") ? 0 : lost, files.CountLost());
    }

    private static string Line(int number) => $"line {number} ".PadRight(80, (char)('a' + number));

    private static void Rotate(FileSourceFixture files, string mode, string name)
    {
        if (mode.StartsWith("create", StringComparison.Ordinal)) files.Move("a.log", name);
        else File.Copy(files.PathOf("a.log"), files.PathOf(name));
        files.Rewrite("a.log", "");
        if (mode.EndsWith("compress", StringComparison.Ordinal)) files.Compress(name, keepsTime: true);
    }
}
