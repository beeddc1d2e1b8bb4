using System.Net;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

public sealed class ExporterRoutesTests
{
    [Fact]
    public async Task An_exporter_is_served_under_the_id_of_its_component_while_it_runs()
    {
        var pages = new ExporterPages();
        await using var rig = await AdminRig.StartAsync(new ExporterRoutes(pages));
        const string Path = "/api/v0/component/hosts.all/prometheus.exporter.unix.default/metrics";

        (HttpStatusCode Status, string Text) during;
        using (pages.Add("hosts.all/prometheus.exporter.unix.default", new OneMetric()))
            during = await rig.GetAsync(Path);
        var (after, _) = await rig.GetAsync(Path);

        Assert.Equal((HttpStatusCode.OK, "# HELP load Load.\n# TYPE load gauge\nload 2"), during);
        Assert.Equal(HttpStatusCode.NotFound, after);
    }

    private sealed class OneMetric : IMetricsExporter
    {
        public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
        {
            page.Head("load", "Load.", "gauge");
            page.Sample("load", 2);
            return ValueTask.CompletedTask;
        }
    }
}
