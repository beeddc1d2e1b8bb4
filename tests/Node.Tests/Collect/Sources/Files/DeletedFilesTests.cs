using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class DeletedFilesTests
{
    private readonly ManualTime _time = new();
    private readonly MemoryPositions _positions = new();
    private readonly Disk _disk = new();
    private readonly List<(string Path, int Slot)> _tailed = [];
    private int _age;

    [Fact]
    public async Task Age_alone_removes_no_position()
    {
        Put("/share/a", "/logs/deleted");
        var deleted = Create(missingMax: 2);

        for (var day = 0; day < 30; day++)
        {
            _time.Advance(TimeSpan.FromDays(1));
            Assert.Equal(["/logs/deleted", "/share/a"], await SweepAsync(deleted));
        }
    }

    [Fact]
    public async Task The_first_sweep_of_a_run_removes_only_missing_files()
    {
        string[] kept = ["/denied/a", "/logs/present", "/logs/returned", "/logs/rotated", "/logs/tailed"];
        Put([.. kept, "/logs/deleted", "/deleted/a", "/deleted/newest"]);
        _positions.Put(new SourcePosition(new("c", "watched since"), 1, ""));
        _tailed.Add(("/logs/tailed", 0));

        Assert.Equal(["", "/deleted/newest", .. kept], await SweepAsync(Create(missingMax: 1)));
    }

    [Theory]
    [InlineData(4, "/logs/new /logs/pod/0 /share/new /share/old")]
    [InlineData(2, "/share/new /share/old")]
    [InlineData(1, "/share/new")]
    public async Task The_oldest_go_first_and_those_of_an_empty_mount_point_last(int missingMax, string expected)
    {
        Put("/share/old", "/share/new", "/logs/old", "/logs/pod/0", "/logs/new");

        Assert.Equal(expected.Split(' '), await SweepAsync(Create(missingMax)));
    }

    [Theory]
    [InlineData(10, 110)]
    [InlineData(11, 100)]
    public async Task Only_fast_growth_is_pruned_within_the_hour(int added, int kept)
    {
        var deleted = Create(missingMax: 100);
        Put([.. Enumerable.Range(0, 150).Select(number => $"/logs/{number}")]);
        await SweepAsync(deleted);
        Put([.. Enumerable.Range(150, added).Select(number => $"/logs/{number}")]);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(kept, (await SweepAsync(deleted)).Count);
    }

    [Fact]
    public async Task As_many_may_be_missing_as_were_ever_followed_at_once()
    {
        Put("/share/a", "/share/b", "/share/c");
        _tailed.AddRange([("/share/a", 0), ("/share/b", 0), ("/share/c", 0)]);
        await SweepAsync(Create(missingMax: 1));
        _tailed.Clear();

        Assert.Equal(3, (await SweepAsync(Create(missingMax: 1))).Count);
    }

    [Fact]
    public async Task A_source_prunes_its_positions_when_it_starts()
    {
        await using var files = new FileSourceFixture();
        for (var i = 0; i < PositionLimit.MissingMin + 100; i++)
        {
            var key = FileKeys.Of(files.Host.Id, files.PathOf($"deleted-{i}.log"), 0, 1);
            files.Positions.Begin(new SourcePosition(key, 1, "")).Release();
        }

        await files.StartAsync("other.log");

        await Signals.PollAsync("the excess is removed", () => PositionLimit.MissingMin
            == files.Positions.List(files.Host.Id).Count(position => FileKeys.GetReader(position).Path.Length > 0));
    }

    [Theory]
    [InlineData(100, 0)]
    [InlineData(6000, 1)]
    public async Task Memory_is_returned_once_after_many_positions_were_removed(int paths, int expected)
    {
        Put([.. Enumerable.Range(0, paths).Select(number => $"/logs/{number}")]);
        var returns = 0;
        var deleted = new DeletedFiles("c", _positions, _disk, TimeProvider.System, _ => false)
        {
            Limit = new PositionLimit("c", _positions, missingMin: 1),
            ReturnMemory = () => returns++,
        };

        for (var sweeps = 0; sweeps < 3; sweeps++) await SweepAsync(deleted);

        Assert.Equal(expected, returns);
    }

    [Fact]
    public async Task Memory_is_also_returned_when_small_removals_add_up()
    {
        var returns = 0;
        var deleted = new DeletedFiles("c", _positions, _disk, _time, _ => false)
        {
            Limit = new PositionLimit("c", _positions, missingMin: 1),
            ReturnMemory = () => returns++,
        };

        for (var minute = 0; minute < 5; minute++)
        {
            Put([.. Enumerable.Range(0, 2000).Select(number => $"/logs/{minute}-{number}")]);
            _time.Advance(TimeSpan.FromMinutes(1));
            await SweepAsync(deleted);
        }

        Assert.Equal(1, returns);
    }

    /// <summary>Each file was last written after those before it.</summary>
    private void Put(params string[] paths)
    {
        foreach (var path in paths)
        {
            var place = default(FilePlace) with { Modified = ++_age };
            _positions.Put(new SourcePosition(FileKeys.Of("c", path, 0, 1), 1, place.Format()));
        }
    }

    private DeletedFiles Create(int missingMax) => new("c", _positions, _disk, _time, path => path == "/logs/returned")
    {
        Limit = new PositionLimit("c", _positions, missingMax),
    };

    private async Task<List<string>> SweepAsync(DeletedFiles deleted)
    {
        deleted.Sweep(_tailed, [GlobPattern.Parse("/logs/**"), GlobPattern.Parse("/share/*")], default);
        await deleted.Check;
        return [.. _positions.List("c").Select(one => FileKeys.GetReader(one).Path).Order(StringComparer.Ordinal)];
    }

    private sealed class Disk : LogFileSystem
    {
        public override string[] List(string folder) => folder switch
        {
            "/logs" => ["/logs/rotated.1.gz", "/logs/present"],
            "/share" => [],
            "/denied" => throw new UnauthorizedAccessException(),
            _ => throw new DirectoryNotFoundException(),
        };
    }
}
