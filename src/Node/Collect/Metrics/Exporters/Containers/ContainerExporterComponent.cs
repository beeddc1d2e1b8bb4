using Weir.Node.Collect.Docker;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary><c>prometheus.exporter.cadvisor</c>: exports the resource usage of containers and other cgroups.</summary>
internal sealed class ContainerExporterComponent : ExporterComponent<ContainerExporterOptions>
{
    private readonly LayerSizes _sizes;
    private volatile ContainerExporterOptions _options = new();

    public ContainerExporterComponent(IComponentHost host, ExporterPages pages)
        : base(host, pages, "integrations/cadvisor") => _sizes = new LayerSizes(Open, Time);

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _sizes.RunAsync(cancel);

    /// <inheritdoc/>
    protected override IMetricsExporter Create(ContainerExporterOptions options)
    {
        _options = options;
        Open().Dispose(); // create the client once, so that an unreadable certificate fails the configuration load
        if (options.Unused.ToList() is { Count: > 0 } unused)
            Log.Write(LogSeverity.Warn, Id, $"these settings have no effect: {string.Join(", ", unused)}");
        return new ContainerExporter(options, HostFolders.Find(), Open, _sizes, Time, faults => Host.Report(faults));
    }

    private DockerEngine Open() => DockerEngine.Connect(_options.DockerHost, _options.DockerClient, Time);
}
