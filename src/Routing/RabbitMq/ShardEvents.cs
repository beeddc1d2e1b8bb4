using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.RabbitMq;

/// <summary>Events of the writer nodes of a cluster.</summary>
internal sealed class ShardEvents(NodeEvents node)
{
    private readonly ShardMetrics _counts = new(node.Metrics);

    private readonly MetricFamily _repeatedEntries = node.Metrics.Counter(
        "weir_shard_repeated_entries_total",
        "Redelivered entries that were skipped. Reason handled: this writer had already processed them.",
        "component_id", "endpoint", "tenant", "reason");

    internal Metric RepeatedEntriesOf(string destination, string endpoint, string tenant) =>
        _repeatedEntries.With(destination, DisplayUrl.ShowEndpoint(endpoint), tenant, "handled");

    private readonly MetricFamily _deadLettersDropped = node.Metrics.Counter(
        "weir_dead_letters_dropped_entries_total",
        "Entries of dead letters that were dropped to make room for newer ones.", "component_id", "tenant");

    internal void DeadLettersDropped(string destination, string tenant, long letters, long entries)
    {
        _deadLettersDropped.With(destination, tenant).Add(entries);
        node.Log.Write(LogSeverity.Error, destination,
            "the dead letter queue is full: dropping the oldest from the tenant with the most; resend or discard them "
            + "(weir deadletters)",
            new("tenant", tenant), new("dead_letters", letters), new("entries", entries));
    }

    internal void LaneParked(in LaneKey lane)
    {
        _counts.LanesParked.Increment();
        node.Log.Write(LogSeverity.Info, lane.Destination,
            "a lane is parked: its fragments go to a separate queue so that other lanes can continue",
            new("shard", lane.Partition), new("endpoint", lane.Endpoint), new("tenant", lane.Tenant));
    }

    internal void ParkedQueueFull(in LaneKey lane, int queues) => node.Log.Write(
        LogSeverity.Warn, lane.Destination,
        "a parked queue is full: the lane continues in a new queue, and agents buffer its data",
        new("shard", lane.Partition), new("endpoint", lane.Endpoint), new("tenant", lane.Tenant),
        new("queues", queues));

    internal void ParkedQueueEnded(ShardId shard, string queue) => node.Log.Write(
        LogSeverity.Info, shard.Destination, "deleted an unused parked queue",
        new("shard", shard.Shard), new("queue", queue));

    internal void ParkedQueueReplaced(ShardId shard, string queue) => node.Log.Write(
        LogSeverity.Warn, shard.Destination,
        "replaced an empty parked queue that had no leader",
        new("shard", shard.Shard), new("queue", queue));

    internal void FragmentParked() => _counts.FragmentsParked.Increment();

    internal void LaneUnparked(in LaneKey lane) => node.Log.Write(
        LogSeverity.Info, lane.Destination, "delivered the parked backlog of a lane",
        new("shard", lane.Partition), new("endpoint", lane.Endpoint), new("tenant", lane.Tenant));

    internal void ParkingWaits(ShardId shard, string queue, PublishOutcome outcome) => node.Log.Write(
        LogSeverity.Warn, shard.Destination, "the broker did not accept fragments for a parked queue; retrying",
        new("shard", shard.Shard), new("queue", queue), new("outcome", outcome));

    internal void ShardTaken(ShardId shard)
    {
        _counts.Taken.Increment();
        node.Log.Write(LogSeverity.Info, shard.Destination, "acquired a shard", new LogField("shard", shard.Shard));
    }

    /// <param name="lost">The reason why the shard was lost; null if it was released on request.</param>
    internal void ShardLeft(ShardId shard, string? lost)
    {
        if (lost is null)
        {
            node.Log.Write(
                LogSeverity.Info, shard.Destination, "released a shard", new LogField("shard", shard.Shard));
            return;
        }

        _counts.Lost.Increment();
        node.Log.Write(LogSeverity.Warn, shard.Destination,
            "lost a shard; its unacknowledged fragments stay in its queue",
            new("shard", shard.Shard), new("reason", lost));
    }

    internal void ShardMessageDamaged(ShardId shard, string fault, int bytes)
    {
        _counts.Damaged.Increment();
        node.Log.Write(LogSeverity.Error, shard.Destination, "a message cannot be read; it is kept as a dead letter",
            new("shard", shard.Shard), new("fault", fault), new("bytes", bytes));
    }

    internal void DeadLetterWaits(string destination, PublishOutcome outcome) =>
        node.Log.Write(LogSeverity.Warn, destination, "the broker did not accept a dead letter; retrying",
            new LogField("outcome", outcome));
}
