using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Sqlite;

/// <summary>Disk space that a database reserves before it needs it: at the end of its file, and in its log.</summary>
/// <remarks>
/// A full disk then does not stop a transaction that frees space. The reserve is part of the database's own files: if
/// it were a file that is deleted when the disk is full, other programs could take the space first. The log file stays
/// when the database is closed, so that the database can also be opened on a full disk. Use it from one thread at a
/// time, and dispose it after the database.
/// </remarks>
/// <seealso href="docs/decisions/0021-full-disk.md"/>
internal sealed class DatabaseReserve : IDisposable
{
    /// <summary>Size of the reserve in each of the two files. The write-ahead log is checkpointed at 4 MiB, and all of
    /// it may be new pages of the database.</summary>
    public const long FileBytes = 5L << 20;

    /// <summary>The reserve in each of the two files is at most one eighth of the free disk space, counting the space
    /// that is already reserved as free. The rest is for data.</summary>
    private const int FreeShare = 8;

    /// <summary>The minimum of SQLite's chunk size, by which the file grows and shrinks. It exceeds the reserve plus
    /// one step of shrinking, so that the database ends within the file's last chunk.</summary>
    private const long ChunkBytesMin = FileBytes * 3 / 2;

    private const int LogHeaderBytes = 32;
    private const long PagesMax = 0xfffffffe; // SQLite's own limit
    private const int LogPagesMin = 16;

    /// <summary>The number of pages in the log that triggers a checkpoint: 4 MiB, or some hundreds of
    /// commits.</summary>
    private const int LogPagesMax = 1000;

    private readonly SqliteDatabase _sqlite;
    private readonly SqliteStatement _pages;
    private readonly long _pageBytes;
    private readonly string _path;
    private readonly SafeFileHandle _database;
    private readonly SafeFileHandle _log;
    private long _needed;
    private long _databaseTo;
    private long _logTo;
    private long _pagesMax;
    private long _logPages;
    private bool _isLengthKept;

    // The database file's length when it was opened, or 0 after Release. The file is kept at least this long: if the
    // write-ahead log was empty at that time, SQLite counts the whole file as the database until the database shrinks.
    private long _openedLength;

    /// <summary>Opens the database file and its write-ahead log, and reserves up to <see cref="FileBytes"/> in each. It
    /// reserves less if the disk is nearly full.</summary>
    /// <param name="sqlite">The database, which must have a write-ahead log. Dispose of the reserve after it, because
    /// closing the reserve's file handles would release SQLite's locks.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public DatabaseReserve(SqliteDatabase sqlite, string path)
    {
        _sqlite = sqlite;
        _path = path;
        _pages = sqlite.Prepare("PRAGMA page_count");
        _pageBytes = sqlite.Number("PRAGMA page_size");
        _database = Open(path);
        try
        {
            _log = Open(path + "-wal");
        }
        catch (IOException)
        {
            _database.Dispose();
            throw;
        }

        // Start from the space that the previous process reserved.
        _openedLength = RandomAccess.GetLength(_database);
        _databaseTo = Math.Min(LinuxFile.AllocatedBytes(_database), _openedLength);
        _logTo = LinuxFile.AllocatedBytes(_log);
        Keep();
    }

    /// <summary>The reserved bytes: the unused space of the database file, plus the space allocated for the
    /// log.</summary>
    public long Bytes => Math.Max(0, Volatile.Read(ref _databaseTo) - Volatile.Read(ref _needed)) + _logTo;

    /// <summary>Tops up the reserve, as far as the disk has space. The call is very cheap if the reserve is
    /// complete.</summary>
    /// <remarks>If less than half of the database file's reserve is available, the database is limited to the space
    /// that is already allocated. Otherwise the write-ahead log could hold more pages than a checkpoint can copy into
    /// the database, and SQLite could never reuse the log. If the log's own reserve is small, checkpoints run more
    /// often.</remarks>
    public void Keep()
    {
        try
        {
            Volatile.Write(ref _needed, Measure());
            if (_isLengthKept && _logTo >= FileBytes && IsAmple) return;
            var share = (new DriveInfo(_path).AvailableFreeSpace + Bytes) / FreeShare;
            var bytes = Math.Min(FileBytes, share);
            Volatile.Write(ref _databaseTo, Extend(_database, _databaseTo, _needed + bytes));
            _logTo = Extend(_log, _logTo, bytes);
            KeepLength();
            Limit(IsAmple ? PagesMax : _databaseTo / _pageBytes,
                Math.Clamp(_logTo * 4 / 5 / _pageBytes, LogPagesMin, LogPagesMax));
        }
        catch (IOException)
        {
            // Earlier commits are safe. The next commit tries again.
        }
    }

    /// <summary>Lets the next checkpoint shorten the file of a database that has shrunk.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Release()
    {
        _openedLength = 0;
        Volatile.Write(ref _databaseTo, Math.Min(_databaseTo, Measure() + FileBytes));
        KeepLength();
    }

    /// <summary>Chooses a chunk size, the step in which SQLite grows and truncates the file, so that the file keeps the
    /// given length. A checkpoint truncates the file to a whole number of chunks, so the length has to be a multiple of
    /// the chunk size. The size is kept small, because a transaction that outgrows the reserve extends the file by a
    /// whole chunk.</summary>
    public static int ChooseChunkSize(long length, long pageBytes)
    {
        var pages = (length + pageBytes - 1) / pageBytes;
        var chunks = Math.Max(1, length / ChunkBytesMin);
        return (int)((pages * pageBytes + chunks - 1) / chunks);
    }

    /// <summary>Marks the write-ahead log as empty. Call it when the database is closed and fully checkpointed, so that
    /// the old log is not applied to a copy that later replaces the database.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void EmptyLog()
    {
        if (RandomAccess.GetLength(_log) >= LogHeaderBytes) RandomAccess.Write(_log, new byte[LogHeaderBytes], 0);
    }

    public void Dispose()
    {
        _log.Dispose();
        _database.Dispose();
    }

    private bool IsAmple => _databaseTo - _needed >= FileBytes / 2;

    /// <returns>The size of the database in bytes, including pages that are still in the write-ahead log.</returns>
    private long Measure()
    {
        _pages.Step();
        var pages = _pages.Long(0);
        _pages.Reset();
        return pages * _pageBytes;
    }

    /// <summary>Sets SQLite's chunk size so that the file keeps its length. Otherwise each checkpoint would truncate
    /// the file and release the reserve.</summary>
    private void KeepLength()
    {
        _sqlite.SetChunkSize(ChooseChunkSize(Math.Max(_databaseTo, _openedLength), _pageBytes));
        _isLengthKept = true;
    }

    private void Limit(long pages, long logPages)
    {
        if (pages != _pagesMax) _sqlite.Number($"PRAGMA max_page_count = {_pagesMax = pages}");
        if (logPages != _logPages) _sqlite.Number($"PRAGMA wal_autocheckpoint = {_logPages = logPages}");
    }

    private static SafeFileHandle Open(string path) =>
        File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    private static long Extend(SafeFileHandle file, long from, long to) =>
        to > from && LinuxFile.TryAllocate(file, from, to - from) ? to : from;
}
