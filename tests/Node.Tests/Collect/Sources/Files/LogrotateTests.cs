using System.Diagnostics;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>The real logrotate rotates a log with unread lines while the source runs, is blocked, is frozen, and is
/// stopped.</summary>
[Needs(Need.Logrotate)]
public sealed class LogrotateTests
{
    [Theory]
    [InlineData("create")]
    [InlineData("nocreate")]
    [InlineData("copy")]
    [InlineData("copy,compress")]
    [InlineData("copytruncate")]
    [InlineData("renamecopy")]
    [InlineData("renamecopy,olddir old,compress")]
    [InlineData("create,compress")]
    [InlineData("create,compress,delaycompress")]
    [InlineData("copytruncate,compress")]
    [InlineData("copytruncate,compress,delaycompress")]
    [InlineData("create,olddir old")]
    [InlineData("copytruncate,olddir old,compress")]
    [InlineData("create,dateext,dateformat -%Y%m%d-ROUND")]
    [InlineData("create,extension .log")]
    [InlineData("create,addextension .log,compress")]
    [InlineData("copytruncate,extension .log,compress")]
    [InlineData("create,extension .log,compress,delaycompress")]
    [InlineData("create,start 0")]
    [InlineData("create,shred")]
    [InlineData("create,compress,shred")]
    [InlineData("create,compress,delaycompress,shred,shredcycles 10")]
    [InlineData("copytruncate,compress,shred")]
    [Trait("Kind", "Slow")]
    public async Task Each_line_arrives_once_and_nothing_is_lost(string directives)
    {
        await using var files = new FileSourceFixture(inotify: false); // polls often enough to see shred at work
        Directory.CreateDirectory(files.PathOf("old"));
        List<string> written = [], durable = [];
        Write();
        await files.StartAsync("a.log");
        await CatchUpAsync();

        await RotateAsync();
        await CatchUpAsync();

        await RotateTwiceWhileBlockedAsync(isFrozen: false);
        await RotateTwiceWhileBlockedAsync(isFrozen: true);

        await files.StopAsync();
        durable.AddRange((await files.KillAsync()).Select(line => line.Line));
        await RotateAsync();
        await RotateAsync();
        await files.StartAsync("a.log");
        await CatchUpAsync();

        void Write()
        {
            var lines = Enumerable.Range(written.Count, 10).Select(number => $"this is the line {number}").ToList();
            written.AddRange(lines);
            files.AwaitTick();
            files.Write("a.log", string.Join('\n', lines) + '\n');
        }

        async Task RotateAsync()
        {
            Write();
            await RunLogrotateAsync(files, directives.Replace(',', '\n').Replace("ROUND", $"{written.Count:D3}"));
            Write();
        }

        async Task RotateTwiceWhileBlockedAsync(bool isFrozen)
        {
            files.Receiver.Close();
            Write();
            await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "a send that waits");
            await WhileFrozenAsync(files, isFrozen, async () =>
            {
                await RotateAsync();
                await RotateAsync();
            });
            files.Receiver.Reopen();
            await CatchUpAsync();
        }

        async Task CatchUpAsync()
        {
            await files.Receiver.UntilLineAsync(written[^1]);
            Assert.Equal(written, durable.Concat(files.Receiver.Texts));
            Assert.Equal(0, files.CountLost());
        }
    }

    [Fact]
    public async Task The_archive_of_another_worker_is_not_read()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Write("a.log", "own 1\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("own 1");

        await WhileFrozenAsync(files, isFrozen: true, async () =>
        {
            files.Rewrite("a.2.log", "other\n");
            files.Compress("a.2.log", keepsTime: true);
            await RunLogrotateAsync(files, "create\ncompress");
            files.Write("a.log", "own 2\n");
        });

        await files.Receiver.UntilLineAsync("own 2");
        Assert.Equal(["own 1", "own 2"], files.Receiver.Texts);
    }

    private static async Task WhileFrozenAsync(FileSourceFixture files, bool isFrozen, Func<Task> act)
    {
        var thaw = new TaskCompletionSource();
        if (isFrozen) files.FileSystem.Freeze = thaw.Task;
        try
        {
            await act();
        }
        finally
        {
            thaw.SetResult();
        }
    }

    private static async Task RunLogrotateAsync(FileSourceFixture files, string directives)
    {
        var configuration = files.PathOf("rotate.conf");
        files.Rewrite("rotate.conf", $"{files.PathOf("a.log")} {{\nrotate 2\n{directives}\n}}\n");
        File.SetUnixFileMode(configuration, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        using var logrotate = Process.Start(
            "/usr/sbin/logrotate", ["--force", "--state", files.PathOf("state"), configuration]);
        await logrotate.WaitForExitAsync();
        Assert.Equal(0, logrotate.ExitCode);
    }
}
