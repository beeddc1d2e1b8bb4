using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Records the outages and timeouts that all lanes and tests have observed on the path from this node to one
/// endpoint. Thread-safe.</summary>
internal sealed class PathOutages(TimeProvider time)
{
    private static readonly TimeSpan WakeWithin = TimeSpan.FromSeconds(10);

    /// <summary>How long a successful endpoint test with a large request stays valid. It is shorter than the interval
    /// at which an endpoint is checked, so only tests that run at about the same time share a result.</summary>
    private static readonly TimeSpan SizeProvenFor = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly HashSet<Sleeper> _sleepers = [];
    private readonly Dictionary<string, Deadline> _timingOut = []; // by tenant
    private Outage? _current;
    private Outage? _last;
    private long? _sizeProvenAt;

    /// <summary>Whether the endpoint has just answered a test request that fills several network packets, which rules
    /// out an MTU problem on the path.</summary>
    public bool IsSizeProven
    {
        get
        {
            lock (_gate) return _sizeProvenAt is { } at && time.GetElapsedTime(at) < SizeProvenFor;
        }
    }

    public void NoteSizeProven()
    {
        lock (_gate) _sizeProvenAt = time.GetTimestamp();
    }

    public bool IsTimingOut(string tenant)
    {
        lock (_gate) return _timingOut.TryGetValue(tenant, out var until) && until.Left > TimeSpan.Zero;
    }

    /// <param name="validFor">How long the record is valid. It has to expire, because the lane may be rerouted or
    /// discarded.</param>
    public void NoteTimingOut(string tenant, TimeSpan validFor)
    {
        lock (_gate)
        {
            if (!_timingOut.ContainsKey(tenant)) RemoveExpired();
            _timingOut[tenant] = new Deadline(time, validFor);
        }
    }

    public void NoteFailure()
    {
        var now = time.GetTimestamp();
        lock (_gate)
        {
            var since = _current?.Since ?? now;
            _current = new Outage(since, time.GetElapsedTime(since, now), EndedAt: 0);
        }
    }

    /// <summary>Records a success. The first one after an outage of at least <see cref="Sleeper.OutageMin"/> ends the
    /// backoff of the waiting lanes, as <see cref="Sleeper.IsWokenBy"/> decides.</summary>
    public void NoteSuccess(string tenant)
    {
        lock (_gate)
        {
            _timingOut.Remove(tenant);
            var ended = _current;
            _current = null;
            if (ended is null || ended.Length < Sleeper.OutageMin) return;

            _last = ended with { EndedAt = time.GetTimestamp() };
            var woken = _sleepers.Where(sleeper => sleeper.IsWokenBy(ended.Length)).ToList();
            for (var i = 0; i < woken.Count; i++) woken[i].WakeAfter(WakeWithin * i / woken.Count);
        }
    }

    /// <summary>Makes the lanes of a tenant retry now, to get a current result.</summary>
    public void Wake(string tenant)
    {
        lock (_gate)
            foreach (var sleeper in _sleepers.Where(sleeper => sleeper.Tenant == tenant))
                sleeper.WakeAfter(TimeSpan.Zero);
    }

    /// <param name="attemptedAt">When the lane's failed attempt began; null if that was its first attempt.</param>
    public void Add(Sleeper sleeper, long? attemptedAt)
    {
        lock (_gate)
        {
            _sleepers.Add(sleeper);
            // Retry at once if the outage has ended while the failed attempt was still waiting for its timeout.
            if (_last is not null && attemptedAt < _last.EndedAt && sleeper.IsWokenBy(_last.Length))
                sleeper.WakeAfter(TimeSpan.Zero);
        }
    }

    public void Remove(Sleeper sleeper)
    {
        lock (_gate) _sleepers.Remove(sleeper);
    }

    private void RemoveExpired()
    {
        foreach (var (tenant, until) in _timingOut)
            if (until.Left <= TimeSpan.Zero) _timingOut.Remove(tenant);
    }

    /// <summary>A lane in its backoff.</summary>
    /// <param name="Alarm">Cancelled to wake the lane.</param>
    /// <param name="Wakes">How often the lane has been woken since its last success.</param>
    public sealed record Sleeper(string Tenant, CancellationTokenSource Alarm, Deadline NotBefore, int Wakes)
    {
        public static readonly TimeSpan OutageMin = TimeSpan.FromSeconds(15);

        /// <summary>Whether the lane ends its backoff early when an outage of this length ends. Each early retry that
        /// fails quadruples the required length. Otherwise a lane that fails for its own reasons would retry whenever
        /// another, rarely used lane succeeds.</summary>
        public bool IsWokenBy(TimeSpan outage) => outage.TotalSeconds >= OutageMin.TotalSeconds * Math.Pow(4, Wakes);

        public void WakeAfter(TimeSpan delay) =>
            Alarm.CancelAfter(TimeSpan.FromTicks(Math.Max(delay.Ticks, NotBefore.Left.Ticks)));
    }

    /// <summary>Failures without a success between them.</summary>
    /// <param name="Length">The time from the first failure to the last.</param>
    private sealed record Outage(long Since, TimeSpan Length, long EndedAt);
}
