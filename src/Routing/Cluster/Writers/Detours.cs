using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Detects the endpoints and tenants for which this writer's deliveries are stalled, so that a
/// <see cref="Detour"/> can reroute them to another writer. It also tracks those that other writers have rerouted here.
/// Nothing is tested or rerouted as long as offers keep being delivered. Thread-safe.</summary>
/// <remarks>A detour only changes where offers are sent. The hosts' leases still keep two writers from pushing the same
/// offer.</remarks>
internal sealed class Detours(Intake intake)
{
    private const int ReviewsPerTick = 50;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(5);

    /// <summary>An endpoint and tenant no longer count as stalled when no host has waited for them for this
    /// long.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ServeMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ServeMax = TimeSpan.FromHours(2);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time = intake.Context.Time;
    private readonly Signal _added = new();
    private readonly Dictionary<EndpointPath, Watch> _watched = [];
    // Until when this writer serves a path for others, by the id of the writer that asked.
    private readonly Dictionary<EndpointPath, Dictionary<string, Deadline>> _served = [];

    /// <summary>The fault that reports rerouted lanes; null if there are none.</summary>
    public Fault? Fault
    {
        get
        {
            lock (_gate)
            {
                var faults = Fault.Merge(_watched.Values.Select(watch => watch.Detour?.Fault).OfType<Fault>());
                return faults.Count > 0 ? faults[0] : null;
            }
        }
    }

    /// <returns>The address of the writer to which the slot's lanes are rerouted; null if they are not.</returns>
    public string? FindTarget(SlotKey key)
    {
        lock (_gate) return _watched.Count == 0 ? null : FindTarget(EndpointPath.Create(key));
    }

    /// <summary>Whether this writer serves the slot for another one that cannot deliver.</summary>
    public bool IsServing(SlotKey key)
    {
        lock (_gate)
        {
            return _served.Count > 0 && _served.TryGetValue(EndpointPath.Create(key), out var writers)
                && IsWanted(writers);
        }
    }

    /// <summary>Tracks the progress of a slot from the messages that are sent to its hosts.</summary>
    public void Observe(Slot slot, WriterMessage message)
    {
        if (message.Waits || message.Heartbeat)
        {
            // A stall is a wait without a known cause, or with one that another writer might avoid. Pauses, limits and
            // rejections do not count.
            var trouble = slot.Trouble;
            if (trouble is null || EndpointTest.IsReroutable(trouble.Fault?.Kind)) NoteWaiting(slot.Key);
            else EndStall(slot.Key);
        }
        else if (message.Outcome?.Finished.Count > 0)
        {
            EndStall(slot.Key);
        }
    }

    /// <param name="writer">The id of the writer that asks.</param>
    public async Task<DetourAnswer> AnswerAsync(string writer, DetourRequest request, CancellationToken cancel)
    {
        var path = new EndpointPath(request.Destination, request.Endpoint, request.Tenant);
        var endpoint = intake.FindEndpoint(path.Destination, path.Endpoint);
        if (intake.IsStopping || endpoint is null || endpoint.GetRule(path.Tenant) != TenantRule.Send)
            return new DetourAnswer();

        lock (_gate)
        {
            if (FindTarget(path) is not null || _served.Count > WriterLimits.SlotsMax) return new DetourAnswer();
            if (!_served.TryGetValue(path, out var writers)) _served[path] = writers = [];
            var serveMs = Math.Clamp(request.ServeMs, 0, (long)ServeMax.TotalMilliseconds);
            writers[writer] = new Deadline(_time, TimeSpan.FromMilliseconds(serveMs));
        }

        _added.Set();
        var result = await EndpointTest.RunAsync(endpoint, path.Tenant, intake.Context, cancel);
        var isTimingOut = intake.Context.GetPath(endpoint).IsTimingOut(endpoint.ResolveTenant(path.Tenant));
        return new DetourAnswer { IsAvailable = true, State = isTimingOut ? PathState.Failing : result.State };
    }

    /// <summary>Reviews the stalled and the rerouted paths until it is cancelled.</summary>
    public async Task RunAsync(IDetourPeers peers, CancellationToken cancel)
    {
        while (true)
        {
            while (RemoveEnded() == 0) await _added.WaitAsync(cancel);
            await Task.Delay(Tick, _time, cancel);

            List<Watch> due;
            lock (_gate) due = [.. _watched.Values.Where(IsDue).OrderBy(watch => watch.ReviewedAt)];
            var serveFor = ServeMin + 2 * Tick * (due.Count / ReviewsPerTick);
            foreach (var watch in due.Take(ReviewsPerTick))
            {
                var previous = watch.Review;
                watch.Detour ??= new Detour(watch.Path, intake, peers);
                watch.ReviewedAt = _time.GetTimestamp();
                watch.Review = watch.Detour.ReviewAsync(serveFor, cancel);
                await previous; // already complete; rethrows its fault to the supervisor
            }
        }
    }

    private static bool IsWanted(Dictionary<string, Deadline> writers) =>
        writers.Values.Any(until => until.Left > TimeSpan.Zero);

    private string? FindTarget(EndpointPath path) => _watched.GetValueOrDefault(path)?.Detour?.Target;

    private bool IsDue(Watch watch)
    {
        if (!watch.Review.IsCompleted || GetAge(watch.ReviewedAt) < ReviewEvery) return false;
        return watch.Detour?.Target is not null || GetAge(watch.StalledAt) >= StalledAfter;
    }

    private TimeSpan? GetAge(long? timestamp) => timestamp is null ? null : _time.GetElapsedTime(timestamp.Value);

    private void NoteWaiting(SlotKey key)
    {
        var path = EndpointPath.Create(key);
        lock (_gate)
        {
            if (!_watched.TryGetValue(path, out var watch))
            {
                if (_watched.Count >= WriterLimits.SlotsMax) return;
                _watched[path] = watch = new Watch(path);
            }

            watch.WaitedAt = _time.GetTimestamp();
            watch.StalledAt ??= watch.WaitedAt;
        }

        _added.Set();
    }

    private void EndStall(SlotKey key)
    {
        lock (_gate)
            if (_watched.Count > 0 && _watched.TryGetValue(EndpointPath.Create(key), out var watch))
                watch.StalledAt = null;
    }

    /// <returns>The number of paths that remain.</returns>
    private int RemoveEnded()
    {
        lock (_gate)
        {
            foreach (var (path, watch) in _watched)
            {
                if (GetAge(watch.WaitedAt) >= AbandonedAfter) watch.StalledAt = null;
                var isActive = watch.StalledAt is not null || !watch.Review.IsCompleted;
                if (!isActive && watch.Detour is null or { Target: null, MayRelapse: false }) _watched.Remove(path);
            }

            foreach (var (path, writers) in _served)
                if (!IsWanted(writers)) _served.Remove(path);
            return _watched.Count + _served.Count;
        }
    }

    private sealed class Watch(EndpointPath path)
    {
        public EndpointPath Path => path;

        /// <summary>Since when hosts have been waiting while no offer has finished.</summary>
        public long? StalledAt { get; set; }

        public long WaitedAt { get; set; }

        public long? ReviewedAt { get; set; }

        /// <summary>The rerouting state of this path; null before its first review.</summary>
        public Detour? Detour { get; set; }

        public Task Review { get; set; } = Task.CompletedTask;
    }
}
