using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Copies a store whose file cannot shrink into one that can, one part at a time. SQLite's
/// <c>VACUUM</c> would block all pushes until it ends. Not thread-safe.</summary>
/// <remarks>The original stays the store until one rename, so after a crash the copy is simply discarded.</remarks>
internal sealed class FileCompaction(PartCatalog catalog) : IDisposable
{
    private readonly string _path = catalog.Path + "-new";
    private readonly HashSet<StorePart> _copied = [];
    private SqliteDatabase? _copy;
    private bool _mayHaveFile = true; // initially true, because an earlier process may have left a copy

    /// <summary>The bytes copied so far. Safe to read from any thread.</summary>
    public long CopiedBytes { get; private set; }

    /// <returns>How much more disk space the rest of the copy needs; 0 if there is enough.</returns>
    public long MeasureMissingBytes() => StoreLimits.MeasureMissingBytes(
        catalog.Measure().UsedBytes, new DriveInfo(catalog.Path).AvailableFreeSpace + CopiedBytes);

    /// <summary>Copies one part, or replaces the file if none is left.</summary>
    /// <exception cref="IOException">The disk is full or failed. Call <see cref="Discard"/>.</exception>
    public void Step(List<StorePart> parts)
    {
        var copy = _copy ?? Begin();
        var next = parts.Find(part => part is not HeadSegment { State: SegmentState.Open } && !_copied.Contains(part));
        if (next is null)
        {
            Swap(copy, parts);
            return;
        }

        try
        {
            copy.Execute(next is StoreBlock block
                ? $"INSERT INTO main.sections SELECT * FROM old.sections WHERE {BlockTable.SelectSections(block)}"
                : CreateCopyStatement((HeadSegment)next));
        }
        catch (DatabaseException failure) when (failure.IsDamage && next is StoreBlock)
        {
            catalog.MarkDamaged(next);
        }

        _copied.Add(next);
        CopiedBytes += next.Bytes;
    }

    /// <returns>False if no copy had begun.</returns>
    public bool Discard()
    {
        var hadBegun = _copy is not null;
        Close();
        if (_mayHaveFile) File.Delete(_path);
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

    private static string CreateCopyStatement(HeadSegment segment) =>
        $"INSERT INTO main.pushes SELECT * FROM old.pushes WHERE id IN ({string.Join(',', segment.Rows)})";

    private void Close()
    {
        _copy?.Dispose();
        _copy = null;
        _copied.Clear();
        CopiedBytes = 0;
    }

    private SqliteDatabase Begin()
    {
        // Try a checkpoint first. The final swap needs one, so copying would be wasted while another program prevents
        // it.
        catalog.UseFile(file => file.Checkpoint());
        Discard();
        _mayHaveFile = true;
        _copy = SqliteDatabase.Open(_path);
        // Each part is synced as it is copied, so that little is left to sync while pushes wait.
        _copy.Execute(
            $"""
            PRAGMA auto_vacuum = INCREMENTAL;
            PRAGMA journal_mode = MEMORY;
            PRAGMA synchronous = FULL;
            {StoreFile.Schema}
            """);
        using var attach = _copy.Query("ATTACH ? AS old");
        attach.Bind(1, catalog.Path).Run();
        return _copy;
    }

    private void Swap(SqliteDatabase copy, List<StorePart> parts)
    {
        foreach (var gone in _copied.Except(parts).OfType<StoreBlock>())
            copy.Execute($"DELETE FROM main.sections WHERE {BlockTable.SelectSections(gone)}");
        // Keep the old file open during the rename, so that it is freed only after the store's lock is released.
        // Freeing a large file takes a while.
        IDisposable? original = null;
        try
        {
            catalog.SwapFile(() => Complete(copy), () =>
            {
                original = File.OpenHandle(catalog.Path, share: FileShare.ReadWrite | FileShare.Delete);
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
        var folder = Path.GetDirectoryName(catalog.Path)!;
        File.Delete(catalog.Path + "-wal");
        File.Delete(catalog.Path + "-shm");
        FolderSync.SyncIfSupported(folder);
        File.Move(_path, catalog.Path, overwrite: true);
        FolderSync.SyncIfSupported(folder);
    }
}
