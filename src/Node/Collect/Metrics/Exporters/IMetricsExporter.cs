using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>Reads data about the host, and writes it as metrics, as a standalone exporter would.</summary>
internal interface IMetricsExporter
{
    /// <summary>Writes the current values of all metric families, each family once.</summary>
    /// <remarks>Calls never overlap. Values that cannot be read are omitted, and do not fail the scrape.</remarks>
    ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel);
}
