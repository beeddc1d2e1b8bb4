using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Collect.Metrics.Exporters.Processes;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Collect.Metrics.Monitors;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Features;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics;

/// <summary>Registers the exporters, and the components that scrape, relabel and enrich metrics.</summary>
internal sealed class MetricsFeature(HostNameForm hostNameForm) : Feature
{
    private readonly ExporterPages _pages = new(hostNameForm);

    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["prometheus.enrich"] = host => new SampleEnrichComponent(host),
        ["prometheus.exporter.blackbox"] = host => new BlackboxComponent(host, _pages),
        ["prometheus.exporter.cadvisor"] = host => new ContainerExporterComponent(host, _pages),
        ["prometheus.exporter.process"] = host => new ProcessExporterComponent(host, _pages),
        ["prometheus.exporter.self"] = host => new SelfExporter(host, _pages, host.Events.Metrics),
        ["prometheus.exporter.static"] = host => new StaticExporter(host, _pages),
        ["prometheus.exporter.unix"] = host => new UnixExporterComponent(host, _pages),
        ["prometheus.operator.podmonitors"] = host => CreateMonitors(host, node),
        ["prometheus.operator.probes"] = host => CreateMonitors(host, node),
        ["prometheus.operator.scrapeconfigs"] = host => CreateMonitors(host, node),
        ["prometheus.operator.servicemonitors"] = host => CreateMonitors(host, node),
        ["prometheus.relabel"] = host => new PrometheusRelabelComponent(host),
        ["prometheus.scrape"] = host => new ScrapeComponent(host, _pages, () => node.Sharing),
    };

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new ExporterRoutes(_pages)];

    private static MonitorComponent CreateMonitors(IComponentHost host, ComponentContext node) =>
        new(host, client => KubernetesApi.Open(client, node.Time), () => node.Sharing);
}
