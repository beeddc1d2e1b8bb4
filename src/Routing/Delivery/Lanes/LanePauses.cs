using System.Collections.Frozen;
using System.Globalization;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>An operator's latest decision to pause or resume a lane.</summary>
/// <param name="Lane">The lane's id from <see cref="LanePauses.IdOf"/>.</param>
public sealed record LanePause(string Lane, bool IsPaused, DateTimeOffset ChangedAt);

/// <summary>Holds the lanes that operators have paused, and lets an operator end a lane's backoff early. A paused lane
/// keeps its fragments, while other lanes continue. Thread-safe.</summary>
/// <remarks>Nodes exchange their pauses. For each lane, the latest change wins.</remarks>
public sealed class LanePauses(TimeProvider time)
{
    /// <summary>The most lanes that are remembered. At the limit, the lane that was resumed longest ago is
    /// forgotten.</summary>
    public const int LanesMax = 1000;

    /// <summary>The length of a lane's id, in characters.</summary>
    public const int IdLength = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LanePause> _all = new(StringComparer.Ordinal);
    private FrozenSet<string> _paused = FrozenSet<string>.Empty;
    private readonly ChangeSignal _changed = new();
    private readonly HashSet<Wait> _waits = [];

    /// <summary>Raised after a lane was paused or resumed, outside the lock.</summary>
    internal event Action<LanePause>? Changed;

    /// <summary>The latest pause or resume of each remembered lane.</summary>
    public IReadOnlyList<LanePause> All
    {
        get
        {
            lock (_gate) return [.. _all.Values];
        }
    }

    /// <summary>Computes the id of a lane, which is the same on every node and shard of a cluster.</summary>
    /// <returns>16 hexadecimal digits: the FNV-1a hash of the three arguments, separated by zeros.</returns>
    public static string IdOf(string destination, string endpoint, string tenant)
    {
        var hash = Fnv1a.Start;
        foreach (var part in (ReadOnlySpan<string>)[destination, endpoint, tenant])
            hash = Fnv1a.Add(Fnv1a.Add(hash, part), 0UL);
        return hash.ToString("x16", CultureInfo.InvariantCulture);
    }

    public static string IdOf(in LaneKey lane) => IdOf(lane.Destination, lane.Endpoint, lane.Tenant);

    public bool IsPaused(string lane) => Volatile.Read(ref _paused).Contains(lane);

    public bool HasChangedSince(string lane, DateTimeOffset since)
    {
        lock (_gate) return _all.GetValueOrDefault(lane)?.ChangedAt > since;
    }

    /// <summary>Pauses or resumes a lane at an operator's request.</summary>
    /// <returns>False if <see cref="LanesMax"/> other lanes are already paused.</returns>
    public bool TrySet(string lane, bool isPaused)
    {
        // Use milliseconds, the precision of the messages between nodes.
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        LanePause pause;
        lock (_gate)
        {
            // The new change must win over the known one, even if another node's clock is ahead.
            if (_all.TryGetValue(lane, out var known))
                now = Math.Max(now, known.ChangedAt.ToUnixTimeMilliseconds() + 1);
            pause = new LanePause(lane, isPaused, DateTimeOffset.FromUnixTimeMilliseconds(now));
            if (!Keep(pause)) return false;
        }

        Changed?.Invoke(pause);
        return true;
    }

    /// <summary>Applies a pause or resume that another node has reported, unless a later one is known.</summary>
    /// <returns>Whether it was applied.</returns>
    public bool Merge(LanePause pause)
    {
        lock (_gate)
        {
            if (_all.TryGetValue(pause.Lane, out var known) && known.ChangedAt >= pause.ChangedAt) return false;
            if (!Keep(pause)) return false;
        }

        Changed?.Invoke(pause);
        return true;
    }

    /// <summary>Waits until the lane is not paused.</summary>
    public async ValueTask ResumedAsync(string lane, CancellationToken cancel)
    {
        while (true)
        {
            var version = _changed.Version;
            if (!IsPaused(lane)) return;
            await _changed.WaitAsync(version, cancel);
        }
    }

    /// <summary>Waits for the delay, or until <see cref="Retry"/> is called for the lane.</summary>
    /// <returns>True if a retry ended the wait early.</returns>
    public async ValueTask<bool> DelayAsync(string lane, TimeSpan delay, CancellationToken cancel)
    {
        var wait = new Wait(lane);
        lock (_gate) _waits.Add(wait);
        try
        {
            return await wait.Over.WaitAsync(delay, time, cancel);
        }
        finally
        {
            lock (_gate) _waits.Remove(wait);
        }
    }

    /// <summary>Ends a lane's backoff, so that it tries again at once.</summary>
    /// <returns>Whether the lane was waiting in <see cref="DelayAsync"/>.</returns>
    public bool Retry(string lane)
    {
        Wait[] ended;
        lock (_gate) ended = [.. _waits.Where(wait => wait.Lane == lane)];
        foreach (var wait in ended) wait.Over.Set();
        return ended.Length > 0;
    }

    private bool Keep(LanePause pause)
    {
        if (!_all.ContainsKey(pause.Lane) && _all.Count >= LanesMax)
        {
            if (_all.Values.Where(one => !one.IsPaused).MinBy(one => one.ChangedAt) is not { } oldest) return false;
            _all.Remove(oldest.Lane);
        }

        _all[pause.Lane] = pause;
        Volatile.Write(ref _paused,
            _all.Values.Where(one => one.IsPaused).Select(one => one.Lane).ToFrozenSet(StringComparer.Ordinal));
        _changed.Set();
        return true;
    }

    private sealed class Wait(string lane)
    {
        public string Lane => lane;

        public Signal Over { get; } = new();
    }
}
