using Weir.Node.Features;
using Weir.Node.Metrics.Exporters;
using Weir.Node.Metrics.Exporters.Blackbox;
using Weir.Node.Metrics.Exporters.Containers;
using Weir.Node.Metrics.Exporters.Processes;
using Weir.Node.Metrics.Exporters.Unix;
using Weir.Node.Metrics.Scraping;
using Weir.Node.Platform.Http.Server;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Metrics;

/// <summary>Exporters, and the scraping of them and of others.</summary>
internal sealed class MetricsFeature : Feature
{
    private readonly ExporterPages _pages = new();

    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["prometheus.exporter.blackbox"] = host => new BlackboxComponent(host, _pages),
        ["prometheus.exporter.cadvisor"] = host => new ContainerExporterComponent(host, _pages),
        ["prometheus.exporter.process"] = host => new ProcessExporterComponent(host, _pages),
        ["prometheus.exporter.self"] = host => new SelfExporter(host, _pages, host.Events.Metrics),
        ["prometheus.exporter.unix"] = host => new UnixExporterComponent(host, _pages),
        ["prometheus.relabel"] = host => new PrometheusRelabelComponent(host),
        ["prometheus.scrape"] = host => new ScrapeComponent(host, _pages, () => node.Sharing),
    };

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new ExporterRoutes(_pages)];
}
