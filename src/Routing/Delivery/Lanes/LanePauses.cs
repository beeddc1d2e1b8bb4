using System.Collections.Frozen;
using System.Globalization;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What an operator last wanted of a lane.</summary>
/// <param name="Lane">As <see cref="LanePauses.IdOf"/> names it.</param>
public sealed record LanePause(string Lane, bool IsPaused, DateTimeOffset ChangedAt);

/// <summary>What operators want of lanes. The fragments of a paused one wait, everything else goes on; one that waits
/// to try again can be told to do so at once. Any thread.</summary>
/// <remarks>Of pauses nodes tell each other; for each lane the newest word counts.</remarks>
public sealed class LanePauses(TimeProvider time)
{
    /// <summary>Lanes remembered; the longest resumed are forgotten first.</summary>
    public const int LanesMax = 1000;

    /// <summary>Characters of a lane's id.</summary>
    public const int IdLength = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LanePause> _all = new(StringComparer.Ordinal);
    private FrozenSet<string> _paused = FrozenSet<string>.Empty;
    private readonly ChangeSignal _changed = new();
    private readonly HashSet<Wait> _waits = [];

    /// <summary>A word has come in force. Not under a lock.</summary>
    internal event Action<LanePause>? Changed;

    /// <summary>Everything that an operator ever wanted, as far as it is remembered.</summary>
    public IReadOnlyList<LanePause> All
    {
        get
        {
            lock (_gate) return [.. _all.Values];
        }
    }

    /// <summary>Names a lane over the whole cluster: whatever node or shard it is on.</summary>
    /// <returns>16 hexadecimal digits: FNV-1a over the three, parted by zero.</returns>
    public static string IdOf(string destination, string endpoint, string tenant)
    {
        var hash = Fnv1a.Start;
        foreach (var part in (ReadOnlySpan<string>)[destination, endpoint, tenant])
            hash = Fnv1a.Add(Fnv1a.Add(hash, part), 0UL);
        return hash.ToString("x16", CultureInfo.InvariantCulture);
    }

    public static string IdOf(in LaneKey lane) => IdOf(lane.Destination, lane.Endpoint, lane.Tenant);

    public bool IsPaused(string lane) => Volatile.Read(ref _paused).Contains(lane);

    /// <summary>An operator's word, now.</summary>
    /// <returns>False when there are too many.</returns>
    public bool TrySet(string lane, bool isPaused)
    {
        // As exact as nodes tell each other.
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        LanePause pause;
        lock (_gate)
        {
            // Whatever the clocks say, the operator knew what stood before.
            if (_all.TryGetValue(lane, out var known))
                now = Math.Max(now, known.ChangedAt.ToUnixTimeMilliseconds() + 1);
            pause = new LanePause(lane, isPaused, DateTimeOffset.FromUnixTimeMilliseconds(now));
            if (!Keep(pause)) return false;
        }

        Changed?.Invoke(pause);
        return true;
    }

    /// <summary>What another node knows.</summary>
    /// <returns>Whether it was news.</returns>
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

    /// <summary>Returns when the lane is not paused.</summary>
    public async ValueTask ResumedAsync(string lane, CancellationToken cancel)
    {
        while (true)
        {
            var version = _changed.Version;
            if (!IsPaused(lane)) return;
            await _changed.WaitAsync(version, cancel);
        }
    }

    /// <summary>Waits for that time, or until an operator wants the lane to try again.</summary>
    /// <returns>Whether one did.</returns>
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

    /// <summary>An operator wants the lane to try again at once.</summary>
    /// <returns>Whether it waited for that.</returns>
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
