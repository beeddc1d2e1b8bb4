using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The rows of dead letters and copies. Small bodies are in the rows, and the others in
/// <see cref="LetterFiles"/>. In segments, they would keep those files alive for a long time.</summary>
/// <param name="quota">The bytes that letters keep however full the spool is, and the limit for copies.</param>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class DeadLetterTable(SqliteDatabase database, LedgerTable ledger, LetterFiles files, long quota)
{
    /// <summary>Bytes counted for a letter besides its body: its row and the unused part of its last page.</summary>
    public const int RowBytes = 4096;

    /// <summary>The condition for rows whose state is not <see cref="LetterState.Copy"/>.</summary>
    public const string IsNoCopy = "state <> 3";

    private const int DetailLengthMax = 1024;

    /// <summary>A smaller body is not worth the sync of a file, as long as the letters are within their
    /// quota.</summary>
    private const int FileBytesMin = 64 * 1024;

    /// <summary>An eviction frees this part of the limit on top of what is needed, so that not every commit has to
    /// search for the largest stream.</summary>
    private const int SlackShare = 64;

    private const string Columns =
        "id, destination, endpoint, tenant, partition, at, reason, status, detail, "
        + "uncompressed_length, entries, line_bytes, timestamp_min, timestamp_max, account, "
        + "state, is_in_doubt, length, stream, file";

    private readonly SqliteStatement _insert = database.Prepare(
        $"INSERT INTO dead_letters ({Columns}, body, eviction) VALUES (nullif(?1, 0), "
        + "?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22)");

    private readonly SqliteStatement _largestStream = database.Prepare(
        $"""
        SELECT eviction, tenant, stream FROM dead_letters WHERE eviction = (SELECT min(eviction) FROM dead_letters)
        GROUP BY tenant, stream ORDER BY sum(length + {RowBytes}) DESC LIMIT 1
        """);

    private readonly SqliteStatement _oldest = database.Prepare(
        "SELECT id FROM dead_letters WHERE eviction = ?1 AND tenant = ?2 AND stream = ?3 ORDER BY id LIMIT 1");

    private readonly SqliteStatement _find = database.Prepare($"SELECT {Columns} FROM dead_letters WHERE id = ?1");
    private readonly SqliteStatement _delete = database.Prepare("DELETE FROM dead_letters WHERE id = ?1");

    /// <summary>The order in which letters are evicted. The table stores the numeric values.</summary>
    private enum Eviction
    {
        Copy = 0,

        /// <summary>A tenant at its series limit adds letters with every scrape.</summary>
        SeriesLimit = 1,

        AwaitsOperator = 2,

        Retried = 3,
    }

    public static LetterTotals Measure(SqliteDatabase database)
    {
        var totals = LetterTotals.None;
        using var rows = database.Query("SELECT length, state, file FROM dead_letters");
        while (rows.Step())
            totals = totals.Add(1, rows.Long(0), rows.Int(1) == (int)LetterState.Copy, rows.Long(2) > 0);
        return totals;
    }

    /// <summary>Prepares a query for <see cref="ReadHeader"/> that selects up to ?2 letters with ids above ?1. It
    /// includes copies if ?3 is 1.</summary>
    public static SqliteStatement PrepareList(SqliteDatabase database) => database.Prepare(
        $"SELECT {Columns} FROM dead_letters WHERE id > ?1 AND (?3 OR {IsNoCopy}) ORDER BY id LIMIT ?2");

    /// <summary>Prepares a query for <see cref="Read"/> that selects the letter with the id ?1.</summary>
    public static SqliteStatement PrepareFind(SqliteDatabase database) =>
        database.Prepare($"SELECT {Columns}, body FROM dead_letters WHERE id = ?1");

    public static LetterHeader ReadHeader(SqliteStatement row)
    {
        var letter = new DeadLetter(
            new LaneKey(row.Text(1), row.Text(2), row.Text(3), row.Int(4)),
            new FragmentFacts(row.Int(9), row.Int(10), row.Int(11), row.Long(12), row.Long(13)),
            Body: default, row.Text(6), row.Int(7), row.Text(8), DateTimeOffset.FromUnixTimeMilliseconds(row.Long(5)))
        {
            Account = row.Long(14), State = (LetterState)row.Int(15), IsInDoubt = row.Int(16) != 0,
        };
        return new LetterHeader(row.Long(0), letter, BodyBytes: row.Int(17), Stream: row.Int(18));
    }

    /// <returns>The letter with the body from its row, and the number of its file, or 0.</returns>
    public static (StoredDeadLetter Stored, long File) Read(SqliteStatement row) =>
        (new StoredDeadLetter(row.Long(0), ReadHeader(row).Letter with { Body = row.Blob(20) }), row.Long(19));

    /// <param name="id">0 for a new id.</param>
    public void Add(DeadLetter letter, SpoolChange change, long id = 0)
    {
        var body = letter.Body.Span;
        var wantsFile = body.Length >= FileBytesMin || (change.Letters.Bytes > quota && !body.IsEmpty);
        var file = wantsFile ? files.TryWrite(body) : 0;
        if (file > 0) change.NewFiles.Add(file);
        change.IsDiskFull |= wantsFile && file == 0;

        var lane = letter.Lane;
        var facts = letter.Facts;
        _insert.Bind(1, id).Bind(2, lane.Destination).Bind(3, lane.Endpoint).Bind(4, lane.Tenant)
            .Bind(5, lane.Partition).Bind(6, letter.At.ToUnixTimeMilliseconds()).Bind(7, letter.Reason)
            .Bind(8, letter.StatusCode).Bind(9, FaultText.Cut(letter.Detail, DetailLengthMax))
            .Bind(10, facts.UncompressedLength).Bind(11, facts.Entries).Bind(12, facts.LineBytes)
            .Bind(13, facts.TimestampMin).Bind(14, facts.TimestampMax)
            .Bind(15, letter.Account > 0 ? letter.Account : ledger.AccountOf(letter.Source))
            .Bind(16, (int)letter.State).Bind(17, letter.IsInDoubt ? 1 : 0).Bind(18, body.Length)
            .Bind(19, LetterStreams.List(letter)[0]).Bind(20, file).Bind(21, file > 0 ? [] : body)
            .Bind(22, (int)GetEviction(letter)).Run();
        change.Letters = change.Letters.Add(1, body.Length, letter.State == LetterState.Copy, file > 0);
    }

    /// <summary>Deletes a letter, and counts its entries as discarded. Those of a copy stay delivered.</summary>
    /// <returns>The undelivered entries; 0 if the letter did not exist.</returns>
    public long Discard(long id, SpoolChange change)
    {
        var letter = Remove(id, change);
        if (letter is null || letter.State == LetterState.Copy) return 0;
        Count(letter, LedgerOutcome.Discarded, letter.Facts.Entries, letter.Facts.LineBytes);
        return letter.Facts.Entries;
    }

    /// <exception cref="IOException">Entries are resent that the letter no longer has.</exception>
    public void Revise(RevisedLetter revised, SpoolChange change)
    {
        var (id, letter) = revised.Before;
        var isUnchanged = _find.Bind(1, id).Step() && ReadHeader(_find).Letter.Facts == letter.Facts;
        _find.Reset();
        if (!isUnchanged && revised.Exit == LetterExit.Resent)
            throw new IOException($"dead letter {id} was removed during its resend");
        if (!isUnchanged) return;

        Remove(id, change);
        foreach (var (index, rest) in revised.Rest.Index()) Add(rest, change, index == 0 ? id : 0);
        var entries = letter.Facts.Entries - revised.Rest.Sum(rest => rest.Facts.Entries);
        var bytes = letter.Facts.LineBytes - revised.Rest.Sum(rest => rest.Facts.LineBytes);
        if (letter.State == LetterState.Copy) CountCopy(letter, revised.Exit, entries, bytes);
        else if (revised.Exit == LetterExit.Found) Count(letter, LedgerOutcome.Delivered, entries, bytes);
        else if (revised.Exit == LetterExit.Discarded) Count(letter, LedgerOutcome.Discarded, entries, bytes);
    }

    /// <summary>Evicts letters until the rest fits: first copies, then letters that wait for an operator, and within
    /// each kind the oldest letters of the largest stream.</summary>
    /// <param name="room">The part of the spool's budget that fragments leave free.</param>
    public void Evict(long room, SpoolChange change)
    {
        var limit = change.IsDiskFull ? quota : Math.Max(quota, room);
        if (change.Letters.Bytes <= limit && change.Letters.CopyBytes <= quota) return;

        var target = limit - limit / SlackShare;
        var copyTarget = quota - quota / SlackShare;
        while (IsAbove() && _largestStream.Step())
        {
            var eviction = (Eviction)_largestStream.Int(0);
            var tenant = _largestStream.Text(1);
            var stream = _largestStream.Long(2);
            _largestStream.Reset();

            // Copies have made enough room, so no undelivered letter goes for the slack.
            if (eviction != Eviction.Copy && change.DiscardedLetters == 0 && change.Letters.Bytes <= limit) return;
            while (IsAbove() && _oldest.Bind(1, (int)eviction).Bind(2, tenant).Bind(3, stream).Step())
            {
                var id = _oldest.Long(0);
                _oldest.Reset();
                change.DiscardedEntries += Discard(id, change);
                if (eviction != Eviction.Copy) change.DiscardedLetters++;
            }
        }

        bool IsAbove() => change.Letters.Bytes > target || change.Letters.CopyBytes > copyTarget;
    }

    private static Eviction GetEviction(DeadLetter letter) => LetterRules.Decide(letter).Step switch
    {
        LetterStep.AwaitReceiver => Eviction.Copy,
        LetterStep.AwaitOperator or LetterStep.LookUp =>
            Rejections.Classify(letter.Detail) == RejectionFaults.SeriesLimit
                ? Eviction.SeriesLimit : Eviction.AwaitsOperator,
        _ => Eviction.Retried,
    };

    /// <summary>The entries of a copy count as delivered and unverified until they are found or resent.</summary>
    private void CountCopy(DeadLetter copy, LetterExit exit, int entries, int bytes)
    {
        if (exit == LetterExit.Discarded || entries == 0) return;
        if (exit == LetterExit.Resent) Count(copy, LedgerOutcome.Delivered, -entries, -bytes);
        Count(copy, LedgerOutcome.Unverified, lines: 0, bytes: -entries); // see LedgerTable.Settle
        ledger.RecentUnverified.Subtract(copy.Lane.Destination, Losses.NoProof, entries);
    }

    private void Count(DeadLetter letter, string outcome, long lines, long bytes) =>
        ledger.Add(letter.Account, letter.Lane.Destination, letter.Lane.Tenant, outcome, lines, bytes);

    /// <returns>The letter without its body; null if it does not exist.</returns>
    private DeadLetter? Remove(long id, SpoolChange change)
    {
        if (!_find.Bind(1, id).Step()) return null;
        var header = ReadHeader(_find);
        var file = _find.Long(19);
        _find.Reset();

        _delete.Bind(1, id).Run();
        if (file > 0) change.RemovedFiles.Add(file);
        change.Letters = change.Letters.Add(-1, header.BodyBytes, header.Letter.State == LetterState.Copy, file > 0);
        return header.Letter;
    }
}
