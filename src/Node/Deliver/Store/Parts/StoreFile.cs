using Weir.Node.Deliver.Spool;
using Weir.Node.Migrations;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>The connection to <c>store.db</c>, and the space in that file. Not thread-safe.</summary>
internal sealed class StoreFile : IDisposable
{
    private static readonly DatabaseLayout Layout = new("the embedded store (store.db)");

    private readonly SqliteDatabase _database;
    private readonly DatabaseReserve _reserve;
    private readonly StoreLimits _limits;
    private readonly long _pageBytes;
    private long _leakedBytes;
    private bool _hasWritten;

    /// <exception cref="SpoolException">A newer build made the file.</exception>
    /// <exception cref="DatabaseException">The file is damaged or busy, or the disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Weir may not write to the file.</exception>
    public StoreFile(string path, LabelSets labelSets, StoreLimits limits)
    {
        _limits = limits;
        var checkpointed = StoreCheck.InspectFile(path);
        _database = SqliteDatabase.Open(path);
        try
        {
            if (_database.IsReadOnly) throw new UnauthorizedAccessException("permission denied");
            var version = _database.Number("PRAGMA user_version");
            IsNew = version == 0;
            if (IsNew) _database.Execute("PRAGMA auto_vacuum = INCREMENTAL");
            else Layout.Upgrade(_database, version);
            CanShrink = _database.Number("PRAGMA auto_vacuum") != 0;
            StoreCheck.VerifyLog(_database, checkpointed);
            // Do not verify a file that is not converted yet. All its lines are still in the table of pushes, which is
            // too large to check at each start.
            if (CanShrink && !IsNew) StoreCheck.VerifyTables(_database);
            StoreFileConversion.DeleteIndex(path);
            _database.Execute(
                $"""
                PRAGMA journal_mode = WAL;
                PRAGMA synchronous = NORMAL;
                PRAGMA journal_size_limit = {DatabaseReserve.FileBytes};
                {Schema}
                """);
            _reserve = _database.Reserve(path);
            _pageBytes = _database.Number("PRAGMA page_size");
            Blocks = new BlockTable(_database);
            Pushes = new PushTable(_database, labelSets);
            Pushes.LoadStreams();
            Measure();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _database.Abandon();
            throw;
        }
    }

    public static string Schema =>
        $"BEGIN; {PushTable.Schema} {BlockTable.Schema} PRAGMA user_version = {Layout.Version}; COMMIT;";

    public PushTable Pushes { get; }

    public BlockTable Blocks { get; }

    public bool IsNew { get; }

    /// <summary>Whether the file can return free pages to the file system, which needs SQLite's <c>auto_vacuum</c>.
    /// That setting can be turned on only by copying the file.</summary>
    public bool CanShrink { get; }

    /// <summary>Whether damage prevents an essential change, so that the file has to be replaced.</summary>
    public bool IsUnwritable { get; set; }

    /// <summary>The size of the pages in use.</summary>
    public long UsedBytes { get; private set; }

    public long FreeBytes { get; private set; }

    /// <summary>Runs one transaction.</summary>
    /// <param name="write">The changes to make. It may be called twice.</param>
    /// <exception cref="DatabaseException">Nothing has changed.</exception>
    public void Change(Action write) => Change(null, write);

    /// <summary>Replaces the rows of parts in one transaction.</summary>
    /// <exception cref="DatabaseException">Nothing has changed.</exception>
    public void Exchange(IReadOnlyList<StorePart> removed, StoreBlock? added, long evictedUntil)
    {
        try
        {
            // Deleting comes first, so that the new block can reuse the freed pages.
            Change(Delete, Write);
        }
        catch (DatabaseException failure)
            when (failure.IsDamage && !IsUnwritable && (removed[0] is StoreBlock || added is null))
        {
            // SQLite cannot delete a row whose pages are damaged. Remove only the blocks' entries, and leak their
            // space, so that eviction can continue.
            Change(() =>
            {
                foreach (var block in removed.OfType<StoreBlock>()) Blocks.Unlist(block);
                Write();
            });
            _leakedBytes += removed.Sum(part => part.Bytes);
            IsUnwritable = _leakedBytes > _limits.LeakedBytesMax;
        }

        void Delete()
        {
            foreach (var segment in removed.OfType<HeadSegment>()) Pushes.Remove(segment.Rows);
            foreach (var block in removed.OfType<StoreBlock>()) Blocks.Remove(block);
        }

        void Write()
        {
            if (added is not null) Blocks.Insert(added);
            Blocks.WriteEvictedUntil(evictedUntil);
        }
    }

    /// <returns>0 if the file has never had a push, and replaces no other file.</returns>
    public long ReadLastPush() => StoreCheck.ReadLastPush(_database);

    /// <summary>Marks an empty file as the successor of a damaged one, and leaves the damaged file's ids
    /// unused.</summary>
    public void BeginRecovery(StoreLoss loss) => Change(() =>
    {
        StoreCheck.SkipIds(_database, loss.RecoversBefore);
        Blocks.WriteLoss(loss);
    });

    /// <summary>Returns free pages to the file system.</summary>
    public void Shrink(long bytes)
    {
        Change(() => _database.Execute($"PRAGMA incremental_vacuum({Math.Max(1, bytes / _pageBytes)})"), null);
        _reserve.Release();
        _database.Execute("PRAGMA wal_checkpoint(PASSIVE)"); // only a checkpoint shortens the file
    }

    /// <summary>Moves the whole write-ahead log into the database. It does not wait for readers, because pushes are
    /// blocked meanwhile.</summary>
    /// <exception cref="DatabaseException">The disk failed, or another program reads the file.</exception>
    public void Checkpoint()
    {
        if (!_database.RestartLogAtOnce()) throw DatabaseException.CreateBusy("another program is reading store.db");
    }

    public void Dispose()
    {
        if (IsUnwritable) _database.Abandon();
        else _database.Dispose();
    }

    /// <param name="free">Deletes rows. Damage encountered here leaves the rest of the file usable.</param>
    private void Change(Action? free, Action? write)
    {
        try
        {
            Commit(free, write);
        }
        catch (DatabaseException failure) when (failure.IsDiskFull)
        {
            // Restart the write-ahead log and retry, because it may be only the log that cannot grow.
            _database.RestartLog();
            Commit(free, write);
        }

        _reserve.Keep();
    }

    private void Commit(Action? free, Action? write)
    {
        var isFreeing = false;
        var isCommitted = false;
        try
        {
            _database.Execute("BEGIN IMMEDIATE");
            // Install the consistency checksum at Weir's first write, because until then another program may fill the
            // file.
            if (CanShrink && !_hasWritten) StoreCheck.Install(_database);
            isFreeing = true;
            free?.Invoke();
            isFreeing = false;
            write?.Invoke();
            Measure();
            _database.Execute("COMMIT");
            isCommitted = true;
            _hasWritten = true;
        }
        catch (DatabaseException failure) when (failure.IsDamage && !isFreeing)
        {
            IsUnwritable = true;
            throw;
        }
        finally
        {
            if (!isCommitted) RollBack();
        }
    }

    private void RollBack()
    {
        try
        {
            // after a full disk, SQLite has already rolled back
            if (_database.IsInTransaction) _database.Execute("ROLLBACK");
            Pushes.LoadStreams();
            Measure();
        }
        catch (DatabaseException failure) when (failure.IsDamage)
        {
            IsUnwritable = true;
            throw;
        }
    }

    private void Measure()
    {
        FreeBytes = _database.Number("PRAGMA freelist_count") * _pageBytes;
        UsedBytes = _database.Number("PRAGMA page_count") * _pageBytes - FreeBytes;
    }
}
