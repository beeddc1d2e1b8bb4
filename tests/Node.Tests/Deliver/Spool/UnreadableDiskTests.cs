using Microsoft.Win32.SafeHandles;
using Weir.Node.Deliver.Spool;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>A disk that does not give back what it was given.</summary>
public sealed class UnreadableDiskTests
{
    [Fact]
    public async Task A_fragment_in_an_unreadable_sector_is_set_aside_after_some_tries_and_the_others_are_read()
    {
        await using var rig = new SpoolRig();
        var disk = new BadSectorDisk();
        rig.Disk = disk;
        rig.Open();
        var stored = await rig.CommitAsync(
            SpoolRig.Fragment(1), SpoolRig.Fragment(2, 1000, "a", "b"), SpoolRig.Fragment(3));
        disk.BadOffset = (uint)stored[1].Id;

        var first = await rig.Spool.ReadAsync(SpoolRig.Lane, 0, 100, 1 << 20, default);
        var failures = 0;
        IReadOnlyList<Fragment> rest = [];
        for (; rest.Count == 0; failures++)
        {
            try
            {
                rest = await rig.Spool.ReadAsync(SpoolRig.Lane, first[^1].Id, 100, 1 << 20, default);
            }
            catch (IOException fault)
            {
                Assert.Contains("input/output", fault.Message);
            }
        }

        Assert.Equal(stored[0].Id, Assert.Single(first).Id);
        Assert.Equal(stored[2].Id, Assert.Single(rest).Id);
        Assert.Equal(SpoolReader.AttemptsMax - 1, failures);
        Assert.Empty(await rig.ReadAllAsync(SpoolRig.LaneOf("b")));
        var letters = await rig.LettersAsync();
        Assert.Equal(["a", "b"], letters.Select(letter => letter.Lane.Endpoint).Order());
        Assert.All(letters, letter => Assert.Equal(("unreadable", 12), (letter.Reason, letter.Facts.Entries)));
        Assert.Equal((1, 12), (rig.Spool.Usage.Losses.Fragments, rig.Spool.Usage.Losses.Entries));
        Assert.Equal(1, rig.Metric("weir_spool_lost_fragments_total{reason=\"unreadable\"}"));
        Assert.Equal(12, rig.Metric("weir_spool_lost_entries_total"));
        Assert.Contains(rig.Log.Lines, line => line.Message.Contains("the disk has lost a fragment"));
    }

    [Fact]
    public async Task A_sector_that_is_read_at_a_later_try_loses_nothing()
    {
        await using var rig = new SpoolRig();
        var disk = new BadSectorDisk();
        rig.Disk = disk;
        rig.Open();
        var stored = await rig.CommitAsync(SpoolRig.Fragment(1));

        for (var i = 0; i < 3; i++)
        {
            disk.BadOffset = (uint)stored[0].Id;
            for (var j = 1; j < SpoolReader.AttemptsMax; j++)
                await Assert.ThrowsAsync<IOException>(() => rig.ReadAllAsync());
            disk.BadOffset = null;
            Assert.Equal(stored[0].Id, Assert.Single(await rig.ReadAllAsync()).Id);
        }

        Assert.Equal(0, rig.Spool.Usage.DeadLetters);
    }

    [Fact]
    public async Task Neighbours_in_unreadable_sectors_take_their_tries_one_after_the_other()
    {
        await using var rig = new SpoolRig();
        var disk = new BadSectorDisk();
        rig.Disk = disk;
        rig.Open();
        var stored = await rig.CommitAsync([.. Enumerable.Range(0, 5).Select(i => SpoolRig.Fragment(i))]);
        disk.BadOffset = (uint)stored[0].Id;
        disk.BadBytes = (int)(stored[3].Id - stored[0].Id);

        var failures = 0;
        IReadOnlyList<Fragment> read = [];
        while (read.Count == 0)
        {
            try
            {
                read = await rig.Spool.ReadAsync(SpoolRig.Lane, 0, 100, 1 << 20, default);
            }
            catch (IOException)
            {
                failures++;
            }
        }

        Assert.Equal([stored[3].Id, stored[4].Id], read.Select(one => one.Id));
        // The next one is tried at once when one is given up.
        Assert.InRange(failures, 3 * (SpoolReader.AttemptsMax - 2), 3 * (SpoolReader.AttemptsMax - 1));
        Assert.Equal(3, (await rig.LettersAsync()).Count);
    }

    [Fact]
    public async Task A_real_read_error_is_one_too()
    {
        await using var rig = new SpoolRig();
        rig.Open();
        await rig.CommitAsync(SpoolRig.Fragment(1));
        File.Delete(rig.Segments[0]);
        // Its first page is nobody's: the kernel answers a read of it with EIO.
        File.CreateSymbolicLink(Path.Combine(rig.Directory, "segments", "0000000001.seg"), "/proc/self/mem");

        for (var i = 1; i < SpoolReader.AttemptsMax; i++)
            await Assert.ThrowsAsync<IOException>(() => rig.ReadAllAsync());
        var rest = await rig.ReadAllAsync();

        Assert.Empty(rest);
        Assert.Equal("unreadable", Assert.Single(await rig.LettersAsync()).Reason);
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("truncated")]
    [InlineData("damaged")]
    public async Task A_segment_that_is_hurt_under_a_running_spool_costs_its_own_fragment_alone(string how)
    {
        await using var rig = new SpoolRig();
        rig.Options = rig.Options with { BytesMax = SpoolOptions.BytesMin }; // segments of 1 MiB
        rig.Open();
        var hurt = await rig.CommitAsync(SpoolRig.Fragment(1, 1_100_000));
        var next = await rig.CommitAsync(SpoolRig.Fragment(2));
        switch (how)
        {
            case "missing":
                File.Delete(rig.Segments[0]);
                break;
            case "truncated":
                await File.WriteAllBytesAsync(rig.Segments[0], (await File.ReadAllBytesAsync(rig.Segments[0]))[..5000]);
                break;
            default:
                var bytes = await File.ReadAllBytesAsync(rig.Segments[0]);
                bytes[500_000] ^= 1;
                await File.WriteAllBytesAsync(rig.Segments[0], bytes);
                break;
        }

        var read = await rig.ReadAllAsync();
        await rig.ReopenAsync();

        Assert.Equal(next[0].Id, Assert.Single(read).Id);
        var letter = Assert.Single(await rig.LettersAsync());
        Assert.Equal((how, 11, 0), (letter.Reason, letter.Facts.Entries, letter.Body.Length));
        Assert.Contains($"fragment {hurt[0].Id} in 0000000001.seg", letter.Detail);
        Assert.Equal(next[0].Id, Assert.Single(await rig.ReadAllAsync()).Id);
    }

    [Fact]
    public async Task A_lost_index_is_made_again_from_what_can_be_read()
    {
        await using var rig = new SpoolRig();
        rig.Open();
        var stored = await rig.CommitAsync(
            SpoolRig.Fragment(1), SpoolRig.Fragment(2, 20_000), SpoolRig.Fragment(3));
        await rig.Spool.DisposeAsync();
        await File.WriteAllTextAsync(rig.Database, "no database");
        rig.Disk = new BadSectorDisk { BadOffset = (uint)stored[1].Id + 8000 };

        rig.Open();

        Assert.Equal([stored[0].Id, stored[2].Id], (await rig.ReadAllAsync()).Select(one => one.Id));
        Assert.InRange(rig.Metric("weir_spool_index_rebuilds_total"), 1, 1);
    }

    /// <summary>Cannot read some bytes at an offset, whatever the segment.</summary>
    private sealed class BadSectorDisk : SegmentDisk
    {
        public long? BadOffset { get; set; }

        public int BadBytes { get; set; } = 1;

        public override int Read(SafeFileHandle file, Span<byte> into, long offset) =>
            BadOffset + BadBytes > offset && BadOffset < offset + into.Length
                ? throw new IOException("input/output error", 5) : base.Read(file, into, offset);
    }
}
