using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>The spool on a disk that is full, for real: a tmpfs of some mebibytes.</summary>
[Needs(Need.Root)]
[Trait("Kind", "Slow")]
public sealed class FullDiskTests : IDisposable
{
    private const int FragmentBytes = 100_000;

    private readonly TinyDisk _disk = new(mebibytes: 40);

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task Acknowledgements_go_through_on_a_full_disk_although_others_take_all_that_becomes_free()
    {
        await using var rig = Open();
        var stored = new List<Fragment>();
        for (var i = 0; i < 60; i++) stored.AddRange(await rig.CommitAsync(SpoolRig.Fragment(i, FragmentBytes)));

        _disk.Fill();
        var full = await Assert.ThrowsAsync<SpoolFullException>(() => rig.CommitAsync(SpoolRig.Fragment(99, 5000)));
        foreach (var fragment in stored)
        {
            await rig.AcknowledgeAsync([fragment]);
            _disk.Fill();
        }

        var held = rig.Spool.Usage;
        _disk.Free();
        var again = await rig.CommitAsync(SpoolRig.Fragment(99, 5000));
        await rig.ReopenAsync();

        Assert.Equal((SpoolLimit.Disk, true), (full.Limit, full.Message.Contains("the spool's disk is full")));
        Assert.Equal(0, held.Fragments);
        Assert.Equal(again[0].Id, Assert.Single(await rig.ReadAllAsync()).Id);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stopped_spool_that_was_read_or_changed_still_opens_on_a_full_disk(bool changes)
    {
        await using var rig = Open();
        var position = SpoolRig.Position("a.log", 1);
        await rig.Spool.CommitAsync(new() { Fragments = [SpoolRig.Fragment(1)], Positions = [position] }, default);
        await rig.Spool.DisposeAsync();
        var length = new FileInfo(rig.Database).Length;

        using (var stopped = StoppedSpool.Open(rig.Directory))
        {
            Assert.Equal(11, stopped.Waiting);
            if (changes) stopped.Forget([position.Source]);
        }

        _disk.Fill();
        Assert.InRange(new FileInfo(rig.Database).Length, length, long.MaxValue);
        Assert.Equal(changes ? 0 : 1, rig.Open().PositionsAtOpen.Count);
        await rig.AcknowledgeAsync(await rig.ReadAllAsync());
        Assert.Equal(0, rig.Spool.Usage.Fragments);
    }

    [Fact]
    public async Task A_storage_moves_to_another_file_system_once_that_has_room()
    {
        await using var rig = new SpoolRig();
        var source = Path.Combine(rig.Directory, "storage");
        var target = Path.Combine(_disk.Path, "storage");
        await StorageMoveTests.UseAsync(source, backlog: 3);
        var move = new StorageMove(source, target) { MeasureFree = _ => long.MaxValue };
        _disk.Fill();

        Assert.Throws<IOException>(move.Run);
        move.Resume();
        _disk.Free();
        move.Run();

        Assert.Equal(3, await StorageMoveTests.UseAsync(target));
    }

    [Fact]
    public async Task What_is_acknowledged_on_a_full_disk_makes_room_without_anybodys_help()
    {
        await using var rig = Open();
        var stored = new List<Fragment>();
        for (var i = 0; i < 10; i++) stored.AddRange(await rig.CommitAsync(SpoolRig.Fragment(i, FragmentBytes)));
        _disk.Fill();
        await Assert.ThrowsAsync<SpoolFullException>(() => rig.CommitAsync(SpoolRig.Fragment(99, FragmentBytes)));

        await rig.AcknowledgeAsync(stored); // all in the newest segment, which no new one can take the place of
        var again = await rig.CommitAsync(SpoolRig.Fragment(99, FragmentBytes));
        await rig.ReopenAsync();

        Assert.True(again[0].Id > stored[^1].Id);
        Assert.Equal(again[0].Id, Assert.Single(await rig.ReadAllAsync()).Id);
    }

    [Fact]
    public async Task Hundreds_of_acknowledgements_each_by_itself_need_no_room_either()
    {
        await using var rig = Open();
        var stored = new List<Fragment>();
        for (var i = 0; i < 10; i++)
        {
            var some = Enumerable.Range(0, 200).Select(j => SpoolRig.Fragment(j, 500));
            stored.AddRange(await rig.CommitAsync([.. some]));
        }
        _disk.Fill();

        // Some pages of the log each: far more than is set aside, unless the log begins anew.
        foreach (var fragment in stored)
        {
            await rig.AcknowledgeAsync([fragment]);
            _disk.Fill();
        }

        Assert.Equal(0, rig.Spool.Usage.Fragments);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(12)]
    [InlineData(16)]
    [InlineData(24)]
    [InlineData(32)]
    [InlineData(48)]
    [InlineData(64)]
    [InlineData(128)]
    public async Task However_much_is_left_what_was_committed_is_there_once_and_nothing_else(int blocksLeft)
    {
        await using var rig = Open();
        var kept = new Dictionary<long, byte[]>();
        await TryCommitAsync(rig, kept, 1, 3);
        var acknowledged = kept.Keys.Min();
        _disk.Fill(blocksLeft);

        // Every commit takes some blocks, so that the disk fills up at one write or another.
        for (var i = 0; i < 6; i++) await TryCommitAsync(rig, kept, 10 * (i + 1), 1 + i % 3);
        await rig.AcknowledgeAsync([(await rig.ReadAllAsync())[0]]);
        kept.Remove(acknowledged);
        await rig.ReopenAsync();
        var onFullDisk = await rig.ReadAllAsync();
        await TryCommitAsync(rig, kept, 100, 2);
        _disk.Free();
        Assert.True(await TryCommitAsync(rig, kept, 200, 2), "not even with space");
        await rig.ReopenAsync();
        var read = await rig.ReadAllAsync();

        Assert.NotEmpty(onFullDisk);
        Assert.Equal(kept.Keys.Order(), read.Select(one => one.Id));
        Assert.All(read, one => Assert.Equal(kept[one.Id], one.Body.ToArray()));
        Assert.Equal(0, rig.Metric("weir_spool_lost_fragments_total"));
    }

    [Fact]
    public async Task A_spool_that_was_stopped_opens_on_a_full_disk_and_gives_back_what_it_holds()
    {
        await using var rig = Open();
        var stored = await rig.CommitAsync(SpoolRig.Fragment(1, FragmentBytes), SpoolRig.Fragment(2));
        await rig.Spool.DisposeAsync();
        _disk.Fill();

        rig.Open();
        var read = await rig.ReadAllAsync();
        await rig.AcknowledgeAsync(read);

        Assert.Equal(stored.Select(one => one.Id), read.Select(one => one.Id));
        Assert.Equal(0, rig.Spool.Usage.Fragments);
    }

    [Fact]
    public async Task Dead_letters_are_kept_on_a_full_disk()
    {
        await using var rig = Open();
        var stored = await rig.CommitAsync(SpoolRig.Fragment(1, FragmentBytes));
        _disk.Fill();

        await rig.Spool.CommitAsync(new SpoolTransaction
        {
            Acknowledged = [new(stored[0].Id, "a")], DeadLetters = [SpoolRig.Letter(1, FragmentBytes)],
        }, default);

        Assert.Equal((0, 1), (rig.Spool.Usage.Fragments, rig.Spool.Usage.DeadLetters));
        Assert.Equal(SpoolRig.Letter(1, FragmentBytes).Body.ToArray(), (await rig.LettersAsync())[0].Body.ToArray());
    }

    [Fact]
    public async Task A_budget_that_was_small_because_the_disk_was_nearly_full_grows_with_the_space()
    {
        _disk.Fill(blocksLeft: 225); // 900 KiB
        await using var rig = Open();
        var before = rig.Spool.Usage;

        _disk.Free();
        for (var i = 0; i < 15; i++) await rig.CommitAsync(SpoolRig.Fragment(i, 1_000_000));

        Assert.Equal((SpoolOptions.BytesMin, true), (before.BytesMax, before.IsReduced));
        Assert.Equal(15, rig.Spool.Usage.Fragments);
        Assert.InRange(rig.Spool.Usage.BytesMax, 15_000_000, 40_000_000);
    }

    [Fact]
    public async Task A_spool_with_900_KiB_takes_what_fits_and_goes_on_as_it_is_acknowledged()
    {
        _disk.Fill(blocksLeft: 225);
        await using var rig = Open();

        for (var i = 0; i < 50; i++) await rig.AcknowledgeAsync(await rig.CommitAsync(SpoolRig.Fragment(i, 200_000)));

        Assert.Equal(0, rig.Spool.Usage.Fragments);
    }

    [Fact]
    public async Task Lines_that_wait_together_go_one_fragment_at_a_time_where_the_disk_has_room_for_no_more()
    {
        const int lines = 8;
        await using var rig = Open();
        _disk.Fill();
        var arrived = new TaskCompletionSource();
        var received = new List<long>();
        using var client = new ScriptedPushClient((push, _) =>
        {
            received.AddRange(push.Entries.Select(entry => entry.Timestamp));
            if (received.Count >= lines) arrived.TrySetResult();
            return ValueTask.FromResult(ScriptedPushClient.Accepted);
        });
        var labels = new LabelSets();
        await using var delivery = new NodeDelivery(
            rig.Spool, labels, new NodeEvents(rig.Log, new MetricRegistry()), TimeProvider.System, new Random(1));
        await delivery.StartAsync(default);
        await delivery.ApplyAsync(
            DeliveryFixture.Id, DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)));
        using var inlet = delivery.ReceiverOf(DeliveryFixture.Id).Open();
        var line = new byte[900_000];
        for (var i = 1; i <= lines; i++)
        {
            new Random(i).NextBytes(line); // nothing to compress
            var batch = new LogBatch(line.Length, 1);
            batch.Add(i, labels.Of([new Label("job", "test")]), line, 0);
            await inlet.SendAsync(batch, default);
        }

        await Signals.PollAsync("the spool reports the full disk", () => delivery.SpoolTrouble is not null);
        _disk.Free(blocks: 300); // 1.2 MB
        await arrived.Task.WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(Enumerable.Range(1, lines).Select(i => (long)i), received);
    }

    [Fact]
    public async Task The_reserve_is_regained_when_there_is_space()
    {
        _disk.Fill(blocksLeft: 225);
        await using var rig = Open();
        var before = rig.Metric("weir_spool_reserve_bytes");

        _disk.Free();
        await rig.CommitAsync(SpoolRig.Fragment(1));
        var after = rig.Metric("weir_spool_reserve_bytes");

        Assert.InRange(before, 1, 900 * 1024);
        Assert.InRange(after, DatabaseReserve.FileBytes, 3 * DatabaseReserve.FileBytes);
    }

    private SpoolRig Open()
    {
        var rig = new SpoolRig(_disk.Folder);
        rig.Open();
        return rig;
    }

    private static async Task<bool> TryCommitAsync(SpoolRig rig, Dictionary<long, byte[]> kept, int seed, int count)
    {
        var fragments = Enumerable.Range(seed, count).Select(i => SpoolRig.Fragment(i, 17_000)).ToArray();
        try
        {
            foreach (var stored in await rig.CommitAsync(fragments)) kept[stored.Id] = stored.Body.ToArray();
            return true;
        }
        catch (SpoolFullException)
        {
            return false;
        }
    }
}
