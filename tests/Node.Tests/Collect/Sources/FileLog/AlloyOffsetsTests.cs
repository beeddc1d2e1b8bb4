using Weir.Node.Collect.Sources.FileLog;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary><c>otelcol.receiver.filelog</c> resumes where Alloy stopped.</summary>
public sealed class AlloyOffsetsTests : IAsyncLifetime
{
    private const string Storage = "otelcol.storage.file 's' { directory = 'DIR/alloy' }";

    private readonly FileLogRig _rig = new();

    private string Database => _rig.PathOf($"alloy/{AlloyDatabase.Receiver}");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("small", "end")]
    [InlineData("small", "beginning")]
    [InlineData("large", "end")]
    [InlineData("protobuf", "end")]
    public async Task Nothing_is_lost_or_repeated(string database, string startAt)
    {
        _rig.Write("a.log", "a1\na2\n");
        _rig.Write("unread.log", "unread\n");
        StopAlloy(database);
        _rig.Write("a.log", "a3\n");
        _rig.Write("new.log", "quiet\n"); // it begins like a file that Alloy has read

        await StartAsync($"start_at = '{startAt}'");

        await _rig.UntilDurableAsync("a.log", 9);
        await _rig.UntilAsync(3);
        Assert.Equal(["a3", "quiet", "unread"], _rig.Bodies.Order());
    }

    [Fact]
    public async Task A_quiet_file_keeps_its_offset_after_a_kill_and_without_Alloy_s_storage()
    {
        _rig.Write("quiet.log", "quiet\n");
        StopAlloy("small");
        await StartAsync("start_at = 'end'");
        await _rig.UntilDurableAsync("quiet.log", 6);
        await _rig.KillAsync();
        File.Delete(Database);
        _rig.Write("quiet.log", "next\n");

        await StartAsync("start_at = 'end'");

        await _rig.UntilAsync(1);
        Assert.Equal(["next"], _rig.Bodies);
    }

    [Fact]
    public async Task A_file_that_is_rotated_during_the_switch_is_finished()
    {
        _rig.Write("a.log", "a1\na2\n");
        StopAlloy("small");
        _rig.Write("a.log", "a3\n");
        File.Move(_rig.PathOf("a.log"), _rig.PathOf("a.log.1"));
        _rig.Write("a.log", "b1\nb2\nb3\n");

        await StartAsync("start_at = 'end'");

        await _rig.UntilAsync(4);
        Assert.Equal(["a3", "b1", "b2", "b3"], _rig.Bodies);
    }

    [Fact]
    public async Task A_later_pattern_skips_its_history()
    {
        _rig.Write("a.log", "a1\na2\na3\n");
        _rig.Write("other.txt", "history\n");
        StopAlloy("small");
        await StartAsync("start_at = 'end'");
        await _rig.UntilDurableAsync("a.log", 9);

        await StartAsync("start_at = 'end'", include: "'DIR/*.log', 'DIR/*.txt'");

        await _rig.UntilDurableAsync("other.txt", 8);
        Assert.Equal(["a3"], _rig.Bodies);
    }

    [Fact]
    public async Task An_archive_that_Alloy_has_read_is_not_read_again()
    {
        var archive = Convert.FromHexString("1f8b08000000000000034b34e44a34e20200761026c506000000");
        File.WriteAllBytes(_rig.PathOf("a.gz"), archive);
        StopAlloy("archive");

        await StartAsync("start_at = 'beginning'; compression = 'gzip'", include: "'DIR/*.gz'");

        await _rig.UntilDurableAsync("a.gz", 6);
        Assert.Empty(_rig.Bodies);
    }

    [Fact]
    public async Task Damaged_offsets_are_reported_and_start_at_applies()
    {
        _rig.Write("a.log", "a1\n");
        _rig.Write($"alloy/{AlloyDatabase.Receiver}", "no database");

        await StartAsync("start_at = 'beginning'");

        await _rig.UntilAsync(1);
        await _rig.Graph.Log.SeenAsync("cannot read Alloy's offsets");
    }

    [Fact]
    public void A_damaged_byte_gives_offsets_or_an_input_error()
    {
        AlloyDatabase.Unpack("small", Database);
        var intact = File.ReadAllBytes(Database);
        var damageable = Enumerable.Range(0, intact.Length).Where(at => intact[at] != 0 || at % 4096 < 96);

        var failures = damageable.Select(at =>
        {
            File.WriteAllBytes(Database, [.. intact[..at], (byte)~intact[at], .. intact[(at + 1)..]]);
            return Record.Exception(() => AlloyOffsets.Read(Database));
        }).OfType<Exception>().ToList();

        Assert.NotEmpty(failures);
        Assert.All(failures, failure => Assert.IsType<IOException>(failure));
    }

    [Fact]
    public void The_offsets_of_a_receiver_in_a_module_are_found_while_Alloy_locks_them()
    {
        var path = _rig.PathOf("alloy/receiver_file_log_pods.all~002Fotelcol.receiver.filelog.t");
        AlloyDatabase.Unpack("small", path);
        using var locked = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        var storage = new AlloyFileStorage(_rig.PathOf("alloy"));

        Assert.Null(storage.FindOffsets("otelcol.receiver.filelog.t"));
        Assert.NotNull(AlloyOffsets.Read(storage.FindOffsets("pods.all/otelcol.receiver.filelog.t")!));
    }

    private void StopAlloy(string database)
    {
        AlloyDatabase.Unpack(database, Database);
        _rig.AwaitTick();
    }

    private Task StartAsync(string body, string include = "'DIR/*.log'") => _rig.StartAsync(
        $"include = [{include}]; storage = otelcol.storage.file.s.handler; {body}", more: Storage);
}
