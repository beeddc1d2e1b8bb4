using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The metrics of one <c>loki.source.kafka</c>. Alloy's component has none.</summary>
internal sealed class KafkaMetrics(NodeEvents events, string component)
{
    private const string Id = "component_id";

    private readonly MetricFamily _dropped = events.Metrics.Counter(
        "weir_source_kafka_dropped_messages_total", "Messages dropped, by reason: relabel, malformed.", Id, "reason");

    private readonly MetricFamily _changed = events.Metrics.Counter(
        "weir_source_kafka_changed_messages_total",
        "Messages that were truncated or repaired, by reason: too_long, invalid_utf8.", Id, "reason");

    private readonly MetricFamily _errors = events.Metrics.Counter(
        "weir_source_kafka_errors_total",
        "Errors, by reason: setup, unreachable, tls, authentication, rights, topic, group, offset_reset, too_large, "
        + "other.",
        Id, "reason");

    public Metric Messages { get; } = events.Metrics.Counter(
        "weir_source_kafka_messages_total", "Messages read.", Id).With(component);

    public Metric Partitions { get; } = events.Metrics.Gauge(
        "weir_source_kafka_partitions", "Partitions assigned to this group member.", Id).With(component);

    public void CountError(string reason) => _errors.With(component, reason).Increment();

    public void CountChanged(string reason, long messages)
    {
        if (messages > 0) _changed.With(component, reason).Add(messages);
    }

    /// <summary>Counts a message that was skipped because it is unreadable.</summary>
    public void CountMalformed()
    {
        _dropped.With(component, "malformed").Increment();
        events.Ledger.Missed(component, "malformed", 1);
    }

    /// <summary>Counts messages that relabeling rules dropped.</summary>
    public void CountUnwanted(long messages)
    {
        if (messages == 0) return;
        _dropped.With(component, "relabel").Add(messages);
        events.Ledger.DroppedBySource(component, "relabel", messages);
    }
}
