using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Tests.Collect.Sources.FileLog;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Excluded files that are named like rotated ones: some are private, and some are generations.</summary>
public sealed class ExclusionTests : IAsyncLifetime
{
    private const string ThroughFileMatch = """
        local.file_match 'a' { path_targets = [{__path__ = 'DIR/*.log', __path_exclude__ = 'DIR/a_*.log'}] }
        loki.source.file 'a' { targets = local.file_match.a.targets; forward_to = [otelcol.receiver.loki.a.receiver] }
        otelcol.receiver.loki 'a' { output { logs = [otelcol.exporter.debug.kept.input] } }
        """;

    private readonly FileSourceFixture _files = new();

    private IEnumerable<string> Notes => _files.ReadProgress().Faults
        .Where(fault => fault.Code == "file.rotated_excluded").Select(fault => Path.GetFileName(fault["rotated"]));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _files.DisposeAsync();

    [Theory]
    [InlineData("a.log.1", "a.log.22.gz", true)]
    [InlineData("a-2026-03-01.log", "a-2026-03-02.log.gz", true)]
    [InlineData("a-Mon.log", "a-Tue.log", true)]
    [InlineData("a-2026-03-01.log", "a_2026-03-01.log", false)]
    [InlineData("a.log.old", "a.log.bak", false)]
    public void A_scheme_ignores_numbers_dates_and_compression(string one, string other, bool isSame) =>
        Assert.Equal(isSame, RotatedNames.GetScheme(one) == RotatedNames.GetScheme(other));

    [Theory]
    [InlineData("a_2026-03-01.log", "a.log.1", false)]
    [InlineData("a_2026-03-01.log", "a.log.1", true)]
    [InlineData("a_2026-03-01.log", "a_2026-03-02.log", true)]
    [InlineData("a.log.20260301", "a.log.1", false)]
    [InlineData("a.log.20260301", "a.log.20260302", true)]
    [InlineData("a.log.7", "a.log.1", true)]
    [InlineData("a.log.7", "", true)]
    public async Task A_neighbour_that_existed_before_the_rotation_is_never_sent(
        string neighbour, string rotated, bool isDown)
    {
        await ReadFirstAsync(neighbour);
        _files.Rewrite(neighbour, "private\n");
        if (isDown) await _files.KillAsync();

        _files.AwaitTick();
        if (rotated.Length > 0) _files.Move("a.log", rotated);
        _files.Write("a.log", "new\n");
        _files.AwaitTick();
        _files.Write(neighbour, "private\n");
        if (isDown) await StartAsync(neighbour);
        await _files.Receiver.UntilLineAsync("new");
        await _files.UntilDurableAsync("a.log", rotated.Length > 0 ? "new\n".Length : "first\nnew\n".Length);
        Assert.DoesNotContain("private", _files.Receiver.Texts);
        await _files.KillAsync();
        _files.Write("a.log", "last\n");
        await StartAsync(neighbour);
        await _files.Receiver.UntilLineAsync("last");

        Assert.DoesNotContain("private", _files.Receiver.Texts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_neighbour_is_not_sent_when_the_rotated_log_is_compressed_at_once(bool isDown)
    {
        await ReadFirstAsync("a.log.2026*");
        _files.Rewrite("a.log.2026-03-01", "private\n");
        if (isDown) await _files.KillAsync();

        _files.AwaitTick();
        _files.Move("a.log", "a.log.1");
        _files.Compress("a.log.1", keepsTime: true);
        _files.Rewrite("a.log", "new\n");
        if (isDown) await StartAsync("a.log.2026*");
        await _files.Receiver.UntilLineAsync("new");

        Assert.DoesNotContain("private", _files.Receiver.Texts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_rest_of_a_log_that_was_rotated_away_arrives_only_if_a_glob_still_selects_it(bool isSelected)
    {
        await ReadFirstAsync("none");
        await _files.KillAsync();
        _files.Write("a.log", "rest\n");
        _files.Move("a.log", "a.log.1");

        await _files.StartAsync(
        [
            FileSourceFixture.Target(_files.PathOf("*.log"), ("__path_exclude__", _files.PathOf("a.log"))),
            FileSourceFixture.Target(_files.PathOf(isSelected ? "a*.log" : "b*.log")),
        ]);
        await Signals.PollAsync("the rest, or the end of the path's record", () => _files.Receiver.Texts.Count > 0
            || _files.Positions.List(PathRecord.GetComponent(_files.Host.Id)).Count == 0);

        Assert.Equal(isSelected ? ["rest"] : [], _files.Receiver.Texts);
    }

    [Theory]
    [InlineData("number")]
    [InlineData("number copy")]
    public async Task A_log_that_is_excluded_after_a_rotation_is_not_followed_any_longer(string rotation)
    {
        await ReadFirstAsync("none");
        Rotate(rotation, 1);
        await _files.Receiver.UntilLineAsync("after 1");

        await _files.ApplyAsync(
            [FileSourceFixture.Target(_files.PathOf("*.log"), ("__path_exclude__", _files.PathOf("a.log")))]);

        await Signals.PollAsync("the end of the tail", () => _files.States.Count == 0);
    }

    [Fact]
    public async Task A_neighbour_is_not_sent_when_it_is_compressed_or_begins_like_the_log()
    {
        await ReadFirstAsync("a_*.log");
        await _files.KillAsync();

        _files.Rewrite("a_2026-03-01.log", "private\n");
        _files.Compress("a_2026-03-01.log", keepsTime: true);
        _files.Rewrite("a_2026-03-02.log", "first\n");
        _files.Rewrite("a.log", "new\n");
        _files.AwaitTick();
        _files.Write("a_2026-03-02.log", "private\n");
        await StartAsync("a_*.log");
        await _files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], _files.Receiver.Texts);
    }

    [Theory]
    [InlineData("shift")]
    [InlineData("shift and compress")]
    [InlineData("shift and write late")]
    [InlineData("copy")]
    [InlineData("date")]
    [InlineData("date and write late")]
    [InlineData("infix")]
    [InlineData("infix and compress")]
    [InlineData("infix and copy")]
    public async Task Excluded_generations_of_an_outage_arrive(string rotation)
    {
        const string excluded = "{*.gz,*.log?*,a-*}";
        await ReadFirstAsync(excluded);
        await _files.KillAsync();
        _files.Write("a.log", "unread\n");

        Rotate(rotation, number: 1);
        Rotate(rotation, number: 2);
        await StartAsync(excluded);
        await _files.Receiver.UntilLineAsync("after 2");

        Assert.Equal(["unread", "after 1", "after 2"], _files.Receiver.Texts.Where(text => text != "late"));
        Assert.Empty(Notes);
    }

    [Fact]
    [Provokes("file.rotated_excluded")]
    public async Task A_likely_generation_that_is_left_unread_is_a_warning()
    {
        await ReadFirstAsync("a-*");
        await _files.KillAsync();

        _files.Move("a.log", "a.log.1");
        _files.Rewrite("a-2026-03-01.log", "whose?\n");
        _files.Rewrite("a.log", "new\n");
        await StartAsync("a-*");
        await _files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], _files.Receiver.Texts);
        Assert.Equal(["a-2026-03-01.log"], Notes);
        Assert.Equal(FaultLevel.Warning, Assert.Single(_files.ReadProgress().Faults).Level);
    }

    [Fact]
    public async Task A_neighbour_with_a_rotated_name_raises_no_alarm_at_a_watched_rotation()
    {
        await ReadFirstAsync("a.log.2026*");
        _files.Rewrite("a.log.20260301", "private\n");

        Rotate("number", 1);
        await _files.Receiver.UntilLineAsync("after 1");

        Assert.Equal(["first", "after 1"], _files.Receiver.Texts);
        Assert.All(_files.ReadProgress().Faults, fault => Assert.Equal(FaultLevel.Note, fault.Level));
    }

    [Theory]
    [InlineData("*.gz", "", "infix and compress", true)]
    [InlineData("*.gz", "", "infix copy compress", true)]
    [InlineData("*.gz", "first\n", "infix and compress", true)]
    [InlineData("*.{gz,zip}", "first\n", "infix copy compress", true)]
    [InlineData("a-*.gz", "", "infix and compress", false)]
    [InlineData("{*.gz,a-*.log}", "", "infix and compress", false)]
    public async Task Dated_archives_of_an_outage_arrive_if_only_their_suffix_excludes_them(
        string excluded, string read, string rotation, bool isRead)
    {
        _files.Write("a.log", read);
        await StartAsync(excluded);
        await _files.UntilDurableAsync("a.log", read.Length);
        await _files.KillAsync();

        for (var day = 1; day <= 3; day++) Rotate(rotation, day);
        File.Delete(_files.PathOf("a-2026-03-01.log.gz"));
        await StartAsync(excluded);
        await _files.Receiver.UntilLineAsync("after 3");

        Assert.Equal(isRead ? ["after 1", "after 2", "after 3"] : ["after 3"], _files.Receiver.Texts);
        Assert.Equal(isRead, !Notes.Any());
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("first\n", false)]
    [InlineData("first\n", true)]
    public async Task A_dated_archive_is_private_if_the_log_had_not_been_rotated_by_then(string read, bool rotates)
    {
        _files.Write("a.log", read);
        await StartAsync("*.gz");
        await _files.UntilDurableAsync("a.log", read.Length);
        await _files.KillAsync();

        _files.Rewrite("a-2026-03-01.log", "private\n");
        _files.Compress("a-2026-03-01.log", keepsTime: true);
        if (rotates) Rotate("number", 1);
        await StartAsync("*.gz");
        await Signals.PollAsync("the first search", () => _files.States is [{ Inode: > 0 }]);
        Assert.Empty(_files.ReadProgress().Faults);
        _files.Write("a.log", "new\n");
        await _files.Receiver.UntilLineAsync("new");

        Assert.DoesNotContain("private", _files.Receiver.Texts);
    }

    [Fact]
    public async Task An_imported_offset_does_not_apply_to_an_excluded_neighbour()
    {
        _files.Write("a.log", "first\n");
        _files.Write("a_2026-03-01.log", "abcde\n");
        _files.Rewrite("positions.yaml", $"positions:\n  {_files.PathOf("a.log")}: \"6\"\n");
        _files.AwaitTick();
        _files.Write("a.log", "unread\n");
        _files.Move("a.log", "a.log.1");
        _files.Rewrite("a.log", "new\n");
        _files.Write("a_2026-03-01.log", "private\n");
        _files.Options = _files.Options with { LegacyPositionsFile = _files.PathOf("positions.yaml") };

        await StartAsync("a_*");
        await _files.Receiver.UntilLineAsync("new");

        Assert.Equal(["unread", "new"], _files.Receiver.Texts);
    }

    [Theory]
    [InlineData("include = ['DIR/*.log']; exclude = ['DIR/a_*.log']; start_at = 'beginning'", "")]
    [InlineData("include = ['DIR/none']", ThroughFileMatch)]
    public async Task Every_kind_of_source_keeps_its_exclusion(string receiver, string more)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "first\n");
        await rig.StartAsync(receiver, more: more);
        await rig.UntilAsync(records: 1);

        rig.Write("a_2026-03-01.log", "private\n");
        File.Move(rig.PathOf("a.log"), rig.PathOf("a.log.1"));
        rig.Write("a.log", "new\n");
        await rig.UntilAsync(records: 2);

        Assert.Equal(["first", "new"], rig.Bodies);
    }

    private async Task ReadFirstAsync(string excluded)
    {
        _files.Write("a.log", "first\n");
        await StartAsync(excluded);
        await _files.UntilDurableAsync("a.log", "first\n".Length);
    }

    private Task StartAsync(string excluded)
    {
        _files.Options = _files.Options with { FileMatch = new FileMatchOptions { Enabled = true } };
        return _files.StartAsync(
            [FileSourceFixture.Target(_files.PathOf("a.log"), ("__path_exclude__", _files.PathOf(excluded)))]);
    }

    private void Rotate(string rotation, int number)
    {
        var words = rotation.Split(' ');
        var name = words[0] switch
        {
            "date" => $"a.log-2026030{number}",
            "infix" => $"a-2026-03-0{number}.log",
            _ => "a.log.1",
        };
        _files.AwaitTick();
        foreach (var ending in (string[])["", ".gz"])
            if (File.Exists(_files.PathOf($"a.log.1{ending}"))) _files.Move($"a.log.1{ending}", $"a.log.2{ending}");
        if (words.Contains("copy")) _files.Write(name, _files.Read("a.log"));
        else _files.Move("a.log", name);
        _files.Rewrite("a.log", $"after {number}\n");
        _files.AwaitTick();
        if (words.Contains("late")) _files.Write(name, "late\n");
        if (words.Contains("compress")) _files.Compress(name, keepsTime: true);
    }
}
