using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Reports which lanes block which sources: to health, status, metrics and the log.</summary>
internal sealed class BlockedSources(NodeEvents events, TimeProvider time)
{
    // The minimum gap between log lines, because a slow lane with a small max_bytes blocks and releases its sources all
    // the time.
    private static readonly TimeSpan LogGapMin = TimeSpan.FromMinutes(5);

    // Blocking again within this time counts as the same event. While the spool fills, sources are released a few
    // times, because their batches shrink by compression.
    private static readonly TimeSpan SameEventWithin = TimeSpan.FromSeconds(10);

    private readonly CommitterEvents _spool = new(events);
    private volatile Dictionary<LaneKey, string[]> _byLane = [];
    private long? _loggedAt;
    private long? _fullAt;

    public IReadOnlyList<string> Get(LaneKey lane) => _byLane.GetValueOrDefault(lane, []);

    /// <summary>Publishes the sources that stalled lanes are blocking now. Calls must not overlap.</summary>
    public void Report(List<(string Source, FullLane By)> waiting, SpoolUsage usage)
    {
        var blocked = waiting.FindAll(one => one.By.IsStalled);
        if (blocked.Count == 0 && _byLane.Count == 0) return;
        _byLane = blocked.GroupBy(one => one.By.Lane, one => one.Source)
            .ToDictionary(lane => lane.Key, lane => lane.Order(StringComparer.Ordinal).ToArray());
        events.HeldSources.Backlogged = blocked.DistinctBy(one => one.Source)
            .ToDictionary(one => one.Source, one => one.By.Lane.Destination);
        var trouble = blocked.Exists(one => one.By.IsAtReserve)
            ? CommitterEvents.CreateBudgetFault(SpoolFaults.AtReserve, usage) : null;
        trouble = trouble?.With("has_share", blocked.Exists(one => one.By.IsAtShare));
        var isNews = trouble is not null
            ? events.HeldSources.ReserveFault is null && IsOlder(_fullAt, SameEventWithin)
            : IsOlder(_loggedAt, LogGapMin);
        if (trouble is not null) _fullAt = time.GetTimestamp();
        _spool.SetReserveTrouble(trouble, isNews);
        if (!isNews || blocked is not [var (source, first), ..]) return;
        _loggedAt = time.GetTimestamp();
        events.Log.Write(LogSeverity.Error, "spool",
            trouble?.Message ?? "a backlog has reached max_bytes, so its sources are blocked; see `weir status`",
            new("destination", first.Lane.Destination), new("endpoint", first.Lane.Endpoint),
            new("tenant", first.Lane.Tenant), new("source", source),
            new("code", trouble?.Code ?? ComponentFaults.Blocked.Code));
    }

    private bool IsOlder(long? timestamp, TimeSpan age) => timestamp is not { } at || time.GetElapsedTime(at) >= age;
}
