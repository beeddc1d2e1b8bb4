using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.RabbitMq;

/// <summary>The unlabelled counters of shard events. Every node shows them from its start, so that a query over all
/// nodes has a value, and the first increase is seen.</summary>
public sealed class ShardMetrics(MetricRegistry metrics)
{
    internal Metric Taken { get; } =
        metrics.Counter("weir_shard_taken_total", "Times that this node became the owner of a shard.").With();

    internal Metric Lost { get; } = metrics.Counter(
        "weir_shard_lost_total", "Times that this node lost a shard without releasing it.").With();

    internal Metric Damaged { get; } = metrics.Counter(
        "weir_shard_damaged_messages_total", "Messages that could not be read; kept as dead letters.").With();

    internal Metric LanesParked { get; } = metrics.Counter(
        "weir_shard_lanes_parked_total", "Times that a lane was parked so that others could continue.").With();

    internal Metric FragmentsParked { get; } = metrics.Counter(
        "weir_shard_parked_fragments_total", "Fragments put into the parked queue of their lane.").With();

    /// <summary>Registers the counters, so that they are rendered as 0.</summary>
    public static void Register(MetricRegistry metrics) => _ = new ShardMetrics(metrics);
}
