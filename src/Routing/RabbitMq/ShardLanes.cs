using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The lanes of a shard while one session owns it. Thread-safe.</summary>
/// <param name="memory">Finished fragments from all sessions of the shard's owner.</param>
/// <param name="addDeadLetter">Stores dead letters and then calls back. It never waits.</param>
internal sealed class ShardLanes(
    ShardId shard, ShardMemory memory, TenantGates gates, ShardGate lease,
    Action<IReadOnlyList<DeadLetter>, Action> addDeadLetter, Supervisor supervisor,
    ShardContext context)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LaneName, LaneWork> _lanes = [];

    public LaneWork[] All
    {
        get
        {
            lock (_gate) return [.. _lanes.Values];
        }
    }

    /// <summary>Returns the lane of an endpoint and tenant. Creates it and starts its writer if necessary.</summary>
    public LaneWork Of(EndpointSettings endpoint, string tenant)
    {
        var name = new LaneName(endpoint.Name, tenant);
        lock (_gate)
        {
            if (_lanes.TryGetValue(name, out var known)) return known;
            var key = new LaneKey(shard.Destination, endpoint.Name, tenant, shard.Shard);
            var lane = new ShardLane(key, memory.Of(name), addDeadLetter, context.Time);
            var gate = lease.Before(gates.Of(key, endpoint));
            var work = _lanes[name] = new LaneWork(lane, endpoint, gate, supervisor, context);
            work.Start();
            return work;
        }
    }

    /// <summary>Gives the lane a fragment.</summary>
    public void Add(EndpointSettings endpoint, ShardMessage message)
    {
        // One step under the lock: the lane must not expire before it has the fragment.
        lock (_gate) Of(endpoint, message.Content.Fields.Tenant).Lane.Add(message);
    }

    /// <summary>Ends lanes of tenants that send nothing and have nothing waiting. Otherwise lines with many tenant
    /// names would fill the memory.</summary>
    public async ValueTask ExpireAsync(TimeSpan idle)
    {
        LaneWork[] expired;
        HashSet<LaneName> running;
        lock (_gate)
        {
            expired = [.. _lanes.Values.Where(one => one.IdleFor >= idle)];
            foreach (var one in expired) _lanes.Remove(new LaneName(one.Endpoint.Name, one.Lane.Key.Tenant));
            running = [.. _lanes.Keys];
        }

        foreach (var one in expired) await one.DisposeAsync();
        memory.Expire(idle, running);
    }
}
