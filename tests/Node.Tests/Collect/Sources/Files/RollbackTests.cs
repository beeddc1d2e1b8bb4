using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A deploy replaces the folder of a log, and a rollback restores it.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private const string Log = "current/a.log";

    private DateTime _written = TimeProvider.System.GetUtcNow().UtcDateTime.AddDays(-10);
    private string? _release;

    private FileSourceFixture Files { get; } = new(inotify: false);

    private List<ReadPart> Stored => [.. Files.Positions.Durable.Select(ReadPart.Of).OfType<ReadPart>()];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Files.DisposeAsync();

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task The_log_of_an_earlier_release_resumes_at_its_position(bool isLink, bool restarts)
    {
        if (!restarts) Files.Timings = Files.Timings with { RenamedQuiet = TimeSpan.Zero };
        await Files.StartAsync(Log);
        foreach (var release in new[] { "1", "22", "333" }) await DeployAsync(release, isLink);
        if (restarts)
        {
            await Files.KillAsync();
            Files.Timings = Files.Timings with { RenamedQuiet = TimeSpan.Zero };
            await Files.StartAsync(Log);
        }

        await Signals.PollAsync("the old logs", () => Stored.Count(read => !read.Place.IsDone) == 1);
        Switch("1", isLink);
        Files.Write(Log, "back\n");
        await Files.Receiver.UntilLineAsync("back");

        Assert.Equal(["back"], Files.Receiver.Texts.Skip(restarts ? 0 : 3));
    }

    [Fact]
    public async Task A_link_that_moves_during_a_stop_loses_and_repeats_no_line()
    {
        await Files.StartAsync(Log);
        await DeployAsync("1", isLink: true);
        await DeployAsync("22", isLink: true);
        await Files.KillAsync();

        Files.Write(Log, "unread\n");
        Switch("1", isLink: true);
        Files.Write(Log, "back\n");
        await Files.StartAsync(Log);
        await Files.Receiver.UntilLineAsync("back");

        Assert.Equal(["unread", "back"], Files.Receiver.Texts);
        Assert.Equal(0, Files.Counter("weir_source_file_files_lost_total", Log));
    }

    [Fact]
    public async Task A_moved_link_is_noticed_without_the_periodic_check()
    {
        await using var files = new FileSourceFixture();
        foreach (var release in new[] { "good", "bad" }) Directory.CreateDirectory(files.PathOf($"{release}/log"));
        files.Write("good/log/a.log", "before\n");
        Directory.CreateSymbolicLink(files.PathOf("current"), "good");
        await files.StartAsync("current/log/a.log");
        await files.Receiver.UntilLineAsync("before");

        foreach (var release in new[] { "bad", "good" })
        {
            File.Delete(files.PathOf("current"));
            Directory.CreateSymbolicLink(files.PathOf("current"), release);
            files.Write("current/log/a.log", $"{release}\n");
            await files.Receiver.UntilLineAsync(release);
        }

        Assert.Equal(["before", "bad", "good"], files.Receiver.Texts);
    }

    [Fact]
    public async Task The_positions_of_earlier_releases_are_limited()
    {
        Files.Timings = Files.Timings with { RenamedQuiet = TimeSpan.Zero };
        await Files.StartAsync(Log);

        for (var length = 1; length < FormerFiles.FilesMax + 4; length++)
            await DeployAsync(new string('x', length), isLink: true);

        await Signals.PollAsync("the limit", () => Stored.Count == FormerFiles.FilesMax + 1);
    }

    /// <summary>Each log has its own length, and has been quiet for an hour at the next deploy.</summary>
    private async Task DeployAsync(string release, bool isLink)
    {
        Files.AwaitTick();
        Directory.CreateDirectory(Files.PathOf(release));
        Files.Write($"{release}/a.log", $"{release}\n");
        _written = _written.AddHours(1);
        File.SetLastWriteTimeUtc(Files.PathOf($"{release}/a.log"), _written);
        Switch(release, isLink);
        await Files.UntilDurableAsync(Log, release.Length + 1);
    }

    private void Switch(string release, bool isLink)
    {
        var current = Files.PathOf("current");
        if (isLink)
        {
            File.Delete(current);
            Directory.CreateSymbolicLink(current, release);
            return;
        }

        if (_release is not null) Directory.Move(current, Files.PathOf(_release));
        Directory.Move(Files.PathOf(release), current);
        _release = release;
    }
}
