using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Writes the ledger, which counts the outcomes of lines by the hour in which they were stored. It is written
/// in the index's transactions.</summary>
/// <remarks>Fragments and dead letters refer to an account, which stands for one source in one hour. Lines in the
/// backlog are not written here. They are counted from the fragments table, so that a fragment that disappears shows up
/// as an imbalance.</remarks>
/// <seealso href="docs/decisions/0036-ledger.md"/>
internal sealed class LedgerTable
{
    /// <summary>The ledger's retention, in hours.</summary>
    public const int HoursMax = 30 * 24;

    /// <summary>When the ledger has more rows, the oldest hours are removed early. This limits it to about 20 MiB, even
    /// if lines have many different tenants.</summary>
    public const int RowsMax = 200_000;

    /// <summary>The source name of a marker account, which records that its hour and all earlier hours have been
    /// pruned.</summary>
    public const string Pruned = "";

    // account ids of the current hour, by source
    private readonly Dictionary<string, long> _accounts = new(StringComparer.Ordinal);
    private readonly Dictionary<(long Account, string Destination, string Tenant, string Outcome),
        (long Lines, long Bytes)> _changes = [];

    private readonly StreamTable _streams;
    private readonly SqliteDatabase _database;
    private readonly SqliteStatement _findAccount;
    private readonly SqliteStatement _insertAccount;
    private readonly SqliteStatement _add;
    private readonly int _rowsMax;
    private long _hour;

    public LedgerTable(SqliteDatabase database, int rowsMax = RowsMax)
    {
        _database = database;
        _rowsMax = rowsMax;
        _streams = new StreamTable(database);
        RecentLosses = new LossTable(database, "losses");
        RecentUnverified = new LossTable(database, "unverified");
        _findAccount = database.Prepare("SELECT id FROM accounts WHERE hour = ?1 AND source = ?2");
        _insertAccount = database.Prepare("INSERT INTO accounts VALUES (NULL, ?1, ?2)");
        _add = database.Prepare(
            """
            INSERT INTO ledger VALUES (?1, ?2, ?3, ?4, ?5, ?6)
            ON CONFLICT DO UPDATE SET lines = lines + excluded.lines, bytes = bytes + excluded.bytes
            """);
    }

    public LateHourTable Late => _streams.Late;

    public EdgeTable Edges => _streams.Edges;

    public LossTable RecentLosses { get; }

    /// <summary>Lines that this node has pushed without proof that they were stored. They have their own table, because
    /// they are no losses.</summary>
    public LossTable RecentUnverified { get; }

    /// <summary>Starts the ledger's part of a transaction.</summary>
    public void Begin(DateTimeOffset now)
    {
        Late.Begin(now);
        Edges.Begin(now);
        var hour = HourOf(now);
        if (hour == _hour) return;
        _accounts.Clear();
        _hour = hour;
        Prune();
    }

    /// <summary>Returns the id of a source's account for the current hour, and creates the account if it is missing.
    /// Returns 0, which means no account, if the source is empty.</summary>
    public long AccountOf(string source)
    {
        if (source.Length == 0) return 0;
        if (_accounts.TryGetValue(source, out var account)) return account;
        _findAccount.Bind(1, _hour).Bind(2, source);
        if (_findAccount.Step())
        {
            account = _findAccount.Long(0);
            _findAccount.Reset();
        }
        else
        {
            _insertAccount.Bind(1, _hour).Bind(2, source).Run();
            account = _database.InsertedId;
        }

        return _accounts[source] = account;
    }

    public void Add(in LedgerNote note) =>
        Add(AccountOf(note.Source), note.Destination, note.Tenant, note.Outcome, note.Lines, note.Bytes);

    /// <param name="account">The account's id. If it is 0, no ledger row is written.</param>
    public void Add(long account, string destination, string tenant, string outcome, long lines, long bytes)
    {
        if (Losses.FindReason(destination, outcome) is { } reason) RecentLosses.Add(destination, reason, lines);
        if (Losses.IsNote(outcome))
        {
            if (lines < 0) RecentUnverified.Subtract(destination, outcome, -lines);
            else RecentUnverified.Add(destination, outcome, lines);
        }

        if (account == 0 || (lines == 0 && outcome != LedgerOutcome.Unverified)) return;
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _changes, (account, destination, tenant, outcome), out _);
        sum = (sum.Lines + lines, sum.Bytes + bytes);
    }

    /// <summary>Counts a new fragment's entries by stream. If the fragment names its source, it also gets that source's
    /// account for the current hour, and its lines are counted as copied once for each endpoint after the
    /// first.</summary>
    public void Enter(Fragment fragment)
    {
        _streams.Add(fragment);
        if (fragment.Source.Length == 0) return; // a resent dead letter already has an account
        (fragment.Account, fragment.Hour) = (AccountOf(fragment.Source), _hour);
        var further = CopyCount.Create(fragment) - fragment.Whole;
        Add(fragment.Account, fragment.Key.Destination, fragment.Key.Tenant, LedgerOutcome.Copied,
            further.Entries, further.LineBytes);
    }

    /// <summary>Subtracts a relabeled dead letter from the stream counts, so that audits no longer expect its lines
    /// under their old labels.</summary>
    public void RemoveCounts(RelabeledLetter letter)
    {
        _streams.Subtract(letter.Key, letter.Streams);
        if (!letter.IsAudited) _streams.AddOthers(letter.Streams);
    }

    /// <summary>Moves the counts of a deleted fragment to the tenant of its replacement.</summary>
    /// <param name="owed">The copies of the deleted fragment that lanes still needed.</param>
    public void Transfer(in FragmentRow replaced, CopyCount owed, Fragment replacement)
    {
        var (account, lines, bytes) = (replaced.Account, replaced.Entries, replaced.LineBytes);
        var (destination, from, _) = replaced.Route.Key;
        _streams.Subtract(replaced.Route.Key, replacement.Streams);

        // The fragment's lines are counted under the outcome "read", or under "again" if another destination has
        // already counted them as read. Move at most as many "read" lines as the old tenant has, and move the rest as
        // "again".
        using var stored = _database
            .Query("SELECT lines FROM ledger WHERE account = ?1 AND destination = ?2 AND tenant = ?3 AND outcome = ?4")
            .Bind(1, account).Bind(2, destination).Bind(3, from).Bind(4, LedgerOutcome.Read);
        var pending = _changes.GetValueOrDefault((account, destination, from, LedgerOutcome.Read)).Lines;
        var read = Math.Clamp((stored.Step() ? stored.Long(0) : 0) + pending, 0, lines);
        var readBytes = read == 0 ? 0 : bytes * read / lines;
        Count(from, -1, owed - replaced.Whole);
        Count(replacement.Key.Tenant, 1, CopyCount.Create(replacement) - replacement.Whole);

        void Count(string tenant, int sign, CopyCount copies)
        {
            Add(account, destination, tenant, LedgerOutcome.Read, sign * read, sign * readBytes);
            Add(account, destination, tenant, LedgerOutcome.Again, sign * (lines - read), sign * (bytes - readBytes));
            Add(account, destination, tenant, LedgerOutcome.Copied, sign * copies.Entries, sign * copies.LineBytes);
        }
    }

    /// <summary>Counts the outcome of a fragment that a lane has acknowledged.</summary>
    public void Settle(long account, in LaneKey lane, in Acknowledgement done, long entries, long lineBytes)
    {
        Add(account, lane.Destination, lane.Tenant, LedgerOutcome.Discarded, done.Discarded, done.DiscardedBytes);
        entries -= done.Discarded;
        lineBytes -= done.DiscardedBytes;
        var outcome = Carrier.Of(lane)?.Outcome ?? LedgerOutcome.Delivered;
        Add(account, lane.Destination, lane.Tenant, done.Outcome ?? outcome, entries - done.Refused,
            lineBytes - done.RefusedBytes);
        // The format has the number of unverified lines in the bytes column, and 0 in the lines column.
        if (done.Unverified > 0)
            Add(account, lane.Destination, lane.Tenant, LedgerOutcome.Unverified, lines: 0, bytes: done.Unverified);
    }

    /// <summary>Writes the changes before the transaction is committed.</summary>
    public void Write()
    {
        foreach (var ((account, destination, tenant, outcome), (lines, bytes)) in _changes)
        {
            _add.Bind(1, account).Bind(2, destination).Bind(3, tenant).Bind(4, outcome).Bind(5, lines).Bind(6, bytes)
                .Run();
        }

        _changes.Clear();
        _streams.Write(_hour);
    }

    public void Committed()
    {
        _streams.Committed();
        RecentLosses.EndTransaction(isCommitted: true);
        RecentUnverified.EndTransaction(isCommitted: true);
    }

    /// <summary>Drops the pending changes after a failed transaction.</summary>
    public void Forget()
    {
        _streams.Forget();
        RecentLosses.EndTransaction(isCommitted: false);
        RecentUnverified.EndTransaction(isCommitted: false);
        _changes.Clear();
        _accounts.Clear();
        _hour = 0;
    }

    public static long HourOf(DateTimeOffset time) => time.ToUnixTimeSeconds() / 3600;

    /// <summary>Removes expired hours, and further old hours while there are too many rows. Remaining fragments of
    /// those hours lose their account, and are no longer counted.</summary>
    private void Prune()
    {
        // Keep one extra hour, because the retention period begins in the middle of an hour.
        for (var until = _hour - HoursMax - 1; ;)
        {
            _database.Execute(
                $"""
                DELETE FROM accounts WHERE hour <= {until};
                DELETE FROM ledger WHERE account NOT IN (SELECT id FROM accounts);
                INSERT INTO accounts VALUES (NULL, {until}, '{Pruned}')
                """);
            if (_database.Number("SELECT count(*) FROM ledger") <= _rowsMax) return;
            until = _database.Number($"SELECT min(hour) FROM accounts WHERE source <> '{Pruned}'");
        }
    }
}
