using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>A row of the table <c>pushes</c>, with the times of its oldest and newest entry.</summary>
/// <param name="Id">The row's id. It is negative for reserved pushes of a file that has no blocks yet.</param>
internal readonly record struct StoredPush(long Id, string Tenant, long Oldest, long Newest, int Bytes, int Unpacked)
{
    /// <summary>The id of the push with which the row's lines originally arrived.</summary>
    public long Arrival => GetArrival(Id);

    public bool IsReserved => Id < 0;

    public static long GetArrival(long id) => id > 0 ? id : (id + (1L << 62)) >> 20;
}

/// <summary>The head of the store: recent pushes as they arrived. Not thread-safe; the caller opens
/// transactions.</summary>
internal sealed class PushTable(SqliteDatabase database, LabelSets labelSets)
{
    public const string Schema =
        """
        CREATE TABLE IF NOT EXISTS streams(
          id INTEGER PRIMARY KEY, tenant TEXT NOT NULL, labels TEXT NOT NULL, UNIQUE(tenant, labels));
        CREATE TABLE IF NOT EXISTS pushes(
          id INTEGER PRIMARY KEY AUTOINCREMENT, tenant TEXT NOT NULL,
          oldest INTEGER NOT NULL, newest INTEGER NOT NULL,
          bytes INTEGER NOT NULL, unpacked INTEGER NOT NULL, entries INTEGER NOT NULL, body BLOB NOT NULL);
        CREATE INDEX IF NOT EXISTS pushes_by_time ON pushes(tenant, newest);
        CREATE TABLE IF NOT EXISTS occurrences(
          stream INTEGER NOT NULL, push INTEGER NOT NULL, PRIMARY KEY(stream, push)) WITHOUT ROWID;
        CREATE INDEX IF NOT EXISTS occurrences_by_push ON occurrences(push);
        """;

    private readonly SqliteStatement _insertPush = database.Prepare(
        "INSERT INTO pushes(tenant, oldest, newest, bytes, unpacked, entries, body) VALUES(?, ?, ?, ?, ?, ?, ?)");
    private readonly SqliteStatement _insertStream =
        database.Prepare("INSERT INTO streams(tenant, labels) VALUES(?, ?)");
    private readonly SqliteStatement _insertOccurrence =
        database.Prepare("INSERT OR IGNORE INTO occurrences(stream, push) VALUES(?, ?)");
    private readonly SqliteStatement _deleteUnusedStream = database.Prepare(
        "DELETE FROM streams WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM occurrences WHERE stream = ?1)");
    private readonly SqliteStatement _read = database.Prepare(
        "SELECT CASE WHEN newest >= ?2 AND oldest < ?3 THEN ifnull(body, '') END, entries FROM pushes WHERE id = ?1");
    private readonly Dictionary<(string Tenant, LabelSet Labels), long> _ids = [];
    private readonly Dictionary<long, StreamRow> _streams = [];

    public IEnumerable<StreamRow> Streams => _streams.Values;

    public IEnumerable<StoredPush> List(long from = long.MinValue)
    {
        using var row = database.Query(
            "SELECT id, tenant, oldest, newest, bytes, unpacked FROM pushes WHERE id >= ? ORDER BY id");
        row.Bind(1, from);
        while (row.Step()) yield return new(row.Long(0), row.Text(1), row.Long(2), row.Long(3), row.Int(4), row.Int(5));
    }

    /// <summary>Infers the time up to which lines were evicted, for a file that does not record it. Lines are assumed
    /// to have been evicted if the table of pushes is nearly at the size limit, or has reserved pushes, which only an
    /// eviction creates.</summary>
    /// <param name="headShare">The size of the stored pushes as a share of the size limit; 0 if the store has
    /// blocks.</param>
    /// <returns>0 if there is no sign of an eviction.</returns>
    public long InferEvictedUntil(double headShare)
    {
        const double FullShare = 0.9;
        var wasFull = headShare >= FullShare || List().FirstOrDefault().IsReserved;
        var first = List(from: 1).FirstOrDefault();
        return wasFull && first.Id > 1 ? first.Oldest : 0;
    }

    public HashSet<StreamRow> ListStreams(List<long> pushes) =>
        [.. ListStreamIds(pushes).Select(id => _streams.GetValueOrDefault(id)).OfType<StreamRow>()];

    /// <summary>Writes the length and the body of each push that overlaps the period. A damaged row is empty.</summary>
    public void CopyBodies(string tenant, IEnumerable<long> pushes, long from, long to, PooledBytes bodies)
    {
        _read.Bind(2, from).Bind(3, to);
        foreach (var push in pushes)
        {
            try
            {
                if (!_read.Bind(1, push).Step()) bodies.WriteBytes([]);
                else if (!_read.IsNull(0)) bodies.WriteBytes(Verify(tenant, _read.Bytes(0), _read.Text(1)));
                _read.Reset();
            }
            catch (DatabaseException failure) when (failure.IsDamage || failure.IsUnreadable)
            {
                bodies.WriteBytes([]);
            }
        }
    }

    /// <param name="streams">Receives the streams of the push.</param>
    public StoredPush Insert(string tenant, DecodedPush push, List<StreamRow> streams)
    {
        // The checksum is appended to the entries column. SQL still reads the text as its leading number.
        var entries = $"{push.Entries} {ComputeChecksum(tenant, push.Body.Span)}";
        _insertPush.Bind(1, tenant).Bind(2, push.Oldest).Bind(3, push.Newest).Bind(4, push.Body.Length)
            .Bind(5, push.Unpacked).Bind(6, entries).Bind(7, push.Body.Span).Run();
        var id = database.InsertedId;
        foreach (var labels in push.Streams)
        {
            var stream = GetOrAddStream(tenant, ServiceName.AddTo(labels, labelSets));
            _insertOccurrence.Bind(1, stream).Bind(2, id).Run();
            streams.Add(_streams[stream]);
        }

        return new StoredPush(id, tenant, push.Oldest, push.Newest, push.Body.Length, push.Unpacked);
    }

    /// <summary>Deletes pushes, and the streams that no other push has.</summary>
    public void Remove(List<long> pushes)
    {
        var streams = ListStreamIds(pushes);
        var ids = string.Join(',', pushes);
        database.Execute($"DELETE FROM pushes WHERE id IN ({ids}); DELETE FROM occurrences WHERE push IN ({ids})");
        foreach (var id in streams)
        {
            _deleteUnusedStream.Bind(1, id).Run();
            if (database.Changes == 0 || !_streams.Remove(id, out var stream)) continue;
            var key = (stream.Tenant, stream.Labels);
            if (_ids.GetValueOrDefault(key) == id) _ids.Remove(key);
        }
    }

    /// <summary>Loads the table of streams. Call this at the start, and after a transaction was rolled back.</summary>
    public void LoadStreams()
    {
        _ids.Clear();
        _streams.Clear();
        using var query = database.Query("SELECT id, tenant, labels FROM streams");
        while (query.Step())
        {
            if (PushDecoder.ParseLabels(query.Text(2), labelSets) is { } labels)
                Remember(query.Long(0), query.Text(1), ServiceName.AddTo(labels, labelSets));
        }
    }

    private static string ComputeChecksum(string tenant, ReadOnlySpan<byte> body) =>
        $"{Crc32C.Append(Crc32C.Of(MemoryMarshal.AsBytes(tenant.AsSpan())), body):x8}";

    /// <summary>Returns the body if its checksum matches, or else an empty span. Snappy has no checksum, so a damaged
    /// page could otherwise change the text of a line.</summary>
    private static ReadOnlySpan<byte> Verify(string tenant, ReadOnlySpan<byte> body, string entries)
    {
        var separator = entries.IndexOf(' ', StringComparison.Ordinal);
        if (separator < 0) return body; // a row can lack the checksum
        return entries[(separator + 1)..] == ComputeChecksum(tenant, body) ? body : [];
    }

    private List<long> ListStreamIds(List<long> pushes)
    {
        var ids = new List<long>();
        using var query = database.Query(
            "SELECT DISTINCT stream FROM occurrences INDEXED BY occurrences_by_push "
            + $"WHERE push IN ({string.Join(',', pushes)})");
        while (query.Step()) ids.Add(query.Long(0));
        return ids;
    }

    private long GetOrAddStream(string tenant, LabelSet labels)
    {
        if (_ids.TryGetValue((tenant, labels), out var known)) return known;
        _insertStream.Bind(1, tenant).Bind(2, labels.ToString()).Run();
        Remember(database.InsertedId, tenant, labels);
        return database.InsertedId;
    }

    private void Remember(long id, string tenant, LabelSet labels)
    {
        _ids[(tenant, labels)] = id;
        _streams[id] = new StreamRow(tenant, labels);
    }
}
