using System.Diagnostics;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The queue of one endpoint, tenant and partition: the next fragments in memory, the rest in the
/// spool.</summary>
/// <remarks>Committed fragments stay in memory while the window has room. After the first that does not fit, the lane
/// reads all from the spool until the writer has caught up. So the order stays the same. The committer adds, and one
/// writer takes.</remarks>
internal sealed class Lane(LaneKey key, ISpool spool, Committer committer, Window window, TimeProvider time)
    : ILaneQueue
{
    /// <summary>Compressed bytes read from the spool at once: about what one push of 1 MiB takes.</summary>
    private const int ReadBytesMax = 512 * 1024;

    /// <summary>The same for a few lanes whose writers take as many bytes of lines at a time, or more.</summary>
    private const int LargeReadBytesMax = 6 * ReadBytesMax;

    private const int ReadFragmentsMax = 256;

    private readonly Lock _gate = new();
    private readonly Queue<Fragment> _ready = new();
    private readonly AgeMarks _ages = new(time);
    private readonly Signal _more = new();
    private readonly PauseGate _empty = new(); // closed while something waits
    private SpilledStreams _spilled = new();
    private long _taken; // the last id that went into the window or to the writer
    private long _readTo; // the last id read from the spool; fragments with higher ids count in the window
    private long _begunTo; // ids up to here were taken before, and may have reached the endpoint
    private long _acknowledged;
    private long _handedTo; // the highest id that a writer has ever taken
    private (long After, long To) _dropped; // the spool may still return these ids
    private long _droppedEntries;
    private long _spilledTo; // ids up to here that are above _taken have to be read from the spool
    private long _fragments;
    private long _bytes;
    private bool _hasLargeRead; // until the last fragment of it is released
    private long _usedAt = time.GetTimestamp();

    public LaneKey Key => key;

    public LaneRefusals Refusals { get; } = new(key, time);

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _fragments == 0;
        }
    }

    /// <summary>Whether fragments wait behind those that a writer has taken.</summary>
    public bool CanDrop
    {
        get
        {
            lock (_gate) return _fragments > 0 && Math.Max(_spilledTo, _taken) > DropAfter;
        }
    }

    /// <inheritdoc cref="LaneStatus.DroppedEntries"/>
    public long DroppedEntries => IsEmpty ? 0 : Volatile.Read(ref _droppedEntries);

    private long DropAfter => Math.Max(Math.Max(_handedTo, _begunTo), _dropped.To);

    /// <summary>Its status while it has no writer.</summary>
    public LaneStatus StatusAsOrphan
    {
        get
        {
            var (fragments, bytes, oldest) = Backlog();
            return new LaneStatus(key, LaneState.Orphaned, fragments, bytes, oldest, 0, 0, "", null);
        }
    }

    /// <summary>How long it has been empty without new fragments.</summary>
    public TimeSpan IdleFor
    {
        get
        {
            lock (_gate) return _fragments > 0 ? TimeSpan.Zero : time.GetElapsedTime(_usedAt);
        }
    }

    /// <summary>Takes the fragments that the spool has from an earlier process, or that reached it without
    /// <see cref="Add"/>. The lane reads them from there.</summary>
    public void TakeOver(LaneBacklog backlog)
    {
        lock (_gate)
        {
            var known = Math.Max(_spilledTo, _taken);
            if (backlog.LastId <= known) return;
            if (known == 0)
            {
                _acknowledged = _taken = backlog.FirstId - 1;
                _begunTo = backlog.BegunTo;
                _ages.AddStored(backlog.FirstId, backlog.OldestAt);
            }

            _spilledTo = backlog.LastId;
            _fragments = backlog.Fragments;
            _bytes = backlog.Bytes;
            _empty.Lower();
        }

        _more.Set();
    }

    /// <summary>Forgets all fragments, because the spool has moved some between lanes. It has no writer.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            Spill();
            _ages.Clear();
            _acknowledged = _taken = _readTo = _spilledTo = _begunTo = _handedTo = _fragments = _bytes = 0;
            (_dropped, _spilled) = (default, new SpilledStreams());
            _empty.Raise();
        }
    }

    /// <summary>A fragment became durable. Never fails, never waits.</summary>
    public void Add(Fragment fragment)
    {
        lock (_gate)
        {
            if (fragment.Id <= Math.Max(_spilledTo, _taken)) return; // TakeOver has counted it already
            if (_fragments == 0)
            {
                _ages.Clear();
                _empty.Lower();
                _droppedEntries = 0;
            }

            _usedAt = time.GetTimestamp();
            _ages.Add(fragment.Id);
            _fragments++;
            _bytes += fragment.Body.Length;
            if (_spilledTo <= _taken && window.TryTake(fragment.BytesHeld))
            {
                fragment.Retain();
                _ready.Enqueue(fragment);
                _taken = fragment.Id;
                _spilled.EndRun();
            }
            else
            {
                _spilledTo = fragment.Id;
                _spilled.Add(fragment);
            }
        }

        _more.Set();
    }

    public async ValueTask<bool> TakeAsync(List<Fragment> taken, int lineBytesMax, CancellationToken cancel)
    {
        while (true)
        {
            long after, until;
            bool isInDoubt;
            lock (_gate)
            {
                isInDoubt = Take(taken, lineBytesMax);
                (after, until) = (_taken, _spilledTo);
            }

            if (taken.Count > 0)
            {
                if (!isInDoubt) spool.NoteSending(key, taken[^1].Id);
                return isInDoubt;
            }

            if (after >= until) await _more.WaitAsync(cancel);
            else await ReadAsync(after, until, wantsMore: lineBytesMax >= LargeReadBytesMax, cancel);
        }
    }

    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null)
    {
        committer.Acknowledge(Acknowledgements.Create(key.Endpoint, fragments, letters, outcomeOf), letters);
        Remove(fragments);
    }

    /// <summary>Releases taken fragments whose acknowledgements the committer or the spool has.</summary>
    public void Remove(List<Fragment> fragments)
    {
        lock (_gate)
        {
            foreach (var fragment in fragments)
            {
                Debug.Assert(fragment.Id > _acknowledged, "a fragment was acknowledged twice or out of order");
                _fragments = Math.Max(_fragments - 1, 0);
                _bytes = Math.Max(_bytes - fragment.Body.Length, 0);
                _acknowledged = Math.Max(_acknowledged, fragment.Id);
                Release(fragment);
            }

            // Fragments that the disk has lost are never acknowledged.
            if (_ready.Count == 0 && _acknowledged >= Math.Max(_taken, _spilledTo)) _fragments = _bytes = 0;
            if (_fragments == 0) _empty.Raise();
        }
    }

    /// <summary>Drops the oldest fragments that no writer has taken, because those may still be delivered.</summary>
    /// <param name="bytesMax">Compressed; one fragment is dropped even if it is larger.</param>
    public async ValueTask<(int Entries, long LineBytes)> DropOldestAsync(long bytesMax, CancellationToken cancel)
    {
        long after, until;
        lock (_gate) (after, until) = (DropAfter, Math.Max(_spilledTo, _taken));
        var read = await spool.ReadAsync(key, after, ReadFragmentsMax, bytesMax, cancel);
        List<Fragment> dropped;
        lock (_gate)
        {
            dropped = [.. read.Where(fragment => fragment.Id > DropAfter && fragment.Id <= until)];
            Release();
            _dropped = (Math.Max(_handedTo, _begunTo), read.Count == 0 ? until : Math.Min(read[^1].Id, until));
            _droppedEntries += dropped.Sum(fragment => fragment.Facts.Entries);
            _fragments = Math.Max(_fragments - dropped.Count, 0);
            _bytes = Math.Max(_bytes - dropped.Sum(fragment => fragment.Body.Length), 0);
            if (_fragments == 0) _empty.Raise();
        }

        const string Outcome = LedgerOutcome.DroppedPrefix + DropReason.BacklogFull;
        committer.Acknowledge(
            [.. dropped.Select(one => new Acknowledgement(one.Id, key.Endpoint) { Outcome = Outcome })], []);
        foreach (var fragment in read) fragment.Release();
        return (dropped.Sum(one => one.Facts.Entries), dropped.Sum(one => (long)one.Facts.LineBytes));
    }

    public void NoteBegun(long to)
    {
        lock (_gate) _begunTo = to;
        spool.NoteSending(key, to);
    }

    /// <summary>Returns when the lane is empty.</summary>
    public ValueTask EmptiedAsync(CancellationToken cancel) => _empty.PassAsync(cancel);

    public void Rewind(List<Fragment> fragments)
    {
        lock (_gate)
        {
            foreach (var fragment in fragments) Release(fragment);
            Spill();
            EndLargeRead(); // one that has failed
            _spilledTo = Math.Max(_spilledTo, _taken);
            _taken = _acknowledged;
        }
    }

    public void Release()
    {
        lock (_gate)
        {
            if (_ready.Count == 0) return;
            var first = _ready.Peek().Id;
            Spill();
            _spilledTo = Math.Max(_spilledTo, _taken);
            _taken = first - 1;
        }
    }

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog()
    {
        lock (_gate)
        {
            if (_fragments == 0) return (0, 0, TimeSpan.Zero);
            return (_fragments, _bytes, _ages.AgeAfter(_acknowledged));
        }
    }

    /// <returns>Whether the fragments were taken before.</returns>
    private bool Take(List<Fragment> taken, int lineBytesMax)
    {
        if (!_ready.TryPeek(out var first)) return false;
        var isInDoubt = first.Id <= _begunTo;
        var bytes = 0L;
        while (_ready.TryPeek(out var fragment))
        {
            bytes += fragment.Facts.LineBytes;
            if (taken.Count > 0 && (bytes > lineBytesMax || (fragment.Id <= _begunTo) != isInDoubt)) break;
            Debug.Assert(taken.Count == 0 || taken[^1].Id < fragment.Id, "a lane would change the order of its lines");
            taken.Add(_ready.Dequeue());
        }

        _begunTo = Math.Max(_begunTo, taken[^1].Id);
        _handedTo = Math.Max(_handedTo, taken[^1].Id);
        return isInDoubt;
    }

    private async ValueTask ReadAsync(long after, long until, bool wantsMore, CancellationToken cancel)
    {
        int bytesMax;
        lock (_gate)
        {
            _hasLargeRead = _hasLargeRead || (wantsMore && window.LargeReads.TryEnter(0));
            bytesMax = _hasLargeRead ? LargeReadBytesMax : ReadBytesMax;
        }

        var read = await spool.ReadAsync(key, after, ReadFragmentsMax, bytesMax, cancel);
        lock (_gate)
        {
            var before = _ready.Count;
            foreach (var fragment in read)
            {
                if (fragment.Id <= until && (fragment.Id <= _dropped.After || fragment.Id > _dropped.To))
                {
                    _spilled.Recall(fragment);
                    _ready.Enqueue(fragment);
                    _readTo = fragment.Id;
                }
                else fragment.Release(); // it was dropped, or committed meanwhile: then Add will bring it
            }

            // Nothing was left: these fragments were acknowledged before a restart.
            var isNone = read.Count == 0 || read[0].Id > until;
            _taken = isNone ? until : Math.Min(read[^1].Id, until);
            if (_ready.Count == before) EndLargeRead();
            if (!isNone || _spilledTo != until) return;
            _fragments = _bytes = 0;
            _empty.Raise();
        }
    }

    private void Spill()
    {
        foreach (var fragment in _ready) Release(fragment);
        _ready.Clear();
    }

    private void Release(Fragment fragment)
    {
        if (fragment.Id > _readTo) window.Return(fragment.BytesHeld);
        else if (fragment.Id == _readTo) EndLargeRead();
        fragment.Release();
    }

    private void EndLargeRead()
    {
        if (_hasLargeRead) window.LargeReads.Exit(0);
        _hasLargeRead = false;
    }
}
