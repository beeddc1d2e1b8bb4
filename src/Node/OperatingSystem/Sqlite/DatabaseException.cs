using SQLitePCL;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Sqlite;

/// <summary>An SQLite call failed because of a disk error, a damaged file or a bug.</summary>
public sealed class DatabaseException(int code, string message) : IOException(message)
{
    private const int CorruptFileSystem = raw.SQLITE_IOERR | (33 << 8); // SQLITE_IOERR_CORRUPTFS

    /// <summary>SQLite's extended result code.</summary>
    public int Code { get; } = code;

    /// <summary>Whether the file is not a database, is corrupt or truncated, or is missing tables.</summary>
    public bool IsDamage => Code == raw.SQLITE_IOERR_SHORT_READ
        || (Code & 0xff) is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB or raw.SQLITE_ERROR;

    /// <summary>Whether the disk was full. The failed write is then certainly not in the database, even after a
    /// crash.</summary>
    public bool IsDiskFull => (Code & 0xff) == raw.SQLITE_FULL || Code == raw.SQLITE_IOERR_SHMSIZE;

    /// <summary>Another connection holds a lock.</summary>
    public bool IsBusy => (Code & 0xff) == raw.SQLITE_BUSY;

    /// <summary>Whether the disk failed to read stored data.</summary>
    public bool IsUnreadable => Code is raw.SQLITE_IOERR_READ or CorruptFileSystem;

    /// <summary>Whether a call to SQLite or to the file system failed because the disk or the quota is full.</summary>
    internal static bool IsFull(IOException fault) =>
        fault is DatabaseException { IsDiskFull: true } || LinuxFile.IsFull(fault);

    /// <summary>Creates an exception for corruption that SQLite itself does not detect.</summary>
    internal static DatabaseException CreateDamage(string message) => new(raw.SQLITE_CORRUPT, message);

    internal static DatabaseException CreateBusy(string message) => new(raw.SQLITE_BUSY, message);
}
