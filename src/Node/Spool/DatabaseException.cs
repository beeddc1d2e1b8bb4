using SQLitePCL;

namespace Weir.Node.Spool;

/// <summary>SQLite refused or failed: the disk, the file, or a bug.</summary>
public sealed class DatabaseException(int code, string message) : IOException(message)
{
    private const int CorruptFileSystem = raw.SQLITE_IOERR | (33 << 8); // SQLITE_IOERR_CORRUPTFS

    /// <summary>SQLite's extended result code.</summary>
    public int Code { get; } = code;

    /// <summary>The file is no database, a damaged or truncated one, or one that lost its tables.</summary>
    public bool IsDamage => Code == raw.SQLITE_IOERR_SHORT_READ
        || (Code & 0xff) is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB or raw.SQLITE_ERROR;

    /// <summary>No space was left: what was being written is not in the database, not even after a crash.</summary>
    public bool IsDiskFull => (Code & 0xff) == raw.SQLITE_FULL || Code == raw.SQLITE_IOERR_SHMSIZE;

    /// <summary>Another connection holds a lock.</summary>
    public bool IsBusy => (Code & 0xff) == raw.SQLITE_BUSY;

    /// <summary>The disk cannot give back what it was given.</summary>
    public bool IsUnreadable => Code is raw.SQLITE_IOERR_READ or CorruptFileSystem;

    /// <summary>For damage that SQLite itself does not notice.</summary>
    internal static DatabaseException CreateDamage(string message) => new(raw.SQLITE_CORRUPT, message);

    internal static DatabaseException CreateBusy(string message) => new(raw.SQLITE_BUSY, message);
}
