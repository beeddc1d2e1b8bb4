using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Dead letters with their bodies. They are in the database because they are few, and would keep segment files
/// alive for a long time.</summary>
internal sealed class DeadLetterTable(SqliteDatabase database, LedgerTable ledger, long bytesMax)
{
    /// <summary>Bytes counted for a letter besides its body: its row and the unused part of its last page.</summary>
    public const int RowBytes = 4096;

    private const int DetailLengthMax = 1024;

    private const string Columns =
        "id, destination, endpoint, tenant, partition, at, reason, status, detail, "
        + "uncompressed_length, entries, line_bytes, timestamp_min, timestamp_max, body, account";

    private readonly SqliteStatement _insert = database.Prepare(
        $"INSERT INTO dead_letters ({Columns}) "
        + "VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15)");

    private readonly SqliteStatement _oldest =
        database.Prepare(
            "SELECT id FROM dead_letters WHERE tenant = ("
            + $"SELECT tenant FROM dead_letters GROUP BY tenant ORDER BY sum(length(body) + {RowBytes}) DESC LIMIT 1"
            + ") ORDER BY id LIMIT 1");

    // Finds the oldest letter rejected for a series limit. These are evicted first, because a tenant at its limit adds
    // letters with every scrape. Label values in the error text are not searched: they can contain any words.
    private readonly SqliteStatement _oldestAtSeriesLimit = database.Prepare("""
        SELECT id FROM dead_letters WHERE substr(detail, 1, instr(detail || '="', '="')) LIKE '%series limit%'
        ORDER BY id LIMIT 1
        """);

    private readonly SqliteStatement _find = database.Prepare(
        "SELECT length(body), account, destination, tenant, entries, line_bytes FROM dead_letters WHERE id = ?1");

    private readonly SqliteStatement _delete = database.Prepare("DELETE FROM dead_letters WHERE id = ?1");

    public static (long Count, long Bytes) Measure(SqliteDatabase database) => (
        database.Number("SELECT count(*) FROM dead_letters"),
        database.Number($"SELECT sum(length(body) + {RowBytes}) FROM dead_letters"));

    /// <summary>Prepares a query for <see cref="Read"/> that selects up to ?2 dead letters with ids above ?1.</summary>
    public static SqliteStatement PrepareList(SqliteDatabase database) =>
        database.Prepare($"SELECT {Columns} FROM dead_letters WHERE id > ?1 ORDER BY id LIMIT ?2");

    /// <summary>Prepares a query for <see cref="Read"/> that selects the dead letter with the id ?1.</summary>
    public static SqliteStatement PrepareFind(SqliteDatabase database) =>
        database.Prepare($"SELECT {Columns} FROM dead_letters WHERE id = ?1");

    public static StoredDeadLetter Read(SqliteStatement row) => new(row.Long(0), new DeadLetter(
        new LaneKey(row.Text(1), row.Text(2), row.Text(3), row.Int(4)),
        new FragmentFacts(row.Int(9), row.Int(10), row.Int(11), row.Long(12), row.Long(13)),
        row.Blob(14), row.Text(6), row.Int(7), row.Text(8), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(5)))
    {
        Account = row.Long(15),
    });

    public void Add(DeadLetter letter, SpoolChange change)
    {
        var detail = letter.Detail.Length <= DetailLengthMax ? letter.Detail : letter.Detail[..DetailLengthMax];
        var facts = letter.Facts;
        _insert.Bind(1, letter.Lane.Destination).Bind(2, letter.Lane.Endpoint).Bind(3, letter.Lane.Tenant)
            .Bind(4, letter.Lane.Partition).Bind(5, letter.At.ToUnixTimeMilliseconds()).Bind(6, letter.Reason)
            .Bind(7, letter.StatusCode).Bind(8, detail).Bind(9, facts.UncompressedLength).Bind(10, facts.Entries)
            .Bind(11, facts.LineBytes).Bind(12, facts.TimestampMin).Bind(13, facts.TimestampMax)
            .Bind(14, letter.Body.Span)
            .Bind(15, letter.Account > 0 ? letter.Account : ledger.AccountOf(letter.Source)).Run();
        change.Letters++;
        change.LetterBytes += letter.Body.Length + RowBytes;
    }

    /// <summary>Removes a dead letter. Does nothing if it has already been removed.</summary>
    /// <param name="isResent">True if the letter's entries are accounted for elsewhere: they become a fragment again,
    /// were confirmed as delivered, or stay in a new letter. If false, the ledger counts them as discarded.</param>
    /// <returns>The number of entries in the removed letter; 0 if it did not exist.</returns>
    public long Remove(long id, bool isResent, SpoolChange change)
    {
        _find.Bind(1, id);
        if (!_find.Step()) return 0;
        var (body, entries) = (_find.Long(0), _find.Long(4));
        if (!isResent)
        {
            ledger.Add(_find.Long(1), _find.Text(2), _find.Text(3), LedgerOutcome.Discarded, entries, _find.Long(5));
        }

        _find.Reset();
        _delete.Bind(1, id).Run();
        change.Letters--;
        change.LetterBytes -= body + RowBytes;
        return entries;
    }

    public void Confirm(ConfirmedLetter confirmed, SpoolChange change)
    {
        var (id, letter) = confirmed.Before;
        // Do nothing if the letter was removed or changed after it was looked up.
        using (var same = database.Query("SELECT 1 FROM dead_letters WHERE id = ?1 AND at = ?2 AND body = ?3"))
            if (!same.Bind(1, id).Bind(2, letter.At.ToUnixTimeMilliseconds()).Bind(3, letter.Body.Span).Step()) return;

        var rest = confirmed.Rest?.Facts ?? default;
        ledger.Add(letter.Account, letter.Lane.Destination, letter.Lane.Tenant, LedgerOutcome.Delivered,
            letter.Facts.Entries - rest.Entries, letter.Facts.LineBytes - rest.LineBytes);
        Remove(id, isResent: true, change);
        if (confirmed.Rest is null) return;
        Add(letter with { Facts = rest, Body = confirmed.Rest.Body }, change);
        database.Execute($"UPDATE dead_letters SET id = {id} WHERE id = {database.InsertedId}");
    }

    /// <summary>Removes dead letters, oldest first, until the rest fits the budget. Letters that an endpoint has
    /// rejected at its series limit go first, and then those of the tenant whose letters take the most space.</summary>
    /// <param name="bytes">Size of all letters before the transaction.</param>
    public void Discard(long bytes, SpoolChange change)
    {
        Discard(_oldestAtSeriesLimit, bytes, change);
        Discard(_oldest, bytes, change);
    }

    private void Discard(SqliteStatement oldest, long bytes, SpoolChange change)
    {
        while (bytes + change.LetterBytes > bytesMax && oldest.Step())
        {
            var id = oldest.Long(0);
            oldest.Reset();
            change.DiscardedEntries += Remove(id, isResent: false, change);
            change.DiscardedLetters++;
        }
    }
}
