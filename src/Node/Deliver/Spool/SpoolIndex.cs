using System.Diagnostics;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Writes the index: the statements of a transaction, and the counts that follow from them.</summary>
/// <remarks>Use it from one thread at a time. <see cref="Find"/> and the counts can be used from any thread.</remarks>
internal sealed class SpoolIndex
{
    /// <summary>The estimated size of one fragment's rows in the index, in bytes.</summary>
    public const int RowBytes = 96;

    /// <summary>Routes without a backlog are removed once there are at least this many routes. The limit is needed
    /// because lines can name any number of tenants.</summary>
    public const int RoutesMin = 1000;

    private readonly RouteTable _routes;
    private readonly SqliteDatabase _database;
    private readonly SegmentStore _segments;
    private readonly DeadLetterTable _letters;
    private readonly LetterFiles _files;
    private readonly LedgerTable _ledger;
    private readonly FragmentTable _rows;
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;
    private readonly SqliteStatement _setPosition;
    private readonly SqliteStatement _deletePosition;
    private readonly SqliteStatement _listOwed;
    private long _fragments;
    private volatile LetterTotals _totals = LetterTotals.None;
    private int _routesMax = RoutesMin;
    private bool _full = true;

    public SpoolIndex(SqliteDatabase database, SegmentStore segments, LetterFiles files, long letterQuota)
    {
        _files = files;
        LetterQuota = letterQuota;
        _database = database;
        _segments = segments;
        _routes = new RouteTable(database);
        _ledger = new LedgerTable(database);
        _rows = new FragmentTable(database, _routes, _ledger);
        _letters = new DeadLetterTable(database, _ledger, files, letterQuota);
        _begin = database.Prepare("BEGIN IMMEDIATE");
        _commit = database.Prepare("COMMIT");
        _setPosition = database.Prepare("INSERT OR REPLACE INTO positions VALUES (?1, ?2, ?3, ?4)");
        _deletePosition = database.Prepare("DELETE FROM positions WHERE component = ?1 AND key = ?2");
        _listOwed = database.Prepare("SELECT id, length FROM fragments WHERE id BETWEEN ?1 AND ?2 ORDER BY id");
        Load();
    }

    public long Fragments => Volatile.Read(ref _fragments);

    public LetterTotals Letters => _totals;

    /// <summary>The bytes that dead letters keep however full the spool is.</summary>
    public long LetterQuota { get; }

    public EdgeTable Edges => _ledger.Edges;

    public IEnumerable<Fault> ListLosses(DateTimeOffset now) =>
        _ledger.RecentLosses.List(now).Concat(_ledger.RecentUnverified.List(now));

    /// <summary>The lanes that have a backlog, and empty lanes that have not been removed yet.</summary>
    public IEnumerable<SpoolLane> Lanes => _routes.All.SelectMany(route => route.Lanes.Values);

    public SpoolLane? Find(LaneKey key) => _routes.Find(key);

    /// <summary>Writes one transaction. The counts change after the commit.</summary>
    /// <param name="durable">If false, the transaction is not synced. The next durable transaction or checkpoint then
    /// makes it durable.</param>
    /// <param name="letterRoom">The part of the spool's budget that fragments leave free.</param>
    /// <exception cref="IOException">The transaction failed, and nothing was changed.</exception>
    public SpoolChange Write(
        SpoolTransaction transaction, IReadOnlyList<long> lettersDiscarded, HeldFile held, bool durable,
        long letterRoom, DateTimeOffset now)
    {
        if (_routes.Count >= _routesMax) ForgetIdle();
        return Run(durable, change =>
        {
            _ledger.Begin(now);
            foreach (var note in transaction.Notes) _ledger.Add(note);
            foreach (var fragment in transaction.Fragments) Add(fragment, change);
            foreach (var source in transaction.Forgotten)
                _deletePosition.Bind(1, source.Component).Bind(2, source.Key).Run();
            foreach (var position in transaction.Positions) Set(position);
            held.WriteRows();
            foreach (var acknowledgement in transaction.Acknowledged) _rows.Acknowledge(acknowledgement, change);
            foreach (var letter in transaction.DeadLetters) _letters.Add(letter, change);
            foreach (var letter in transaction.Revised) _letters.Revise(letter, change);
            foreach (var letter in transaction.Relabeled) _ledger.RemoveCounts(letter);
            foreach (var id in lettersDiscarded) _letters.Discard(id, change);
            _letters.Evict(letterRoom, change);
            _ledger.Write();
            WriteLosses(Losses.LettersEvicted, change.DiscardedEntries, now);
        });
    }

    /// <inheritdoc cref="DeadLetterTable.Evict"/>
    public SpoolChange Evict(long room, DateTimeOffset now) => Run(durable: true, change =>
    {
        _letters.Evict(room, change);
        _ledger.Write();
        WriteLosses(Losses.LettersEvicted, change.DiscardedEntries, now);
    });

    /// <summary>Records a loss that was found when the spool was opened.</summary>
    public void AddLoss(string reason, long count, DateTimeOffset now) =>
        Run(durable: true, _ => WriteLosses(reason, count, now));

    /// <summary>Adds fragments that were found in the segments of a spool whose index was lost.</summary>
    public void Restore(IReadOnlyList<Fragment> placed) =>
        Run(durable: true, change =>
        {
            foreach (var fragment in placed) _rows.Add(fragment, change);
        });

    /// <summary>Changes which lanes need which fragments, in one transaction.</summary>
    /// <exception cref="DatabaseException">The transaction failed, and nothing was changed.</exception>
    public void Reroute(Action<FragmentTable, SpoolChange> write) => Run(durable: true, change =>
    {
        write(_rows, change);
        _ledger.Write();
    });

    /// <summary>Turns a fragment whose bytes are lost into dead letters without bodies: one for each
    /// lane that needed it.</summary>
    /// <returns>The number of entries in the fragment; -1 if it had already been removed.</returns>
    public long SetAside(LostFragment lost, DateTimeOffset at)
    {
        var entries = -1L;
        Run(durable: true, change =>
        {
            entries = -1;
            if (!_rows.TryFind(lost.Id, out var row)) return;
            entries = row.Entries;
            foreach (var lane in row.Route.Lanes.Values)
            {
                var slice = _rows.Release(row, lane.Key.Endpoint, change);
                if (slice.IsEmpty) continue;
                _letters.Add(new DeadLetter(
                    lane.Key, new FragmentFacts(0, (int)slice.Entries, 0, 0, 0), default, lost.Reason, StatusCode: 0,
                    $"fragment {lost.Id} in {lost.File}: {lost.Fault}", at) { Account = row.Account }, change);
            }

            _rows.SetOwed(row, 0, change);
            _ledger.Write();
            WriteLosses(Losses.FragmentsDamaged, entries, at);
        });
        return entries;
    }

    /// <summary>The ranges of a segment that an endpoint still needs, in order.</summary>
    public IReadOnlyList<(long Offset, long Length)> ListOwed(long segment)
    {
        var places = new List<(long, long)>();
        _listOwed.Bind(1, FragmentId.Of(segment, 0)).Bind(2, FragmentId.Of(segment, uint.MaxValue));
        while (_listOwed.Step()) places.Add((FragmentId.OffsetOf(_listOwed.Long(0)), _listOwed.Long(1)));
        return places;
    }

    /// <summary>Makes all earlier transactions durable. Files may only be deleted or punched after that.</summary>
    /// <exception cref="DatabaseException">The disk failed.</exception>
    public void Barrier() => Run(durable: true, _ => _database.Execute("UPDATE spool SET salt = salt"));

    private SpoolChange Run(bool durable, Action<SpoolChange> write)
    {
        try
        {
            return RunOnce(durable, write);
        }
        catch (DatabaseException fault) when (fault.IsDiskFull && TryRestartLog())
        {
            return RunOnce(durable, write);
        }
    }

    /// <summary>Restarts the write-ahead log from its beginning, which gives it room on a full disk, where it cannot
    /// grow.</summary>
    private bool TryRestartLog()
    {
        try
        {
            return _database.RestartLog();
        }
        catch (DatabaseException)
        {
            return false;
        }
    }

    private SpoolChange RunOnce(bool durable, Action<SpoolChange> write)
    {
        var change = new SpoolChange { Letters = _totals };
        if (_full != durable) _database.Execute($"PRAGMA synchronous = {(durable ? "FULL" : "NORMAL")}");
        _full = durable;
        _begin.Run();
        try
        {
            write(change);
            if (change.NewFiles.Count > 0) _files.Sync();
            _commit.Run();
        }
        catch (IOException)
        {
            Forget(change);
            throw;
        }

        Apply(change);
        DeleteFiles(change, durable);
        return change;
    }

    /// <summary>Writes the losses that the ledger has counted in this transaction, plus the given loss of the spool
    /// itself.</summary>
    private void WriteLosses(string reason, long count, DateTimeOffset now)
    {
        _ledger.RecentLosses.Add("", reason, count);
        _ledger.RecentLosses.Write(now);
        _ledger.RecentUnverified.Write(now);
    }

    private void Add(Fragment fragment, SpoolChange change)
    {
        _rows.Add(fragment, change);
        foreach (var letter in SurplusLetters.Create(fragment))
        {
            _rows.Acknowledge(SurplusLetters.CreateAcknowledgement(fragment, letter), change);
            _letters.Add(letter, change);
        }
    }

    private void Set(SourcePosition position) =>
        _setPosition.Bind(1, position.Source.Component).Bind(2, position.Source.Key)
            .Bind(3, position.Offset).Bind(4, position.Context).Run();

    private void Forget(SpoolChange change)
    {
        _ledger.Forget();
        _routes.Forget(change);
        _files.Delete(change.NewFiles);
        try
        {
            _database.Execute("ROLLBACK");
        }
        catch (DatabaseException)
        {
            // SQLite rolls back by itself after most failures. The caller gets the first exception.
        }
    }

    private void Apply(SpoolChange change)
    {
        _ledger.Committed();
        foreach (var (lane, fragments, length, entries) in change.Lanes)
            lane.Count(fragments, (long)fragments * length, fragments * entries);
        foreach (var (id, fragments, length) in change.Fragments)
            Count(FragmentId.SegmentOf(id), fragments, length);
        _totals = change.Letters;
    }

    /// <summary>Deletes the files of removed letters, once a crash can no longer restore their rows.</summary>
    private void DeleteFiles(SpoolChange change, bool durable)
    {
        if (change.RemovedFiles.Count == 0) return;
        try
        {
            if (!durable) Barrier();
            _files.Delete(change.RemovedFiles);
        }
        catch (DatabaseException)
        {
            // The commit itself succeeded. The next start deletes the files.
        }
    }

    private void Count(long segment, long fragments, long length)
    {
        var held = Interlocked.Add(ref _fragments, fragments);
        Debug.Assert(held >= 0, "more fragments went than came");
        _segments.Count(segment, fragments, length);
    }

    /// <summary>Removes routes whose lanes have no backlog. They are created again when they are needed.</summary>
    private void ForgetIdle()
    {
        Route[] idle = [.. _routes.All.Where(route => route.Lanes.Values.All(lane => lane.Fragments == 0))];
        // Clean up again when the number of routes has doubled, which amortizes the cost of scanning them.
        _routesMax = Math.Max(RoutesMin, 2 * (_routes.Count - idle.Length));
        try
        {
            Run(durable: false, _ =>
            {
                foreach (var route in idle) _routes.Delete(route);
            });
        }
        catch (DatabaseException fault) when (fault.IsDiskFull)
        {
            return; // a later commit tries again
        }

        foreach (var route in idle) _routes.Forget(route);
    }

    /// <summary>Removes empty lanes and routes, which would otherwise accumulate as the configuration
    /// changes.</summary>
    private void ForgetFormer()
    {
        try
        {
            Run(durable: false, _ => _database.Execute(
                """
                DELETE FROM lanes WHERE NOT EXISTS (SELECT 1 FROM owed WHERE owed.lane = lanes.id);
                DELETE FROM routes WHERE NOT EXISTS (SELECT 1 FROM lanes WHERE lanes.route = routes.id);
                """));
        }
        catch (DatabaseException fault) when (fault.IsDiskFull)
        {
            // The next start tries again.
        }
    }

    private void Load()
    {
        ForgetFormer();
        _routes.Load();
        var held = _database.Prepare("SELECT id >> 32, count(*) FROM fragments GROUP BY id >> 32");
        while (held.Step()) Count(held.Long(0), held.Long(1), length: 0);
        _totals = DeadLetterTable.Measure(_database);
        _files.Open(_database);
    }
}
