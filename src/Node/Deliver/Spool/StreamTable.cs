using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Counts entries by stream and hour, for audits and for the ledger by service. It is written in the index's
/// transactions.</summary>
/// <remarks>A transaction writes its counts as one row, however many streams it has. After <see cref="ChangesMax"/>
/// transactions, these rows are merged into the hourly rows.</remarks>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
internal sealed class StreamTable
{
    /// <summary>The most streams that are counted individually, which is about 2 MB of labels. The most recently used
    /// streams are kept.</summary>
    public const int StreamsMax = 5000;

    /// <summary>Above this many rows (about 15 MB), the oldest hours are removed.</summary>
    public const int RowsMax = 500_000;

    /// <summary>The id of the pseudo-stream that collects all entries that are not counted individually.</summary>
    public const int Others = 0;

    /// <summary>The number of transactions after which their counts are merged into the hourly rows.</summary>
    public const int ChangesMax = 256;

    private const int Unknown = -1;

    private readonly SqliteDatabase _database;
    private readonly SqliteStatement _findStream;
    private readonly SqliteStatement _insertStream;
    private readonly SqliteStatement _insertChange;
    private readonly SqliteStatement _add;
    private readonly Dictionary<(string Destination, string Tenant, LabelSet Labels), int> _streams = [];

    /// <summary>Label checksums of all streams that have a row, and of some deleted ones. A stream whose checksum is
    /// missing here needs no query.</summary>
    private readonly HashSet<uint> _stored = [];
    private readonly Dictionary<StreamHour, StreamSum> _pending = []; // committed, not merged yet
    private readonly Dictionary<StreamHour, StreamSum> _current = []; // not committed yet
    private long _rows = Unknown; // the number of rows in the streams table
    private int _changes;
    private bool _isAddedUp;

    public StreamTable(SqliteDatabase database)
    {
        _database = database;
        Late = new LateHourTable(database);
        _findStream = database.Prepare("SELECT id FROM streams WHERE destination = ?1 AND tenant = ?2 AND labels = ?3");
        _insertStream = database.Prepare("INSERT INTO streams VALUES (NULL, ?1, ?2, ?3)");
        _insertChange = database.Prepare(
            $"INSERT INTO stream_changes VALUES (NULL, ?1, {StreamChange.RecordBytes})");
        _add = database.Prepare(
            $"""
            INSERT INTO stream_hours VALUES (?1, ?2, ?3, ?4, CASE WHEN ?6 THEN NULL ELSE ?5 END)
            ON CONFLICT DO UPDATE SET line_bytes = line_bytes + excluded.line_bytes,
                entries = entries + excluded.entries, hash = (hash + excluded.hash) & {long.MaxValue >> 1}
            """);
        foreach (var (at, count) in StreamChange.ReadAll(database, out _changes)) Sum(_pending, at, count);
    }

    public LateHourTable Late { get; }

    public EdgeTable Edges { get; } = new();

    /// <summary>Counts the entries of a new fragment by stream and hour. A resent dead letter has no such counts, and
    /// is only recorded in <see cref="Late"/>.</summary>
    public void Add(Fragment fragment)
    {
        foreach (var count in fragment.Streams)
        {
            var at = new StreamHour(StreamOf(fragment.Key, count.Labels), count.Hour);
            Sum(_current, at, new StreamSum(count.Entries, count.Hash, count.LineBytes));
            Edges.Add(at, count.Edge);
            Late.AddRead(at, fragment.Facts.TimestampMin);
        }

        if (fragment.Streams.Count == 0 && fragment.Account != 0) Late.AddResent(fragment);
    }

    /// <summary>Removes the counts of entries that have moved to another tenant or stream.</summary>
    public void Subtract(FragmentKey key, IReadOnlyList<StreamCount> counts)
    {
        if (counts.Count > 0) Edges.Clear();
        foreach (var count in counts)
        {
            var at = new StreamHour(StreamOf(key, count.Labels), count.Hour);
            Sum(_current, at, new StreamSum(-count.Entries, -count.Hash, -count.LineBytes));
        }
    }

    /// <summary>Counts entries that an audit reports as not compared.</summary>
    public void AddOthers(IReadOnlyList<StreamCount> counts)
    {
        foreach (var count in counts)
            Sum(_current, new StreamHour(Others, count.Hour), new StreamSum(count.Entries, 0, count.LineBytes));
    }

    /// <summary>Writes the counts of the current transaction, before it is committed.</summary>
    /// <param name="now">The hour of the transaction.</param>
    public void Write(long now)
    {
        if (_current.Count == 0) return;
        _insertChange.Bind(1, StreamChange.Write(_current)).Run();
        if (_changes + 1 < ChangesMax) return;
        foreach (var ((stream, hour), sum) in _pending.Concat(_current))
        {
            _add.Bind(1, hour).Bind(2, stream).Bind(3, sum.Entries).Bind(4, sum.Hash).Bind(5, sum.LineBytes)
                .Bind(6, sum.LacksBytes ? 1 : 0).Run();
        }

        _database.Execute("DELETE FROM stream_changes");
        Prune(now);
        _isAddedUp = true;
    }

    public void Committed()
    {
        if (_current.Count == 0) return;
        Edges.Committed();
        _changes++;
        if (_isAddedUp)
        {
            _pending.Clear();
            _changes = 0;
        }
        else foreach (var (at, count) in _current) Sum(_pending, at, count);
        _isAddedUp = false;
        _current.Clear();
    }

    /// <summary>Drops the pending counts and cached ids after a failed transaction.</summary>
    public void Forget()
    {
        Late.Forget();
        Edges.Forget();
        _current.Clear();
        _streams.Clear();
        _isAddedUp = false;
        _rows = Unknown;
    }

    private static void Sum(Dictionary<StreamHour, StreamSum> sums, StreamHour at, StreamSum count) =>
        CollectionsMarshal.GetValueRefOrAddDefault(sums, at, out _) += count;

    private int StreamOf(FragmentKey fragment, LabelSet labels)
    {
        var key = (fragment.Destination, fragment.Tenant, labels);
        if (_streams.TryGetValue(key, out var stream)) return stream;
        if (_rows == Unknown) ReadStored();
        var sum = Crc32C.Of(labels.Stream);
        var mayBeStored = _stored.Contains(sum);
        if (!mayBeStored && _rows >= StreamsMax) return Others;
        var text = Encoding.UTF8.GetString(labels.Stream);
        if (!mayBeStored || !TryFind(fragment, text, out stream))
        {
            if (_rows >= StreamsMax) return Others;
            _insertStream.Bind(1, fragment.Destination).Bind(2, fragment.Tenant).Bind(3, text).Run();
            stream = (int)_database.InsertedId;
            _stored.Add(sum);
            _rows++;
        }

        return _streams[key] = stream;
    }

    private bool TryFind(FragmentKey fragment, string labels, out int stream)
    {
        _findStream.Bind(1, fragment.Destination).Bind(2, fragment.Tenant).Bind(3, labels);
        var isFound = _findStream.Step();
        stream = isFound ? _findStream.Int(0) : Others;
        _findStream.Reset();
        return isFound;
    }

    private void ReadStored()
    {
        _stored.Clear();
        using var row = _database.Query("SELECT labels FROM streams");
        for (_rows = 0; row.Step(); _rows++) _stored.Add(Crc32C.Of(row.Blob(0)));
    }

    /// <summary>Removes whole hours, oldest first, and then streams that have no hour left. If there are still too many
    /// streams, removes those that have been idle longest.</summary>
    private void Prune(long hour)
    {
        Late.Prune();
        _database.Execute(
            $"""
            DELETE FROM stream_hours WHERE hour <= {hour - LedgerTable.HoursMax} AND NOT EXISTS (
                SELECT 1 FROM late_hours WHERE late_hours.hour = stream_hours.hour)
            """);
        var rows = _database.Number("SELECT count(*) FROM stream_hours");
        if (rows > RowsMax)
        {
            var until =
                _database.Number($"SELECT hour FROM stream_hours ORDER BY hour LIMIT 1 OFFSET {rows - RowsMax}");
            MoveToOthers($"hour <= {until} AND (stream > 0 OR hour > {hour})", hour);
        }

        _database.Execute("DELETE FROM streams WHERE id NOT IN (SELECT stream FROM stream_hours)");
        _streams.Clear();
        _rows = _database.Number("SELECT count(*) FROM streams");
        if (_rows < StreamsMax) return;
        _database.Execute(
            $"""
            DELETE FROM streams WHERE id IN (
                SELECT stream FROM stream_hours WHERE stream > 0
                GROUP BY stream ORDER BY max(hour) LIMIT {StreamsMax / 10})
            """);
        MoveToOthers("stream > 0 AND stream NOT IN (SELECT id FROM streams)", hour);
        Edges.Clear(); // the edges of the removed streams are now stale
        _rows = Unknown;
    }

    /// <summary>Moves the counts of the rows that match the condition to <see cref="Others"/>, so that an audit reports
    /// these entries as not compared.</summary>
    /// <param name="hour">The current hour. Rows of later hours are added to it, which limits the number of remaining
    /// rows.</param>
    private void MoveToOthers(string condition, long hour) => _database.Execute(
        $"""
        INSERT INTO stream_hours
            SELECT min(hour, {hour}), {Others}, sum(max(entries, 0)), 0,
                CASE WHEN count(line_bytes) = count(*) THEN sum(max(line_bytes, 0)) END
            FROM stream_hours WHERE {condition} GROUP BY 1
            ON CONFLICT DO UPDATE SET
                entries = entries + excluded.entries, line_bytes = line_bytes + excluded.line_bytes;
        DELETE FROM stream_hours WHERE {condition}
        """);
}

/// <param name="Stream">The stream's id in the streams table.</param>
internal readonly record struct StreamHour(int Stream, int Hour);

/// <summary>The counts of one stream and hour.</summary>
/// <param name="LacksBytes">Some of the entries were counted without their size.</param>
internal readonly record struct StreamSum(long Entries, long Hash, long LineBytes, bool LacksBytes = false)
{
    public static StreamSum operator +(StreamSum a, StreamSum b) => new(
        a.Entries + b.Entries, StreamCount.Add(a.Hash, b.Hash), a.LineBytes + b.LineBytes,
        a.LacksBytes || b.LacksBytes);

    public CountedHour ToCount(int hour) => new(hour, Entries, Hash) { LineBytes = LacksBytes ? null : LineBytes };
}

/// <summary>The binary format in which the stream counts of one transaction are stored.</summary>
/// <remarks>Each row states the size of its records. Records of 24 bytes end before the size of the lines.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal static class StreamChange
{
    public const int RecordBytes = 32;

    private const int LineBytesOffset = 24;

    public static byte[] Write(Dictionary<StreamHour, StreamSum> counts)
    {
        var bytes = new byte[counts.Count * RecordBytes];
        var record = bytes.AsSpan();
        foreach (var ((stream, hour), sum) in counts)
        {
            BinaryPrimitives.WriteInt32LittleEndian(record, stream);
            BinaryPrimitives.WriteInt32LittleEndian(record[4..], hour);
            BinaryPrimitives.WriteInt64LittleEndian(record[8..], sum.Entries);
            BinaryPrimitives.WriteInt64LittleEndian(record[16..], sum.Hash);
            BinaryPrimitives.WriteInt64LittleEndian(record[LineBytesOffset..], sum.LineBytes);
            record = record[RecordBytes..];
        }

        return bytes;
    }

    /// <param name="changes">The number of stored transactions.</param>
    public static IReadOnlyList<(StreamHour At, StreamSum Count)> ReadAll(SqliteDatabase database, out int changes)
    {
        changes = 0;
        var counts = new List<(StreamHour, StreamSum)>();
        using var row = database.Query("SELECT counts, record_bytes FROM stream_changes");
        for (; row.Step(); changes++)
        {
            var size = Math.Max(row.Int(1), LineBytesOffset);
            var lacksBytes = size < RecordBytes;
            for (var record = row.Blob(0).AsSpan(); record.Length >= size; record = record[size..])
            {
                var at = new StreamHour(
                    BinaryPrimitives.ReadInt32LittleEndian(record),
                    BinaryPrimitives.ReadInt32LittleEndian(record[4..]));
                counts.Add((at, new StreamSum(
                    BinaryPrimitives.ReadInt64LittleEndian(record[8..]),
                    BinaryPrimitives.ReadInt64LittleEndian(record[16..]),
                    lacksBytes ? 0 : BinaryPrimitives.ReadInt64LittleEndian(record[LineBytesOffset..]), lacksBytes)));
            }
        }

        return counts;
    }
}
