using Weir.Node.Sources.Files;
using Weir.Node.Sources.Files.Reading;
using Weir.Node.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.Node.Tests.Sources.Files;

public sealed class DeletedFilesTests
{
    private readonly ManualTime _time = new();
    private readonly MemoryPositions _positions = new();
    private readonly Disk _disk = new();
    private readonly DeletedFiles _deleted;

    public DeletedFilesTests() => _deleted = new DeletedFiles("c", _positions, _disk, _time);

    [Fact]
    public async Task Only_positions_of_files_that_are_missing_for_a_day_are_removed()
    {
        string[] kept = ["/denied/a", "/logs/present", "/logs/rotated", "/logs/tailed"];
        foreach (var path in kept.Concat(["/logs/deleted", "/deleted/a"])) Put(path);
        _positions.Put(new SourcePosition(new("c", "watched since"), 1, ""));
        _disk.Logs = ["/logs/rotated.1.gz", "/logs/present"];

        Assert.Equal(7, (await PassAsync(hours: 24)).Count);
        Assert.Equal(kept.Prepend(""), await PassAsync(hours: 1));
    }

    [Fact]
    public async Task A_file_that_returns_starts_a_new_day()
    {
        Put("/logs/a");
        await PassAsync(hours: 20);
        _disk.Logs = ["/logs/a"];
        await PassAsync(hours: 1);
        _disk.Logs = [];

        Assert.Single(await PassAsync(hours: 24));
        Assert.Empty(await PassAsync(hours: 1));
    }

    [Fact]
    public async Task A_running_source_removes_the_position_of_a_deleted_file()
    {
        await using var files = new FileSourceFixture(time: _time);
        var key = FileKeys.Of(files.Host.Id, files.PathOf("deleted.log"), 0, 1);
        files.Positions.Begin(new SourcePosition(key, 1, "")).Release();
        Assert.NotNull(files.Positions.Find(key));

        await files.StartAsync("other.log");

        await Signals.PollAsync("the position is removed", () =>
        {
            _time.Advance(TimeSpan.FromHours(6));
            return files.Positions.Find(key) is null;
        });
    }

    private void Put(string path) => _positions.Put(new SourcePosition(FileKeys.Of("c", path, 0, 1), 1, ""));

    private async Task<List<string>> PassAsync(int hours)
    {
        for (var hour = 0; hour < hours; hour++)
        {
            _time.Advance(TimeSpan.FromHours(1));
            _deleted.Sweep(_ => false);
            await _deleted.Check!;
            _deleted.Sweep(reader => reader.Path == "/logs/tailed"); // its tail has started during the check
        }

        return [.. _positions.List("c").Select(one => FileKeys.GetReader(one).Path).Order(StringComparer.Ordinal)];
    }

    private sealed class Disk : LogFileSystem
    {
        public string[] Logs { get; set; } = [];

        public override string[] List(string folder) => folder switch
        {
            "/logs" => Logs,
            "/denied" => throw new UnauthorizedAccessException(),
            _ => throw new DirectoryNotFoundException(),
        };
    }
}
