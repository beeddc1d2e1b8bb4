using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The spool on disk. Fragment bodies are in append-only segment files. SQLite has the index: which lane needs
/// which fragment, the positions of the sources, and the dead letters.</summary>
/// <remarks>
/// A commit writes the bodies, syncs the segment, and then commits the index. So a row never points at bytes that may
/// be lost. Acknowledgements alone are not synced: if a power failure loses one, the same bytes are sent again.
/// Blocking calls run on the thread pool, one writer at a time.
/// </remarks>
/// <seealso href="docs/formats/spool.md"/>
/// <seealso href="docs/decisions/0003-spool-segments-and-sqlite.md"/>
public sealed class SqliteSpool : ISpool
{
    private readonly Lock _writing = new();
    private readonly SpoolParts _parts;
    private readonly SpoolSpace _space;
    private readonly SpoolEvents _events;
    private readonly TimeProvider _time;
    private readonly IDisposable _watch;
    private readonly IDisposable _ledgerWatch;
    private bool _disposed;

    private SqliteSpool(SpoolParts parts, SpoolEvents events, TimeProvider time)
    {
        _parts = parts;
        _space = new SpoolSpace(parts, events, time);
        _events = events;
        _time = time;
        _watch = events.Watch(() => Usage, () => parts.Reserve.Bytes);
        _ledgerWatch = events.Watch(() => parts.Ledger.LookAtLastDay(time));
        FirstId = FragmentId.Of(parts.Segments.NumberNext, 0);
    }

    public SpoolUsage Usage => _space.Usage;

    /// <summary>Fragments that this process stores have this id or a higher one; older ones have lower ids.</summary>
    public long FirstId { get; }

    public IReadOnlyList<SourcePosition> PositionsAtOpen => _parts.Positions;

    /// <summary>Called after each <see cref="CommitAsync"/>, on its thread.</summary>
    internal Action? Committed { get; set; }

    internal void ReleasePositions() => _parts.Positions.Clear();

    /// <summary>Opens or creates a spool and repairs it. It reads and writes files on the calling thread.</summary>
    /// <param name="random">Creates the salt of a new spool's checksums.</param>
    /// <param name="disk">The disk to use in tests; null for the real disk.</param>
    /// <exception cref="SpoolException">Another process uses the spool, or a newer build made it.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static SqliteSpool Open(
        SpoolOptions options, SpoolEvents events, TimeProvider time, Random random, SegmentDisk? disk = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.BytesMax, SpoolOptions.BytesMin);
        var parts = new SpoolRecovery(options, events, time, random).Open(disk ?? new SegmentDisk());
        var spool = new SqliteSpool(parts, events, time);
        events.Opened(options.Directory, spool.Usage, SqliteNative.Load());
        return spool;
    }

    public ValueTask CommitAsync(SpoolTransaction transaction, CancellationToken cancel) =>
        new(Task.Run(() =>
        {
            Commit(transaction, []);
            Committed?.Invoke();
        }, cancel));

    public ValueTask<IReadOnlyList<Fragment>> ReadAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel) =>
        new(Task.Run(() => Read(lane, afterId, fragmentsMax, bytesMax, isWhole: false, cancel), cancel));

    ValueTask<IReadOnlyList<Fragment>> ISpool.ReadWholeAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel) =>
        new(Task.Run(() => Read(lane, afterId, fragmentsMax, bytesMax, isWhole: true, cancel), cancel));

    public ValueTask<IReadOnlyList<LaneBacklog>> ListBacklogsAsync(CancellationToken cancel) =>
        new(Task.Run(ListBacklogs, cancel));

    public void NoteSending(LaneKey lane, long fragmentId)
    {
        if (_parts.Index.Find(lane) is not { } found) return;
        try
        {
            _parts.Marks.Note(found.Id, fragmentId);
        }
        catch (IOException fault)
        {
            // Send the push anyway. Without the mark, a restart after a kill resends it with no duplicate check.
            _events.NoteFailed(fault.Message);
        }
    }

    public ValueTask AssignAsync(LaneKey lane, IReadOnlyList<string> endpoints, CancellationToken cancel) =>
        ((ISpool)this).MoveAsync(lane, [.. endpoints.Select(endpoint => new CopyTarget(endpoint))], cancel);

    ValueTask ISpool.MoveAsync(LaneKey lane, IReadOnlyList<CopyTarget> targets, CancellationToken cancel) =>
        new(Task.Run(() => Reroute(lane, [.. targets.Select(target => target.Endpoint)], (rows, change) =>
        {
            if (_parts.Index.Find(lane) is { } from) rows.Move(from, targets, change);
        }), cancel));

    async ValueTask<int> ISpool.DivideAsync(
        LaneKey lane, IReadOnlyList<FragmentDivision> divisions, string restTo, CancellationToken cancel)
    {
        var targets = divisions.SelectMany(division => division.Shares).Select(share => share.Target.Endpoint);
        var shared = 0;
        await Task.Run(() => Reroute(lane, [.. targets.Append(restTo).Distinct()], (rows, change) =>
            shared = divisions.Count(division => rows.TryFind(division.FragmentId, out var row)
                && rows.Divide(row, lane.Endpoint, division.Shares, restTo, change))), cancel);
        return shared;
    }

    ValueTask ISpool.ReviseUnlistedAsync(LaneKey lane, CopyTarget rule, CancellationToken cancel) => new(Task.Run(
        () => Reroute(lane, [lane.Endpoint], (rows, change) => rows.ReviseUnlisted(lane, rule, change)), cancel));

    ValueTask<IReadOnlyList<UnlistedCopies>> ISpool.ListUnlistedAsync(CancellationToken cancel) =>
        new(Task.Run(_parts.Reader.ListUnlisted, cancel));

    IEnumerable<Fault> ISpool.ListLosses() => _parts.Index.ListLosses(_time.GetUtcNow());

    void ISpool.MeasureBudget()
    {
        lock (_writing) _space.MeasureBudget();
    }

    public ValueTask<LedgerRows> ReadLedgerAsync(DateTimeOffset since, CancellationToken cancel) =>
        new(Task.Run(() => _parts.Ledger.Read(since), cancel));

    public ValueTask<StreamCounts> CountStreamsAsync(int since, CancellationToken cancel) =>
        new(Task.Run(() => _parts.Ledger.CountStreams(since, _writing, _parts.Index.Edges, _time), cancel));

    public ValueTask<IReadOnlyList<StoredDeadLetter>> ListDeadLettersAsync(
        long afterId, int countMax, CancellationToken cancel) =>
        new(Task.Run(() => ListLetters(afterId, countMax), cancel));

    ValueTask<IReadOnlyList<LetterHeader>> ISpool.ListLetterHeadersAsync(
        long afterId, int countMax, bool withCopies, CancellationToken cancel) =>
        new(Task.Run(() => _parts.Reader.ListLetters(afterId, countMax, withCopies), cancel));

    ValueTask<StoredDeadLetter?> ISpool.FindDeadLetterAsync(long id, CancellationToken cancel) =>
        new(Task.Run(() => _parts.Reader.FindLetter(id), cancel));

    public ValueTask<int> DiscardDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel) =>
        new(Task.Run(() => Discard(ids), cancel));

    public ValueTask DisposeAsync() => new(Task.Run(Close));

    private void Commit(SpoolTransaction transaction, IReadOnlyList<long> lettersDiscarded)
    {
        lock (_writing)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            for (var isSecond = false; ; isSecond = true)
            {
                try
                {
                    Write(transaction, lettersDiscarded);
                    return;
                }
                catch (IOException fault) when (DatabaseException.IsFull(fault))
                {
                    _space.RecoverFromFullDisk(mayRetry: !isSecond);
                }
            }
        }
    }

    private void Write(SpoolTransaction transaction, IReadOnlyList<long> lettersDiscarded)
    {
        _parts.Held.Write(transaction);
        Place(transaction.Fragments);
        // Acknowledgements and dead letters need no sync: if they are lost, the fragment is simply sent again.
        var durable = transaction.Fragments.Count + lettersDiscarded.Count > 0
            || transaction.Positions.Count + transaction.Forgotten.Count > 0;
        // Letters beyond their quota take free disk space, which other programs may have used since.
        var isAboveQuota = _parts.Index.Letters.Bytes > _parts.Index.LetterQuota;
        if (isAboveQuota && transaction.DeadLetters.Count > 0) _space.MeasureBudget();
        var change = WriteIndex(transaction, lettersDiscarded, durable);
        _parts.Held.Committed();
        _events.ReportEvictions(change);
        _space.NoteCommit(hasFragments: transaction.Fragments.Count > 0, durable);
    }

    /// <summary>Appends the fragments to the newest segment and gives them their ids.</summary>
    private void Place(IReadOnlyList<Fragment> fragments)
    {
        if (fragments.Count == 0) return;
        var storedAt = _time.GetUtcNow();
        var pieces = new List<ReadOnlyMemory<byte>>(2 * fragments.Count);
        var length = 0L;
        foreach (var fragment in fragments)
        {
            if (fragment.Endpoints.Count == 0)
                throw new ArgumentException("a fragment is owed to at least one endpoint", nameof(fragments));
            fragment.StoredAt = storedAt;
            pieces.Add(SegmentFormat.MakeHeader(fragment, _parts.Segments.Salt));
            pieces.Add(fragment.Body);
            length += pieces[^2].Length + fragment.Body.Length;
        }

        _space.MakeRoom(length + fragments.Count * SpoolIndex.RowBytes);
        var (segment, offset) = _parts.Segments.Append(pieces, length);
        for (var i = 0; i < fragments.Count; i++)
        {
            fragments[i].Id = FragmentId.Of(segment, offset);
            offset += pieces[2 * i].Length + fragments[i].Body.Length;
        }
    }

    private SpoolChange WriteIndex(SpoolTransaction transaction, IReadOnlyList<long> lettersDiscarded, bool durable)
    {
        var placed = transaction.Fragments;
        try
        {
            var change = _parts.Index.Write(
                transaction, lettersDiscarded, _parts.Held, durable, _space.LetterRoom, _time.GetUtcNow());
            _events.Committed(placed.Sum(fragment => (long)SegmentFormat.LengthOf(fragment)), transaction.Notes);
            return change;
        }
        catch (IOException fault) when (placed.Count > 0)
        {
            var first = placed[0].Id;
            var isUncommitted = fault is not DatabaseException { IsDiskFull: false };
            _parts.Segments.Abandon(FragmentId.SegmentOf(first), FragmentId.OffsetOf(first), isUncommitted);
            throw;
        }
    }

    private IReadOnlyList<Fragment> Read(
        LaneKey key, long afterId, int fragmentsMax, long bytesMax, bool isWhole, CancellationToken cancel)
    {
        if (_parts.Index.Find(key) is not { } lane) return [];
        var lost = new List<LostFragment>();
        for (; ; cancel.ThrowIfCancellationRequested())
        {
            var rows = _parts.Reader.ListOwed(lane, afterId, fragmentsMax, bytesMax);
            if (rows.Count == 0) return [];
            var found = _parts.Reader.ReadBodies(rows, lost);
            if (lost.Count > 0) MoveOut(lost);
            if (!isWhole) _parts.Reader.CutSlices(rows, found);
            if (found.Count > 0) return found;
            afterId = lost[^1].Id; // read on: an empty result would mean that the lane has no backlog
            lost.Clear();
        }
    }

    private void MoveOut(List<LostFragment> lost)
    {
        lock (_writing)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            foreach (var fragment in lost)
            {
                var now = _time.GetUtcNow();
                var entries = _parts.Index.SetAside(fragment, now);
                if (entries >= 0) _events.FragmentLost(fragment, entries, now);
            }
        }
    }

    private IReadOnlyList<LaneBacklog> ListBacklogs()
    {
        var backlogs = new List<LaneBacklog>();
        foreach (var lane in _parts.Index.Lanes)
        {
            if (lane.Fragments == 0) continue;
            var (firstId, lastId, oldestAt) = _parts.Reader.SpanOf(lane);
            if (firstId == 0) continue;
            backlogs.Add(new LaneBacklog(lane.Key, lane.Fragments, lane.Bytes, firstId, lastId, oldestAt)
            {
                Entries = lane.Entries,
                BegunTo = _parts.Marks.Of(lane.Id),
                InputTime = _parts.Reader.MeasureInputTime(lane),
            });
        }

        return backlogs;
    }

    /// <summary>Runs a transaction that changes which lanes need the fragments of <paramref name="source"/>. The
    /// source's send mark carries over to the lanes of <paramref name="endpoints"/>, so that fragments that may already
    /// have been sent stay in doubt.</summary>
    private void Reroute(LaneKey source, string[] endpoints, Action<FragmentTable, SpoolChange> write)
    {
        lock (_writing)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            var lanes = Array.ConvertAll(endpoints, endpoint => source with { Endpoint = endpoint });
            var marks = Array.ConvertAll(lanes, lane => Math.Max(GetMark(source), GetMark(lane)));
            _parts.Index.Reroute(write);
            foreach (var (lane, mark) in lanes.Zip(marks)) NoteSending(lane, mark);
        }

        // Ignore a send mark below all fragments of its lane: it is stale, and would put older fragments in doubt.
        long GetMark(LaneKey key) => _parts.Index.Find(key) is { Fragments: > 0 } lane
            && _parts.Marks.Of(lane.Id) is var mark && mark >= _parts.Reader.SpanOf(lane).FirstId ? mark : 0;
    }

    private IReadOnlyList<StoredDeadLetter> ListLetters(long afterId, int countMax) =>
    [
        .. _parts.Reader.ListLetters(afterId, countMax, withCopies: false).Select(header =>
            _parts.Reader.FindLetter(header.Id) ?? new StoredDeadLetter(header.Id, header.Letter)),
    ];

    private int Discard(IReadOnlyList<long> ids)
    {
        var found = ids.Distinct()
            .SelectMany(id => _parts.Reader.ListLetters(id - 1, 1, withCopies: true).Where(header => header.Id == id))
            .ToList();
        if (found.Count == 0) return 0;
        Commit(new SpoolTransaction(), found.ConvertAll(header => header.Id));

        found.RemoveAll(header => header.Letter.State == LetterState.Copy);
        var entries = found.Sum(header => (long)header.Letter.Facts.Entries);
        if (found.Count > 0)
            _events.DeadLettersDiscarded(found.Count, entries, "dead letters were discarded by command");
        return found.Count;
    }

    private void Close()
    {
        _parts.Ledger.Dispose(); // outside the lock: it waits for a read that may need the lock
        lock (_writing)
        {
            if (_disposed) return;
            _disposed = true;
            _watch.Dispose();
            _ledgerWatch.Dispose();
            _parts.Reader.Dispose();
            _parts.Segments.Dispose();
            _parts.Marks.Dispose();
            _parts.Held.Dispose();
            _parts.Database.Dispose(); // the last connection copies SQLite's log into the database
            _parts.Lock.Dispose();
        }
    }
}
