using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class KeptLogTests
{
    private const string Log = "pod/app/0.log";

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_kept_log_is_read_once_after_its_deletion(bool isFolderDeleted)
    {
        await using var files = CreateKeptLog();
        File.Delete(files.PathOf(Log));
        if (isFolderDeleted) Directory.Delete(files.PathOf("pod"), recursive: true);
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };

        await files.StartAsync("*/app/*.log");
        await files.UntilDurableAsync(Log, 4);

        Assert.Equal(["one"], files.Receiver.Texts);
        Assert.Empty(files.Host.Codes);
    }

    [Fact]
    public async Task A_log_that_never_becomes_a_target_is_released()
    {
        await using var files = CreateKeptLog();
        File.Delete(files.PathOf(Log));

        _time.Advance(KeptLogs.KeepTime);

        Assert.True(files.FileSystem.IsMissing(files.PathOf(Log)));
        Assert.True(files.FileSystem.Kept.IsEmpty);
    }

    [Fact]
    public async Task A_log_is_released_when_a_source_opens_it()
    {
        await using var files = CreateKeptLog();

        await files.StartAsync(Log);
        await files.Receiver.UntilCountAsync(1);

        Assert.True(files.FileSystem.Kept.IsEmpty);
    }

    [Fact]
    public async Task A_renamed_log_is_not_shown_at_its_old_path()
    {
        await using var files = CreateKeptLog();

        files.Move(Log, Log + ".1");

        Assert.True(files.FileSystem.IsMissing(files.PathOf(Log)));
        _time.Advance(KeptLogs.KeepTime);
    }

    private FileSourceFixture CreateKeptLog()
    {
        var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("pod/app"));
        files.Write(Log, "one\n");
        files.FileSystem.Kept.Keep(files.PathOf(Log), _time);
        return files;
    }
}
