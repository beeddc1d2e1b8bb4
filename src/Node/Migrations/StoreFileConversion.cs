using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Migrations;

/// <summary>Releases up to 0.9.0 created <c>store.db</c> without SQLite's <c>auto_vacuum</c>, so the file cannot
/// shrink. This copies it into a file that can, in small steps, while the store stays open. SQLite's <c>VACUUM</c>
/// would block all pushes and searches until it ends. Not thread-safe.</summary>
/// <remarks>The original stays the store until one rename, so after a crash the copy is simply discarded. Pushes may
/// arrive at any time, but blocks may be added and removed only between two steps.</remarks>
/// <param name="path">The path of <c>store.db</c>.</param>
/// <param name="schema">The SQL that creates the tables of an empty store.</param>
internal sealed class StoreFileConversion(string path, string schema) : IDisposable
{
    /// <summary>A section's id is its block's id times this constant, plus the section's number.</summary>
    private const int SectionsPerBlock = 8;

    /// <summary>The size of the pushes that one step copies. Less than this is left for the final step, which blocks
    /// new pushes.</summary>
    private const long StepBytes = 2 << 20;

    private readonly string _copyPath = path + "-new";
    private SqliteDatabase? _copy;
    private long _lastBlock;
    private long _lastPush;
    private bool _mayHaveFile = true; // initially true, because an earlier process may have left a copy

    /// <summary>Moves the store's whole write-ahead log into its file.</summary>
    public required Action Checkpoint { get; init; }

    /// <summary>Is called with the id of each block that cannot be read.</summary>
    public required Action<long> MarkDamaged { get; init; }

    /// <summary>Stops all changes to the store, runs the first action, closes the file, runs the second action, and
    /// opens the file again.</summary>
    public required Action<Action, Action> SwapFile { get; init; }

    /// <summary>The bytes copied so far. Safe to read from any thread.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>Deletes the separate search index that those releases kept beside the store.</summary>
    public static void DeleteIndex(string path)
    {
        foreach (var ending in (string[])["-index", "-index-wal", "-index-shm"]) File.Delete(path + ending);
    }

    /// <summary>Creates the copy, copies one block or some pushes, or replaces the file if little is left.</summary>
    /// <exception cref="IOException">The disk is full or failed. Call <see cref="Discard"/>.</exception>
    public void Step()
    {
        if (_copy is null) Begin();
        else if (!TryCopyBlock(_copy) && !TryCopyPushes(_copy)) Swap(_copy);
    }

    /// <returns>False if no copy had begun.</returns>
    public bool Discard()
    {
        var hadBegun = _copy is not null;
        Close();
        if (_mayHaveFile) File.Delete(_copyPath);
        _mayHaveFile = false;
        return hadBegun;
    }

    public void Dispose()
    {
        try
        {
            Discard();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next call tries again.
        }
    }

    private void Begin()
    {
        // Try a checkpoint first. The final swap needs one, so copying would be wasted while another program prevents
        // it.
        Checkpoint();
        Discard();
        _mayHaveFile = true;
        _lastBlock = 0;
        _lastPush = long.MinValue;
        _copy = SqliteDatabase.Open(_copyPath);
        // Each step is synced as it is copied, so that little is left to sync while pushes wait.
        _copy.Execute(
            $"""
            PRAGMA auto_vacuum = INCREMENTAL;
            PRAGMA journal_mode = MEMORY;
            PRAGMA synchronous = FULL;
            {schema}
            """);
        using var attach = _copy.Query("ATTACH ? AS old");
        attach.Bind(1, path).Run();
    }

    /// <summary>Copies the sections of the next block. They never change, and ids are never reused.</summary>
    private bool TryCopyBlock(SqliteDatabase copy)
    {
        var block = copy.Number($"SELECT id FROM old.blocks WHERE id > {_lastBlock} ORDER BY id LIMIT 1");
        if (block == 0) return false;
        try
        {
            copy.Execute(
                "INSERT INTO main.sections SELECT * FROM old.sections "
                + $"WHERE id >= {block * SectionsPerBlock} AND id < {(block + 1) * SectionsPerBlock}");
        }
        catch (DatabaseException failure) when (failure.IsDamage)
        {
            MarkDamaged(block);
        }

        _lastBlock = block;
        CopiedBytes += copy.Number($"SELECT bytes FROM old.blocks WHERE id = {block}");
        return true;
    }

    /// <returns>False if less than <see cref="StepBytes"/> is left.</returns>
    private bool TryCopyPushes(SqliteDatabase copy)
    {
        var last = _lastPush;
        var bytes = 0L;
        using (var pushes = copy.Query("SELECT id, bytes FROM old.pushes WHERE id > ? ORDER BY id"))
        {
            pushes.Bind(1, _lastPush);
            while (bytes < StepBytes && pushes.Step())
            {
                last = pushes.Long(0);
                bytes += pushes.Long(1);
            }
        }

        if (bytes < StepBytes) return false;
        using var insert = copy.Query("INSERT INTO main.pushes SELECT * FROM old.pushes WHERE id > ? AND id <= ?");
        insert.Bind(1, _lastPush).Bind(2, last).Run();
        _lastPush = last;
        CopiedBytes += bytes;
        return true;
    }

    private void Swap(SqliteDatabase copy)
    {
        copy.Execute($"DELETE FROM main.sections WHERE id / {SectionsPerBlock} NOT IN (SELECT id FROM old.blocks)");
        // Keep the old file open during the rename, so that it is freed only after the store's lock is released.
        // Freeing a large file takes a while.
        IDisposable? original = null;
        try
        {
            SwapFile(() => Complete(copy), () =>
            {
                original = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
                Rename();
            });
        }
        finally
        {
            original?.Dispose();
        }
    }

    private void Complete(SqliteDatabase copy)
    {
        copy.Execute(
            """
            BEGIN;
            DELETE FROM main.pushes WHERE id NOT IN (SELECT id FROM old.pushes);
            INSERT INTO main.pushes SELECT * FROM old.pushes WHERE id NOT IN (SELECT id FROM main.pushes);
            INSERT INTO main.streams SELECT * FROM old.streams;
            INSERT INTO main.occurrences SELECT * FROM old.occurrences;
            INSERT INTO main.blocks SELECT * FROM old.blocks;
            INSERT INTO main.marks SELECT * FROM old.marks;
            DELETE FROM main.sqlite_sequence;
            INSERT INTO main.sqlite_sequence SELECT * FROM old.sqlite_sequence;
            COMMIT;
            """);
        Close();
    }

    private void Rename()
    {
        // SQLite would apply the original's log to the copy, so the log must be gone first, also after a power cut.
        var folder = Path.GetDirectoryName(path)!;
        File.Delete(path + "-wal");
        File.Delete(path + "-shm");
        FolderSync.SyncIfSupported(folder);
        File.Move(_copyPath, path, overwrite: true);
        FolderSync.SyncIfSupported(folder);
    }

    private void Close()
    {
        _copy?.Dispose();
        _copy = null;
        CopiedBytes = 0;
    }
}
