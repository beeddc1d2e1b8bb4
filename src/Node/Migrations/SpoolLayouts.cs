namespace Weir.Node.Migrations;

/// <summary>The steps that upgrade the spool's index, <c>spool.db</c>, from each earlier layout. They run in one
/// transaction when the spool is opened.</summary>
/// <remarks>To add a layout, append a step here, and make the same change to the tables of a new file in
/// <c>SpoolSchema</c>. A released step never changes, so it shares no text with those tables.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal static class SpoolLayouts
{
    // Fragments that the disk lost become dead letters, so that they are shown, counted and discarded in the same way.
    private const string LostBecomeLetters =
        """
        INSERT INTO dead_letters
        SELECT NULL, destination, '', tenant, 0, at, reason, 0, 'the disk lost fragment ' || fragment,
            0, entries, 0, 0, 0, x''
        FROM lost_fragments ORDER BY rowid;
        DROP TABLE lost_fragments;
        """;

    // Layout 1 stored a file position per inode, without the times and the state of later layouts. The fields of a
    // context are separated by spaces. a, b and c are the lengths of the second, third and fourth fields: device, inode
    // and birth time.
    private const string FilesGetSequences =
        """
        UPDATE positions SET
            key = substr(positions.key, 1, length(positions.key) - a - b) || '@0@'
                || substr(context, 3 + a + b + c, instr(substr(context, 3 + a + b + c), ' ') - 1),
            context = '2 ' || substr(context, 3) || ' 0 open'
        FROM (SELECT component AS of, key AS former, a, b, instr(substr(context, 3 + a + b), ' ') AS c
              FROM (SELECT *, instr(substr(context, 3 + a), ' ') AS b
                    FROM (SELECT *, instr(substr(context, 3), ' ') AS a FROM positions
                          WHERE component LIKE 'loki.source.file.%' AND context LIKE '1 %')))
        WHERE component = of AND key = former;
        """;

    // Rows that were stored before the ledger existed get account 0, which means no account.
    private const string LedgerBegins =
        """
        CREATE TABLE accounts (
            id INTEGER PRIMARY KEY AUTOINCREMENT, hour INTEGER NOT NULL, source TEXT NOT NULL, UNIQUE (hour, source));
        CREATE TABLE ledger (
            account INTEGER NOT NULL, destination TEXT NOT NULL, tenant TEXT NOT NULL, outcome TEXT NOT NULL,
            lines INTEGER NOT NULL, bytes INTEGER NOT NULL,
            PRIMARY KEY (account, destination, tenant, outcome)) WITHOUT ROWID;
        ALTER TABLE fragments ADD COLUMN account INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE fragments ADD COLUMN line_bytes INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN account INTEGER NOT NULL DEFAULT 0;
        """;

    private const string StreamCountsBegin =
        """
        CREATE TABLE streams (
            id INTEGER PRIMARY KEY AUTOINCREMENT, destination TEXT NOT NULL, tenant TEXT NOT NULL, labels TEXT NOT NULL,
            UNIQUE (destination, tenant, labels));
        CREATE TABLE stream_hours (
            hour INTEGER NOT NULL, stream INTEGER NOT NULL, entries INTEGER NOT NULL, hash INTEGER NOT NULL,
            PRIMARY KEY (hour, stream)) WITHOUT ROWID;
        CREATE TABLE stream_changes (id INTEGER PRIMARY KEY, counts BLOB NOT NULL);
        """;

    // Dead letters get a next step. Used-up retries had the reason of a rejection, and no record of their doubt. Late
    // and long lines are sent once more (state 1), because no push has tried a time shard or a split on them. Letters
    // that are over a day old wait for an operator (state 2), who may have dealt with them in another way.
    private const string LettersAreRetried =
        """
        ALTER TABLE dead_letters ADD COLUMN state INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN is_in_doubt INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN length INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN stream INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN file INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE dead_letters ADD COLUMN eviction INTEGER NOT NULL DEFAULT 2;
        UPDATE dead_letters SET reason = 'retries_exhausted', is_in_doubt = 1
        WHERE reason = 'ingester_error' AND (status = 0 OR detail GLOB 'status ' || status || '*');
        UPDATE dead_letters SET length = length(body), state = CASE
            WHEN at < (strftime('%s', 'now') - 86400) * 1000 THEN 2
            WHEN reason = 'ingester_error' AND (detail LIKE '%too far behind%' OR detail LIKE '%max entry size%') THEN 1
            ELSE 0 END;
        UPDATE dead_letters SET eviction = 1 WHERE detail LIKE '%series limit%';
        UPDATE dead_letters SET eviction = 3 WHERE state = 1 OR state = 0 AND (detail LIKE '%timestamp too new%'
            OR reason IN ('retries_exhausted', 'stream_limit_reached', 'ingestion_blocked', 'too_many_tenants'));
        CREATE INDEX dead_letters_by_eviction ON dead_letters (eviction, tenant, stream, id, length);
        """;

    // The size of the lines that are already counted stays unknown, which is NULL.
    private const string StreamBytesBegin =
        """
        ALTER TABLE stream_hours ADD COLUMN line_bytes INTEGER;
        ALTER TABLE stream_changes ADD COLUMN record_bytes INTEGER NOT NULL DEFAULT 24;
        """;

    /// <summary>The first step upgrades layout 1 to 2, the second 2 to 3, and so on.</summary>
    public static readonly string[] Steps =
    [
        LostBecomeLetters + FilesGetSequences,
        LedgerBegins,
        StreamCountsBegin,
        LettersAreRetried + StreamBytesBegin,
    ];
}
