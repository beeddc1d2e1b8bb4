using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Records when data was lost, in the transaction that loses it. The ledger does not have this time, because
/// it counts a line in the hour in which it was read.</summary>
/// <remarks>The table is created at the first loss and is not part of the versioned schema. Only <see cref="List"/> is
/// thread-safe.</remarks>
internal sealed class LossTable
{
    /// <summary>The most pairs of component and reason that the table holds. The most recent pairs are kept.</summary>
    public const int RowsMax = 32;

    private static readonly long ShownForMs = (long)SpoolLosses.ShownFor.TotalMilliseconds;

    private readonly SqliteDatabase _database;
    private readonly string _table;
    private readonly Dictionary<(string Component, string Reason), long> _added = [];
    private volatile List<Row> _rows = [];
    private List<Row>? _written;

    public LossTable(SqliteDatabase database, string table)
    {
        _database = database;
        _table = table;
        if (database.Number($"SELECT count(*) FROM sqlite_master WHERE name = '{table}'") == 0) return;
        using var rows = database.Query($"SELECT component, reason, count, first_ms, last_ms FROM {table}");
        while (rows.Step()) _rows.Add(new Row(rows.Text(0), rows.Text(1), rows.Long(2), rows.Long(3), rows.Long(4)));
    }

    public IEnumerable<Fault> List(DateTimeOffset now) => ListRecent(now.ToUnixTimeMilliseconds()).Select(row =>
        Losses.CreateFault(row.Component, row.Reason, row.Count).With("until_ms", row.LastMs + ShownForMs) with
        {
            Since = FaultMessages.ReadTime(row.FirstMs),
        });

    /// <param name="component">The component that lost the data; empty for the spool itself.</param>
    public void Add(string component, string reason, long count)
    {
        if (count > 0) _added[(component, reason)] = _added.GetValueOrDefault((component, reason)) + count;
    }

    /// <summary>Subtracts lines that turned out not to be lost.</summary>
    public void Subtract(string component, string reason, long count) =>
        _added[(component, reason)] = _added.GetValueOrDefault((component, reason)) - count;

    /// <summary>Writes the added losses. Call it inside the transaction. Losses that are less than an hour apart are
    /// summed in one row.</summary>
    public void Write(DateTimeOffset now)
    {
        if (_added.Count == 0) return;
        var at = now.ToUnixTimeMilliseconds();
        var rows = ListRecent(at).ToDictionary(row => (row.Component, row.Reason));
        foreach (var (key, count) in _added)
        {
            rows[key] = rows.TryGetValue(key, out var row)
                ? row with { Count = row.Count + count, LastMs = at } : new(key.Component, key.Reason, count, at, at);
        }

        _written = [.. rows.Values.Where(row => row.Count > 0).OrderByDescending(row => row.LastMs).Take(RowsMax)];
        _database.Execute(
            $"""
            CREATE TABLE IF NOT EXISTS {_table} (
                component TEXT NOT NULL, reason TEXT NOT NULL, count INTEGER NOT NULL, first_ms INTEGER NOT NULL,
                last_ms INTEGER NOT NULL, PRIMARY KEY (component, reason)) WITHOUT ROWID;
            DELETE FROM {_table}
            """);
        using var insert = _database.Query($"INSERT INTO {_table} VALUES (?1, ?2, ?3, ?4, ?5)");
        foreach (var (component, reason, count, first, last) in _written)
            insert.Bind(1, component).Bind(2, reason).Bind(3, count).Bind(4, first).Bind(5, last).Run();
    }

    public void EndTransaction(bool isCommitted)
    {
        if (isCommitted && _written is not null) _rows = _written;
        _written = null;
        _added.Clear();
    }

    /// <summary>Lists the losses that are still shown. Rows far in the future are skipped, so that setting the clock
    /// back by days does not show a loss for days.</summary>
    private IEnumerable<Row> ListRecent(long nowMs) =>
        _rows.Where(row => row.LastMs > nowMs - ShownForMs && row.LastMs < nowMs + ShownForMs);

    private sealed record Row(string Component, string Reason, long Count, long FirstMs, long LastMs);
}
