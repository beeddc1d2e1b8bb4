using SQLitePCL;
using Weir.Node.Migrations;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Spool;

/// <summary>The tables of the index, their version, and the settings of a connection.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SpoolSchema
{
    public const string FileName = "spool.db";

    public static readonly DatabaseLayout Layout = new("the spool", SpoolLayouts.Steps);

    /// <summary>Marks the file as a spool's index, in <c>PRAGMA application_id</c>: "WEIR".</summary>
    public const int ApplicationId = 0x57454952;

    private const string Pragmas =
        """
        PRAGMA journal_mode = WAL;
        PRAGMA journal_size_limit = 16777216;
        PRAGMA synchronous = FULL;
        PRAGMA cache_size = -4096;
        PRAGMA temp_store = MEMORY;
        """;

    private const string Tables =
        """
        CREATE TABLE spool (salt INTEGER NOT NULL);
        CREATE TABLE routes (
            id INTEGER PRIMARY KEY, destination TEXT NOT NULL, tenant TEXT NOT NULL, partition INTEGER NOT NULL,
            UNIQUE (destination, tenant, partition));
        CREATE TABLE lanes (
            id INTEGER PRIMARY KEY, route INTEGER NOT NULL, endpoint TEXT NOT NULL, UNIQUE (route, endpoint));
        CREATE TABLE fragments (
            id INTEGER PRIMARY KEY, route INTEGER NOT NULL, length INTEGER NOT NULL, entries INTEGER NOT NULL,
            owed INTEGER NOT NULL, stored_at INTEGER NOT NULL, account INTEGER NOT NULL, line_bytes INTEGER NOT NULL);
        CREATE TABLE owed (
            lane INTEGER NOT NULL, fragment INTEGER NOT NULL, PRIMARY KEY (lane, fragment)) WITHOUT ROWID;
        CREATE TABLE positions (
            component TEXT NOT NULL, key TEXT NOT NULL, offset INTEGER NOT NULL, context TEXT NOT NULL,
            PRIMARY KEY (component, key)) WITHOUT ROWID;
        CREATE TABLE dead_letters (
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            destination TEXT NOT NULL, endpoint TEXT NOT NULL, tenant TEXT NOT NULL, partition INTEGER NOT NULL,
            at INTEGER NOT NULL, reason TEXT NOT NULL, status INTEGER NOT NULL, detail TEXT NOT NULL,
            uncompressed_length INTEGER NOT NULL, entries INTEGER NOT NULL, line_bytes INTEGER NOT NULL,
            timestamp_min INTEGER NOT NULL, timestamp_max INTEGER NOT NULL, body BLOB NOT NULL,
            account INTEGER NOT NULL, state INTEGER NOT NULL, is_in_doubt INTEGER NOT NULL, length INTEGER NOT NULL,
            stream INTEGER NOT NULL, file INTEGER NOT NULL, eviction INTEGER NOT NULL);
        CREATE INDEX dead_letters_by_eviction ON dead_letters (eviction, tenant, stream, id, length);
        CREATE TABLE accounts (
            id INTEGER PRIMARY KEY AUTOINCREMENT, hour INTEGER NOT NULL, source TEXT NOT NULL, UNIQUE (hour, source));
        CREATE TABLE ledger (
            account INTEGER NOT NULL, destination TEXT NOT NULL, tenant TEXT NOT NULL, outcome TEXT NOT NULL,
            lines INTEGER NOT NULL, bytes INTEGER NOT NULL,
            PRIMARY KEY (account, destination, tenant, outcome)) WITHOUT ROWID;
        CREATE TABLE streams (
            id INTEGER PRIMARY KEY AUTOINCREMENT, destination TEXT NOT NULL, tenant TEXT NOT NULL, labels TEXT NOT NULL,
            UNIQUE (destination, tenant, labels));
        CREATE TABLE stream_hours (
            hour INTEGER NOT NULL, stream INTEGER NOT NULL, entries INTEGER NOT NULL, hash INTEGER NOT NULL,
            line_bytes INTEGER, PRIMARY KEY (hour, stream)) WITHOUT ROWID;
        CREATE TABLE stream_changes (
            id INTEGER PRIMARY KEY, counts BLOB NOT NULL, record_bytes INTEGER NOT NULL DEFAULT 24);
        """;

    // Each query finds rows that no valid index has. The first two never return a row, but fail if a table is missing.
    private static readonly string[] Rules =
    [
        "SELECT component, key, offset, context FROM positions, dead_letters, spool, accounts, ledger WHERE 0",
        "SELECT labels, entries, counts FROM streams, stream_hours, stream_changes WHERE 0",
        "SELECT 1 FROM lanes WHERE route NOT IN (SELECT id FROM routes)",
        "SELECT 1 FROM fragments WHERE id <= 0 OR length <= 0 OR route NOT IN (SELECT id FROM routes)",
        "SELECT 1 FROM owed WHERE fragment NOT IN (SELECT id FROM fragments) OR lane NOT IN (SELECT id FROM lanes)",
        "SELECT 1 FROM (SELECT sum(owed) AS due FROM fragments), (SELECT count(*) AS rows FROM owed) WHERE due <> rows",
    ];

    /// <summary>Prepares the connection. It creates the tables of a new file, which counts as new until
    /// <see cref="Finish"/>, and upgrades an older file.</summary>
    /// <param name="versionBefore">The version that the file had; 0 if the file is new.</param>
    /// <returns>False if an earlier process created the file and did not finish it. The caller must then delete the
    /// file.</returns>
    /// <exception cref="SpoolException">A newer build made the file, or it belongs to another program.</exception>
    /// <exception cref="DatabaseException">The file is damaged or the disk failed.</exception>
    public static bool TryPrepare(SqliteDatabase database, uint saltOfNew, out long versionBefore)
    {
        database.Execute(Pragmas);
        versionBefore = database.Number("PRAGMA user_version");
        if (versionBefore > 0)
        {
            Layout.Upgrade(database, versionBefore);
            return true;
        }

        if (database.Number("PRAGMA application_id") == ApplicationId) return false;
        if (database.Number("SELECT count(*) FROM sqlite_schema") > 0)
            throw new SpoolException($"{FileName} belongs to another program: give the spool a directory of its own");
        database.Execute(
            $"BEGIN; {Tables} INSERT INTO spool VALUES ({saltOfNew}); PRAGMA application_id = {ApplicationId}; COMMIT");
        return true;
    }

    /// <summary>Marks a new index as complete, once it has been rebuilt from the segments. Later starts may then rely
    /// on it.</summary>
    public static void Finish(SqliteDatabase database) => database.Execute($"PRAGMA user_version = {Layout.Version}");

    /// <summary>Checks the file's structure, and that its rows refer to each other correctly.</summary>
    /// <exception cref="DatabaseException">The index is damaged.</exception>
    public static void Check(SqliteDatabase database)
    {
        var structure = database.Text("PRAGMA quick_check(1)");
        if (structure != "ok") throw new DatabaseException(raw.SQLITE_CORRUPT, $"the index is damaged: {structure}");
        foreach (var rule in Rules)
        {
            if (database.Number($"SELECT EXISTS ({rule})") != 0)
                throw new DatabaseException(raw.SQLITE_CORRUPT, $"the index is damaged: a row matches {rule}");
        }
    }
}
