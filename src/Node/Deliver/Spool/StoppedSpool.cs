using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Deliver.Spool;

/// <summary>Gives access to the spool of a node that is not running.</summary>
internal sealed class StoppedSpool : IDisposable
{
    private readonly FileStream _lock;
    private readonly SqliteDatabase _database;

    private StoppedSpool(FileStream taken, SqliteDatabase database) => (_lock, _database) = (taken, database);

    public static bool Exists(string directory) => File.Exists(Path.Combine(directory, SpoolSchema.FileName));

    /// <exception cref="IOException">The directory has no spool, or a running node is using it.</exception>
    public static StoppedSpool Open(string directory)
    {
        if (!Exists(directory))
            throw new FileNotFoundException(
                $"{directory} is not a spool: set --storage.path to the node's storage folder");
        var taken = SpoolLock.Take(directory);
        try
        {
            var path = Path.Combine(directory, SpoolSchema.FileName);
            var database = SqliteDatabase.Open(path);
            KeepReserve(database, path);
            return new StoppedSpool(taken, database);
        }
        catch (IOException)
        {
            taken.Dispose();
            throw;
        }
    }

    /// <summary>Without this, closing the connection would delete the write-ahead log and shorten the database. Their
    /// spare room is what lets a node start on a full disk.</summary>
    private static void KeepReserve(SqliteDatabase database, string path)
    {
        try
        {
            if (!database.IsReadOnly) database.Reserve(path);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // A damaged index must still open: the first query reports it, and the next start rebuilds it.
        }
    }

    /// <summary>The number of lines that an endpoint has not accepted yet, including lines that stages hold.</summary>
    public long Waiting => _database.Number("SELECT total(entries) FROM fragments WHERE owed > 0") + Held;

    /// <summary>The number of dead letters without copies. The spool may not have been migrated, so the query uses no
    /// newer column.</summary>
    public long DeadLetters =>
        _database.Number($"SELECT count(*) FROM dead_letters WHERE reason <> '{LetterCopies.Reason}'");

    /// <summary>Entries that stages hold. A spool can lack their table.</summary>
    public long Held => _database.Number("SELECT count(*) FROM sqlite_schema WHERE name = 'held'") == 0
        ? 0 : _database.Number("SELECT count(*) FROM held");

    /// <summary>Counts the backlog's entries by destination. An entry that several endpoints need counts
    /// once.</summary>
    public Dictionary<string, long> CountWaitingByDestination()
    {
        using var rows = _database.Query(
            "SELECT destination, sum(entries) FROM fragments JOIN routes ON routes.id = route WHERE owed > 0 "
            + "GROUP BY destination");
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        while (rows.Step()) counts[rows.Text(0)] = rows.Long(1);
        return counts;
    }

    /// <summary>How far each source was read.</summary>
    public IReadOnlyList<SourcePosition> ReadPositions()
    {
        using var rows = _database.Query("SELECT component, key, offset, context FROM positions");
        var positions = new List<SourcePosition>();
        while (rows.Step()) positions.Add(new(new(rows.Text(0), rows.Text(1)), rows.Long(2), rows.Text(3)));
        return positions;
    }

    /// <summary>Deletes the positions of these sources, so that the node treats them as never read.</summary>
    public void Forget(IEnumerable<SourceKey> sources)
    {
        _database.Execute("BEGIN");
        using var delete = _database.Query("DELETE FROM positions WHERE component = ? AND key = ?");
        foreach (var (component, key) in sources) delete.Bind(1, component).Bind(2, key).Run();
        _database.Execute("COMMIT");
    }

    public void Dispose()
    {
        _database.Dispose();
        _lock.Dispose();
    }
}
