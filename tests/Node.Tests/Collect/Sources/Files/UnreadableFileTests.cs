using Weir.Node.Collect.Sources.Files;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A file that cannot be opened for a while keeps its position.</summary>
public sealed class UnreadableFileTests
{
    [Theory]
    [InlineData("a.log", false, LibC.ErrorAccess, "file.denied")]
    [InlineData("a.log", false, LibC.ErrorFilesOpenByProcess, "file.no_descriptors")]
    [InlineData("a.log.1", true, LibC.ErrorAccess, "file.denied")]
    [InlineData("", true, LibC.ErrorFilesOpenByProcess, "file.no_descriptors")]
    [Provokes("file.denied", "file.no_descriptors")]
    public async Task A_known_file_that_is_unreadable_at_the_start_is_resumed_later(
        string name, bool rotates, int error, string code)
    {
        await using var files = new FileSourceFixture(inotify: false);
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        if (rotates) files.Move("a.log", "a.log.1");
        files.Write("a.log", "3\n");

        files.FileSystem.Errors[files.PathOf(name)] = error;
        await files.StartAsync("a.log");
        var fault = await files.UntilFaultAsync(code);
        Assert.Equal(name == "a.log.1" ? files.PathOf(name) : "", fault["rotated"]);
        files.FileSystem.Errors.Clear();
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(["2", "3"], files.Receiver.Texts);
        await files.UntilHealthAsync(HealthState.Healthy);
    }

    [Theory]
    [InlineData(LibC.ErrorAccess)]
    [InlineData(FaultyFileSystem.ErrorInputOutput)]
    public async Task A_rotated_file_that_stays_unreadable_counts_as_lost_and_the_current_one_is_read(int error)
    {
        await using var files = new FileSourceFixture();
        files.Timings = files.Timings with { UnreadablePatience = TimeSpan.Zero };
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        files.Move("a.log", "a.log.1");
        files.Write("a.log", "3\n");

        files.FileSystem.Errors[files.PathOf("a.log.1")] = error;
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(1, files.CountLost());
    }

    [Theory]
    [InlineData("2\n", false, 1, "1 3")]
    [InlineData("", false, 0, "1 3")]
    [InlineData("2\n", true, 0, "1 2 3")]
    public async Task An_unreadable_file_that_is_rotated_away_is_read_or_counts_as_lost(
        string content, bool becomesReadable, int lost, string lines)
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);
        files.FileSystem.Errors[files.PathOf("a.log")] = LibC.ErrorAccess;
        files.Move("a.log", "a.log.2");
        files.Write("a.log", content);
        await files.UntilFaultAsync("file.denied");

        if (!becomesReadable) files.FileSystem.Errors[files.PathOf("a.log.1")] = LibC.ErrorAccess;
        files.Move("a.log", "a.log.1");
        files.FileSystem.Errors.TryRemove(files.PathOf("a.log"), out _);
        files.Write("a.log", "3\n");
        await files.Receiver.UntilLineAsync("3");

        Assert.Equal(lines.Split(' '), files.Receiver.Texts);
        Assert.Equal(lost, files.CountLost());
    }

    [Fact]
    [Provokes("file.missing")]
    public async Task A_file_on_a_volume_that_is_mounted_late_is_resumed()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("1\n");
        files.Write("a.log", "2\n");
        Directory.CreateDirectory(files.PathOf("away"));
        files.Move("a.log", "away/a.log");

        await files.StartAsync("a.log");
        await files.UntilFaultAsync("file.missing");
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
        await files.UntilFaultAsync("file.no_descriptors");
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

    [Fact]
    [Provokes("file.unreadable")]
    public async Task A_read_error_of_an_open_file_is_reported_until_a_read_succeeds()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);

        files.FileSystem.Delay = () => throw new IOException("injected", hresult: 5);
        files.Write("a.log", "2\n");
        await files.Host.UntilCodesAsync("file.unreadable");
        files.FileSystem.Delay = () => { };

        await files.Receiver.UntilLineAsync("2");
        await files.Host.UntilCodesAsync();
        Assert.Equal(["1", "2"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_read_that_fails_during_a_stop_is_repeated_after_the_start()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var diskResponse = new ManualResetEventSlim();
        files.FileSystem.Delay = () =>
        {
            // The disk hangs for a while before it reports the error.
            if (reading.TrySetResult() && !diskResponse.Wait(500)) throw new IOException("injected", hresult: 5);
        };
        files.Write("a.log", "2\n");
        await reading.Task.WaitAsync(Signals.Patience);

        Assert.Null(await Record.ExceptionAsync(files.StopAsync));

        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("2");
    }

    [Fact]
    [Provokes("file.rotated_unreadable")]
    public async Task An_unreadable_file_that_came_and_was_rotated_during_a_downtime_is_named()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("1\n");
        files.Move("a.log", "a.log.2");
        files.Rewrite("a.log.1", "2\n");
        files.Rewrite("a.log", "3\n");

        files.FileSystem.Errors[files.PathOf("a.log.1")] = LibC.ErrorAccess;
        await files.StartAsync("a.log");

        Assert.Equal(files.PathOf("a.log.1"), (await files.UntilFaultAsync("file.rotated_unreadable"))["rotated"]);
    }

    [Theory]
    [InlineData("*.log", false, "file.skipped")]
    [InlineData("*.log", true, "file.denied")]
    [InlineData("{a,b}.log", false, "file.denied")]
    [InlineData("*.log a.log", false, "file.denied")]
    [InlineData("a*.log b*.log", false, "file.denied")]
    [Provokes("file.skipped")]
    public async Task A_denied_file_is_a_note_only_if_it_is_new_and_a_wildcard_found_it_beside_readable_ones(
        string globs, bool wasRead, string code)
    {
        await using var files = new FileSourceFixture();
        if (wasRead) await files.ReadAndKillAsync("1\n");
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        files.Write("a.log", "2\n");
        files.Write("b.log", "3\n");

        files.FileSystem.Errors[files.PathOf("a.log")] = LibC.ErrorAccess;
        await files.StartAsync(globs.Split(' '));

        await files.Host.UntilCodesAsync(code);
    }

    [Fact]
    [Provokes("file.unresponsive")]
    public async Task A_read_that_hangs_is_reported_until_it_returns()
    {
        var time = new SkippingTime();
        using var hanging = new SemaphoreSlim(0);
        using var resumed = new ManualResetEventSlim();
        await using var files = new FileSourceFixture(time: time);
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);
        await files.UntilHealthAsync(HealthState.Healthy);
        files.FileSystem.Delay = () =>
        {
            hanging.Release();
            resumed.Wait(Signals.Patience);
        };

        files.Write("a.log", "2\n");
        Assert.True(await hanging.WaitAsync(Signals.Patience));
        time.Skip(TimeSpan.FromMinutes(1));
        var faults = files.ReadProgress().Faults;
        resumed.Set();
        await files.Receiver.UntilLineAsync("2");

        Assert.Equal("file.unresponsive", Assert.Single(faults).Code);
        Assert.Empty(files.ReadProgress().Faults);
    }
}
