using Weir.Protocol.Prometheus;

namespace Weir.Node.Metrics.Exporters;

/// <summary>Reads facts of the host and writes them as metrics, as a separate exporter would serve them.</summary>
internal interface IMetricsExporter
{
    /// <summary>Writes one page: all families, each once, as they are now.</summary>
    /// <remarks>One call at a time. What cannot be read is left out and counted by a metric of the exporter's own; it
    /// never fails the page.</remarks>
    ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel);
}
