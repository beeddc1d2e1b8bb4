using System.Runtime.InteropServices;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>The ledger of a writer. It has its own database beside the spool's, because messages are acknowledged at
/// the broker, so there is no local transaction to join.</summary>
/// <remarks>Recorded fragments are stored as ranges of sequence numbers. A node's fragments arrive in order and each
/// names its predecessor, so a "way" (one node's lane to one endpoint) needs only one row while nothing is
/// missing.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class HandoverLedger : IHandoverLedger, IDisposable
{
    public const string FileName = "handovers.db";

    /// <summary>Above this many rows, about 100 MiB, the oldest hours are pruned early. A writer has rows for every
    /// node whose fragments it pushes.</summary>
    private const int RowsMax = 1_000_000;

    /// <summary>The maximum number of row ids from the tables <c>ways</c> and <c>accounts</c> that are cached in
    /// memory, which is about 10 MB.</summary>
    private const int KnownMax = 50_000;

    private const string Tables =
        """
        CREATE TABLE accounts (
            id INTEGER PRIMARY KEY AUTOINCREMENT, hour INTEGER NOT NULL, node TEXT NOT NULL, source TEXT NOT NULL,
            UNIQUE (hour, node, source));
        CREATE TABLE ledger (
            account INTEGER NOT NULL, destination TEXT NOT NULL, tenant TEXT NOT NULL, outcome TEXT NOT NULL,
            lines INTEGER NOT NULL, bytes INTEGER NOT NULL,
            PRIMARY KEY (account, destination, tenant, outcome)) WITHOUT ROWID;
        CREATE TABLE ways (
            id INTEGER PRIMARY KEY AUTOINCREMENT, node TEXT NOT NULL, epoch INTEGER NOT NULL,
            destination TEXT NOT NULL, tenant TEXT NOT NULL, partition INTEGER NOT NULL, endpoint TEXT NOT NULL,
            hour INTEGER NOT NULL, UNIQUE (node, epoch, destination, tenant, partition, endpoint));
        CREATE TABLE noted (
            way INTEGER NOT NULL, after INTEGER NOT NULL, last INTEGER NOT NULL,
            PRIMARY KEY (way, after)) WITHOUT ROWID;
        CREATE TABLE doubtful (
            way INTEGER NOT NULL, sequence INTEGER NOT NULL, account INTEGER NOT NULL, outcome TEXT NOT NULL,
            lines INTEGER NOT NULL, bytes INTEGER NOT NULL, PRIMARY KEY (way, sequence, outcome)) WITHOUT ROWID;
        """;

    private static readonly DatabaseLayout Layout = new("the ledger of this writer");

    /// <summary>A commit is synced to disk only if the last sync was at least this long ago. A power failure can lose
    /// the commits since that sync. A killed process loses nothing.</summary>
    private static readonly TimeSpan SyncEvery = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<HandoverKey, long> _ways = [];
    private readonly Dictionary<(long Hour, string Node, string Source), long> _accounts = [];
    private readonly Dictionary<(long Account, LedgerNote Note), (long Lines, long Bytes)> _changes = [];
    private readonly string _path;
    private readonly IProcessLog _log;
    private readonly TimeProvider _time;
    private readonly SqliteDatabase _database;
    private readonly HandoverRanges _ranges;
    private readonly SqliteStatement _findAccount;
    private readonly SqliteStatement _insertAccount;
    private readonly SqliteStatement _findWay;
    private readonly SqliteStatement _insertWay;
    private readonly SqliteStatement _useWay;
    private readonly SqliteStatement _add;
    private readonly SqliteStatement _isDoubtful;
    private readonly SqliteStatement _addDoubtful;
    private long _hour;
    private long _syncedAt;
    private bool _hasFailed;
    private bool _isDisposed;

    private HandoverLedger(string path, IProcessLog log, TimeProvider time)
    {
        (_path, _log, _time) = (path, log, time);
        _database = SqliteDatabase.Open(path);
        try
        {
            Prepare(_database);
        }
        catch (IOException)
        {
            _database.Dispose();
            throw;
        }

        _ranges = new HandoverRanges(_database);
        _findAccount = _database.Prepare("SELECT id FROM accounts WHERE hour = ?1 AND node = ?2 AND source = ?3");
        _insertAccount = _database.Prepare("INSERT INTO accounts VALUES (NULL, ?1, ?2, ?3)");
        _findWay = _database.Prepare(FindWay);
        _insertWay = _database.Prepare("INSERT INTO ways VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7)");
        _useWay = _database.Prepare("UPDATE ways SET hour = ?2 WHERE id = ?1");
        _add = _database.Prepare(
            """
            INSERT INTO ledger VALUES (?1, ?2, ?3, ?4, ?5, ?6)
            ON CONFLICT DO UPDATE SET lines = lines + excluded.lines, bytes = bytes + excluded.bytes
            """);
        _isDoubtful = _database.Prepare("SELECT EXISTS (SELECT 1 FROM doubtful WHERE way = ?1 AND sequence = ?2)");
        _addDoubtful = _database.Prepare("INSERT INTO doubtful VALUES (?1, ?2, ?3, ?4, ?5, ?6)");
    }

    private const string FindWay =
        """
        SELECT id FROM ways WHERE node = ?1 AND epoch = ?2 AND destination = ?3 AND tenant = ?4 AND partition = ?5
            AND endpoint = ?6
        """;

    /// <summary>Opens the ledger. A damaged database is set aside and replaced, which loses only its counts.</summary>
    /// <param name="folder">The spool's folder.</param>
    /// <exception cref="SpoolException">The database was created by a newer version.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static HandoverLedger Open(string folder, IProcessLog log, TimeProvider time)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            return new HandoverLedger(path, log, time);
        }
        catch (DatabaseException fault) when (fault.IsDamage || fault.IsUnreadable)
        {
            foreach (var suffix in (string[])["", "-wal", "-shm"])
                if (File.Exists(path + suffix)) File.Move(path + suffix, $"{path}.damaged{suffix}", overwrite: true);
            log.Write(LogSeverity.Error, "ledger",
                "the ledger of this writer was damaged and set aside: weir ledger shows its counts as a difference",
                new LogField("file", $"{path}.damaged"), new LogField("fault", fault.Message));
            return new HandoverLedger(path, log, time);
        }
    }

    public void Add(IReadOnlyList<HandoverNote> notes)
    {
        lock (_gate)
        {
            if (_isDisposed) return; // the node is stopping, so the broker will redeliver these messages
            try
            {
                Commit(notes);
                _hasFailed = false;
            }
            catch (DatabaseException fault)
            {
                Forget();
                if (_hasFailed) return;
                _hasFailed = true;
                _log.Write(LogSeverity.Error, "ledger",
                    "cannot record the outcome of delivered fragments: weir ledger will show them as a difference",
                    new LogField("file", _path), new LogField("error", fault.Message));
            }
        }
    }

    public HandoverRows Read(DateTimeOffset since)
    {
        // A separate connection is used, so that writes do not wait for this read.
        using var database = SqliteDatabase.Open(_path);
        database.Execute("BEGIN");
        var from = Math.Max(LedgerTable.HourOf(since), database.Number(
            $"SELECT max(hour) + 1 FROM accounts WHERE source = '{LedgerTable.Pruned}'"));
        var (rows, doubtful) = (new List<HandoverRow>(), new List<DoubtfulRow>());
        using (var row = database.Query(
            """
            SELECT node, hour, source, destination, tenant, outcome, lines, bytes
            FROM ledger JOIN accounts ON id = account WHERE hour >= ?1
            """).Bind(1, from))
        {
            while (row.Step()) rows.Add(RowOf(row, 0));
        }

        using (var row = database.Query(
            """
            SELECT accounts.node, accounts.hour, source, destination, tenant, outcome, lines, bytes,
                ways.node, epoch, partition, endpoint, sequence
            FROM doubtful JOIN accounts ON accounts.id = account JOIN ways ON ways.id = way WHERE accounts.hour >= ?1
            """).Bind(1, from))
        {
            while (row.Step())
            {
                doubtful.Add(new DoubtfulRow(
                    new HandoverKey(row.Text(8), row.Long(9), row.Text(3), row.Text(4), row.Int(10), row.Text(11),
                        row.Long(12)),
                    RowOf(row, 0)));
            }
        }

        return new HandoverRows(DateTimeOffset.UnixEpoch.AddHours(from), rows, doubtful);
    }

    public IReadOnlyList<HandoverKey> Find(IReadOnlyList<HandoverKey> keys)
    {
        using var database = SqliteDatabase.Open(_path);
        var ranges = new HandoverRanges(database);
        var findWay = database.Prepare(FindWay);
        return [.. keys.Where(key => IdOf(findWay, key) is var way and > 0 && ranges.Contains(way, key.Sequence))];
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            _database.Dispose();
        }
    }

    private static void Prepare(SqliteDatabase database)
    {
        database.Execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 4194304");
        var version = database.Number("PRAGMA user_version");
        if (version > 0) Layout.Upgrade(database, version);
        else database.Execute($"BEGIN; {Tables} PRAGMA user_version = {Layout.Version}; COMMIT");
    }

    private static HandoverRow RowOf(SqliteStatement row, int first) => new(row.Text(first), new LedgerRow(
        DateTimeOffset.UnixEpoch.AddHours(row.Long(first + 1)), new LedgerNote(
            row.Text(first + 2), row.Text(first + 3), row.Text(first + 4), row.Text(first + 5), row.Long(first + 6),
            row.Long(first + 7))));

    private static long IdOf(SqliteStatement findWay, HandoverKey key)
    {
        findWay.Bind(1, key.Node).Bind(2, key.Epoch).Bind(3, key.Destination).Bind(4, key.Tenant)
            .Bind(5, key.Partition).Bind(6, key.Endpoint);
        if (!findWay.Step()) return 0;
        var id = findWay.Long(0);
        findWay.Reset();
        return id;
    }

    private void Commit(IReadOnlyList<HandoverNote> notes)
    {
        var isDue = _time.GetElapsedTime(_syncedAt) >= SyncEvery;
        if (isDue) _database.Execute("PRAGMA synchronous = FULL");
        _database.Execute("BEGIN IMMEDIATE");
        var hour = LedgerTable.HourOf(_time.GetUtcNow());
        if (hour != _hour || _ways.Count + _accounts.Count > KnownMax) Prune(hour);
        foreach (var note in notes) Add(note);
        foreach (var ((account, note), (lines, bytes)) in _changes)
        {
            _add.Bind(1, account).Bind(2, note.Destination).Bind(3, note.Tenant).Bind(4, note.Outcome).Bind(5, lines)
                .Bind(6, bytes).Run();
        }

        _changes.Clear();
        _database.Execute("COMMIT");
        if (!isDue) return;
        _database.Execute("PRAGMA synchronous = NORMAL");
        _syncedAt = _time.GetTimestamp();
    }

    private void Add(HandoverNote note)
    {
        var (way, sequence) = (WayOf(note.Key), note.Key.Sequence);
        if (_ranges.Contains(way, sequence)) return;
        _isDoubtful.Bind(1, way).Bind(2, sequence).Step();
        var isKnown = _isDoubtful.Long(0) != 0;
        _isDoubtful.Reset();
        if (isKnown) return;
        if (!note.IsInDoubt) _ranges.Add(way, note.After, sequence);
        foreach (var row in note.Notes)
        {
            var account = AccountOf((note.Hour, note.Reader, row.Source));
            if (note.IsInDoubt)
            {
                _addDoubtful.Bind(1, way).Bind(2, sequence).Bind(3, account).Bind(4, row.Outcome).Bind(5, row.Lines)
                    .Bind(6, row.Bytes).Run();
                continue;
            }

            ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(
                _changes, (account, row with { Source = "", Lines = 0, Bytes = 0 }), out _);
            sum = (sum.Lines + row.Lines, sum.Bytes + row.Bytes);
        }
    }

    private long AccountOf((long Hour, string Node, string Source) account)
    {
        if (_accounts.TryGetValue(account, out var id)) return id;
        _findAccount.Bind(1, account.Hour).Bind(2, account.Node).Bind(3, account.Source);
        if (_findAccount.Step())
        {
            id = _findAccount.Long(0);
            _findAccount.Reset();
        }
        else
        {
            _insertAccount.Bind(1, account.Hour).Bind(2, account.Node).Bind(3, account.Source).Run();
            id = _database.InsertedId;
        }

        return _accounts[account] = id;
    }

    private long WayOf(HandoverKey key)
    {
        var way = key with { Sequence = 0 };
        if (_ways.TryGetValue(way, out var id)) return id;
        id = IdOf(_findWay, key);
        if (id > 0) _useWay.Bind(1, id).Bind(2, _hour).Run();
        else
        {
            _insertWay.Bind(1, key.Node).Bind(2, key.Epoch).Bind(3, key.Destination).Bind(4, key.Tenant)
                .Bind(5, key.Partition).Bind(6, key.Endpoint).Bind(7, _hour).Run();
            id = _database.InsertedId;
        }

        return _ways[way] = id;
    }

    /// <summary>Deletes the counts of the oldest hours, and the rows of <c>ways</c> that have been unused for the whole
    /// retention period.</summary>
    private void Prune(long hour)
    {
        _ways.Clear(); // empty the id cache, so that the next use of each row updates its hour column
        _accounts.Clear();
        _hour = hour;
        for (var until = hour - LedgerTable.HoursMax; ;)
        {
            _database.Execute(
                $"""
                DELETE FROM accounts WHERE hour <= {until};
                DELETE FROM ledger WHERE account NOT IN (SELECT id FROM accounts);
                DELETE FROM doubtful WHERE account NOT IN (SELECT id FROM accounts);
                DELETE FROM ways WHERE hour <= {hour - LedgerTable.HoursMax};
                DELETE FROM noted WHERE way NOT IN (SELECT id FROM ways);
                INSERT INTO accounts VALUES (NULL, {until}, '', '{LedgerTable.Pruned}')
                """);
            var rows = _database.Number("SELECT (SELECT count(*) FROM ledger) + (SELECT count(*) FROM doubtful)");
            if (rows <= RowsMax) return;
            until = _database.Number($"SELECT min(hour) FROM accounts WHERE source <> '{LedgerTable.Pruned}'");
        }
    }

    private void Forget()
    {
        _changes.Clear();
        _accounts.Clear();
        _ways.Clear();
        _hour = 0;
        try
        {
            if (_database.IsInTransaction) _database.Execute("ROLLBACK");
        }
        catch (DatabaseException)
        {
            // SQLite has already rolled back. Only the original failure is logged.
        }
    }
}
