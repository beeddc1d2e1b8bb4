using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.RabbitMq;

/// <summary>The metric series of a <see cref="LaneForwarder"/>, looked up once.</summary>
internal sealed record ForwarderMetrics(Metric Fragments, Metric Entries, Metric Bytes, Metric Retries)
{
    public static ForwarderMetrics Of(MetricRegistry metrics, string component)
    {
        return new ForwarderMetrics(
            Counter("fragments", "Fragments that the broker confirmed."),
            Counter("entries", "Entries in fragments that the broker confirmed."),
            Counter("bytes", "Compressed bytes that the broker confirmed."),
            Counter("retries", "Retries of publishing a fragment to the broker."));

        Metric Counter(string name, string help) =>
            metrics.Counter($"weir_forwarder_{name}_total", help, "component_id").With(component);
    }
}
