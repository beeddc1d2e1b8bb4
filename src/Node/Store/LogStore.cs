using System.Buffers;
using System.Globalization;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Spool;
using Weir.Node.Store.Indexing;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;

namespace Weir.Node.Store;

/// <summary>The most recent logs of the node, compressed as they came, in one SQLite file.</summary>
/// <remarks>
/// For some days, not a Loki: bounded by size, see <see cref="StoreEviction"/>. Safe from any thread; one lock,
/// since a query reads whole pushes and spends its time decoding outside of it.
/// </remarks>
internal sealed class LogStore : IDisposable
{
    /// <summary>What the file may hold by default: 1 GiB.</summary>
    public const long BytesMaxDefault = 1L << 30;

    /// <summary>Streams above which a query reads every push of its time range instead of asking for each
    /// stream's.</summary>
    private const int StreamsListedMax = 500;

    /// <summary>What a push takes beyond its body: rows, and the rest of pages.</summary>
    private const int PushOverheadBytes = 64 * 1024;

    /// <summary>Evictions remove whole pushes, so a full store is a little below its budget.</summary>
    private const double FullShare = 0.9;

    private const string OfTime = "FROM pushes WHERE tenant = ? AND newest >= ? AND oldest < ?";

    private static readonly DatabaseLayout Layout = new("the embedded store (store.db)");

    private readonly Lock _gate = new();
    private readonly SqliteDatabase _database;
    private readonly DatabaseReserve _reserve;
    private readonly PushTable _table;
    private readonly SummaryFile _summaries;
    private readonly LabelSets _labelSets;
    private readonly string _path;
    private readonly long _bytesMax;
    private StoreEviction _eviction;

    /// <exception cref="SpoolException">A newer build made the file.</exception>
    /// <exception cref="IOException">The file cannot be opened or is none of ours.</exception>
    public LogStore(string path, LabelSets labelSets, long bytesMax = BytesMaxDefault)
    {
        _labelSets = labelSets;
        _path = Path.GetFullPath(path);
        _bytesMax = bytesMax;
        _database = SqliteDatabase.Open(path);
        try
        {
            CreateTables();
            _reserve = _database.Reserve(path);
        }
        catch (IOException)
        {
            _database.Dispose();
            throw;
        }

        _summaries = new SummaryFile(
            $"{path}-index", _database.Number("SELECT COALESCE(MIN(id), 0) FROM pushes WHERE id > 0"));
        _table = new PushTable(_database, labelSets) { PushRemoved = RemoveSummary, StreamRemoved = ForgetWeight };
        _table.Recall();
        _eviction = new StoreEviction(_table, labelSets, bytesMax, ShortHistory);
        Index = new StoreIndex(this, _summaries, labelSets);
    }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public StoreIndex Index { get; }

    public ShortHistory ShortHistory { get; } = new();

    /// <summary>Without the lock, so that a slow disk does not hold up the node's reports.</summary>
    public bool IsEmpty => _table.Bytes == 0;

    public IReadOnlyList<string> Tenants
    {
        get
        {
            lock (_gate) return [.. _table.Streams.Select(stream => stream.Tenant).Distinct()];
        }
    }

    /// <summary>The time of the oldest entry; <see cref="long.MaxValue"/> when there is none.</summary>
    public long FindOldest(bool includesReserve)
    {
        var condition = includesReserve ? "" : "WHERE id > 0";
        lock (_gate) return _database.Number($"SELECT COALESCE(MIN(oldest), {long.MaxValue}) FROM pushes {condition}");
    }

    /// <summary>Where the lines outside of the reserve begin; null unless the size limit has evicted some.</summary>
    public long? FindEvictedUntil()
    {
        lock (_gate)
        {
            var isFull = _table.ReservedBytes > 0 || _table.Bytes >= _bytesMax * FullShare;
            return isFull && _table.FindOldestPush() is { Id: > 1 } first ? first.Oldest : null;
        }
    }

    /// <summary>Where the reserved lines of a stream begin; null if it has none.</summary>
    public long? FindReservedFrom(StreamRow stream)
    {
        lock (_gate) return _table.GetReservedBytes(stream) > 0 ? _table.FindOldestReserved(stream)?.Oldest : null;
    }

    /// <summary>Stores a push that <see cref="PushDecoder"/> has checked.</summary>
    /// <remarks>On a full disk the newest are kept too: the oldest make room.</remarks>
    /// <exception cref="DatabaseException">The disk is full or failed; nothing of it is stored.</exception>
    /// <returns>The id of the push. Later pushes have higher ids.</returns>
    public long Add(string tenant, DecodedPush push)
    {
        long id;
        lock (_gate)
        {
            try
            {
                id = Insert(tenant, push);
            }
            catch (DatabaseException fault) when (fault.IsDiskFull && TryMakeRoom(push.Body.Length))
            {
                id = Insert(tenant, push);
            }

            _reserve.Keep();
        }

        Index.Add(new StoredPush(id, tenant, push.Oldest, push.Newest, push.Body.Length), push.Body.Span);
        return id;
    }

    private long Insert(string tenant, DecodedPush push)
    {
        var id = 0L;
        Change(() =>
        {
            id = _table.Insert(tenant, push);
            _eviction.MakeRoom(tenant, push, UnixNanoseconds.Of(Time.GetUtcNow()));
        });
        return id;
    }

    /// <returns>False when there is too little to remove, or even that does not fit the disk.</returns>
    private bool TryMakeRoom(int bytes)
    {
        bytes += PushOverheadBytes;
        if (_table.Bytes < bytes) return false;
        try
        {
            _database.RestartLog();
            Change(() => Trim(_table.Bytes - bytes));
            return _database.RestartLog();
        }
        catch (DatabaseException)
        {
            return false;
        }
    }

    private void Change(Action write)
    {
        _database.Execute("BEGIN IMMEDIATE");
        try
        {
            write();
            _database.Execute("COMMIT");
        }
        catch (DatabaseException)
        {
            if (_database.IsInTransaction) _database.Execute("ROLLBACK"); // a full disk has done that itself
            _table.Recall();
            _eviction = new StoreEviction(_table, _labelSets, _bytesMax, ShortHistory); // stream ids may be reused
            throw;
        }
    }

    /// <summary>The tenant's streams, in no order.</summary>
    public IReadOnlyList<StreamRow> Streams(string tenant)
    {
        lock (_gate) return [.. _table.Streams.Where(stream => stream.Tenant == tenant)];
    }

    /// <summary>The streams of all tenants whose last push reaches this time. It costs one lookup for each stream,
    /// however many pushes there are.</summary>
    public List<StreamRow> ListRecentStreams(long from)
    {
        var streams = new List<StreamRow>();
        lock (_gate)
        {
            using var query = _database.Query(
                """
                SELECT id FROM streams WHERE ?1 <= (
                  SELECT newest FROM pushes WHERE id = (SELECT max(push) FROM occurrences WHERE stream = streams.id))
                """).Bind(1, from);
            while (query.Step())
                if (_table.FindStream(query.Long(0)) is { } stream) streams.Add(stream);
        }

        return streams;
    }

    /// <summary>The tenant's streams that are in a push of this time range.</summary>
    public IReadOnlyList<StreamRow> Streams(string tenant, long from, long to)
    {
        var streams = new List<StreamRow>();
        lock (_gate)
        {
            using var query = _database.Query(
                $"SELECT DISTINCT stream FROM occurrences WHERE push IN (SELECT id {OfTime}) ORDER BY stream");
            query.Bind(1, tenant).Bind(2, from).Bind(3, to);
            while (query.Step())
                if (_table.FindStream(query.Long(0)) is { } stream) streams.Add(stream);
        }

        return streams;
    }

    public StreamRow? FindStream(string tenant, LabelSet pushed)
    {
        lock (_gate) return _table.FindStream(tenant, pushed);
    }

    /// <summary>Pushes that may hold entries of these streams in this time range, by their newest entry.</summary>
    /// <param name="from">Inclusive, ns since the epoch.</param>
    /// <param name="to">Exclusive.</param>
    public List<StoredPush> List(string tenant, IReadOnlyCollection<StreamRow> streams, long from, long to)
    {
        var pushes = new List<StoredPush>();
        if (streams.Count == 0) return pushes;
        lock (_gate)
        {
            using var query = _database.Query(
                $"SELECT id, oldest, newest, bytes {Condition(streams)} ORDER BY newest, id");
            query.Bind(1, tenant).Bind(2, from).Bind(3, to);
            while (query.Step()) pushes.Add(new(query.Long(0), tenant, query.Long(1), query.Long(2), query.Int(3)));
        }

        return pushes;
    }

    /// <summary>One push at a time, and decoded outside the lock: a query never holds up a push for long.</summary>
    /// <returns>If it was evicted after it was listed, only its lines in the reserve.</returns>
    public StoredRequest Read(StoredPush push)
    {
        var body = ArrayPool<byte>.Shared.Rent(push.Bytes);
        bool isThere;
        lock (_gate) isThere = _table.TryCopyBody(push.Id, body);
        var request = isThere ? StoredRequest.Unpack(body.AsSpan(0, push.Bytes)) : default;
        ArrayPool<byte>.Shared.Return(body);
        if (isThere || push.Id < 0) return request;
        lock (_gate) return _table.UnpackReserved(push.Id);
    }

    /// <summary>Removes the pushes whose entries are all older than a time, ns since the epoch.</summary>
    /// <exception cref="DatabaseException">The disk failed.</exception>
    public void Expire(long before)
    {
        foreach (var tenant in Tenants)
        {
            lock (_gate)
            {
                var old = _table.ListBefore(tenant, before);
                if (old.Count > 0) Change(() => old.ForEach(_table.Remove));
            }
        }
    }

    /// <summary>Reads the rows of the last day's pushes, without their bodies. The reserve has only some services,
    /// so it says nothing about the rate or the time that the store holds.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public StoreUsage Measure(DateTimeOffset now)
    {
        var dayAgo = UnixNanoseconds.Of(now.AddDays(-1));
        var (oldest, recentBytes) = (long.MaxValue, 0L);
        foreach (var tenant in Tenants)
        {
            lock (_gate)
            {
                using var query = _database.Query(
                    "SELECT oldest, (SELECT SUM(bytes) FROM pushes WHERE tenant = ?1 AND newest >= ?2 AND +id > 0) "
                    + "FROM pushes WHERE tenant = ?1 AND +id > 0 ORDER BY newest LIMIT 1");
                if (!query.Bind(1, tenant).Bind(2, dayAgo).Step()) continue;
                oldest = Math.Min(oldest, query.Long(0));
                recentBytes += query.Long(1);
            }
        }

        DateTimeOffset? began = oldest == long.MaxValue ? null : UnixNanoseconds.ToTime(oldest);
        var days = Math.Min(1, (now - began)?.TotalDays ?? 0);
        var files = new FileInfo(_path).Directory!.EnumerateFiles($"{Path.GetFileName(_path)}*");
        long bytes;
        lock (_gate) bytes = _table.Bytes;
        return new StoreUsage(
            files.Sum(file => file.Length), new DriveInfo(_path).AvailableFreeSpace, bytes,
            _bytesMax, began, days * 24 >= 1 ? (long)(recentBytes / days) : null);
    }

    public void Dispose()
    {
        lock (_gate) _database.Dispose();
        _summaries.Dispose();
    }

    private static string Condition(IReadOnlyCollection<StreamRow> streams)
    {
        if (streams.Count > StreamsListedMax) return OfTime;
        var list = string.Join(',', streams.Select(stream => stream.Id.ToString(CultureInfo.InvariantCulture)));
        return $"{OfTime} AND id IN (SELECT push FROM occurrences WHERE stream IN ({list}))";
    }

    /// <summary>On a full disk nothing can move, so everything goes oldest first.</summary>
    private void Trim(long bytesMax)
    {
        while (_table.Bytes > bytesMax && _table.FindOldestRow() is { } oldest) _table.Remove(oldest);
    }

    private void RemoveSummary(StoredPush push)
    {
        if (push.Bytes >= StoreIndex.PushBytesMin) _summaries.Remove(push.Id);
    }

    private void ForgetWeight(long stream) => _eviction.Forget(stream);

    private void CreateTables()
    {
        var version = _database.Number("PRAGMA user_version");
        if (version > 0) Layout.Upgrade(_database, version);
        _database.Execute(
            $"""
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = NORMAL;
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
            PRAGMA user_version = {Layout.Version};
            """);
    }
}
