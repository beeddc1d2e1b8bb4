using Weir.Node.Spool;
using Weir.Protocol.Batches;

namespace Weir.Node.Store.Parts;

/// <summary>The connection to <c>store.db</c>, and the space in that file. Not thread-safe.</summary>
internal sealed class StoreFile : IDisposable
{
    private static readonly DatabaseLayout Layout = new("the embedded store (store.db)");

    private readonly SqliteDatabase _database;
    private readonly DatabaseReserve _reserve;
    private readonly long _pageBytes;

    /// <exception cref="SpoolException">A newer build made the file.</exception>
    /// <exception cref="IOException">The file cannot be opened or is none of ours.</exception>
    public StoreFile(string path, LabelSets labelSets)
    {
        _database = SqliteDatabase.Open(path);
        try
        {
            var version = _database.Number("PRAGMA user_version");
            IsNew = version == 0;
            if (IsNew) _database.Execute("PRAGMA auto_vacuum = INCREMENTAL");
            else Layout.Upgrade(_database, version);
            // The index of releases up to 0.9.0, which they rebuild after a rollback.
            foreach (var ending in (string[])["-index", "-index-wal", "-index-shm"]) File.Delete(path + ending);
            _database.Execute(
                $"""
                PRAGMA journal_mode = WAL;
                PRAGMA synchronous = NORMAL;
                PRAGMA journal_size_limit = {DatabaseReserve.FileBytes};
                {Schema}
                """);
            _reserve = _database.Reserve(path);
            _pageBytes = _database.Number("PRAGMA page_size");
            CanShrink = _database.Number("PRAGMA auto_vacuum") != 0;
            Blocks = new BlockTable(_database);
            Pushes = new PushTable(_database, labelSets);
            Pushes.LoadStreams();
            Measure();
        }
        catch (IOException)
        {
            _database.Dispose();
            throw;
        }
    }

    public static string Schema =>
        $"BEGIN; {PushTable.Schema} {BlockTable.Schema} PRAGMA user_version = {Layout.Version}; COMMIT;";

    public PushTable Pushes { get; }

    public BlockTable Blocks { get; }

    public bool IsNew { get; }

    /// <summary>False for a file of a release up to 0.9.0. SQLite can change that only by copying the file.</summary>
    public bool CanShrink { get; }

    /// <summary>Of the pages that are in use.</summary>
    public long UsedBytes { get; private set; }

    public long FreeBytes { get; private set; }

    /// <summary>Runs one transaction.</summary>
    /// <param name="write">It may be called twice.</param>
    /// <exception cref="DatabaseException">Nothing has changed.</exception>
    public void Change(Action write)
    {
        try
        {
            Commit(write);
        }
        catch (DatabaseException failure) when (failure.IsDiskFull)
        {
            // It may be only the log that cannot grow.
            _database.RestartLog();
            Commit(write);
        }

        _reserve.Keep();
    }

    /// <summary>Returns free pages to the file system.</summary>
    public void Shrink(long bytes)
    {
        Change(() => _database.Execute($"PRAGMA incremental_vacuum({Math.Max(1, bytes / _pageBytes)})"));
        _reserve.KeepLength();
        _database.Execute("PRAGMA wal_checkpoint(PASSIVE)"); // only a checkpoint shortens the file
    }

    /// <summary>Moves the whole log into the database.</summary>
    /// <exception cref="IOException">The disk failed, or another program reads the file.</exception>
    public void Checkpoint()
    {
        if (!_database.RestartLog()) throw new IOException("another program is reading store.db");
    }

    public void Dispose() => _database.Dispose();

    private void Commit(Action write)
    {
        _database.Execute("BEGIN IMMEDIATE");
        var isCommitted = false;
        try
        {
            write();
            Measure();
            _database.Execute("COMMIT");
            isCommitted = true;
        }
        finally
        {
            if (!isCommitted) RollBack();
        }
    }

    private void RollBack()
    {
        if (_database.IsInTransaction) _database.Execute("ROLLBACK"); // a full disk has done that itself
        Pushes.LoadStreams();
        Measure();
    }

    private void Measure()
    {
        FreeBytes = _database.Number("PRAGMA freelist_count") * _pageBytes;
        UsedBytes = _database.Number("PRAGMA page_count") * _pageBytes - FreeBytes;
    }
}
