using System.Buffers;
using System.Globalization;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Spool;
using Weir.Node.Store.Indexing;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store;

/// <summary>A stream that the store has seen.</summary>
internal sealed record StreamRow(long Id, string Tenant, LabelSet Labels);

/// <summary>A push of the store, with the times of its oldest and newest entry.</summary>
/// <param name="Bytes">Compressed.</param>
internal readonly record struct StoredPush(long Id, string Tenant, long Oldest, long Newest, int Bytes);

/// <summary>The most recent logs of the node, compressed as they came, in one SQLite file.</summary>
/// <remarks>
/// For some days, not a Loki: bounded by size, oldest pushes go first. Safe from any thread; one lock,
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

    private const string OfTime = "FROM pushes WHERE tenant = ? AND newest >= ? AND oldest < ?";

    private static readonly DatabaseLayout Layout = new("the embedded store (store.db)");

    private readonly Lock _gate = new();
    private readonly SqliteDatabase _database;
    private readonly DatabaseReserve _reserve;
    private readonly SqliteStatement _insertPush;
    private readonly SqliteStatement _insertStream;
    private readonly SqliteStatement _insertOccurrence;
    private readonly SqliteStatement _oldest;
    private readonly SqliteStatement _deletePush;
    private readonly SqliteStatement _deleteOccurrences;
    private readonly SqliteStatement _streamsOfPush;
    private readonly SqliteStatement _pushOfStream;
    private readonly SqliteStatement _deleteStream;
    private readonly SqliteStatement _read;
    private readonly Dictionary<(string Tenant, LabelSet Labels), StreamRow> _streams = [];
    private readonly Dictionary<long, StreamRow> _streamsById = [];
    private readonly SummaryFile _summaries;
    private readonly LabelSets _labelSets;
    private readonly string _path;
    private readonly long _bytesMax;
    private long _bytes;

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

        _insertPush = _database.Prepare(
            "INSERT INTO pushes(tenant, oldest, newest, bytes, unpacked, entries, body) VALUES(?, ?, ?, ?, ?, ?, ?)");
        _insertStream = _database.Prepare("INSERT INTO streams(tenant, labels) VALUES(?, ?)");
        _insertOccurrence = _database.Prepare("INSERT OR IGNORE INTO occurrences(stream, push) VALUES(?, ?)");
        _oldest = _database.Prepare("SELECT id, bytes FROM pushes ORDER BY id LIMIT 1");
        _deletePush = _database.Prepare("DELETE FROM pushes WHERE id = ?");
        _deleteOccurrences = _database.Prepare("DELETE FROM occurrences WHERE push = ?");
        _streamsOfPush = _database.Prepare("SELECT stream FROM occurrences WHERE push = ?");
        _pushOfStream = _database.Prepare("SELECT push FROM occurrences WHERE stream = ? LIMIT 1");
        _deleteStream = _database.Prepare("DELETE FROM streams WHERE id = ?");
        _read = _database.Prepare("SELECT body FROM pushes WHERE id = ?");
        _summaries = new SummaryFile($"{path}-index", _database.Number("SELECT COALESCE(MIN(id), 0) FROM pushes"));
        Index = new StoreIndex(this, _summaries, labelSets);
        Recall();
    }

    public StoreIndex Index { get; }

    public IReadOnlyList<string> Tenants
    {
        get
        {
            lock (_gate) return [.. _streams.Values.Select(stream => stream.Tenant).Distinct()];
        }
    }

    /// <summary>The time of the oldest entry; <see cref="long.MaxValue"/> when there is none.</summary>
    public long Oldest
    {
        get
        {
            lock (_gate) return _database.Number($"SELECT COALESCE(MIN(oldest), {long.MaxValue}) FROM pushes");
        }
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
            _insertPush.Bind(1, tenant).Bind(2, push.Oldest).Bind(3, push.Newest).Bind(4, push.Body.Length)
                .Bind(5, push.Unpacked).Bind(6, push.Entries).Bind(7, push.Body.Span).Run();
            id = _database.InsertedId;
            foreach (var labels in push.Streams)
                _insertOccurrence.Bind(1, StreamOf(tenant, labels).Id).Bind(2, id).Run();
            _bytes += push.Body.Length;
            Trim(_bytesMax);
        });
        return id;
    }

    /// <returns>False when there is too little to remove, or even that does not fit the disk.</returns>
    private bool TryMakeRoom(int bytes)
    {
        bytes += PushOverheadBytes;
        if (_bytes < bytes) return false;
        try
        {
            _database.RestartLog();
            Change(() => Trim(_bytes - bytes));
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
            Recall();
            throw;
        }
    }

    /// <summary>The tenant's streams, in no order.</summary>
    public IReadOnlyList<StreamRow> Streams(string tenant)
    {
        lock (_gate) return [.. _streams.Values.Where(stream => stream.Tenant == tenant)];
    }

    /// <summary>Those of them that are in a push of this time range.</summary>
    public IReadOnlyList<StreamRow> Streams(string tenant, long from, long to)
    {
        var streams = new List<StreamRow>();
        lock (_gate)
        {
            using var query = _database.Query(
                $"SELECT DISTINCT stream FROM occurrences WHERE push IN (SELECT id {OfTime}) ORDER BY stream");
            query.Bind(1, tenant).Bind(2, from).Bind(3, to);
            while (query.Step())
                if (_streamsById.TryGetValue(query.Long(0), out var stream)) streams.Add(stream);
        }

        return streams;
    }

    public StreamRow? FindStream(string tenant, LabelSet pushed)
    {
        lock (_gate) return _streams.GetValueOrDefault((tenant, ServiceName.AddTo(pushed, _labelSets)));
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
    /// <returns>Empty when it has made room for newer ones.</returns>
    public StoredRequest Read(StoredPush push)
    {
        var body = ArrayPool<byte>.Shared.Rent(push.Bytes);
        bool isThere;
        lock (_gate)
        {
            isThere = _read.Bind(1, push.Id).Step() && _read.Bytes(0).TryCopyTo(body);
            _read.Reset();
        }

        var request = isThere ? StoredRequest.Unpack(body.AsSpan(0, push.Bytes)) : default;
        ArrayPool<byte>.Shared.Return(body);
        return request;
    }

    /// <summary>Removes the pushes whose entries are all older than a time, ns since the epoch.</summary>
    /// <exception cref="DatabaseException">The disk failed.</exception>
    public void Expire(long before)
    {
        foreach (var tenant in Tenants)
        {
            var old = new List<(long Id, long Bytes)>();
            lock (_gate)
            {
                using var query = _database.Query("SELECT id, bytes FROM pushes WHERE tenant = ? AND newest < ?");
                query.Bind(1, tenant).Bind(2, before);
                while (query.Step()) old.Add((query.Long(0), query.Long(1)));
                if (old.Count > 0) Change(() => old.ForEach(push => Remove(push.Id, push.Bytes)));
            }
        }
    }

    /// <summary>Reads the rows of the last day's pushes, without their bodies.</summary>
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
                    "SELECT oldest, (SELECT SUM(bytes) FROM pushes WHERE tenant = ?1 AND newest >= ?2) "
                    + "FROM pushes WHERE tenant = ?1 ORDER BY newest LIMIT 1");
                if (!query.Bind(1, tenant).Bind(2, dayAgo).Step()) continue;
                oldest = Math.Min(oldest, query.Long(0));
                recentBytes += query.Long(1);
            }
        }

        DateTimeOffset? began = oldest == long.MaxValue ? null : UnixNanoseconds.ToTime(oldest);
        var days = Math.Min(1, (now - began)?.TotalDays ?? 0);
        var files = new FileInfo(_path).Directory!.EnumerateFiles($"{Path.GetFileName(_path)}*");
        return new StoreUsage(
            files.Sum(file => file.Length), new DriveInfo(_path).AvailableFreeSpace, Volatile.Read(ref _bytes),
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

    private StreamRow StreamOf(string tenant, LabelSet pushed)
    {
        var labels = ServiceName.AddTo(pushed, _labelSets);
        if (_streams.TryGetValue((tenant, labels), out var known)) return known;
        _insertStream.Bind(1, tenant).Bind(2, labels.ToString()).Run();
        var stream = new StreamRow(_database.InsertedId, tenant, labels);
        Know(stream);
        return stream;
    }

    private void Know(StreamRow stream)
    {
        _streams[(stream.Tenant, stream.Labels)] = stream;
        _streamsById[stream.Id] = stream;
    }

    private void Trim(long bytesMax)
    {
        while (_bytes > bytesMax && _oldest.Step())
        {
            var (id, bytes) = (_oldest.Long(0), _oldest.Long(1));
            _oldest.Reset();
            Remove(id, bytes);
        }
    }

    private void Remove(long push, long bytes)
    {
        var streams = new List<long>();
        _streamsOfPush.Bind(1, push);
        while (_streamsOfPush.Step()) streams.Add(_streamsOfPush.Long(0));
        _deletePush.Bind(1, push).Run();
        _deleteOccurrences.Bind(1, push).Run();
        _bytes -= bytes;
        if (bytes >= StoreIndex.PushBytesMin) _summaries.Remove(push);
        foreach (var stream in streams) ForgetIfUnused(stream);
    }

    /// <summary>A stream without a push is in no answer, and must not fill memory for ever.</summary>
    private void ForgetIfUnused(long id)
    {
        var isUsed = _pushOfStream.Bind(1, id).Step();
        _pushOfStream.Reset();
        if (isUsed || !_streamsById.Remove(id, out var stream)) return;
        _streams.Remove((stream.Tenant, stream.Labels));
        _deleteStream.Bind(1, id).Run();
    }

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

    /// <summary>Reads back what is kept in memory: at the start, and when a transaction was taken back.</summary>
    private void Recall()
    {
        _bytes = _database.Number("SELECT COALESCE(SUM(bytes), 0) FROM pushes");
        _streams.Clear();
        _streamsById.Clear();
        using var query = _database.Query("SELECT id, tenant, labels FROM streams");
        while (query.Step())
        {
            if (PushDecoder.ParseLabels(query.Text(2), _labelSets) is { } labels)
                Know(new StreamRow(query.Long(0), query.Text(1), ServiceName.AddTo(labels, _labelSets)));
        }
    }
}
