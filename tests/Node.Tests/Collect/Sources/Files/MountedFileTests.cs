using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class MountedFileTests
{
    [Theory]
    [InlineData("/log/app.log", "/log/app.log", false)]
    [InlineData("/log/web-2026-03-01.log", "/log/web-2026-03-01.log", false)]
    [InlineData("/log/app.log.json", "/log/app.log.json", false)]
    [InlineData("/log/web.log", "/log/web.log.1", true)]
    [InlineData("/log/app.log", "/log/old/app.log", true)]
    [InlineData("/log/app.log//deleted", "/log/app.log//deleted", true)]
    [InlineData("/log/app.log-20260301", "/log/app.log-20260301", true)]
    public void The_name_on_the_host_shows_a_rotation(string first, string current, bool isRotated) =>
        Assert.Equal(isRotated, MountedFile.IsRotated("/mounted/app.log", first, current));

    [Fact]
    public void Only_a_mount_point_has_a_root()
    {
        Assert.NotNull(MountTable.FindRoot("/proc"));
        Assert.Null(MountTable.FindRoot("/proc/self/status"));
    }

    [Fact]
    [Provokes("file.mount_rotated")]
    public async Task A_rotated_mount_is_reported_while_it_does_not_grow()
    {
        var time = new ManualTime();
        await using var files = new FileSourceFixture(time: time);
        files.FileSystem.Mounts[files.PathOf("a.log")] = "/log/a.log//deleted";
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);
        Assert.Empty(files.Host.Codes);

        await Signals.PollAsync("the fault", () =>
        {
            time.Advance(files.Timings.MountQuiet);
            return files.Host.Codes is ["file.mount_rotated"];
        });

        await Signals.PollAsync("the end of the fault", () =>
        {
            files.Write("a.log", "more\n");
            time.Advance(TimeSpan.FromSeconds(1));
            return files.Host.Codes is [];
        });
    }
}
