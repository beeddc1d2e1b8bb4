using System.Text;
using Weir.Node.Deliver.Spool;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>The lines that are stored with a position.</summary>
public sealed class HeldFileTests : IAsyncLifetime
{
    private readonly SpoolRig _rig = new();

    private string FilePath => Path.Combine(_rig.Directory, HeldFile.FileName);

    public Task InitializeAsync() => Task.FromResult(_rig.Open());

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task A_released_record_is_erased_at_once_and_the_others_survive_a_crash()
    {
        var kept = "kept"u8.ToArray();
        await CommitAsync("released"u8.ToArray(), kept);

        await CommitAsync(kept, "new"u8.ToArray());

        Assert.Equal("\0\0\0\0\0\0\0\0keptnew", File.ReadAllText(FilePath));
        await using var crashed = _rig.Snapshot();
        Assert.Equal(["kept", "new"], ReadHeld(crashed.Open()));
    }

    [Fact]
    public async Task Free_ranges_are_used_again_and_the_file_is_emptied_with_its_last_record()
    {
        for (var i = 0; i < 20; i++) await CommitAsync(new byte[100]);
        Assert.Equal(200, new FileInfo(FilePath).Length);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));

        await CommitAsync();

        Assert.Equal((0L, 0L), (new FileInfo(FilePath).Length, _rig.Count("held")));
    }

    [Fact]
    public async Task A_start_erases_the_bytes_of_an_unfinished_commit()
    {
        await CommitAsync("kept"u8.ToArray());
        await _rig.Spool.DisposeAsync();
        File.AppendAllText(FilePath, "torn");

        Assert.Equal(["kept"], ReadHeld(_rig.Open()));
        Assert.Equal("kept\0\0\0\0", File.ReadAllText(FilePath));
    }

    [Theory]
    [InlineData("keptdamaXed")]
    [InlineData("keptdam")]
    [Provokes("loss.held_lines_damaged")]
    public async Task A_damaged_record_is_counted_and_loses_no_other(string content)
    {
        await CommitAsync("kept"u8.ToArray(), "damaged"u8.ToArray());
        await _rig.Spool.DisposeAsync();
        File.WriteAllText(FilePath, content);

        Assert.Equal(["kept"], ReadHeld(_rig.Open()));
        Assert.Equal(1, _rig.Metric("weir_spool_lost_entries_total"));
        Assert.Equal("loss.held_lines_damaged", Assert.Single(((ISpool)await _rig.ReopenAsync()).ListLosses()).Code);
    }

    [Fact]
    public async Task A_stopped_spool_counts_held_lines_as_undelivered_and_needs_no_table_for_them()
    {
        await CommitAsync("kept"u8.ToArray());
        await _rig.Spool.DisposeAsync();
        using (var stopped = StoppedSpool.Open(_rig.Directory)) Assert.Equal(1, stopped.Waiting);

        _rig.Execute("DROP TABLE held");

        using (var earlier = StoppedSpool.Open(_rig.Directory)) Assert.Equal(0, earlier.Waiting);
        Assert.Null(Assert.Single(_rig.Open().PositionsAtOpen).Held);
    }

    private static IEnumerable<string> ReadHeld(SqliteSpool spool) =>
        Assert.Single(spool.PositionsAtOpen).Held!.Select(record => Encoding.UTF8.GetString(record));

    private async Task CommitAsync(params byte[][] records) => await _rig.Spool.CommitAsync(
        new SpoolTransaction { Positions = [SpoolRig.Position("pushes", 1) with { Held = records }] }, default);
}
