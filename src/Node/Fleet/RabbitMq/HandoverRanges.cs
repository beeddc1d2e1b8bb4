using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Stores which fragments are in the ledger, for each "way" (one node's lane to one endpoint). A row is a
/// range of sequence numbers above <c>after</c> and up to <c>last</c>.</summary>
internal sealed class HandoverRanges(SqliteDatabase database)
{
    private readonly SqliteStatement _find = database.Prepare(
        "SELECT after, last FROM noted WHERE way = ?1 AND after < ?2 ORDER BY after DESC LIMIT 1");

    private readonly SqliteStatement _findNext = database.Prepare(
        "SELECT last FROM noted WHERE way = ?1 AND after = ?2");

    private readonly SqliteStatement _delete = database.Prepare("DELETE FROM noted WHERE way = ?1 AND after = ?2");
    private readonly SqliteStatement _set = database.Prepare("INSERT OR REPLACE INTO noted VALUES (?1, ?2, ?3)");

    public bool Contains(long way, long sequence) => Find(way, sequence).Last >= sequence;

    /// <param name="after">The sequence number of the previous fragment of the same lane, or 0 if it is
    /// unknown.</param>
    /// <param name="sequence">A sequence number that is not recorded yet.</param>
    public void Add(long way, long after, long sequence)
    {
        if (after <= 0 || after >= sequence) after = sequence - 1;
        var before = Find(way, sequence);
        var last = sequence;
        _findNext.Bind(1, way).Bind(2, sequence);
        if (_findNext.Step())
        {
            last = _findNext.Long(0);
            _findNext.Reset();
            _delete.Bind(1, way).Bind(2, sequence).Run();
        }

        _set.Bind(1, way).Bind(2, before.Last == after ? before.After : after).Bind(3, last).Run();
    }

    /// <returns>The last range that begins before the sequence number, or zeros if there is none.</returns>
    private (long After, long Last) Find(long way, long sequence)
    {
        _find.Bind(1, way).Bind(2, sequence);
        if (!_find.Step()) return default;
        var range = (_find.Long(0), _find.Long(1));
        _find.Reset();
        return range;
    }
}
