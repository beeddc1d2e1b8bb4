using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>The glob matches the copies that copytruncate makes of a log.</summary>
[Trait("Kind", "Slow")]
public sealed class MatchedCopyTests : IAsyncLifetime
{
    private const string Glob = "**/a.log*";

    private readonly List<string> _written = [];
    private readonly List<string> _earlier = [];

    private FileSourceFixture Files { get; } = new();

    public Task InitializeAsync()
    {
        var soon = TimeSpan.FromMilliseconds(100);
        Files.Options = Files.Options with { FileMatch = new() { Enabled = true, SyncPeriod = soon } };
        Files.Timings = Files.Timings with { Recheck = soon, RenamedQuiet = soon };
        Directory.CreateDirectory(Files.PathOf("old"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await Files.DisposeAsync();

    [Theory]
    [InlineData("a.log.1", true, false)]
    [InlineData("a.log.1", true, true)]
    [InlineData("a.log.1", false, false)]
    [InlineData("a.log.1", false, true)]
    [InlineData("old/a.log.1", true, false)]
    [InlineData("old/a.log.1", true, true)]
    public async Task Each_line_arrives_once(string copy, bool keepsEarlier, bool isDown)
    {
        await StartAsync();
        for (var round = 0; round < 3; round++)
        {
            if (isDown) await KillAsync();
            Write("a.log", 2);
            if (keepsEarlier && round > 0) Files.Move(copy, $"{copy[..^1]}{9 - round}");
            Files.Rewrite(copy, Files.Read("a.log"));
            if (!isDown) await UntilTargetAsync(copy);
            Files.Rewrite("a.log", "");
            Write("a.log", 10 * (round + 1));
            if (isDown) await Files.StartAsync(Glob);
            await UntilAllReadAsync();
        }

        AssertEachOnce();
    }

    [Fact]
    public async Task A_copy_that_lacks_the_last_lines_is_skipped_also_after_a_restart()
    {
        await StartAsync();
        Files.Write("a.log.1", Files.Read("a.log"));
        Write("a.log", 3);
        await Files.UntilDurableAsync("a.log", Files.Read("a.log").Length);

        Files.Rewrite("a.log", "");
        Write("a.log", 1);
        await UntilAllReadAsync();
        await KillAsync();
        await StartAsync();

        AssertEachOnce();
    }

    [Fact]
    public async Task An_archive_of_the_log_is_no_unseen_file_of_the_rotated_target()
    {
        Write("a.log.1", 5);
        Write("a.log", 5);
        await Files.StartAsync("a.log{,.1}");
        await UntilAllReadAsync();
        await KillAsync();

        Write("a.log", 2);
        Files.Move("a.log.1", "a.log.3");
        Files.Move("a.log", "a.log.2");
        Files.Compress("a.log.2", keepsTime: true);
        Write("a.log.1", 8);
        Write("a.log", 9);
        await Files.StartAsync("a.log{,.1}");
        await Files.UntilDurableAsync("a.log.1", Files.Read("a.log.1").Length);
        await Files.UntilDurableAsync("a.log", Files.Read("a.log").Length);

        AssertEachOnce();
    }

    [Fact]
    public async Task A_second_log_with_the_same_banner_and_a_rotated_name_is_read_whole()
    {
        await StartAsync();
        Files.Write("a.log.1", Files.Read("a.log"));
        _written.AddRange([.. _written]);
        await UntilTargetAsync("a.log.1");
        Write("a.log.1", 3);
        await UntilAllReadAsync();

        Files.Rewrite("a.log", "");
        Write("a.log", 1);
        Write("a.log.1", 1);
        await UntilAllReadAsync();

        AssertEachOnce();
    }

    [Fact]
    public async Task A_copy_of_a_log_that_is_not_truncated_is_a_log_of_its_own()
    {
        Files.Timings = Files.Timings with { TruncationPatience = TimeSpan.FromMilliseconds(300) };
        await StartAsync();

        Files.Write("a.log.bak", Files.Read("a.log"));
        await UntilAllReadAsync();

        Assert.Equal([.. _written, .. _written], Files.Receiver.Texts);
    }

    [Fact]
    public async Task A_copy_with_other_labels_gets_all_lines()
    {
        Write("a.log", 5);
        await Files.StartAsync([
            FileSourceFixture.Target(Files.PathOf("a.log"), ("job", "live")),
            FileSourceFixture.Target(Files.PathOf("a.log.*"), ("job", "archive")),
        ]);
        await UntilAllReadAsync();

        Files.Write("a.log.1", Files.Read("a.log"));
        await UntilAllReadAsync();

        Assert.Equal([.. _written, .. _written], Files.Receiver.Texts);
    }

    private async Task StartAsync()
    {
        Write("a.log", 5);
        await Files.StartAsync(Glob);
        await UntilAllReadAsync();
    }

    private async Task KillAsync() => _earlier.AddRange((await Files.KillAsync()).Select(line => line.Line));

    private void Write(string name, int count)
    {
        var lines = Enumerable.Range(_written.Count, count).Select(number => $"order {number:D4} was paid").ToList();
        _written.AddRange(lines);
        Files.Write(name, string.Join('\n', lines) + "\n");
    }

    private Task UntilTargetAsync(string name) =>
        Signals.PollAsync($"the target {name}", () => Files.States.Any(state => state.Path == Files.PathOf(name)));

    /// <summary>Waits until each file's own tail is at its end, so that no duplicate can follow.</summary>
    private async Task UntilAllReadAsync()
    {
        foreach (var path in Directory.GetFiles(Files.Folder, "a.log*", SearchOption.AllDirectories))
        {
            var size = new FileInfo(path).Length;
            await Signals.PollAsync($"the end of {path}", () =>
                Files.States.Any(state => state.Path == path && state.Position == size && state.Pending == 0));
            await Files.UntilDurableAsync(path, size);
        }
    }

    private void AssertEachOnce()
    {
        Assert.Equal(_written.Order(), _earlier.Concat(Files.Receiver.Texts).Order());
        Assert.Equal(0, Files.CountLost());
    }
}
