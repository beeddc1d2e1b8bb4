using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

[Trait("Kind", "Slow")]
public sealed class StoreRecoveryTests : DamagedStoreTrial
{
    private const string FreeList = "the list of free pages";

    private long Now => UnixNanoseconds.Of(Clock.GetUtcNow());

    [Theory]
    [InlineData("streams")]
    [InlineData(FreeList)]
    [Provokes("node.store_replaced")]
    public void A_file_that_cannot_be_opened_or_written_is_replaced_and_all_lines_come_back_once(string tree)
    {
        Fill();
        if (tree == FreeList) DamageFreeList();
        else ZeroRoot(tree);

        Push(10);

        Assert.Equal(("node.store_replaced", DamagedPath), (Note.Code, Note.Subject));
        Assert.True(IsPartial(from: 0));
        Assert.False(IsPartial(from: Now + 1));
        for (var steps = 0; steps < 6; steps++) Store.Maintenance.TryStep();
        Kill();
        Store.Maintenance.Run();
        Assert.Equal(0, Model.Compare(Store, queries: 4));
        Assert.Equal((FaultLevel.Warning, ""), (Note.Level, Note["period"]));
    }

    [Fact]
    public void A_damaged_block_of_a_replaced_file_makes_only_its_period_partial()
    {
        Fill();
        var block = Blocks[2];
        Execute($"UPDATE sections SET body = 0 WHERE id = {block.Id * 8 + 1}");
        ZeroRoot("streams");

        Store.Maintenance.Run();

        Assert.All(Model.ListMissing(Store), line => Assert.InRange(line.Push, block.FirstPush, block.LastPush));
        Assert.True(IsPartial(from: block.Newest));
        Assert.False(IsPartial(from: block.Newest + 1));
        Assert.NotEmpty(Note["period"]);
    }

    [Fact]
    public void A_log_of_another_moment_costs_no_line_of_the_file()
    {
        Push(30);
        var log = File.ReadAllBytes(StorePath + "-wal");
        Fill();
        Close();
        File.WriteAllBytes(StorePath + "-wal", log);

        Store.Maintenance.Run();

        Assert.Empty(Model.ListMissing(Store));
        Assert.Equal(log, File.ReadAllBytes(DamagedPath + "-wal"));
    }

    [Fact]
    public void A_long_row_beyond_the_end_of_a_truncated_file_is_damage_and_no_failure_of_the_disk()
    {
        var noise = new byte[150_000];
        new Random(1).NextBytes(noise);
        Store.Add("", CreatePush(Convert.ToBase64String(noise)));
        Store.Catalog.UseFile(file => file.Checkpoint());
        Push(1);
        Kill();
        using (var file = File.OpenWrite(StorePath)) file.SetLength(30 * PageBytes);

        Store.Maintenance.Run();

        Assert.True(IsPartial(from: 0));
        Assert.False(Store.Recovery.Loss.IsRecovering);
    }

    [Fact]
    public void The_rows_behind_a_damaged_page_of_the_head_come_back()
    {
        Push(100);
        Close();
        var file = File.ReadAllBytes(StorePath);
        var page = file.AsSpan().IndexOf(ReadBody(50).AsSpan(0, 200)) / PageBytes;
        ZeroPage(page + 1);

        Store.Maintenance.Run();

        Assert.InRange(Model.ListMissing(Store).DistinctBy(line => line.Push).Count(), 1, 8);
        Assert.True(IsPartial(from: 0));
    }

    [Fact]
    public void One_damaged_file_is_kept_until_the_retention_has_passed()
    {
        Fill();
        ZeroRoot("streams");
        Fill();
        ZeroRoot("streams");
        Store.GetKeptFrom = () => Now - 48 * StoreLimits.Hour;

        Clock.Advance(TimeSpan.FromHours(2));
        Store.Maintenance.Run();

        Assert.Equal(0, Model.Compare(Store, queries: 2));
        Assert.Equal(FaultLevel.Note, Note.Level);
        Clock.Advance(TimeSpan.FromHours(47));
        Store.Maintenance.Run();
        Assert.Empty(Directory.GetFiles(Folder, "*damaged*"));
        Assert.Empty(Notes);
    }

    [Fact]
    public void A_loss_is_reported_without_the_damaged_file_until_the_store_has_evicted_its_period()
    {
        Fill();
        ZeroRoot("streams");
        Push(1);
        File.Delete(DamagedPath);

        Store.Maintenance.Run();
        Close();

        Assert.Empty(Notes);
        Assert.True(IsPartial(from: 0));
        Store.Catalog.Replace(Store.Catalog.List().Single(), null, evictedUntil: Now + 1);
        Store.Maintenance.Run();
        Assert.False(IsPartial(from: 0));
    }

    [Fact]
    [Needs(Need.Root)]
    public void A_full_disk_moves_nothing_and_recovery_waits_for_room()
    {
        using var disk = new TinyDisk(mebibytes: 16);
        Folder = disk.Path;
        Fill();
        Close();
        File.Delete(StorePath + "-wal");
        disk.Fill();
        Assert.Equal("node.store_unavailable", Note.Code);
        Assert.False(File.Exists(DamagedPath));
        disk.Free();
        ZeroRoot("streams");
        Push(1);
        disk.Fill();

        Store.Maintenance.Run();

        Assert.NotEmpty(Note["missing"]);
        disk.Free();
        Store.Maintenance.Run();
        Assert.Equal(0, Model.Compare(Store, queries: 2));
        Close();
    }

    [Fact]
    [Provokes("node.store_unavailable")]
    public void A_store_that_cannot_open_says_so_and_opens_later()
    {
        Fill();
        Close();
        Execute("PRAGMA user_version = 2");

        Store.Maintenance.Run();

        Assert.Equal("node.store_unavailable", Note.Code);
        Assert.True(IsPartial(from: Now));
        Assert.False(Store.IsEmpty);
        Assert.Throws<StoreClosedException>(() => Store.Add("t", CreatePush("line")));
        Assert.Equal(0, Store.Measure(Clock.GetUtcNow()).Bytes);
        Execute("PRAGMA user_version = 1");
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();
        Assert.Empty(Notes);
        Assert.Equal(0, Model.Compare(Store, queries: 2));
    }

    [Fact]
    public void A_changed_byte_in_a_push_loses_that_push_and_moves_nothing()
    {
        Push(3);
        Close();
        var file = File.ReadAllBytes(StorePath);
        var body = ReadBody(2);
        file[file.AsSpan().IndexOf(body) + body.AsSpan().IndexOf("2023"u8)]++;
        File.WriteAllBytes(StorePath, file);

        Assert.Equal([2], Model.ListMissing(Store).Select(line => line.Push).Distinct());
        Assert.Equal("node.store_damaged", Note.Code);
    }

    [Fact]
    public void A_damaged_push_at_the_end_of_a_block_still_makes_its_time_partial_after_the_merge()
    {
        Push(2);
        var segment = Store.Catalog.List().Single();
        Execute("UPDATE pushes SET body = 0 WHERE id = 2");
        Store.Catalog.Seal(segment);

        Store.Maintenance.Run();

        Assert.Single(Blocks);
        Assert.True(IsPartial(from: segment.Newest));
    }

    [Fact]
    public void Expiry_goes_on_while_merging_fails_and_backs_off()
    {
        Fill();
        var expired = Blocks[3];
        Push(40);
        Execute("CREATE TRIGGER fail BEFORE INSERT ON sections BEGIN SELECT RAISE(FAIL, 'disk'); END");
        Store.Maintenance.Run();
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();

        Store.Maintenance.Expire(expired.Newest + 1);
        Execute("DROP TRIGGER fail");
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();

        Assert.DoesNotContain(expired, Blocks);
        Assert.Equal(("node.store_maintenance_failed", FaultLevel.Note), (Note.Code, Note.Level));
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();
        Assert.Empty(Notes);
    }

    [Fact]
    public void Expiry_that_keeps_failing_is_a_warning()
    {
        Fill();
        Execute("CREATE TRIGGER fail BEFORE DELETE ON sections BEGIN SELECT RAISE(FAIL, 'disk'); END");
        Store.Maintenance.Expire(Now);

        Store.Maintenance.Run();
        var first = Note.Level;
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();

        Assert.Equal((FaultLevel.Note, FaultLevel.Warning, "age"), (first, Note.Level, Note["exceeded"]));
    }

    [Fact]
    public void Eviction_goes_on_while_a_damaged_page_prevents_shrinking_and_the_remedy_works()
    {
        Limits = new StoreLimits(64 << 20) { BlockBytes = 512 << 10 };
        var random = new Random(1);
        for (var i = 0; i < 130; i++) Store.Add("t", CreatePush(random.GetHexString(200_000)));
        Store.Maintenance.Run();
        Close();
        ZeroPage(Execute("PRAGMA page_count") - 600);
        Limits = Limits with { BytesMax = 4 << 20 };

        Store.Maintenance.Run();
        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();

        Assert.InRange(Store.Catalog.Bytes, 1 << 20, 4 << 20);
        Assert.Equal((FaultLevel.Warning, "size"), (Store.Maintenance.Note!.Level, Store.Maintenance.Note["exceeded"]));
        Close();
        File.Move(StorePath, DamagedPath);
        Store.Maintenance.Run();
        Assert.InRange(Store.Catalog.Bytes, 1 << 20, 4 << 20);
        Assert.Null(Store.Maintenance.Note);
    }

    private DecodedPush CreatePush(string line) =>
        new PushDecoder(Model.Labels).DecodeProtobuf(StorePushTests.Protobuf("""{app="a"}""", line));

    private byte[] ReadBody(int push)
    {
        using var database = SqliteDatabase.Open(StorePath);
        using var row = database.Query($"SELECT body FROM pushes WHERE id = {push}");
        Assert.True(row.Step());
        return row.Blob(0);
    }

    /// <summary>Only a write that needs a new page notices it.</summary>
    private void DamageFreeList()
    {
        const int FirstTrunkAt = 32;
        Close();
        using var file = File.OpenHandle(StorePath, access: FileAccess.Write);
        RandomAccess.Write(file, [0x7f, 0, 0, 0, 0, 0, 0, 1], FirstTrunkAt);
    }
}
