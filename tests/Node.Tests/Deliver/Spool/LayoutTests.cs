using System.IO.Compression;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>Files of other versions: older ones are brought to this one's layout, newer ones are left alone.</summary>
public sealed class LayoutTests
{
    // Written by the last build of layout 1: three fragments, one of them lost, two positions, a dead letter.
    private static readonly string LayoutOne =
        Path.Combine(Repository.Root, "tests/Node.Tests/Deliver/Spool/Golden/spool-layout-1.zip");

    // Written by the last build of layout 2: two fragments, a position, a dead letter.
    private static readonly string LayoutTwo =
        Path.Combine(Repository.Root, "tests/Node.Tests/Deliver/Spool/Golden/spool-layout-2.zip");

    [Fact]
    public async Task A_spool_of_layout_1_keeps_all_that_it_holds_and_is_of_this_layout_from_then_on()
    {
        await using var rig = new SpoolRig();
        await ZipFile.ExtractToDirectoryAsync(LayoutOne, rig.Directory);

        rig.Open();
        var read = await rig.ReadAllAsync();
        var backlog = Assert.Single(await rig.Spool.ListBacklogsAsync(default));
        var (positions, letters) = (rig.Spool.PositionsAtOpen, await rig.LettersAsync());
        var log = rig.Log.Lines.Count(line => line.Message.Contains("migrated to this version's layout"));
        await rig.ReopenAsync();

        Assert.Equal([4294967312, 4294967899], read.Select(one => one.Id));
        Assert.Equal([11, 12], read.Select(one => one.Facts.Entries));
        Assert.Equal(4294967312, backlog.BegunTo);
        Assert.Equal(["abc", "/var/log/ü"], positions.Select(position => position.Source.Key));
        Assert.Equal("{\"inode\":3}", positions[1].Context);
        Assert.Equal(["ingester_error", "damaged"], letters.Select(letter => letter.Reason));
        Assert.Equal((13, 0, "t"), (letters[1].Facts.Entries, letters[1].Body.Length, letters[1].Lane.Tenant));
        Assert.Equal(
            (1, 1), (log, rig.Log.Lines.Count(line => line.Message.Contains("migrated to this version's layout"))));
        Assert.Equal([4294967312, 4294967899], (await rig.ReadAllAsync()).Select(one => one.Id));
        Assert.Equal(2, (await rig.LettersAsync()).Count);
    }

    [Fact]
    public async Task Files_go_on_where_the_first_build_was()
    {
        const string Context = "1 fe00000000 11 17 18 1024 1327982e 64 54148d05";
        await using var rig = new SpoolRig();
        await ZipFile.ExtractToDirectoryAsync(LayoutOne, rig.Directory);
        foreach (var (key, context) in new[] { ("11", Context), ("7", Context.Replace(" 11 17 18 ", " 7 17 9 ")) })
        {
            rig.Execute("INSERT INTO positions VALUES ('loki.source.file.a', "
                + $"'/var/log/a@b.log@fe00000000:{key}', 1092, '{context}')");
        }

        rig.Open();

        var files = rig.Spool.PositionsAtOpen.Where(position => position.Source.Component == "loki.source.file.a");
        Assert.Equal(
            ["/var/log/a@b.log@0@18", "/var/log/a@b.log@0@9"],
            files.Select(position => position.Source.Key).Order(StringComparer.Ordinal));
        Assert.All(files, position => Assert.True(FilePlace.TryParse(position.Context, out _)));
    }

    [Fact]
    public async Task A_spool_of_layout_2_is_delivered_and_does_not_count_in_the_ledger()
    {
        await using var rig = new SpoolRig();
        await ZipFile.ExtractToDirectoryAsync(LayoutTwo, rig.Directory);

        rig.Open();
        var read = await rig.ReadAllAsync();
        await rig.AcknowledgeAsync(read);

        Assert.Equal([11, 12], read.Select(one => one.Facts.Entries));
        Assert.Equal("/var/log/a", Assert.Single(rig.Spool.PositionsAtOpen).Source.Key);
        Assert.Equal(3, Assert.Single(await rig.LettersAsync()).Facts.Entries);
        Assert.Empty((await rig.Spool.ReadLedgerAsync(default, default)).Rows);
        Assert.Empty(await rig.ReadAllAsync());
    }

    [Theory]
    [InlineData("ingester_error", 400, "entry too far behind", 1, "Send")]
    [InlineData("ingester_error", 400, "entry too far behind", 25, "AwaitOperator")]
    [InlineData("ingester_error", 400, "max entry size exceeded", 1, "Send")]
    [InlineData("ingester_error", 400, "timestamp too old", 1, "AwaitOperator")]
    [InlineData("ingester_error", 503, "status 503: unavailable", 1, "AwaitSuccess")]
    [InlineData("ingester_error", 0, "connection refused", 1, "AwaitSuccess")]
    [InlineData("ingester_error", 500, "label name is empty", 1, "AwaitOperator")]
    [InlineData("stream_limit_reached", 429, "", 1, "Probe")]
    [InlineData("stream_limit_reached", 429, "", 25, "AwaitOperator")]
    public async Task An_upgrade_retries_the_dead_letters_of_the_last_day(
        string reason, int status, string detail, int hoursAgo, string step)
    {
        await using var rig = new SpoolRig();
        await ZipFile.ExtractToDirectoryAsync(LayoutTwo, rig.Directory);
        var at = TimeProvider.System.GetUtcNow().AddHours(-hoursAgo).ToUnixTimeMilliseconds();
        rig.Execute($"UPDATE dead_letters SET reason = '{reason}', status = {status}, detail = '{detail}', at = {at}");

        ISpool spool = rig.Open();

        var header = Assert.Single(await spool.ListLetterHeadersAsync(0, 10, withCopies: true, default));
        Assert.Equal(step, LetterRules.Decide(header).Step.ToString());
        Assert.Equal(step == "AwaitSuccess", header.Letter.IsInDoubt);
    }

    [Fact]
    public async Task A_spool_of_a_newer_layout_is_left_as_it_is_with_the_remedy()
    {
        await using var rig = new SpoolRig();
        rig.Open();
        await rig.CommitAsync(SpoolRig.Fragment(1));
        await rig.Spool.DisposeAsync();
        rig.Execute($"PRAGMA user_version = {SpoolSchema.Layout.Version + 1}");

        var refused = Assert.Throws<SpoolException>(() => { rig.Open(); });
        rig.Execute($"PRAGMA user_version = {SpoolSchema.Layout.Version}");
        rig.Open();

        Assert.Contains($"layout {SpoolSchema.Layout.Version + 1} from a newer version", refused.Message);
        Assert.Contains("run the newer version", refused.Message);
        Assert.Single(await rig.ReadAllAsync());
    }

    [Fact]
    public async Task Send_marks_of_a_newer_layout_are_left_as_they_are()
    {
        await using var rig = new SpoolRig();
        rig.Open();
        await rig.Spool.DisposeAsync();
        var path = Path.Combine(rig.Directory, SendMarks.FileName);
        await File.WriteAllTextAsync(path, "WEIRSND2 and more");

        var refused = Assert.Throws<SpoolException>(() => { rig.Open(); });

        Assert.Contains("the spool's file sending has layout 2", refused.Message);
        Assert.Equal("WEIRSND2 and more", await File.ReadAllTextAsync(path));
        File.Delete(path);
    }

    [Fact]
    public void A_step_that_fails_changes_nothing()
    {
        var folder = Directory.CreateTempSubdirectory("weir-layout-");
        using var database = SqliteDatabase.Open(Path.Combine(folder.FullName, "a.db"));
        database.Execute("CREATE TABLE a (b); PRAGMA user_version = 1");
        var layout = new DatabaseLayout("a.db", "ALTER TABLE a ADD c", "INSERT INTO nowhere VALUES (1)");

        Assert.Throws<DatabaseException>(() => layout.Upgrade(database, 1));

        Assert.Equal(1, database.Number("PRAGMA user_version"));
        Assert.Equal(1, database.Number("SELECT count(*) FROM pragma_table_info('a')"));
        folder.Delete(recursive: true);
    }
}
