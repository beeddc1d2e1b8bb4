using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.RabbitMq;

/// <summary>The finished fragments of a shard's lanes, kept across the sessions of its owner. Thread-safe.</summary>
/// <param name="gates">The rate limits of the lanes.</param>
internal sealed class ShardMemory(string destination, TenantGates gates, ShardContext context)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LaneName, (HandledFragments Handled, long UsedAt)> _lanes = [];

    public HandledFragments Of(LaneName lane)
    {
        lock (_gate)
        {
            if (!_lanes.TryGetValue(lane, out var known))
            {
                context.Events.Lanes.Add(destination, lane.Tenant);
                gates.Lanes.Add(destination, lane.Tenant);
                known.Handled = new HandledFragments(
                    lane.Endpoint, context.Ledger,
                    context.ShardEvents.RepeatedEntriesOf(destination, lane.Endpoint, lane.Tenant));
            }

            _lanes[lane] = (known.Handled, context.Time.GetTimestamp());
            return known.Handled;
        }
    }

    /// <summary>Forgets the lanes that ended at least <paramref name="idle"/> ago, with their metric series and rate
    /// limits.</summary>
    /// <param name="running">Lanes that the shard has now.</param>
    public void Expire(TimeSpan idle, IReadOnlySet<LaneName> running)
    {
        var expired = new List<(string, string)>();
        lock (_gate)
        {
            foreach (var (lane, (handled, usedAt)) in _lanes)
            {
                if (running.Contains(lane)) _lanes[lane] = (handled, context.Time.GetTimestamp());
                else if (context.Time.GetElapsedTime(usedAt) >= idle && _lanes.Remove(lane))
                    expired.Add((destination, lane.Tenant));
            }
        }

        context.Events.Lanes.Remove(expired);
        gates.Lanes.Remove(expired);
    }
}
