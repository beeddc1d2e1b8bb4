using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Spool;

/// <summary>The version of a database's tables, in <c>PRAGMA user_version</c>, and the steps that upgrade
/// an older database.</summary>
/// <param name="of">What the database belongs to, for messages: "the spool".</param>
/// <param name="steps">SQL statements: the first upgrades version 1 to 2, the second 2 to 3, and so on. A released
/// step never changes.</param>
/// <seealso href="docs/decisions/0022-layouts-of-files.md"/>
internal sealed class DatabaseLayout(string of, params string[] steps)
{
    public int Version { get; } = steps.Length + 1;

    /// <summary>Upgrades an older database to this build's version, or changes nothing.</summary>
    /// <param name="version">The database's current version, at least 1.</param>
    /// <exception cref="SpoolException">A newer version of Weir created the database.</exception>
    /// <exception cref="DatabaseException">The database is damaged, or the disk failed. Nothing was
    /// changed.</exception>
    public void Upgrade(SqliteDatabase database, long version)
    {
        if (version > Version) throw Newer(of, version, Version);
        if (version == Version) return;
        database.Execute("BEGIN IMMEDIATE");
        try
        {
            for (var i = (int)version - 1; i < steps.Length; i++) database.Execute(steps[i]);
            database.Execute($"PRAGMA user_version = {Version}; COMMIT");
        }
        catch (DatabaseException)
        {
            if (database.IsInTransaction) database.Execute("ROLLBACK");
            throw;
        }
    }

    /// <summary>Creates the exception for a file whose layout is newer than this build supports.</summary>
    public static SpoolException Newer(string of, long version, int known) => new(
        $"{of} has layout {version} from a newer version of Weir; this version supports layouts up to {known} and has "
        + "not modified it: run the newer version, or let it deliver the backlog and use a separate folder for this "
        + "one (--storage.path)");
}
