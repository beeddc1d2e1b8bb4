using Weir.Node.Collect.Sources.Files;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FileSourceTests
{
    [Fact]
    public async Task Appended_lines_arrive_in_order_with_their_labels()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntwo\r\n\nfour\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(4);

        files.Write("a.log", "five\nsix\n");
        await files.Receiver.UntilCountAsync(6);

        Assert.Equal(["one", "two", "", "four", "five", "six"], files.Receiver.Texts);
        Assert.All(files.Receiver.Lines, line =>
            Assert.Equal($"{{filename=\"{files.PathOf("a.log")}\", job=\"test\"}}", line.Labels));
        Assert.Equal([0, 4, 9, 10, 15, 20], files.Receiver.Lines.Select(line => line.Resume));
    }

    [Fact]
    public async Task Timestamps_of_a_file_rise_with_every_line()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", string.Concat(Enumerable.Repeat("same\n", 5000)));

        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(5000);

        var stamps = files.Receiver.Lines.Select(line => line.Timestamp).ToList();
        Assert.Equal(stamps.Distinct().Order(), stamps);
    }

    [Fact]
    public async Task A_last_line_waits_for_its_line_feed()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\nhal");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);

        files.Write("a.log", "f");
        files.Write("a.log", " done\n");
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(["one", "half done"], files.Receiver.Texts);
        Assert.Equal(4, files.Receiver.Lines[1].Resume);
    }

    [Fact]
    public async Task A_file_that_appears_later_is_read_from_its_start()
    {
        await using var files = new FileSourceFixture();
        await files.StartAsync("a.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Unhealthy, "the problem reported");
        Assert.Equal(["file.missing"], files.Host.Codes);

        files.Write("a.log", "one\n");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["one"], files.Receiver.Texts);
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Healthy, "health again");
    }

    [Fact]
    public async Task A_restart_goes_on_after_what_is_durable()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntwo\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 8);
        await files.KillAsync();

        files.Write("a.log", "three\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["three"], files.Receiver.Texts);
    }

    [Fact]
    public async Task What_was_taken_but_not_durable_is_read_again()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);
        files.Receiver.Hold();
        files.Write("a.log", "two\n");
        await files.Receiver.UntilAsync(() => files.Receiver.HeldCount == 1, "a held batch");
        await files.KillAsync();

        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["two"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_file_whose_lines_are_not_taken_shows_its_true_position_and_size()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);
        await files.KillAsync();
        files.Write("a.log", "two\nthree\n");
        files.Receiver.Close();

        await files.StartAsync("a.log");
        await files.UntilShownAsync("the waiting file", state => (state.Position, state.Size) == (4, 14));
        files.Write("a.log", "four\n");
        await files.UntilShownAsync("its new size", state => (state.Position, state.Size) == (4, 19));
        files.Receiver.Reopen();
        await files.UntilShownAsync("the file read", state => (state.Position, state.Size) == (19, 19));

        Assert.Equal(["two", "three", "four"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_changed_label_reads_nothing_again()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\n");
        await files.StartAsync([FileSourceFixture.Target(files.PathOf("a.log"), ("env", "old"))]);
        await files.UntilDurableAsync("a.log", 4);
        await files.ApplyAsync([FileSourceFixture.Target(files.PathOf("a.log"), ("env", "new"))]);
        await files.Host.UntilAsync(() => files.States is [{ } state], "the one tail");

        await files.KillAsync();
        await files.StartAsync([FileSourceFixture.Target(files.PathOf("a.log"), ("env", "newer"), ("__hidden", "x"))]);
        files.Write("a.log", "two\n");
        await files.Receiver.UntilCountAsync(1);

        var line = Assert.Single(files.Receiver.Lines);
        Assert.Equal("two", line.Line);
        Assert.Contains("env=\"newer\"", line.Labels);
        Assert.DoesNotContain("hidden", line.Labels);
    }

    [Fact]
    public async Task One_path_with_two_label_sets_is_two_streams()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\n");
        var path = files.PathOf("a.log");

        await files.StartAsync(
            [FileSourceFixture.Target(path, ("env", "a")), FileSourceFixture.Target(path, ("env", "b")),
                FileSourceFixture.Target(path, ("env", "b"))]);
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(["one", "one"], files.Receiver.Texts);
        Assert.Equal(2, files.Receiver.Lines.Select(line => line.Labels).Distinct().Count());
        Assert.Equal(2, files.Positions.Durable.Count(position => position.Offset == 4));
    }

    [Theory]
    [InlineData("relative", false)]
    [InlineData("relative", true)]
    [InlineData("dots", false)]
    [InlineData("dots", true)]
    public async Task A_file_has_one_name_however_its_path_is_written(string form, bool isGlob)
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with
        {
            FileMatch = new FileMatchOptions { Enabled = isGlob, SyncPeriod = TimeSpan.FromMinutes(5) },
        };
        files.Write("a.log", "one\n");
        var folder = form == "dots"
            ? $"{files.Folder}/./x/..//" : Path.GetRelativePath(Environment.CurrentDirectory, files.Folder);

        await files.StartAsync([FileSourceFixture.Target($"{folder}/{(isGlob ? "[a]*" : "a.log")}")]);
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal("one", Assert.Single(files.Receiver.Texts));
        Assert.Equal($"{{filename=\"{files.PathOf("a.log")}\"}}", files.Receiver.Lines[0].Labels);
        Assert.Equal(files.PathOf("a.log"), files.States[0].Path);
    }

    [Fact]
    public async Task A_relative_exclusion_leaves_files_out()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with
        {
            FileMatch = new FileMatchOptions { Enabled = true, SyncPeriod = TimeSpan.FromMinutes(5) },
        };
        files.Write("a.log", "one\n");
        files.Write("b.log", "two\n");
        files.Write("c.gz", "three\n");
        var folder = Path.GetRelativePath(Environment.CurrentDirectory, files.Folder);

        await files.StartAsync(
            [FileSourceFixture.Target($"{folder}/*", ("__path_exclude__", $"{{{folder}/b.*,**/*.gz}}"))]);
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(files.PathOf("a.log"), Assert.Single(files.States).Path);
    }

    [Fact]
    [Provokes("file.is_directory", "file.not_regular")]
    public async Task What_cannot_be_read_is_reported_and_others_are_read()
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("folder"));
        files.Write("a.log", "one\n");

        await files.StartAsync("folder", "a.log", "missing.log", "/dev/null");
        await files.Receiver.UntilCountAsync(1);
        await files.Host.UntilCodesAsync("file.is_directory", "file.not_regular", "file.missing");

        Assert.Equal(["one"], files.Receiver.Texts);
        Assert.Equal(files.PathOf("a.log"), Assert.Single(files.States, state => state.Problem is null).Path);
    }

    [Fact]
    public async Task The_state_shows_position_size_and_lag()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntw");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);
        await files.Receiver.UntilAsync(() => files.States is [{ Position: 4 }], "the position shown");

        var state = Assert.Single(files.States);

        Assert.Equal((4, 6, 2, 0), (state.Position, state.Size, state.Lag, state.Pending));
        Assert.True(state.Inode > 0);
        Assert.Equal(1, files.Counter("loki_source_file_read_lines_total", "a.log"));
        Assert.Equal(4, files.Counter("loki_source_file_read_bytes_total", "a.log"));
    }
}
