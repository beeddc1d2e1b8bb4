using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Applies backpressure: sources wait here while a lane that they feed is full. Thread-safe.</summary>
/// <remarks>The lock protects the three dictionaries, and is not held during calls to the lane set.</remarks>
internal sealed class BacklogGate(ISpool spool, Committer committer, LaneSet lanes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ByteGate> _intakes = [];
    private readonly Dictionary<FragmentKey, Waiters> _waiting = [];

    // The sources whose last batch was admitted to a full lane, with that lane's key. They wait before their next
    // batch.
    private readonly Dictionary<SourceKey, FragmentKey> _deferred = [];
    private volatile bool _isInUse;
    private volatile LimitPlan _plan = new([], null);
    private long _limitMin = long.MaxValue; // the lowest max_bytes of all endpoints

    /// <summary>Set when <see cref="Review"/> is due.</summary>
    public Signal Changed { get; } = new();

    public bool IsInUse => _isInUse;

    public bool IsNearLimit => new SpoolRoom(spool.Usage) is var room && (room.Free < room.Margin
        || room.Used >= Volatile.Read(ref _limitMin) || _plan.OverLimit.Count > 0 || _isInUse);

    /// <param name="intake">The gate that measures the batches that have passed this backlog gate but are not encoded
    /// yet.</param>
    public void Register(string destination, ByteGate intake)
    {
        lock (_gate) _intakes[destination] = intake;
    }

    /// <summary>Stops blocking the sources of a destination.</summary>
    public void Unregister(string destination)
    {
        lock (_gate) _intakes.Remove(destination);
    }

    /// <summary>Has the blocked sources checked again if the spool or a backlog is near its size limit. Call it when
    /// backlogs may have changed.</summary>
    public void Wake()
    {
        if (IsNearLimit) Changed.Set();
    }

    /// <summary>Measures the backlogs of the endpoints that have a limit. One caller at a time.</summary>
    public LimitPlan UpdatePlan()
    {
        var room = new SpoolRoom(spool.Usage);
        var (limited, limitMin) = lanes.CaptureLimited();
        Volatile.Write(ref _limitMin, limitMin);
        return _plan = BacklogLimiter.Plan(limited, room);
    }

    /// <summary>Finds a full lane among those that receive the fragments of a key.</summary>
    public FullLane? FindFull(FragmentKey key)
    {
        ByteGate? intake;
        lock (_gate) intake = _intakes.GetValueOrDefault(key.Destination);
        if (intake is null) return null;
        var (room, plan) = (new SpoolRoom(spool.Usage), _plan);
        // Batches that are not encoded yet count with their full size, so that they cannot overrun the reserve.
        var free = room.Free - committer.PendingBytes - intake.Bytes;
        return free > 0 && plan.OverLimit.Count == 0 ? null
            : BacklogLimiter.FindFull(lanes.Capture(key), plan, room, free);
    }

    /// <summary>Returns when the lanes of a key have room for a batch.</summary>
    /// <remarks>If another destination already has the batch, that destination's fragment cannot be committed before
    /// this one, so waiting now would delay its whole lane. The source then waits before its next batch instead, unless
    /// more than a quarter of the spool's reserve is already used.</remarks>
    /// <returns>Whether the caller had to wait.</returns>
    public async ValueTask<bool> PassAsync(IBatch batch, FragmentKey key, CancellationToken cancel)
    {
        var hasWaited = false;
        while (FindBlocked(batch.Checkpoint, key) is { } blocked)
        {
            Waiters waiters;
            lock (_gate)
            {
                waiters = GetWaiters(blocked);
                waiters.Sources[batch.Source] = waiters.Sources.GetValueOrDefault(batch.Source) + 1;
            }

            try
            {
                await waiters.Gate.PassAsync(cancel);
                hasWaited = true;
            }
            finally
            {
                lock (_gate)
                    if (--waiters.Sources[batch.Source] == 0) waiters.Sources.Remove(batch.Source);
            }
        }

        return hasWaited;
    }

    /// <summary>Releases the sources whose lanes have room. One caller at a time.</summary>
    /// <returns>The source components that stay blocked.</returns>
    public List<(string Source, FullLane By)> Review()
    {
        KeyValuePair<FragmentKey, Waiters>[] all;
        lock (_gate) all = [.. _waiting];
        var blocked = new List<(string, FullLane)>();
        foreach (var (key, waiters) in all)
        {
            var full = FindFull(key);
            lock (_gate)
            {
                if (full is { } lane) blocked.AddRange(waiters.Sources.Keys.Select(source => (source, lane)));
                else if (_waiting.Remove(key)) waiters.Gate.Raise();
            }
        }

        lock (_gate)
        {
            foreach (var (source, key) in _deferred)
                if (!_waiting.ContainsKey(key)) _deferred.Remove(source);
            _isInUse = _waiting.Count > 0;
        }

        return blocked;
    }

    private FragmentKey? FindBlocked(Checkpoint? checkpoint, FragmentKey key)
    {
        if (_isInUse && checkpoint is { IsSent: false })
            lock (_gate)
                if (_deferred.TryGetValue(checkpoint.Source, out var earlier)) return earlier;
        if (FindFull(key) is not { } full) return null;
        if (full.IsUrgent || checkpoint is not { IsSent: true }) return key;
        lock (_gate)
        {
            _ = GetWaiters(key);
            _deferred[checkpoint.Source] = key;
        }

        return null;
    }

    /// <summary>Returns the waiters of a key, and creates them if necessary. Call it under the lock.</summary>
    private Waiters GetWaiters(FragmentKey key)
    {
        if (!_waiting.TryGetValue(key, out var waiters)) _waiting[key] = waiters = new(new PauseGate(isDown: true), []);
        _isInUse = true;
        Changed.Set();
        return waiters;
    }

    /// <param name="Sources">Number of waiting batches, by component.</param>
    private sealed record Waiters(PauseGate Gate, Dictionary<string, int> Sources);
}
