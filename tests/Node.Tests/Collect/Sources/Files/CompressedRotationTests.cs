namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Rotation as the kubelet and logrotate do it, while the source is down.</summary>
public sealed class CompressedRotationTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [InlineData(false, 0)]
    [InlineData(false, 150_000)]
    public async Task Gzipped_lines_arrive_once_and_in_order(bool keepsTime, int read)
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync(string.Concat(Enumerable.Range(0, read).Select(line => $"past {line}\n")));

        RotateThreeTimes(files, keepsTime);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", "current\n".Length);
        var first = await files.KillAsync();
        files.Write("a.log", "next\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("next");

        Assert.Equal(["1", "2", "3", "current"], first.Select(line => line.Line));
        Assert.Equal(["next"], files.Receiver.Texts);
        Assert.Equal(0, files.CountLost());
    }

    [Theory]
    [InlineData(true, "1 2 3 current")]
    [InlineData(false, "current")]
    public async Task The_rotated_files_of_a_new_path_are_read_if_the_component_is_older(bool hasRun, string expected)
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        if (hasRun)
        {
            await files.StartAsync("*.log");
            await files.Receiver.UntilAsync(() => files.Positions.Durable.Count > 0, "the time of the start");
            await files.KillAsync();
        }

        RotateThreeTimes(files, keepsTime: false);
        await files.StartAsync("*.log");
        await files.Receiver.UntilLineAsync("current");

        Assert.Equal(expected, string.Join(' ', files.Receiver.Texts));
    }

    [Fact]
    public async Task An_old_file_that_is_compressed_late_is_not_taken_for_an_unseen_one()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log.20261227-053440", "history\n");
        await files.ReadAndKillAsync("read\n");

        files.Compress("a.log.20261227-053440", keepsTime: false);
        RotateThreeTimes(files, keepsTime: false);
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("current");

        Assert.Equal(["1", "2", "3", "current"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData("gz", "", 0)]
    [InlineData("xz", "", 0)]
    [InlineData("xz", "unread\n", 1)]
    public async Task A_compressed_file_is_lost_only_if_it_has_lines_that_cannot_be_read(
        string format, string unread, int lost)
    {
        await using var files = new FileSourceFixture();
        var written = TimeProvider.System.GetUtcNow().UtcDateTime.AddMinutes(-1);
        files.Write("a.log", "read\n");
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), written); // a time that the framework can copy exactly
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 5);
        await files.KillAsync();

        files.Write("a.log", unread);
        files.Compress("a.log", keepsTime: true);
        files.Move("a.log.gz", $"a.log.1.{format}");
        files.Write("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts);
        Assert.Equal(lost, files.CountLost());
    }

    [Fact]
    public async Task A_damaged_archive_gives_its_whole_lines_and_counts_as_lost()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("read\n");

        files.Write("a.log", string.Concat(Enumerable.Range(0, 20_000).Select(line => $"{line} is whole\n")));
        files.Compress("a.log", keepsTime: true);
        using (var archive = File.OpenWrite(files.PathOf("a.log.gz"))) archive.SetLength(archive.Length / 2);
        files.Write("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");
        await files.UntilShownAsync("the loss", _ => files.CountLost() == 1);

        Assert.Equal("0 is whole", files.Receiver.Texts[0]);
        Assert.All(files.Receiver.Texts.SkipLast(1), line => Assert.EndsWith("whole", line, StringComparison.Ordinal));
    }

    /// <summary>The kubelet compresses the previous file just before it renames the current one.</summary>
    private static void RotateThreeTimes(FileSourceFixture files, bool keepsTime)
    {
        for (var i = 1; i <= 3; i++)
        {
            files.AwaitTick();
            files.Write("a.log", $"{i}\n");
            if (i > 1) files.Compress($"a.log.20261227-05344{i - 1}", keepsTime);
            files.Move("a.log", $"a.log.20261227-05344{i}");
        }

        files.Rewrite("a.log", "current\n");
    }
}
