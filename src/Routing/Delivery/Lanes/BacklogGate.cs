using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>A lane whose backlog may not grow.</summary>
/// <param name="IsStalled">The lane makes too little progress. Otherwise the wait is ordinary backpressure, and ends
/// in a moment.</param>
/// <param name="IsAtReserve">The cause is the spool's budget, not the endpoint's own limit.</param>
/// <param name="IsUrgent">The reserve is in use already.</param>
internal readonly record struct FullLane(LaneKey Lane, bool IsStalled, bool IsAtReserve, bool IsUrgent);

/// <summary>Where sources wait while a lane that they feed is full. Any thread.</summary>
internal sealed class BacklogGate
{
    private readonly Lock _gate = new();
    private readonly Dictionary<FragmentKey, Waiters> _waiting = [];

    // Sources that were let through a full lane, and wait for it before their next batch.
    private readonly Dictionary<SourceKey, FragmentKey> _deferred = [];
    private volatile bool _isInUse;

    /// <summary>Finds a full lane among those that get the fragments of a key. Not called under the lock.</summary>
    public Func<FragmentKey, FullLane?> FindFull { get; set; } = _ => null;

    /// <summary>Set when <see cref="Review"/> is due.</summary>
    public Signal Changed { get; } = new();

    public bool IsInUse => _isInUse;

    /// <summary>Returns when the lanes of a key have room for a batch.</summary>
    /// <remarks>If another destination has the batch already, its fragment cannot be committed before this one, and
    /// would delay its whole lane. So the source waits before its next batch instead.</remarks>
    /// <returns>Whether it had to wait.</returns>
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

    /// <summary>Call it under the lock.</summary>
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
