using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Sources.Files;

/// <summary>A file that cannot be opened for a while keeps its position.</summary>
public sealed class UnreadableFileTests
{
    [Theory]
    [InlineData("a.log", false, LibC.ErrorAccess, "permission denied")]
    [InlineData("a.log", false, LibC.ErrorFilesOpenByProcess, "ulimit -n")]
    [InlineData("a.log.1", true, LibC.ErrorAccess, "a.log.1: permission denied")]
    [InlineData("", true, LibC.ErrorFilesOpenByProcess, "ulimit -n")]
    public async Task A_known_file_that_is_unreadable_at_the_start_is_resumed_later(
        string name, bool rotates, int error, string problem)
    {
        await using var files = new FileSourceFixture(inotify: false);
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        if (rotates) files.Move("a.log", "a.log.1");
        files.Write("a.log", "3\n");

        files.FileSystem.Errors[files.PathOf(name)] = error;
        await files.StartAsync("a.log");
        await files.UntilHealthAsync(HealthState.Unhealthy, problem);
        files.FileSystem.Errors.Clear();
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(["2", "3"], files.Receiver.Texts);
        await files.UntilHealthAsync(HealthState.Healthy);
    }

    [Fact]
    public async Task A_rotated_file_that_stays_unreadable_counts_as_lost_and_the_current_one_is_read()
    {
        await using var files = new FileSourceFixture();
        files.Timings = files.Timings with { UnreadablePatience = TimeSpan.Zero };
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        files.Move("a.log", "a.log.1");
        files.Write("a.log", "3\n");

        files.FileSystem.Errors[files.PathOf("a.log.1")] = LibC.ErrorAccess;
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(1, files.CountLost());
    }

    [Fact]
    public async Task A_file_on_a_volume_that_is_mounted_late_is_resumed()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        Directory.CreateDirectory(files.PathOf("away"));
        files.Move("a.log", "away/a.log");

        await files.StartAsync("a.log");
        await files.UntilHealthAsync(HealthState.Unhealthy, "no such file");
        files.Move("away/a.log", "a.log");
        await files.Receiver.UntilLineAsync("2");

        Assert.Equal(["2"], files.Receiver.Texts);
        Assert.Equal(0, files.CountLost());
    }

    [Fact]
    public async Task The_search_for_a_copy_waits_for_descriptors()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);

        files.FileSystem.Limit = 4;
        files.Rewrite("a.log.1", "1\n2\n");
        files.Rewrite("a.log", "3\n");
        await files.UntilHealthAsync(HealthState.Unhealthy, "ulimit -n");
        files.FileSystem.Limit = null;
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(["1", "2", "3"], files.Receiver.Texts);
        await files.UntilHealthAsync(HealthState.Healthy);
    }

    [Fact]
    public void Targets_below_a_folder_that_cannot_be_listed_are_kept()
    {
        var (earlier, now) = (new FileMatches(), new FileMatches { Unreadable = { "/pods" } });
        earlier.Targets.AddRange([FileSourceFixture.Target("/pods/a/0.log"), FileSourceFixture.Target("/pods2/0.log")]);

        now.KeepUnlisted(earlier);

        Assert.Equal("/pods/a/0.log", Assert.Single(now.Targets)["__path__"]);
    }

    [Theory]
    [InlineData(LibC.ErrorFilesOpenByProcess, "fs.inotify.max_user_instances")]
    [InlineData(LibC.ErrorNoSpace, "fs.inotify.max_user_watches")]
    public void The_inotify_warning_names_the_exhausted_limit(int error, string sysctl) =>
        Assert.Contains(sysctl, FileWatches.DescribeFailure(error), StringComparison.Ordinal);
}
