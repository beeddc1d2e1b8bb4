using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Deliver.Spool;

[Trait("Kind", "Slow")]
public sealed class StorageMoveTests : CommandTrial
{
    private int _round;

    private string Source => Path.Combine(Folder.FullName, $"{_round}/image/weir");

    private string Target => Path.Combine(Folder.FullName, $"{_round}/volume/weir");

    /// <summary>Runs the spool of a storage, and adds fragments to its backlog.</summary>
    /// <returns>The number of fragments that can be read.</returns>
    internal static async Task<int> UseAsync(string storage, int backlog = 0)
    {
        var rig = new SpoolRig(Directory.CreateDirectory(Path.Combine(storage, "spool")).FullName);
        await using var spool = rig.Open();
        for (var i = 0; i < backlog; i++) await rig.CommitAsync(SpoolRig.Fragment(i));
        return (await rig.ReadAllAsync()).Count;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_kill_at_any_step_the_next_start_has_the_whole_storage(bool replaces)
    {
        for (var isKilled = true; isKilled; _round++)
        {
            if (replaces) await UseAsync(Target);
            await CreateSourceAsync("1", backlog: 3);
            isKilled = MoveUntil(step: _round);

            // If the move is put off, the node runs on the source, and the copy is out of date.
            var isPutOff = Directory.Exists(Source);
            if (isPutOff) await UseAsync(Source, backlog: 1);
            var move = new StorageMove(Source, Target);
            move.Resume();
            if (isPutOff) move.Run();

            Assert.Equal(isPutOff ? 4 : 3, await UseAsync(Target));
            Assert.Equal("key", await File.ReadAllTextAsync($"{Target}/cluster/key"));
            Assert.Equal(["cluster", "spool"], Directory.GetFileSystemEntries(Target).Select(Path.GetFileName).Order());
            Assert.Empty(Directory.GetFileSystemEntries(Path.GetDirectoryName(Source)!));
        }

        Assert.True(_round > 10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_complete_copy_is_used_if_its_source_is_gone_or_is_another_storage_by_now(bool hasOther)
    {
        await CreateSourceAsync("1", backlog: 3);
        var killed = new StorageMove(Source, Target)
        {
            Stepped = () => Kill(Directory.Exists($"{Target}/moving-1/complete")),
        };
        Assert.Throws<OperationCanceledException>(killed.Run);
        Directory.Delete(Source, recursive: true);
        if (hasOther) await CreateSourceAsync("2", backlog: 1);

        new StorageMove(Source, Target).Resume();

        Assert.Equal(3, await UseAsync(Target));
        Assert.Equal(hasOther ? 1 : 0, await UseAsync(Source));
    }

    [Fact]
    public async Task The_storage_of_a_running_node_is_not_moved()
    {
        await CreateSourceAsync("1", backlog: 1);
        using var running = SpoolLock.Take($"{Source}/spool");

        Assert.Throws<SpoolException>(new StorageMove(Source, Target).Run);
        Assert.False(Directory.Exists(Target));
    }

    [Fact]
    public async Task The_holes_of_a_segment_take_no_room_in_the_copy()
    {
        await CreateSourceAsync("1", backlog: 0);
        var content = new byte[8 << 20];
        content[5_000_000] = 1;
        await File.WriteAllBytesAsync($"{Source}/spool/segments/9.seg", content);

        new StorageMove(Source, Target).Run();

        var copy = $"{Target}/spool/segments/9.seg";
        using var file = File.OpenHandle(copy);
        Assert.InRange(LinuxFile.AllocatedBytes(file), 0, 1 << 20);
        Assert.Equal(content, await File.ReadAllBytesAsync(copy));
    }

    private static void Kill(bool isDue)
    {
        if (isDue) throw new OperationCanceledException();
    }

    private async Task CreateSourceAsync(string nodeId, int backlog)
    {
        await UseAsync(Source, backlog);
        await File.WriteAllTextAsync($"{Source}/spool/node-id", nodeId);
        await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{Source}/cluster").FullName}/key", "key");
    }

    /// <returns>Whether the move has that many steps.</returns>
    private bool MoveUntil(int step)
    {
        var steps = 0;
        try
        {
            new StorageMove(Source, Target) { Stepped = () => Kill(steps++ == step) }.Run();
            return false;
        }
        catch (OperationCanceledException)
        {
            return true;
        }
    }
}
