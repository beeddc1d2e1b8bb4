using System.Runtime.InteropServices;
using SQLitePCL;

namespace Weir.Node.OperatingSystem.Sqlite;

/// <summary>SQLite's library from Weir's packages, which is the same on every machine.</summary>
/// <remarks>Call <see cref="Load"/> before the first connection.</remarks>
/// <seealso href="docs/decisions/0001-packages.md"/>
public static partial class SqliteNative
{
    private const string Library = "e_sqlite3";
    private const int ChunkSize = 6; // SQLITE_FCNTL_CHUNK_SIZE
    private const int PersistLog = 10; // SQLITE_FCNTL_PERSIST_WAL

    private static readonly Lazy<string> Version = new(LoadOnce);

    /// <summary>Loads the library. Only the first call does something.</summary>
    /// <returns>SQLite's version, such as <c>3.50.4</c>.</returns>
    public static string Load() => Version.Value;

    /// <summary>Keeps the log file, with the disk space that it uses, when the last connection closes.</summary>
    /// <returns>SQLite's result code.</returns>
    internal static int KeepLog(sqlite3 database)
    {
        var isOn = 1;
        return FileControl(database.DangerousGetHandle(), "main", PersistLog, ref isOn);
    }

    /// <summary>Makes each checkpoint round the file's length up to a multiple of this size, both when the database has
    /// grown and when it has shrunk.</summary>
    /// <returns>SQLite's result code.</returns>
    internal static int SetChunkSize(sqlite3 database, int bytes) =>
        FileControl(database.DangerousGetHandle(), "main", ChunkSize, ref bytes);

    private static string LoadOnce()
    {
        Batteries_V2.Init();
        return raw.sqlite3_libversion().utf8_to_string();
    }

    [LibraryImport(Library, EntryPoint = "sqlite3_file_control", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int FileControl(nint database, string name, int operation, ref int argument);
}
