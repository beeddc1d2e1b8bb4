using System.Diagnostics;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

// Not split: one lock protects the queue, its counts and its cursors.
/// <summary>The queue of one endpoint, tenant and partition: the next fragments in memory, the rest in the
/// spool.</summary>
/// <remarks>New fragments stay in memory while the window has room. Once one does not fit, the lane reads from the
/// spool until its runner has caught up, which preserves the order. The committer adds fragments, and one runner takes
/// them. A private lock protects the queue, the counts and the <see cref="LaneCursors"/>.</remarks>
internal sealed class Lane(LaneKey key, ISpool spool, Committer committer, Window window, TimeProvider time)
    : ILaneQueue
{
    /// <summary>Compressed bytes that are read from the spool at once, which is about enough for one push of 1
    /// MiB.</summary>
    private const int ReadBytesMax = 512 * 1024;

    /// <summary>The read size for catching up on old lines, and for lanes whose writers take at least this many bytes
    /// of lines at a time. Only a few lanes may use it at once.</summary>
    private const int LargeReadBytesMax = 6 * ReadBytesMax;

    private const int ReadFragmentsMax = 256;

    /// <summary>The most fragments in a large read. It is high because an outage leaves one small fragment for each
    /// second.</summary>
    private const int LargeReadFragmentsMax = 1000;

    private readonly Lock _gate = new();
    private readonly Queue<Fragment> _ready = new();
    private readonly BacklogCounts _counts = new();
    private readonly AgeMarks _ages = new(time);
    private readonly EarlyRate? _rate = key.Side > 0 ? new(time) : null;
    private readonly Signal _more = new();
    private readonly PauseGate _empty = new(); // closed while there is a backlog
    private SpilledStreams _spilled = new();
    private LaneCursors _cursors = new();
    private long _droppedEntries;
    private long _addedBytes;
    private long _settledTo;
    private long _deliveredAt = long.MinValue;
    private volatile bool _isAtBarrier;
    private bool _hasLargeRead; // holds a large-read permit, until the read's last fragment is released
    private long _usedAt = time.GetTimestamp();

    public LaneKey Key => key;

    public long? AddedBytes => Volatile.Read(ref _addedBytes);

    public TimeSpan? InputTime
    {
        get
        {
            lock (_gate) return _ages.InputTime;
        }
    }

    public LaneGroup Group { get; init; } = new();

    /// <summary>Stores the progress of unfinished pushes; null if it is not stored.</summary>
    public ProgressStore? Progress { get; init; }

    public OvertakenMarks? Overtaken { get; init; }

    /// <summary>Called with the fragments of each push that made no dead letter.</summary>
    public Action<List<Fragment>>? Delivered { get; init; }

    public bool KeepsProgress => Progress is not null;

    /// <summary>True if the runner sends nothing, so that the order does not matter. Set it while the lane has no
    /// runner.</summary>
    public bool IgnoresBarrier { get; set; }

    /// <summary>Whether the runner is waiting for older fragments of another lane.</summary>
    public bool IsAtBarrier => _isAtBarrier;

    /// <summary>The lane has no fragment with this id or a lower one. The value is exact once the runner has seen the
    /// next fragment.</summary>
    public long SettledTo
    {
        get
        {
            lock (_gate) return _counts.IsEmpty ? long.MaxValue : _settledTo;
        }
    }

    /// <inheritdoc cref="LaneStatus.EarlyBytesPerSecond"/>
    public double? EarlyBytesPerSecond
    {
        get
        {
            lock (_gate) return _rate?.BytesPerSecond;
        }
    }

    /// <summary>An estimate of the backlog in bytes of lines, which rate limits count.</summary>
    public long LineBytes
    {
        get
        {
            lock (_gate) return _counts.LineBytes;
        }
    }

    /// <summary>The number of entries in the backlog.</summary>
    public long Entries
    {
        get
        {
            lock (_gate) return _counts.Entries;
        }
    }

    public LaneRefusals Refusals { get; } = new(key, time) { RetriesLetters = key.Endpoint != LaneKey.Broker };

    /// <summary>The timestamp of the last push that made no dead letter.</summary>
    public long DeliveredAt => Volatile.Read(ref _deliveredAt);

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _counts.IsEmpty;
        }
    }

    /// <summary>Whether fragments wait behind those that a writer has taken.</summary>
    public bool CanDrop
    {
        get
        {
            lock (_gate) return !_counts.IsEmpty && _cursors.LastId > _cursors.DropAfter;
        }
    }

    /// <inheritdoc cref="LaneStatus.DroppedEntries"/>
    public long DroppedEntries => IsEmpty ? 0 : Volatile.Read(ref _droppedEntries);

    /// <summary>The status to show while the lane has no runner.</summary>
    public LaneStatus StatusAsOrphan
    {
        get
        {
            var (fragments, bytes, oldest) = Backlog();
            return new LaneStatus(key, LaneState.Orphaned, fragments, bytes, oldest, 0, 0, "", null);
        }
    }

    /// <summary>How long the lane has been empty without new fragments.</summary>
    public TimeSpan IdleFor
    {
        get
        {
            lock (_gate) return _counts.IsEmpty ? time.GetElapsedTime(_usedAt) : TimeSpan.Zero;
        }
    }

    /// <summary>Adds the fragments that are in the spool but did not arrive through <see cref="Add"/>, such as those
    /// of an earlier process.</summary>
    public void TakeOver(LaneBacklog backlog)
    {
        lock (_gate)
        {
            if (backlog.LastId <= _cursors.LastId) return;
            if (_cursors.LastId == 0)
            {
                _cursors.Restore(backlog.FirstId, backlog.BegunTo);
                _settledTo = backlog.FirstId - 1;
                _ages.AddStored(backlog.FirstId, backlog.OldestAt, backlog.InputTime);
            }

            _cursors.AddSpilled(backlog.LastId);
            _counts.Restore(backlog);
            _empty.Lower();
        }

        _more.Set();
    }

    /// <summary>Forgets all fragments after a move between lanes. The lane must have no runner.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            Spill();
            _ages.Clear();
            _counts.Clear();
            _cursors = new LaneCursors();
            _spilled = new SpilledStreams();
            _empty.Raise();
        }
    }

    /// <summary>Appends a durable fragment. Never fails or waits.</summary>
    public void Add(Fragment fragment)
    {
        lock (_gate)
        {
            if (fragment.Id <= _cursors.LastId) return; // TakeOver has counted it already
            if (_counts.IsEmpty)
            {
                _ages.Clear();
                _empty.Lower();
                _rate?.Clear();
                _droppedEntries = 0;
                _settledTo = fragment.Id - 1;
            }

            _usedAt = time.GetTimestamp();
            _ages.Add(fragment.Id);
            _counts.Add(fragment);
            _addedBytes += fragment.Body.Length;
            // Behind a fragment that is only in the spool, no other may stay in memory, or it would be sent first.
            var staysInMemory = !_cursors.IsSpilled && window.TryTake(fragment.BytesReserved);
            if (staysInMemory)
            {
                fragment.Retain();
                _ready.Enqueue(fragment);
                _cursors.AddLoaded(fragment.Id);
            }
            else
            {
                _cursors.AddSpilled(fragment.Id);
                _spilled.Add(fragment);
            }
        }

        _more.Set();
    }

    public async ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        // 1. Wait for older fragments of the same streams in other lanes.
        // 2. If the runner wants to catch up with the next fragment, load more of the backlog, once.
        // 3. Take fragments from memory, and mark them as being sent.
        // 4. If there are none, read from the spool or wait for a new one, and begin again.
        var hasGathered = false;
        while (true)
        {
            var barrier = await PassBarrierAsync(cancel);
            if (!hasGathered && limit.CatchUp is { } rule && PeekNext() is { } next && rule.AppliesTo(next))
            {
                hasGathered = true;
                await rule.GatherAsync(next, cancel);
                await PreloadAsync(limit.CatchUpBytes, cancel);
                continue;
            }

            long after, until;
            bool isInDoubt;
            lock (_gate)
            {
                // A fragment beyond the barrier has arrived since the barrier was checked, so check again.
                if (_ready.TryPeek(out var first) && first.Id > barrier) continue;
                isInDoubt = Take(taken, limit, barrier);
                after = _cursors.LoadedTo;
                until = _cursors.LastId;
            }

            if (taken.Count > 0)
            {
                if (!isInDoubt) spool.NoteSending(key, taken[^1].Id);
                return isInDoubt ? SendHistory.InDoubt : SendHistory.Unsent;
            }

            var hasUnloaded = after < until;
            if (hasUnloaded) await ReadAsync(after, until, wantsMore: limit.LineBytes >= LargeReadBytesMax, cancel);
            else await _more.WaitAsync(cancel);
        }
    }

    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null)
    {
        var acknowledgements = Acknowledgements.Create(key.Endpoint, fragments, letters, outcomeOf, unverified);
        if (letters.Count == 0)
        {
            Volatile.Write(ref _deliveredAt, time.GetTimestamp());
            Delivered?.Invoke(fragments);
        }

        committer.Acknowledge(acknowledgements, LetterCopies.AddTo(letters, key, fragments, unverified, time));
        Remove(fragments);
    }

    /// <summary>Removes taken fragments with the caller's own acknowledgements.</summary>
    public void Settle(List<Fragment> fragments, List<Acknowledgement> acknowledgements)
    {
        committer.Acknowledge(acknowledgements, []);
        Remove(fragments);
    }

    public SendOrder GetOrder(IReadOnlyList<Fragment> taken)
    {
        if (Overtaken?.Covers(key, taken[0].Id) == true) return SendOrder.Overtaken;
        lock (_gate) return _cursors.IsInDoubt(taken[^1].Id + 1) ? SendOrder.Followed : SendOrder.Newest;
    }

    public FragmentProgress? GetProgress(Fragment fragment) => Progress?.Find(key, fragment);

    public void NoteProgress(IReadOnlyDictionary<Fragment, FragmentProgress> progress) => Progress?.Note(key, progress);

    public ValueTask FlushProgressAsync(CancellationToken cancel) => Progress?.FlushAsync(cancel) ?? default;

    /// <summary>Removes taken fragments whose acknowledgements have already been passed to the committer or the
    /// spool.</summary>
    public void Remove(List<Fragment> fragments)
    {
        if (fragments.Count > 0) Progress?.Forget(key, fragments[^1].Id);
        lock (_gate)
        {
            foreach (var fragment in fragments)
            {
                Debug.Assert(fragment.Id > _cursors.AcknowledgedTo, "acknowledged twice or out of order");
                _counts.Remove(fragment);
                _settledTo = fragment.Id;
                _rate?.Add(fragment.Body.Length);
                _cursors.Acknowledge(fragment.Id);
                Free(fragment);
            }

            // Reset the counts once the newest fragment is acknowledged. They could otherwise stay above zero, because
            // fragments that the disk has lost are never acknowledged.
            if (_ready.Count == 0 && _cursors.AcknowledgedTo >= _cursors.LastId) _counts.Clear();
            if (_counts.IsEmpty) _empty.Raise();
        }

        Group.Settled.Set();
    }

    /// <summary>Drops the oldest fragments, except those that a runner has taken and may still deliver.</summary>
    /// <param name="bytesMax">The most compressed bytes to drop. One fragment is dropped even if it is larger.</param>
    public async ValueTask<(int Entries, long LineBytes)> DropOldestAsync(long bytesMax, CancellationToken cancel)
    {
        long after, until;
        lock (_gate)
        {
            after = _cursors.DropAfter;
            until = _cursors.LastId;
        }

        var read = await spool.ReadAsync(key, after, ReadFragmentsMax, bytesMax, cancel);
        List<Fragment> dropped;
        lock (_gate)
        {
            dropped = [.. read.Where(fragment => fragment.Id > _cursors.DropAfter && fragment.Id <= until)];
            Unload();
            _cursors.Drop(read.Count == 0 ? until : Math.Min(read[^1].Id, until));
            _droppedEntries += dropped.Sum(fragment => fragment.Facts.Entries);
            foreach (var fragment in dropped) _counts.Remove(fragment);
            if (_counts.IsEmpty) _empty.Raise();
        }

        const string Outcome = LedgerOutcome.DroppedPrefix + DropReason.BacklogFull;
        committer.Acknowledge(
            [.. dropped.Select(fragment => new Acknowledgement(fragment.Id, key.Endpoint) { Outcome = Outcome })], []);
        foreach (var fragment in read) fragment.Release();
        Group.Settled.Set();
        var entries = dropped.Sum(fragment => fragment.Facts.Entries);
        var lineBytes = dropped.Sum(fragment => (long)fragment.Facts.LineBytes);
        return (entries, lineBytes);
    }

    public void NoteBegun(long to)
    {
        lock (_gate) _cursors.SetBegun(to);
        spool.NoteSending(key, to);
    }

    /// <summary>Returns when the lane is empty.</summary>
    public ValueTask EmptiedAsync(CancellationToken cancel) => _empty.PassAsync(cancel);

    public void Rewind(List<Fragment> fragments)
    {
        lock (_gate)
        {
            foreach (var fragment in fragments) Free(fragment);
            Spill();
            EndLargeRead(); // a failed read may still hold the permit
            _cursors.Rewind();
        }
    }

    public void Unload()
    {
        lock (_gate)
        {
            if (_ready.Count == 0) return;
            _cursors.Unload(_ready.Peek().Id);
            Spill();
        }
    }

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog()
    {
        lock (_gate)
        {
            if (_counts.IsEmpty) return (0, 0, TimeSpan.Zero);
            return (_counts.Fragments, _counts.Bytes, _ages.AgeAfter(_cursors.AcknowledgedTo));
        }
    }

    /// <summary>Waits while the first fragment in memory has to wait for older fragments in other lanes of the
    /// <see cref="LaneGroup"/>, which keeps each stream in order.</summary>
    /// <returns>The highest id that the runner may take.</returns>
    private async ValueTask<long> PassBarrierAsync(CancellationToken cancel)
    {
        while (true)
        {
            var (nextId, lastId) = PublishNext();
            if (IgnoresBarrier || !PartitionNumber.HasBarrier(key.Partition)) return long.MaxValue;
            var seen = Group.Settled.Version;
            var barrier = Math.Min(lastId, Group.FindBarrier(key.Partition));
            if (nextId <= barrier) return barrier;

            _isAtBarrier = true;
            try
            {
                await Group.Settled.WaitAsync(seen, cancel);
            }
            finally
            {
                _isAtBarrier = false;
            }
        }
    }

    /// <summary>Advances <see cref="SettledTo"/> to just before the next fragment, because ids have gaps. The runner
    /// must hold no fragments.</summary>
    /// <returns>The id of the first fragment in memory, or 0 if there is none, and the id of the newest
    /// fragment.</returns>
    private (long NextId, long LastId) PublishNext()
    {
        lock (_gate)
        {
            var nextId = _ready.TryPeek(out var next) ? next.Id : 0;
            if (nextId - 1 > _settledTo)
            {
                _settledTo = nextId - 1;
                Group.Settled.Set();
            }

            return (nextId, _cursors.LastId);
        }
    }

    private FragmentFacts? PeekNext()
    {
        lock (_gate) return _ready.TryPeek(out var next) ? next.Facts : null;
    }

    /// <summary>Loads more fragments from the spool, unless this many uncompressed bytes are in memory.</summary>
    private async ValueTask PreloadAsync(int bytes, CancellationToken cancel)
    {
        long after, until;
        lock (_gate)
        {
            var loaded = _ready.Sum(fragment => (long)fragment.Facts.UncompressedLength);
            if (!_cursors.IsSpilled || loaded >= bytes) return;
            // In memory, fragments from the spool must precede those that count against the window. So release the
            // queued fragments, and read them from the spool too.
            Unload();
            after = _cursors.LoadedTo;
            until = _cursors.LastId;
        }

        await ReadAsync(after, until, wantsMore: true, cancel);
    }

    /// <returns>Whether the fragments are in doubt.</returns>
    private bool Take(List<Fragment> taken, TakeLimit limit, long barrier)
    {
        if (!_ready.TryPeek(out var first)) return false;
        var isInDoubt = _cursors.IsInDoubt(first.Id);
        var lineBytes = 0L;
        var bytes = 0L;
        while (_ready.TryPeek(out var fragment) && fragment.Id <= barrier)
        {
            lineBytes += fragment.Facts.LineBytes;
            bytes += fragment.Facts.UncompressedLength;
            var fits = lineBytes <= limit.LineBytes || (bytes <= limit.CatchUpBytes && limit.IsCatchUp(fragment));
            // The first fragment is taken even if it is too large. A push is in doubt as a whole, or not at all.
            if (taken.Count > 0 && (!fits || _cursors.IsInDoubt(fragment.Id) != isInDoubt)) break;
            Debug.Assert(taken.Count == 0 || taken[^1].Id < fragment.Id, "a lane would change the order of its lines");
            taken.Add(_ready.Dequeue());
        }

        _cursors.Take(taken[^1].Id);
        return isInDoubt;
    }

    private async ValueTask ReadAsync(long after, long until, bool wantsMore, CancellationToken cancel)
    {
        int bytesMax;
        lock (_gate)
        {
            if (wantsMore && !_hasLargeRead) _hasLargeRead = window.LargeReads.TryEnter(0);
            bytesMax = _hasLargeRead ? LargeReadBytesMax : ReadBytesMax;
        }

        var fragmentsMax = wantsMore ? LargeReadFragmentsMax : ReadFragmentsMax;
        var read = await spool.ReadAsync(key, after, fragmentsMax, bytesMax, cancel);
        lock (_gate)
        {
            var before = _ready.Count;
            foreach (var fragment in read)
            {
                if (fragment.Id <= until && _cursors.TryLoad(fragment.Id))
                {
                    _spilled.Recall(fragment);
                    _ready.Enqueue(fragment);
                }
                else
                {
                    fragment.Release(); // dropped, or committed during the read and left for the next one
                }
            }

            // An empty result means that the fragments were acknowledged before a restart.
            var isEmptyRead = read.Count == 0 || read[0].Id > until;
            _cursors.FinishLoad(isEmptyRead ? until : Math.Min(read[^1].Id, until));
            if (_ready.Count == before) EndLargeRead();
            if (!isEmptyRead || _cursors.IsSpilled) return;
            _counts.Clear();
            _empty.Raise();
        }

        Group.Settled.Set();
    }

    private void Spill()
    {
        foreach (var fragment in _ready) Free(fragment);
        _ready.Clear();
    }

    private void Free(Fragment fragment)
    {
        if (_cursors.IsInWindow(fragment.Id)) window.Return(fragment.BytesReserved);
        else if (_cursors.IsLastRead(fragment.Id)) EndLargeRead();
        fragment.Release();
    }

    private void EndLargeRead()
    {
        if (_hasLargeRead) window.LargeReads.Exit(0);
        _hasLargeRead = false;
    }
}
