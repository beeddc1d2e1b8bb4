using SQLitePCL;

namespace Weir.Node.OperatingSystem.Sqlite;

/// <summary>One connection and the statements prepared on it. Used by one thread at a time.</summary>
internal sealed class SqliteDatabase : IDisposable
{
    // How long SQLite waits for a lock. Normal waits are short, but a checkpoint on a slow disk can take seconds.
    private const int BusyMilliseconds = 10_000;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly List<SqliteStatement> _statements = [];
    private readonly sqlite3 _handle;
    private DatabaseReserve? _reserve;

    private SqliteDatabase(sqlite3 handle) => _handle = handle;

    /// <summary>Opens or creates the file. Only its owner can read it.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static SqliteDatabase Open(string path)
    {
        if (!File.Exists(path)) MakeEmpty(path);
        return Open(path, raw.SQLITE_OPEN_READWRITE | raw.SQLITE_OPEN_CREATE);
    }

    /// <summary>Opens a file that may be damaged, and changes neither the file nor its log.</summary>
    /// <param name="readsLog">If false, the write-ahead log is ignored, and the file is read as of its last
    /// checkpoint.</param>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static SqliteDatabase OpenToInspect(string path, bool readsLog)
    {
        var escaped = string.Join('/', Path.GetFullPath(path).Split('/').Select(Uri.EscapeDataString));
        var database = Open(
            $"file:{escaped}?immutable={(readsLog ? 0 : 1)}", raw.SQLITE_OPEN_READONLY | raw.SQLITE_OPEN_URI);
        // Otherwise SQLite rejects a file that is shorter than its header says.
        database.Execute("PRAGMA writable_schema = ON");
        return database;
    }

    private static SqliteDatabase Open(string path, int flags)
    {
        SqliteNative.Load();
        var code = raw.sqlite3_open_v2(path, out var handle, flags | raw.SQLITE_OPEN_NOMUTEX, null);
        var database = new SqliteDatabase(handle);
        try
        {
            database.Check(code);
            database.Check(raw.sqlite3_extended_result_codes(handle, 1));
            database.Check(raw.sqlite3_busy_timeout(handle, BusyMilliseconds));
            return database;
        }
        catch (DatabaseException)
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Reserves disk space for this database, which must have a log already.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public DatabaseReserve Reserve(string path)
    {
        Check(SqliteNative.KeepLog(_handle));
        return _reserve = new DatabaseReserve(this, path);
    }

    /// <inheritdoc cref="SqliteNative.SetChunkSize" path="/summary"/>
    /// <exception cref="DatabaseException">SQLite rejected the call.</exception>
    internal void SetChunkSize(int bytes) => Check(SqliteNative.SetChunkSize(_handle, bytes));

    /// <summary>Copies the whole log into the database. The next transaction then starts the log from its beginning
    /// and needs no space.</summary>
    /// <returns>False when a reader still needs part of the log.</returns>
    /// <exception cref="DatabaseException">The disk failed or is full.</exception>
    public bool RestartLog() => Number("PRAGMA wal_checkpoint(RESTART)") == 0;

    /// <summary>Like <see cref="RestartLog"/>, but it does not wait for a reader.</summary>
    public bool RestartLogAtOnce()
    {
        Check(raw.sqlite3_busy_timeout(_handle, 0));
        try
        {
            return RestartLog();
        }
        finally
        {
            _ = raw.sqlite3_busy_timeout(_handle, BusyMilliseconds);
        }
    }

    /// <summary>Runs statements and ignores their results.</summary>
    /// <exception cref="DatabaseException">SQLite failed.</exception>
    public void Execute(string sql) => Check(raw.sqlite3_exec(_handle, sql));

    /// <summary>Runs a query for one number; 0 when there is no row.</summary>
    public long Number(string sql)
    {
        using var statement = Compile(sql);
        return statement.Step() ? statement.Long(0) : 0;
    }

    /// <summary>Runs a query for one string; returns "" if there is no row.</summary>
    public string Text(string sql)
    {
        using var statement = Compile(sql);
        return statement.Step() ? statement.Text(0) : "";
    }

    /// <summary>Prepares a statement that is used once; the caller disposes it.</summary>
    public SqliteStatement Query(string sql) => Compile(sql);

    /// <summary>Prepares a statement that lives as long as the connection.</summary>
    public SqliteStatement Prepare(string sql)
    {
        var statement = Compile(sql);
        _statements.Add(statement);
        return statement;
    }

    /// <summary>Rows that the last statement inserted, changed or deleted.</summary>
    public int Changes => raw.sqlite3_changes(_handle);

    /// <summary>Whether a transaction is open. False after SQLite has rolled back by itself, as it does on a full
    /// disk.</summary>
    public bool IsInTransaction => raw.sqlite3_get_autocommit(_handle) == 0;

    /// <summary>Whether the connection is read-only. SQLite falls back to that if it may not write to the
    /// file.</summary>
    public bool IsReadOnly => raw.sqlite3_db_readonly(_handle, "main") == 1;

    /// <summary>The row id of the last insert.</summary>
    public long InsertedId => raw.sqlite3_last_insert_rowid(_handle);

    public void Dispose() => Close(endsLog: _reserve is not null);

    /// <summary>Closes the connection without a checkpoint. Use it if the database may be damaged: the write-ahead log
    /// may then not belong to the database file, and must not be copied into it.</summary>
    public void Abandon()
    {
        _ = raw.sqlite3_db_config(_handle, raw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, out _);
        Close(endsLog: false);
    }

    /// <summary>Closes the connection. The connection that has the reserve must be closed last.</summary>
    private void Close(bool endsLog)
    {
        foreach (var statement in _statements) statement.Dispose();
        var isCopied = endsLog && TryEndLog();
        _handle.manual_close_v2();
        if (isCopied) EmptyLog();
        _reserve?.Dispose();
    }

    /// <returns>False if the write-ahead log could not be fully copied into the database.</returns>
    private bool TryEndLog()
    {
        try
        {
            Execute("PRAGMA journal_size_limit = -1"); // otherwise SQLite would free the log's space
            return RestartLog();
        }
        catch (DatabaseException)
        {
            return false; // the next start checkpoints the log
        }
    }

    private void EmptyLog()
    {
        try
        {
            _reserve!.EmptyLog();
        }
        catch (IOException)
        {
            // Harmless: the log has been checkpointed, so its content matches the database.
        }
    }

    private static void MakeEmpty(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, Share = FileShare.ReadWrite,
            UnixCreateMode = OwnerOnly,
        };
        new FileStream(path, options).Dispose();
    }

    internal void Check(int code)
    {
        if (code is raw.SQLITE_OK or raw.SQLITE_ROW or raw.SQLITE_DONE) return;
        var message = raw.sqlite3_errmsg(_handle).utf8_to_string();
        throw new DatabaseException(code, $"SQLite: {message} (code {code})");
    }

    private SqliteStatement Compile(string sql)
    {
        Check(raw.sqlite3_prepare_v2(_handle, sql, out var statement));
        return new SqliteStatement(this, statement);
    }
}
