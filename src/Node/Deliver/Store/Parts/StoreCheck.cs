using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Checks that the tables of <c>store.db</c> are consistent with each other. SQLite applies any valid
/// write-ahead log to any file, so a copy of a running store can mix pages from different times without raising an
/// error.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal static class StoreCheck
{
    private const string LastPush = "SELECT ifnull(max(seq), 0) FROM sqlite_sequence WHERE name = 'pushes'";

    private const string UnlistedPush =
        """
        SELECT 1 FROM pushes AS stored NOT INDEXED
        WHERE NOT EXISTS (SELECT 1 FROM occurrences WHERE push = stored.id) OR NOT EXISTS (
          SELECT 1 FROM pushes INDEXED BY pushes_by_time
          WHERE tenant = stored.tenant AND newest = stored.newest AND id = stored.id)
        """;

    // OR IGNORE spares SQLite a statement journal, which it would write to a temporary file.
    private const string UpdateBalance = "UPDATE OR IGNORE marks SET value = value";

    /// <summary>The SQL expression for the balance, a checksum that reveals missing rows: the sum of a hash of each
    /// block's row, plus the number of pushes, minus the id of the last push. A new push raises both the number and the
    /// id by one, so pushes do not have to update the stored balance.</summary>
    private static string Balance =>
        $"""
        (SELECT ifnull(sum({HashBlock("blocks")}), 0) FROM blocks)
        + (SELECT count(*) FROM pushes NOT INDEXED WHERE id > 0) - ({LastPush})
        """;

    /// <summary>Reads the file without its log. Call it before the file is opened.</summary>
    /// <returns>The id of its last push; 0 if that is unknown.</returns>
    /// <exception cref="DatabaseException">The file was emptied.</exception>
    public static long InspectFile(string path)
    {
        var file = new FileInfo(path);
        if (!file.Exists) return 0;
        // An empty file beside a write-ahead log is damaged. SQLite would treat it as a new database, and delete the
        // log.
        if (file.Length == 0 && File.Exists(path + "-wal")) throw DatabaseException.CreateDamage("the file is empty");
        return FindLastPush(path, readsLog: false);
    }

    /// <returns>The id of the file's last push; 0 if it cannot be read.</returns>
    public static long FindLastPush(string path, bool readsLog)
    {
        try
        {
            using var database = SqliteDatabase.OpenToInspect(path, readsLog);
            return ReadLastPush(database);
        }
        catch (DatabaseException)
        {
            return 0;
        }
    }

    public static long ReadLastPush(SqliteDatabase database) => database.Number(LastPush);

    /// <param name="checkpointed">From <see cref="InspectFile"/>.</param>
    /// <exception cref="DatabaseException">The file is damaged, or the disk failed.</exception>
    public static void VerifyLog(SqliteDatabase database, long checkpointed)
    {
        if (checkpointed > 0 && ReadLastPush(database) < checkpointed)
            throw DatabaseException.CreateDamage("the log is older than the file");
    }

    /// <summary>Verifies that the tables are consistent. It writes nothing, and reads neither the contents of blocks
    /// nor the bodies of pushes.</summary>
    /// <exception cref="DatabaseException">The file is damaged, or the disk failed.</exception>
    public static void VerifyTables(SqliteDatabase database)
    {
        if (IsInstalled(database) && !IsBalanced(database))
            throw DatabaseException.CreateDamage("rows of blocks or pushes are missing");
        // Check the indexes too. A search would skip a push with the wrong tenant, time or streams, and so never notice
        // the damage.
        var isConsistent = database.Text("PRAGMA integrity_check(streams)") == "ok"
            && database.Text("PRAGMA integrity_check(occurrences)") == "ok"
            && database.Number("SELECT 1 FROM occurrences WHERE stream NOT IN (SELECT id FROM streams)") == 0
            && database.Number(UnlistedPush) == 0;
        if (!isConsistent) throw DatabaseException.CreateDamage("the pushes do not match their indexes");
    }

    /// <summary>Whether the file has exactly the rows of blocks and pushes that were written to it.</summary>
    public static bool IsBalanced(SqliteDatabase database) =>
        database.Number($"SELECT value = {Balance} FROM marks WHERE name = 'balance'") == 1;

    /// <summary>Initializes the balance, a checksum over the rows of blocks and the number of pushes. Triggers in the
    /// database maintain it, so it stays correct whichever program writes to the file. The caller opens a
    /// transaction.</summary>
    public static void Install(SqliteDatabase database)
    {
        if (IsInstalled(database)) return;
        database.Execute(
            $"""
            CREATE TRIGGER push_removed AFTER DELETE ON pushes WHEN old.id > 0 BEGIN
              {UpdateBalance} - 1 WHERE name = 'balance'; END;
            CREATE TRIGGER block_added AFTER INSERT ON blocks BEGIN
              {UpdateBalance} + {HashBlock("new")} WHERE name = 'balance'; END;
            CREATE TRIGGER block_removed AFTER DELETE ON blocks BEGIN
              {UpdateBalance} - {HashBlock("old")} WHERE name = 'balance'; END;
            INSERT OR REPLACE INTO marks VALUES('balance', {Balance});
            """);
    }

    /// <summary>Makes the pushes and blocks of an empty file begin after this id. The caller opens a transaction.
    /// </summary>
    public static void SkipIds(SqliteDatabase database, long last) => database.Execute(
        $"""
        DELETE FROM sqlite_sequence;
        INSERT INTO sqlite_sequence VALUES('pushes', {last}), ('blocks', {last});
        INSERT OR REPLACE INTO marks VALUES('balance', {Balance});
        """);

    private static bool IsInstalled(SqliteDatabase database) =>
        database.Number("SELECT 1 FROM sqlite_schema WHERE name = 'push_removed'") == 1;

    private static string HashBlock(string row) =>
        $"({row}.id * 3 + {row}.first_push * 5 + {row}.last_push * 7 + {row}.oldest % 999999937 "
        + $"+ {row}.newest % 999999929 + {row}.has_lost_lines + unicode({row}.tenant || ' ')) % 1000000007";
}
