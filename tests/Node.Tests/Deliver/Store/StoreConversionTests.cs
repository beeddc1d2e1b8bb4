using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

[Trait("Kind", "Slow")]
public sealed class StoreConversionTests : StoreTrial
{
    private StoreConversion? Conversion => Store.Measure(Store.Time.GetUtcNow()).Conversion;

    [Fact]
    public void A_full_store_keeps_every_line_through_kills_a_rollback_and_a_second_upgrade()
    {
        PushAsEarlierRelease(1500, "web");
        Execute("UPDATE pushes SET id = (id << 20) - (1 << 62) WHERE id <= 50");
        Execute("UPDATE occurrences SET push = (push << 20) - (1 << 62) WHERE push <= 50");
        Limits = new StoreLimits(Execute("SELECT SUM(bytes) FROM pushes")) { BlockBytes = 128 << 10 };
        var pages = Execute("PRAGMA page_count");
        var phases = new List<string>();

        for (var steps = 1; Conversion is { } conversion; steps += 3)
        {
            phases.Add(conversion.Phase);
            Assert.Empty(Model.ListMissing(Store));
            for (var i = 0; i < steps; i++) Store.Maintenance.TryStep();
            Push(1);
            Kill();
        }

        Assert.Equal(["merging", "shrinking"], phases.Distinct());
        Assert.InRange(Execute("PRAGMA page_count"), 0, pages * 2 / 3);
        Assert.Equal(1, Execute("PRAGMA user_version"));
        Assert.InRange(Store.Catalog.EvictedUntil, 1, long.MaxValue);
        PushAsEarlierRelease(20, "added");
        Store.Maintenance.Run();
        Assert.Equal(Model.Lines[^1].Push, Execute("SELECT MAX(id) FROM pushes"));
        Assert.Equal(0, Model.Compare(Store, queries: 2));
    }

    [Theory]
    [InlineData("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")]
    [InlineData("0123456789abcdef-")]
    public void A_full_store_of_lines_that_hardly_compress_loses_none(string alphabet)
    {
        var random = new Random(1);
        WriteAsEarlierRelease(table =>
        {
            for (var i = 0; i < 2000; i++)
            {
                var line = "12:00:00 INFO " + random.GetString(alphabet, 4000);
                var body = StorePushTests.Protobuf("""{app="a"}""", line);
                table.Insert("t", new PushDecoder(Model.Labels).DecodeProtobuf(body), []);
            }
        });
        Limits = new StoreLimits(Execute("SELECT SUM(bytes) FROM pushes"));

        Store.Maintenance.Run();

        Assert.Null(Conversion);
        Assert.Equal(1, Blocks[0].FirstPush);
    }

    [Fact]
    public void Pushes_merges_and_evictions_during_the_copy_reach_the_new_file()
    {
        PushAsEarlierRelease(200, "web");
        Limits = Limits with { BytesMax = 120 << 10 };

        while (Conversion is not null)
        {
            Push(1);
            Store.Maintenance.TryStep();
        }

        Model.AcceptEviction(Store);
        Close();
        Assert.Equal(0, Model.Compare(Store, queries: 4));
        Assert.Equal(Blocks.Count * 6, Execute("SELECT COUNT(*) FROM sections"));
    }

    [Fact]
    [Needs(Need.Root)]
    [Provokes("node.store_conversion_paused")]
    public void Without_room_the_conversion_pauses_and_evicts_nothing()
    {
        using var disk = new TinyDisk(mebibytes: 16);
        Folder = disk.Path;
        PushAsEarlierRelease(300, "web");
        Push(1);
        disk.Fill();

        Store.Maintenance.Run();
        Push(20);

        Assert.Equal(["node.store_conversion_paused"], Notes);
        Assert.True(Conversion!.IsPaused);
        disk.Free();
        Store.Maintenance.Run();
        Assert.Null(Conversion);
        Assert.Empty(Notes);
        Assert.Equal(0, Model.Compare(Store, queries: 2));
        Close();
    }

    [Fact]
    public void A_reader_in_another_program_pauses_the_conversion_with_a_note_and_no_copy()
    {
        PushAsEarlierRelease(100, "web");
        while (!File.Exists(StorePath + "-new")) Assert.True(Store.Maintenance.TryStep());
        using (var reader = SqliteDatabase.Open(StorePath))
        {
            reader.Execute("BEGIN; SELECT count(*) FROM pushes");
            Push(1);

            Store.Maintenance.Run();
            Clock.Advance(MaintenanceStep.DelayMin);

            Assert.False(Store.Maintenance.TryStep());
            Assert.False(File.Exists(StorePath + "-new"));
            Assert.Equal("true", Store.Maintenance.Note!["is_busy"]);
        }

        Clock.Advance(MaintenanceStep.DelayMin);
        Store.Maintenance.Run();
        Assert.Null(Conversion);
        Assert.Empty(Notes);
        Assert.Equal(0, Model.Compare(Store, queries: 2));
    }

    [Fact]
    public void A_truncated_store_of_an_earlier_release_keeps_its_readable_pushes()
    {
        PushAsEarlierRelease(300, "web");
        using (var file = File.OpenWrite(StorePath)) file.SetLength(file.Length * 3 / 4);

        Store.Maintenance.Run();

        Assert.Equal(["node.store_replaced"], Notes);
        Assert.InRange(Model.ListMissing(Store).Count, 1, Model.Lines.Count / 2);
    }

    private void PushAsEarlierRelease(int count, string app) =>
        WriteAsEarlierRelease(table => Model.Push(count, (tenant, push) => table.Insert(tenant, push, []), app));

    /// <summary>Releases up to 0.9.0 know only the head, and create a file that cannot shrink.</summary>
    private void WriteAsEarlierRelease(Action<PushTable> write)
    {
        Close();
        using var database = SqliteDatabase.Open(StorePath);
        database.Execute($"PRAGMA journal_mode = WAL; BEGIN; {PushTable.Schema} PRAGMA user_version = 1");
        var table = new PushTable(database, Model.Labels);
        table.LoadStreams();
        write(table);
        database.Execute("COMMIT");
    }
}
