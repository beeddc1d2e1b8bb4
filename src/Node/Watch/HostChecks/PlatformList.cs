using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.HostChecks;

/// <summary>The platforms whose services a node can watch. Each platform is enabled by a component in the
/// configuration.</summary>
internal static class PlatformList
{
    /// <returns>The platform that the component implies, or null.</returns>
    public static PlatformSource? Find(ComponentState component) => component.Options switch
    {
        _ when component.Component is DockerSource { LacksEngine: true } or DockerDiscovery { LacksEngine: true } =>
            null,
        DockerSourceOptions source => FindEngine(source.Host, source.Http),
        DockerDiscoveryOptions discovery => FindEngine(discovery.Host, discovery.Http),
        ContainerExporterOptions exporter => FindEngine(exporter.DockerHost, exporter.DockerClient),
        JournalSourceOptions journal when journal.IsLocal => new PlatformSource("systemd", Options: null, WatchUnits),
        EventSourceOptions { Workloads: not null } events => FindCluster(component.Id, events),
        _ => null,
    };

    /// <summary>Whether a platform's address has never responded while another of its kind works. Such an address is
    /// taken to be a leftover default in the configuration.</summary>
    public static bool IsUnused(IServicePlatform platform, IEnumerable<IServicePlatform> all) =>
        all.Any(other => other.Kind == platform.Kind && other.HasConnected) && !platform.HasConnected;

    /// <summary>Returns the platform for a Kubernetes cluster. It keeps only the options that the workload watcher
    /// uses, so that changing other options does not restart it.</summary>
    private static PlatformSource FindCluster(string component, EventSourceOptions events)
    {
        var options = new EventSourceOptions
        {
            Client = events.Client, Namespaces = events.Namespaces, Workloads = events.Workloads,
        };
        return new PlatformSource(component, options, context => new WorkloadWatch(options, context));
    }

    private static UnitWatch WatchUnits(PlatformContext context) => new(FindBus(), context);

    private static string FindBus()
    {
        var mounted = HostFolders.Find().Root.TrimEnd('/') + UnitWatch.Socket;
        return Path.Exists(mounted) ? mounted : UnitWatch.Socket;
    }

    private static PlatformSource? FindEngine(string address, HttpClientOptions http)
    {
        if (address.Length == 0) return null;
        return new PlatformSource(address, http, context =>
            new EngineWatch(address, http, context.Changed, context.Time, context.Folder)
            {
                Deployed = context.Deployed, BusSocket = FindBus(),
            });
    }
}
