using System.Diagnostics;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The fragments of a shard for one endpoint and tenant, in order. The shard's owner adds them and the lane
/// writer takes them. If the endpoint is slow or failing, <see cref="LaneParking"/> parks the lane: it diverts the
/// fragments through a separate broker queue, the parked queue.</summary>
internal sealed class ShardLane(
    LaneKey key, HandledFragments handled, Action<IReadOnlyList<DeadLetter>, Action> addDeadLetter, TimeProvider time)
    : ILaneQueue
{
    private readonly Lock _gate = new();
    private readonly ReadyEntries _ready = new();
    private readonly SortedDictionary<long, LaneEntry> _taken = [];
    private readonly Queue<LaneEntry> _later = new(); // entries that wait until they are parked, or parking ends
    private readonly Signal _more = new();
    private readonly Signal _moreLater = new();
    private readonly HashSet<LaneEntry> _finishing = []; // entries whose dead letters are being stored
    private long _progressAt = time.GetTimestamp();
    private long _parkedUnread;
    private long _parkedBytes;
    private volatile bool _holdsBack;
    private long _parkedSince;
    private bool _isClosed;

    public LaneKey Key => key;

    public LaneRefusals Refusals { get; } = new(key, time);

    public LaneRoute Route { get; private set; }

    /// <summary>Set when fragments are finished, and when the lane is parked.</summary>
    public Signal Progressed { get; } = new();

    /// <summary>Whether so much is parked that agents must stop sending for this lane.</summary>
    public bool HoldsBack
    {
        get => _holdsBack;
        set => _holdsBack = value;
    }

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return IsQuiet && _later.Count == 0;
        }
    }

    /// <summary>Whether the writer holds fragments, or a dead letter is being stored.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate) return _taken.Count + _finishing.Count > 0;
        }
    }

    /// <summary>Time since the lane last had work; zero while it has some.</summary>
    public TimeSpan IdleFor
    {
        get
        {
            lock (_gate) return IsQuiet && _later.Count == 0 ? time.GetElapsedTime(_progressAt) : TimeSpan.Zero;
        }
    }

    private bool IsQuiet => _ready.Count + _taken.Count + _finishing.Count == 0;

    /// <summary>Adds a fragment from the shard's queue.</summary>
    public void Add(ShardMessage message)
    {
        if (handled.TrySkip(message.Content)) return;
        message.Retain();
        lock (_gate)
        {
            NoteWork();
            if (Route == LaneRoute.Direct) _ready.Enqueue(new LaneEntry(message, isDrained: false));
            else _later.Enqueue(new LaneEntry(message, isDrained: false));
        }

        _more.Set();
        _moreLater.Set();
    }

    /// <summary>Adds a fragment from the parked queue. The caller's hold on it passes to the lane.</summary>
    public void AddDrained(ShardMessage message)
    {
        if (handled.TrySkip(message.Content))
        {
            message.Release();
            return;
        }

        lock (_gate)
        {
            NoteWork();
            _ready.Enqueue(new LaneEntry(message, isDrained: true));
        }

        _more.Set();
    }

    public async ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        while (true)
        {
            TimeSpan wait;
            lock (_gate)
            {
                wait = GetFillDelay(limit.LineBytes);
                if (wait == TimeSpan.Zero)
                {
                    Take(taken, limit.LineBytes);
                    if (taken.Count == 0) continue;
                    return _taken[taken[0].Id].IsInDoubt ? SendHistory.InDoubt : SendHistory.Unsent;
                }
            }

            await _more.WaitAsync(wait, time, cancel);
        }
    }

    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null)
    {
        var entries = new List<LaneEntry>(fragments.Count);
        lock (_gate)
        {
            foreach (var fragment in fragments)
                if (_taken.Remove(fragment.Id, out var entry)) entries.Add(entry.Ended(outcomeOf?.Invoke(fragment)));
            _finishing.UnionWith(entries);
        }

        if (letters.Count == 0) Finish(entries);
        else addDeadLetter(LaneEntry.Refuse(letters, entries), () => Finish(entries));
    }

    public void Rewind(List<Fragment> fragments)
    {
        lock (_gate)
        {
            var rest = _ready.TakeAll();
            foreach (var entry in _taken.Values)
            {
                entry.IsInDoubt = true; // a push may have started
                _ready.Enqueue(entry);
            }

            _taken.Clear();
            foreach (var entry in rest) _ready.Enqueue(entry);
        }
    }

    public void Unload()
    {
        // Nothing to do: the shard's owner notices the lack of progress, and parks the lane.
    }

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog()
    {
        lock (_gate)
        {
            var (fragments, bytes) = (_parkedUnread, _parkedBytes);
            long? since = null;
            foreach (var entry in _taken.Values.Concat(_ready).Concat(_later))
            {
                if (entry.HasCopy) continue; // the parked queue has a copy, which is already counted
                fragments++;
                bytes += entry.Message.Body.Length;
                since = Math.Min(since ?? long.MaxValue, entry.Message.Since);
            }

            var isParked = fragments > 0 && Route == LaneRoute.Parked;
            return (fragments, bytes, isParked ? time.GetElapsedTime(_parkedSince) : Age(since));
        }
    }

    /// <summary>Stops giving fragments to the writer, because the ownership is ending.</summary>
    public void Close()
    {
        lock (_gate) _isClosed = true;
    }

    public LanePressure Pressure()
    {
        lock (_gate)
        {
            long? oldest = null, held = null;
            foreach (var entry in _taken.Values.Concat(_ready.Take(1)))
            {
                held = Math.Min(held ?? long.MaxValue, entry.Message.Since);
                if (!entry.IsDrained) oldest = Math.Min(oldest ?? long.MaxValue, entry.Message.Since);
            }

            if (_later.TryPeek(out var first)) oldest = Math.Min(oldest ?? long.MaxValue, first.Message.Since);
            var isIdle = IsQuiet;
            var stuck = isIdle ? TimeSpan.Zero : time.GetElapsedTime(_progressAt);
            return new LanePressure(stuck, Age(oldest), Age(held), isIdle);
        }
    }

    /// <summary>Parks the lane: new and waiting fragments now go to the parked queue.</summary>
    /// <param name="age">How long the lane has been parked already, by an earlier owner.</param>
    /// <returns>Whether the lane was direct until now.</returns>
    public bool Park(TimeSpan age)
    {
        bool wasDirect;
        lock (_gate)
        {
            wasDirect = Route == LaneRoute.Direct;
            if (wasDirect)
            {
                _parkedSince = time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency);
                foreach (var entry in _ready.TakeAll()) _later.Enqueue(entry);
            }

            Route = LaneRoute.Parked;
        }

        _moreLater.Set();
        Progressed.Set();
        return wasDirect;
    }

    /// <summary>Returns the entries that the lane writer has taken or can take next, except those that came from the
    /// parked queue. They are older than the entries that wait to be parked, so they must be copied to the parked queue
    /// first.</summary>
    public IReadOnlyList<LaneEntry> GetTaken()
    {
        lock (_gate) return [.. _taken.Values.Concat(_ready).Where(entry => !entry.IsDrained)];
    }

    /// <summary>Serializes an entry under the lock; null if it is finished.</summary>
    public byte[]? CopyOf(LaneEntry entry, Func<LaneEntry, byte[]> write)
    {
        lock (_gate) return entry.IsDone ? null : write(entry);
    }

    /// <summary>Waits for the next entry to park. It stays the first until <see cref="MarkParked"/>.</summary>
    /// <returns>Null when the lane is direct again.</returns>
    public async ValueTask<LaneEntry?> NextToParkAsync(CancellationToken cancel)
    {
        while (true)
        {
            lock (_gate)
            {
                if (Route == LaneRoute.Direct) return null;
                if (Route == LaneRoute.Parked && _later.TryPeek(out var entry)) return entry;
            }

            await _moreLater.WaitAsync(cancel);
        }
    }

    /// <summary>Removes the first waiting entry, which is now in the parked queue.</summary>
    public void MarkParked()
    {
        LaneEntry entry;
        lock (_gate) entry = _later.Dequeue();
        entry.Message.Release();
    }

    /// <summary>Records the estimated size of the parked queue, without the fragments that the lane has in
    /// memory.</summary>
    public void NoteParked(long unread, long bytes)
    {
        lock (_gate) (_parkedUnread, _parkedBytes) = (unread, bytes);
    }

    /// <summary>Turns the first entry that waits to be parked into a dead letter.</summary>
    public DeadLetter TakeDeadLetter(string reason, string detail)
    {
        LaneEntry entry;
        lock (_gate)
        {
            entry = _later.Dequeue();
            _finishing.Add(entry);
        }

        var fragment = entry.Message;
        var letter = new DeadLetter(key, fragment.Facts, fragment.Body.ToArray(), reason, 0, detail, time.GetUtcNow());
        addDeadLetter(
            LaneEntry.Refuse([letter with { Account = fragment.Account }], [entry]), () => Finish([entry]));
        return letter;
    }

    /// <summary>Starts ending the parking, by changing the lane's route from <see cref="LaneRoute.Parked"/> to
    /// <see cref="LaneRoute.Returning"/>. New fragments then wait until the parked queue is known to be
    /// empty.</summary>
    /// <returns>False if the lane has another route, or still has fragments in memory.</returns>
    public bool TryBeginReturning()
    {
        lock (_gate)
        {
            if (Route != LaneRoute.Parked || !IsQuiet || _later.Count > 0) return false;
            Route = LaneRoute.Returning;
            return true;
        }
    }

    /// <summary>Makes the lane direct again, once the parked queue is known to be empty.</summary>
    /// <returns>False when something from the parked queue is not finished yet, or the lane was parked again.</returns>
    public bool TryReturn()
    {
        lock (_gate)
        {
            if (Route != LaneRoute.Returning || !IsQuiet) return false;
            Route = LaneRoute.Direct;
            _parkedUnread = _parkedBytes = 0;
            _holdsBack = false;
            NoteWork();
            while (_later.TryDequeue(out var entry)) _ready.Enqueue(entry);
        }

        _more.Set();
        _moreLater.Set();
        return true;
    }

    /// <summary>Drops the entries that the parked queue also has. Stop the writer first.</summary>
    public void ForgetDrained()
    {
        List<LaneEntry> copied = [];
        lock (_gate)
        {
            foreach (var entry in _ready.TakeAll())
            {
                if (entry.HasCopy) copied.Add(entry);
                else entry.Message.Forget();
            }
        }

        foreach (var entry in copied) entry.Message.Release();
    }

    private void Finish(List<LaneEntry> entries)
    {
        handled.Add(entries);
        lock (_gate)
        {
            foreach (var entry in entries) entry.IsDone = true; // the entry's memory may be reused from now on
            Debug.Assert(_finishing.IsSupersetOf(entries), "a fragment was finished twice");
            _finishing.ExceptWith(entries);
            _progressAt = time.GetTimestamp();
        }

        foreach (var entry in entries) entry.Message.Release();
        Progressed.Set();
        _more.Set();
    }

    /// <summary>Whether the entry duplicates a fragment that is still being finished.</summary>
    private bool AwaitsOriginal(LaneEntry entry) =>
        entry.IsInDoubt && _taken.Values.Concat(_finishing).Any(entry.IsCopyOf);

    private TimeSpan Age(long? since) => since is { } at ? time.GetElapsedTime(at) : TimeSpan.Zero;

    private void NoteWork()
    {
        if (IsQuiet) _progressAt = time.GetTimestamp();
    }

    /// <returns>How long to wait for more fragments: zero to send now, infinite when there is nothing.</returns>
    private TimeSpan GetFillDelay(int lineBytesMax)
    {
        if (_isClosed || !_ready.TryPeek(out var first) || AwaitsOriginal(first)) return Timeout.InfiniteTimeSpan;
        if (_ready.LineBytes >= lineBytesMax / 2 || first.IsInDoubt || first.IsDrained) return TimeSpan.Zero;
        var left = ShardLimits.FillDelayMax - time.GetElapsedTime(first.Message.Since);
        return left <= TimeSpan.Zero ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds));
    }

    private void Take(List<Fragment> taken, int lineBytesMax)
    {
        var bytes = 0L;
        while (taken.Count < ShardLimits.PushFragmentsMax && _ready.TryPeek(out var entry))
        {
            var fragment = entry.Message;
            if (handled.TrySkip(entry.Message.Content)) // a copy of a fragment that was sent meanwhile
            {
                _ready.Dequeue();
                entry.Message.Release();
                Progressed.Set();
                continue;
            }

            bytes += fragment.Facts.LineBytes;
            if (AwaitsOriginal(entry)) return;
            if (taken.Count > 0 && (bytes > lineBytesMax || entry.IsInDoubt != _taken[taken[0].Id].IsInDoubt)) return;
            _ready.Dequeue();
            _taken[entry.Id] = entry;
            taken.Add(fragment);
        }
    }
}
