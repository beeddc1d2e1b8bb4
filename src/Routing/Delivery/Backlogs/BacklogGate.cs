using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Identifies the lanes that a builder feeds.</summary>
/// <param name="Choice">The endpoints on the route of the builder's streams; null for all endpoints.</param>
internal readonly record struct GateKey(FragmentKey Fragments, EndpointChoice? Choice)
{
    public bool Feeds(LaneSnapshot lane)
    {
        var key = lane.Status.Lane;
        return Choice is null || Choice.Contains(key.Endpoint) || key.IsUnassigned || key.Endpoint == LaneKey.Unrouted;
    }
}

/// <summary>Applies backpressure: sources wait here while a lane that they feed is full. Thread-safe.</summary>
/// <remarks>The lock protects the three dictionaries, and is not held during calls to the lane set.</remarks>
internal sealed class BacklogGate(ISpool spool, Committer committer, LaneSet lanes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ByteGate> _intakes = [];
    private readonly Dictionary<GateKey, Waiters> _waiting = [];

    // The sources whose last batch was admitted to a full lane, with that lane's key. They wait before their next
    // batch.
    private readonly Dictionary<SourceKey, GateKey> _deferred = [];
    private volatile bool _isInUse;
    private volatile bool _isAtShare; // a source waits because the rest of the spool is for those that cannot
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
        var room = lanes.MeasureRoom();
        var (limited, limitMin) = lanes.CaptureLimited();
        Volatile.Write(ref _limitMin, limitMin);
        return _plan = BacklogLimiter.Plan(limited, room, _isAtShare);
    }

    /// <summary>Finds a full lane among those that receive the fragments of a key.</summary>
    public FullLane? FindFull(GateKey key, Urgency urgency = Urgency.Perishable)
    {
        ByteGate? intake;
        lock (_gate) intake = _intakes.GetValueOrDefault(key.Fragments.Destination);
        if (intake is null) return null;
        var room = lanes.MeasureRoom();
        var plan = _plan;
        // Batches that are not encoded yet count with their full size, so that they cannot overrun the reserve.
        var free = room.Free - committer.PendingBytes - intake.Bytes;
        return free > room.Share && plan.OverLimit.Count == 0 ? null
            : BacklogLimiter.FindFull(lanes.Capture(key.Fragments).FindAll(key.Feeds), plan, room, free, urgency);
    }

    /// <summary>Returns when the lanes of a key have room for a batch.</summary>
    /// <remarks>If another destination already has the batch, that destination's fragment cannot be committed before
    /// this one, so waiting now would delay its whole lane. The source then waits before its next batch instead, unless
    /// more than a quarter of the spool's reserve is already used.</remarks>
    /// <returns>Whether the caller had to wait.</returns>
    public async ValueTask<bool> PassAsync(IBatch batch, GateKey key, CancellationToken cancel)
    {
        var hasWaited = false;
        while (FindBlocked(batch, key) is { } blocked)
        {
            Waiters waiters;
            lock (_gate)
            {
                waiters = GetWaiters(blocked);
                waiters.Batches.Add(batch);
            }

            try
            {
                await waiters.Gate.PassAsync(cancel);
                hasWaited = true;
            }
            finally
            {
                lock (_gate) waiters.Batches.Remove(batch);
            }
        }

        return hasWaited;
    }

    /// <summary>Releases the sources whose lanes have room. One caller at a time.</summary>
    /// <returns>The source components that stay blocked.</returns>
    public List<(string Source, FullLane By)> Review()
    {
        KeyValuePair<GateKey, Waiters>[] all;
        lock (_gate) all = [.. _waiting];
        var blocked = new List<(string Source, FullLane By)>();
        foreach (var (key, waiters) in all)
        {
            // If the most urgent batch has room, all are released, and the others wait again.
            Urgency urgency;
            lock (_gate) urgency = waiters.Batches.Select(GetUrgency).DefaultIfEmpty().Max();
            var full = FindFull(key, urgency);
            lock (_gate)
            {
                var sources = waiters.Batches.Select(batch => batch.Source).Distinct();
                if (full is { } lane) blocked.AddRange(sources.Select(source => (source, lane)));
                else if (_waiting.Remove(key)) waiters.Gate.Raise();
            }
        }

        lock (_gate)
        {
            foreach (var (source, key) in _deferred)
                if (!_waiting.ContainsKey(key)) _deferred.Remove(source);
            _isInUse = _waiting.Count > 0;
        }

        _isAtShare = blocked.Exists(one => one.By.IsAtShare);
        return blocked;
    }

    private static Urgency GetUrgency(IBatch batch)
    {
        if (batch.Losses is { } source) return source.CanWait ? Urgency.CanWait : Urgency.Perishable;
        // A processor that merges batches may have removed the trace of a scrape.
        if (batch.Checkpoint is null) return Urgency.Perishable;
        return batch.Checkpoint.ReadUrgency?.Invoke() ?? Urgency.CanWait;
    }

    private GateKey? FindDeferred(Checkpoint? checkpoint)
    {
        if (!_isInUse || checkpoint is not { IsSent: false }) return null;
        lock (_gate) return _deferred.TryGetValue(checkpoint.Source, out var earlier) ? earlier : null;
    }

    private GateKey? FindBlocked(IBatch batch, GateKey key)
    {
        var checkpoint = batch.Checkpoint;
        var urgency = GetUrgency(batch);
        if (FindDeferred(checkpoint) is { } earlier)
        {
            // The lane may be full only for less urgent sources.
            if (urgency == Urgency.CanWait || FindFull(earlier, urgency) is not null) return earlier;
        }

        if (FindFull(key, urgency) is not { } full) return null;
        if (full.IsUrgent || checkpoint is not { IsSent: true }) return key;
        lock (_gate)
        {
            _ = GetWaiters(key);
            _deferred[checkpoint.Source] = key;
        }

        return null;
    }

    /// <summary>Returns the waiters of a key, and creates them if necessary. Call it under the lock.</summary>
    private Waiters GetWaiters(GateKey key)
    {
        if (!_waiting.TryGetValue(key, out var waiters)) _waiting[key] = waiters = new(new PauseGate(isDown: true), []);
        _isInUse = true;
        Changed.Set();
        return waiters;
    }

    /// <param name="Batches">The batches that wait. Their owners do not change them meanwhile.</param>
    private sealed record Waiters(PauseGate Gate, HashSet<IBatch> Batches);
}
