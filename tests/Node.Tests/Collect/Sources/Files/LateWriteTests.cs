using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>An application keeps writing to a rotated file that Weir has closed.</summary>
public sealed class LateWriteTests
{
    [Theory]
    [InlineData("a.log.1", true)]
    [InlineData("a.log.1", false)] // the path is no target any more
    [InlineData("old/a.log.1", true)]
    public async Task The_file_is_opened_again_and_read_on(string rotated, bool isRecreated)
    {
        await using var files = await RotateAsync(rotated, isRecreated);

        files.Write(rotated, "late\n");
        await files.Receiver.UntilLineAsync("late");
        await UntilClosedAsync(files, rotated);
        files.Write(rotated, "later\n");
        await files.Receiver.UntilLineAsync("later");

        Assert.Equal(["one", "late", "later"], files.Receiver.Texts);
        Assert.Single(files.Receiver.Lines.Select(line => line.Labels).Distinct());
        Assert.Empty(files.ReadProgress().Faults);
    }

    [Fact]
    public async Task A_file_that_is_out_of_reach_is_a_loss()
    {
        await using var files = await RotateAsync("elsewhere/kept", isRecreated: true);

        files.Write("elsewhere/kept", "late\n");

        await Signals.PollAsync("the problem", () => files.ReadProgress().Faults is [{ Code: "file.still_written" }]);
        Assert.Equal(1, files.CountLost());
    }

    [Fact]
    public async Task A_file_that_is_written_over_is_let_go()
    {
        await using var files = await RotateAsync("a.log.1", isRecreated: true);
        files.Write("a.log", "two\n");
        await files.Receiver.UntilLineAsync("two");
        var examined = files.FileSystem.NamesExamined;

        files.Rewrite("a.log.1", "shredded\n");
        await Signals.PollAsync("the search", () => files.FileSystem.NamesExamined > examined);
        files.Write("a.log", "three\n");
        await files.Receiver.UntilLineAsync("three");

        Assert.Equal(["one", "two", "three"], files.Receiver.Texts);
        Assert.Empty(files.ReadProgress().Faults);
    }

    [Fact]
    public void A_record_survives_any_text() => Fuzz.Run(200, random =>
    {
        string CreateText() => new(random.GetItems<char>("a =,:%\n/é", random.Next(1, 8)));
        var record = new PathRecord(
            Enumerable.Range(1, random.Next(3)).ToDictionary(one => (long)one, _ => random.NextInt64()),
            random.Next(2) == 0 ? null : CreateText(), [new(CreateText(), CreateText())]);
        if (record.Ends.Count > 0 && random.Next(2) == 0)
        {
            var seen = new Sighting(random.Next(64, 1000), new(64, (uint)random.NextInt64()));
            record = record with { Sightings = new Dictionary<long, Sighting> { [1] = seen } };
        }

        var parsed = PathRecord.Parse(new(default, 0, record.Format()))!;

        Assert.Equal(record.Ends, parsed.Ends);
        Assert.Equal(record.Sightings, parsed.Sightings);
        Assert.Equal(record.OldFolder, parsed.OldFolder);
        Assert.Equal(record.Labels, parsed.Labels);
        Assert.Null(PathRecord.Parse(new(default, 0, CreateText())));
    });

    private static async Task<FileSourceFixture> RotateAsync(string rotated, bool isRecreated)
    {
        var files = new FileSourceFixture();
        files.Timings = files.Timings with { RenamedQuiet = TimeSpan.Zero };
        files.Options = files.Options with
        {
            FileMatch = new() { Enabled = true, SyncPeriod = TimeSpan.FromMilliseconds(50) },
        };
        Directory.CreateDirectory(Path.GetDirectoryName(files.PathOf(rotated))!);
        files.Write("a.log", "one\n");
        await files.StartAsync("*.log");
        await files.UntilDurableAsync("a.log", 4);
        files.Move("a.log", rotated);
        if (isRecreated) files.Write("a.log", "");
        await UntilClosedAsync(files, rotated);
        await Signals.PollAsync("the targets", () => files.States.Count == (isRecreated ? 1 : 0));
        return files;
    }

    private static Task UntilClosedAsync(FileSourceFixture files, string name) => Signals.PollAsync(
        $"{name} is closed", () => !Directory.EnumerateFileSystemEntries("/proc/self/fd")
            .Any(link => new FileInfo(link).LinkTarget == files.PathOf(name)));
}
