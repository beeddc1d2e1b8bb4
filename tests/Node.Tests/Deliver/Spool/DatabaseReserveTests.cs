using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class DatabaseReserveTests : IDisposable
{
    private const long Reserve = DatabaseReserve.FileBytes;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-reserve-");

    private string DatabasePath => Path.Combine(_folder.FullName, "test.db");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_transaction_that_outgrows_the_reserve_does_not_double_the_file()
    {
        using var database = Open(out var reserve);
        Insert(database, mebibytes: 30);
        reserve.Keep();

        Insert(database, mebibytes: 6);

        Assert.InRange(MeasureSpareBytes(database), 0, 2 * Reserve);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_reserve_neither_grows_nor_shrinks_across_restarts(bool crashes)
    {
        for (var run = 0; run < 5; run++)
        {
            var database = Open(out var reserve);
            Insert(database, mebibytes: run == 0 ? 20 : 0);
            reserve.Keep();
            database.Execute("INSERT INTO data VALUES(zeroblob(100000))");
            database.RestartLog();

            Assert.InRange(MeasureSpareBytes(database), Reserve / 2, Reserve + 4096);
            Insert(database, mebibytes: 0);
            if (crashes) database.Abandon();
            else database.Dispose();
        }
    }

    [Theory]
    [InlineData(6L << 20)]
    [InlineData((15L << 20) + 1)]
    [InlineData(3L << 30)]
    [InlineData((500L << 30) + 4096)]
    public void The_database_rounds_up_to_the_reserved_length_at_any_size(long length)
    {
        long chunk = DatabaseReserve.ChooseChunkSize(length, pageBytes: 4096);

        var rounded = (length - Reserve + chunk - 1) / chunk * chunk;

        Assert.InRange(rounded - length, 0, 100 << 10);
        Assert.InRange(chunk, Reserve, 3 * Reserve);
    }

    private static void Insert(SqliteDatabase database, int mebibytes) =>
        database.Execute($"INSERT INTO data VALUES(zeroblob({mebibytes << 20}))");

    private long MeasureSpareBytes(SqliteDatabase database) =>
        new FileInfo(DatabasePath).Length - database.Number("PRAGMA page_count") * 4096;

    private SqliteDatabase Open(out DatabaseReserve reserve)
    {
        var database = SqliteDatabase.Open(DatabasePath);
        database.Execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS data(body)");
        reserve = database.Reserve(DatabasePath);
        return database;
    }
}
