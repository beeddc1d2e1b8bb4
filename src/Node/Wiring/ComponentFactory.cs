using Weir.Node.Configuration;
using Weir.Node.Configuration.Local;
using Weir.Node.Configuration.Modules;
using Weir.Node.Destinations;
using Weir.Node.Discovery;
using Weir.Node.Docker;
using Weir.Node.Kubernetes;
using Weir.Node.Metrics.Exporters;
using Weir.Node.Metrics.Exporters.Blackbox;
using Weir.Node.Metrics.Exporters.Containers;
using Weir.Node.Metrics.Exporters.Processes;
using Weir.Node.Metrics.Exporters.Unix;
using Weir.Node.Metrics.Scraping;
using Weir.Node.OpenTelemetry;
using Weir.Node.Platform.Http.Clients;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Node.RabbitMq;
using Weir.Node.RemoteConfig;
using Weir.Node.Sources;
using Weir.Node.Sources.Files;
using Weir.Node.Sources.Firehose;
using Weir.Node.Sources.Gelf;
using Weir.Node.Sources.Heroku;
using Weir.Node.Sources.Journal;
using Weir.Node.Sources.Journal.Native;
using Weir.Node.Sources.Push;
using Weir.Node.Sources.Stdin;
using Weir.Node.Sources.Syslog;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Secrets;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Wiring;

/// <summary>Makes the components of the graph: every block's name and what stands behind it.</summary>
internal sealed class ComponentFactory : IDisposable
{
    private readonly FileWatches _watches;
    private readonly Dictionary<string, Func<IComponentHost, IComponent>> _makers;

    /// <param name="writers">Push for all nodes of a cluster; null where this one does not.</param>
    /// <param name="cluster">The block that the node was started with; null where none was started.</param>
    /// <param name="isUndefined">Whether no live writer of the cluster has endpoints for a destination; null: there is
    /// no cluster.</param>
    /// <param name="open">Makes the client of a component's endpoint; null: one that pushes.</param>
    public ComponentFactory(
        ProcessLog log, OwnLogSource own, AdminAccess access, NodeDelivery delivery, TimeProvider time,
        Func<string, IEndpointOptions, IPushClient>? open = null, IClusterWriters? writers = null,
        ClusterBlockOptions? cluster = null, Func<string, bool>? isUndefined = null)
    {
        _watches = new FileWatches(log);
        _makers = new Dictionary<string, Func<IComponentHost, IComponent>>(StringComparer.Ordinal)
        {
            ["cluster"] = host => new ClusterSetting(host, cluster),
            ["logging"] = host => new LoggingSetting(host, log, own),
            ["http"] = host => new HttpSetting(host, access),
            ["livedebugging"] = host => new UnusedSetting<LiveDebuggingBlockOptions>(host),
            [RemotecfgOptions.BlockName] = host => new RemotecfgSetting(host, Facts),
            ["tracing"] = host => new UnusedSetting<TracingBlockOptions>(host),
            ["discovery.dns"] = host => new DnsTargets(
                host, new DnsResolver(ResolverSettings.OfSystem, Random.Shared, time)),
            ["discovery.docker"] = host => new DockerDiscovery(
                host, options => DockerEngine.Connect(options.Host, options.Http, time)),
            ["discovery.file"] = host => new FileTargets(host, _watches),
            ["discovery.http"] = host => new HttpTargets(host),
            ["discovery.process"] = host => new ProcessTargets(host),
            ["discovery.relabel"] = host => new DiscoveryRelabelComponent(host),
            ["import.file"] = host => new ImportFile(host, _watches),
            ["import.http"] = host => new ImportHttp(host),
            ["local.file"] = host => new LocalFile(host, _watches),
            ["local.file_match"] = host => new LocalFileMatch(host, _watches),
            ["loki.echo"] = host => new EchoComponent(host),
            ["loki.enrich"] = host => new EnrichComponent(host),
            ["loki.process"] = host => new ProcessComponent(
                host, new StageProcess(File.ReadAllBytes, Environment.GetEnvironmentVariable)),
            ["loki.relabel"] = host => new LokiRelabelComponent(host),
            ["loki.secretfilter"] = host => new SecretFilterComponent(
                host, File.ReadAllBytes, new Random(Random.Shared.Next())),
            ["loki.source.api"] = host => new ApiSource(host, delivery.Positions, () => delivery.TenantsOwed),
            ["loki.source.awsfirehose"] = host => new FirehoseSource(host, delivery.Positions),
            ["loki.source.docker"] = host => new DockerSource(
                host, delivery.Positions, options => DockerEngine.Connect(options.Host, options.Http, time),
                OwnContainer.Read()) { Alloy = Alloy },
            ["loki.source.file"] = host => new FileSource(host, delivery.Positions, _watches) { Alloy = Alloy },
            ["loki.source.gelf"] = host => new GelfSource(host),
            ["loki.source.heroku"] = host => new HerokuSource(host, delivery.Positions),
            ["loki.source.journal"] = host => new JournalSource(
                host, delivery.Positions, options => SystemdJournal.Open(options, time)) { Alloy = Alloy },
            ["loki.source.stdin"] = host => MakeStdin(host, delivery),
            ["loki.source.syslog"] = host => new SyslogSource(host, SyslogPeers.OfSystem(time)),
            ["loki.write"] = host => new WriteComponent(
                host, delivery, endpoint => open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, time),
                (endpoint, address) => OpenQuery(endpoint, address, time), writers, isUndefined),
            ["prometheus.echo"] = host => new PrometheusEchoComponent(host),
            ["prometheus.exporter.blackbox"] = host => new BlackboxComponent(host, Exporters),
            ["prometheus.exporter.cadvisor"] = host => new ContainerExporterComponent(host, Exporters),
            ["prometheus.exporter.process"] = host => new ProcessExporterComponent(host, Exporters),
            ["prometheus.exporter.self"] = host => new SelfExporter(host, Exporters, host.Events.Metrics),
            ["prometheus.exporter.unix"] = host => new UnixExporterComponent(host, Exporters),
            ["prometheus.receive_http"] = host => new ReceiveHttpSource(host, delivery.Positions),
            ["prometheus.relabel"] = host => new PrometheusRelabelComponent(host),
            ["prometheus.remote_write"] = host => new RemoteWriteComponent(
                host, delivery, endpoint => open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, time), writers,
                isUndefined),
            ["prometheus.scrape"] = host => new ScrapeComponent(host, Exporters, () => Sharing),
            ["remote.http"] = host => new RemoteHttp(host),
        };
        var telemetry = new TelemetryComponents(delivery, time, open, writers, isUndefined);
        var kubernetes = new KubernetesComponents(delivery, time, () => Sharing, () => Alloy);
        foreach (var (name, make) in telemetry.Makers.Concat(kubernetes.Makers)) _makers.Add(name, make);
    }

    /// <summary>The pages of every <c>prometheus.exporter.…</c> that was made here.</summary>
    public ExporterPages Exporters { get; } = new();

    /// <summary>Who does the work of clustered components; null: this node does it all.</summary>
    public IWorkSharing? Sharing { get; set; }

    /// <summary>What a server of configurations is told.</summary>
    public NodeFacts Facts { get; set; } = NodeFacts.None;

    /// <summary>What sources go on from where they have no positions yet.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>Called when standard input was read, and has ended and is delivered.</summary>
    public Action InputEnded { get; init; } = () => { };

    /// <summary>Every name that the catalog knows; a test holds the two together.</summary>
    public IEnumerable<string> Names => _makers.Keys;

    public IComponent Make(string name, IComponentHost host) => _makers[name](host);

    public void Dispose() => _watches.Dispose();

    private StdinSource MakeStdin(IComponentHost host, NodeDelivery delivery) => new(
        host, delivery.Positions, Console.OpenStandardInput, () => delivery.TenantsOwed.Count == 0, InputEnded);

    private static LokiPushClient OpenPush(EndpointOptions endpoint, TimeProvider time) => new(
        new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.RemoteTimeout,
            Headers = endpoint.Headers,
        },
        endpoint.Http, time);

    private static IPushClient OpenPush(RemoteWriteEndpointOptions endpoint, TimeProvider time)
    {
        const string Version = "X-Prometheus-Remote-Write-Version";
        var headers = new Dictionary<string, string>(endpoint.Headers, StringComparer.OrdinalIgnoreCase)
        {
            [Version] = endpoint.IsVersion2 ? "2.0.0" : "0.1.0",
        };
        var server = new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.RemoteTimeout,
            ContentEncoding = "snappy",
            Headers = headers,
        };
        if (!endpoint.IsVersion2) return new LokiPushClient(server, endpoint.Client, time);
        return new SymbolPushClient(new LokiPushClient(server with
        {
            ContentType = $"{server.ContentType};proto={endpoint.ProtobufMessage}",
            ReceiptHeader = "X-Prometheus-Remote-Write-Samples-Written", // one that knows 1.0 only reads an empty push
        }, endpoint.Client, time));
    }

    internal static LokiQueryClient OpenQuery(
        EndpointOptions endpoint, LookupAddress address, TimeProvider time) => new(
        new LokiServerOptions { Url = address.Url, Timeout = endpoint.RemoteTimeout, Headers = address.Headers },
        address.Http, time);
}
