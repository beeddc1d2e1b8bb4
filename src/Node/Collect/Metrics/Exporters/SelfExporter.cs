using Weir.Node.Collect.Discovery;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary><c>prometheus.exporter.self</c> exposes the metrics of Weir itself, including
/// those of <c>stage.metrics</c>.</summary>
[Component("prometheus.exporter.self", Exports = typeof(DiscoveredTargets))]
public sealed record SelfExporterOptions;

/// <summary><c>prometheus.exporter.self</c>: the metrics of this process, those of
/// <c>stage.metrics</c> among them.</summary>
internal sealed class SelfExporter(IComponentHost host, ExporterPages pages, MetricRegistry metrics)
    : ExporterComponent<SelfExporterOptions>(host, pages, "integrations/self")
{
    /// <inheritdoc/>
    protected override IMetricsExporter Create(SelfExporterOptions options) => new Registry(metrics);

    private sealed class Registry(MetricRegistry metrics) : IMetricsExporter
    {
        public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
        {
            foreach (var part in metrics.RenderParts()) page.Samples(part);
            return ValueTask.CompletedTask;
        }
    }
}
