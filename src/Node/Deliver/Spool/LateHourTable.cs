using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The key of a row in the table <c>late_hours</c>: the hour in which the timestamps of late lines lie, and
/// their stream. If the stream is <see cref="AllStreams"/>, the row covers all streams of the destination and
/// tenant.</summary>
internal sealed record LateHour(int Hour, int Stream, string Destination = "", string Tenant = "")
{
    public const int AllStreams = -1;
}

/// <summary>Records when lines were read or delivered long after their timestamps. An audit needs this to cover all
/// lines delivered in a period, and to know which lines Loki cannot return yet. It is written in the index's
/// transactions.</summary>
/// <remarks>Lines with recent timestamps cause no write. The table is not part of the versioned schema.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class LateHourTable(SqliteDatabase database)
{
    private const long MinuteMs = 60_000;

    /// <summary>The most entries in the cache of written rows. The cache avoids writing the same row more than about
    /// once a minute.</summary>
    private const int WrittenMax = 2 * StreamTable.StreamsMax;

    private const string Create =
        """
        CREATE TABLE IF NOT EXISTS late_hours (
            hour INTEGER NOT NULL, stream INTEGER NOT NULL, destination TEXT NOT NULL, tenant TEXT NOT NULL,
            oldest_ms INTEGER NOT NULL, sent_ms INTEGER NOT NULL,
            PRIMARY KEY (hour, stream, destination, tenant)) WITHOUT ROWID
        """;

    private readonly Dictionary<LateHour, long> _written = []; // the value is the oldest timestamp written
    private SqliteStatement? _set;
    private DateTimeOffset _now;
    private long _minuteMs;

    public void Begin(DateTimeOffset now)
    {
        var minuteMs = now.ToUnixTimeMilliseconds() / MinuteMs * MinuteMs;
        if (minuteMs != _minuteMs || _written.Count > WrittenMax) _written.Clear();
        _now = now;
        _minuteMs = minuteMs;
    }

    /// <param name="oldest">The oldest timestamp of the fragment.</param>
    public void AddRead(StreamHour at, long oldest)
    {
        if (!LokiVisibility.IsCurrent(oldest, _now)) Set(new LateHour(at.Hour, at.Stream), oldest);
    }

    /// <summary>Records a resent dead letter. It has no per-stream counts, so it marks all streams of its tenant as
    /// late.</summary>
    public void AddResent(Fragment fragment) =>
        SetAll(fragment.Key, fragment.Facts.TimestampMin, fragment.Facts.TimestampMax);

    /// <summary>Records the delivery of a fragment, if it was late. The index does not store a fragment's timestamps,
    /// so its lines are assumed to be about as old as the fragment. <see cref="Find"/> accounts for lines that were
    /// already old when stored.</summary>
    public void AddDelivered(FragmentKey key, long storedAtMs)
    {
        var storedAt = storedAtMs * UnixNanoseconds.PerMillisecond;
        if (LokiVisibility.IsCurrent(storedAt, _now)) return;
        SetAll(key, storedAt - UnixNanoseconds.Of(LokiVisibility.CurrentWithin), storedAt);
    }

    /// <summary>Clears the cache of written rows after a failed transaction.</summary>
    public void Forget() => _written.Clear();

    /// <summary>Deletes rows that are older than the ledger's retention, or exceed <see cref="StreamTable.RowsMax"/>.
    /// Creates the table if it is missing.</summary>
    public void Prune()
    {
        var expiredMs = _now.AddHours(-LedgerTable.HoursMax).ToUnixTimeMilliseconds();
        database.Execute($"{Create}; DELETE FROM late_hours WHERE sent_ms <= {expiredMs}");
        var excess = database.Number("SELECT count(*) FROM late_hours") - StreamTable.RowsMax;
        if (excess <= 0) return;
        database.Execute(
            $"""
            DELETE FROM late_hours WHERE (hour, stream, destination, tenant) IN (
                SELECT hour, stream, destination, tenant FROM late_hours ORDER BY sent_ms LIMIT {excess})
            """);
    }

    /// <summary>Reads the rows that were written since <paramref name="sinceMs"/>. If a backlog was delivered since
    /// then, also reads the rows that were written in the hours in which that backlog was stored.</summary>
    public static Dictionary<LateHour, LateDelivery> Read(SqliteDatabase database, long sinceMs)
    {
        var rows = new Dictionary<LateHour, LateDelivery>();
        if (database.Number("SELECT count(*) FROM sqlite_master WHERE name = 'late_hours'") == 0) return rows;
        using var row = database.Query(
            $"""
            SELECT hour, stream, destination, tenant, oldest_ms, sent_ms FROM late_hours
            WHERE sent_ms >= ?1 OR sent_ms / {TimeSpan.MillisecondsPerHour} IN (
                SELECT hour FROM late_hours WHERE stream = {LateHour.AllStreams} AND sent_ms >= ?1)
            """).Bind(1, sinceMs);
        while (row.Step())
            rows[new(row.Int(0), row.Int(1), row.Text(2), row.Text(3))] = new LateDelivery(row.Long(4), row.Long(5));
        return rows;
    }

    /// <returns>Null if the rows show no late line of the stream and hour.</returns>
    public static LateDelivery? Find(
        Dictionary<LateHour, LateDelivery> rows, StreamHour at, string destination, string tenant)
    {
        if (rows.Count == 0) return null;
        var late = LateDelivery.Merge(rows.GetValueOrDefault(new LateHour(at.Hour, at.Stream)), FindAll(at.Hour));
        if (late is null) return null;

        // Lines that were already old when they were stored may then have waited in a backlog. A late delivery is
        // recorded under the hour in which the lines were stored, so look up that hour too.
        return LateDelivery.Merge(late, FindAll((int)(late.SentMs / TimeSpan.MillisecondsPerHour)));

        LateDelivery? FindAll(int hour) => rows.GetValueOrDefault(new(hour, LateHour.AllStreams, destination, tenant));
    }

    private void SetAll(FragmentKey key, long oldest, long newest)
    {
        if (FragmentKinds.Of(key.Destination) != FragmentKind.LokiPush) return;
        var last = StreamCount.HourOf(Math.Min(newest, UnixNanoseconds.Of(_now)));
        for (var hour = Math.Max(StreamCount.HourOf(oldest), last - LedgerTable.HoursMax); hour <= last; hour++)
            Set(new LateHour(hour, LateHour.AllStreams, key.Destination, key.Tenant), oldest);
    }

    private void Set(LateHour key, long oldest)
    {
        oldest = Math.Max(oldest, key.Hour * StreamCount.HourNanoseconds);
        if (LokiVisibility.IsCurrent(oldest, _now) || _written.GetValueOrDefault(key, long.MaxValue) <= oldest) return;
        if (_written.Count == 0) database.Execute(Create);
        _set ??= database.Prepare(
            """
            INSERT INTO late_hours VALUES (?1, ?2, ?3, ?4, ?5, ?6)
            ON CONFLICT DO UPDATE SET oldest_ms = min(oldest_ms, excluded.oldest_ms), sent_ms = excluded.sent_ms
            """);
        _set.Bind(1, key.Hour).Bind(2, key.Stream).Bind(3, key.Destination).Bind(4, key.Tenant)
            .Bind(5, oldest / UnixNanoseconds.PerMillisecond).Bind(6, _minuteMs).Run();
        _written[key] = oldest;
    }
}
