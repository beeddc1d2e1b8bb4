using Weir.Node.Alerting;
using Weir.Node.Configuration;
using Weir.Node.Destinations;
using Weir.Node.Discovery;
using Weir.Node.Docker;
using Weir.Node.Features;
using Weir.Node.Kubernetes;
using Weir.Node.Metrics;
using Weir.Node.OpenTelemetry;
using Weir.Node.Operations;
using Weir.Node.Operations.DeadLetters;
using Weir.Node.Operations.Errors;
using Weir.Node.Operations.Ledger;
using Weir.Node.Operations.LiveTail;
using Weir.Node.Operations.Monitoring;
using Weir.Node.Operations.Nodes;
using Weir.Node.Operations.Patterns;
using Weir.Node.Operations.Search;
using Weir.Node.Operations.Series;
using Weir.Node.Operations.Status;
using Weir.Node.Operations.Tenants;
using Weir.Node.RemoteConfig.Planning;
using Weir.Node.RemoteConfig.Server;
using Weir.Node.Services;
using Weir.Node.Sources.Faro;
using Weir.Node.Sources.FileLog;
using Weir.Node.Sources.Files;
using Weir.Node.Sources.Firehose;
using Weir.Node.Sources.Gelf;
using Weir.Node.Sources.Heroku;
using Weir.Node.Sources.Journal.Native;
using Weir.Node.Sources.Kafka;
using Weir.Node.Sources.Push;
using Weir.Node.Sources.Stdin;
using Weir.Node.Sources.Syslog;

namespace Weir.Node.Wiring;

/// <summary>Lists the features of Weir, one on each line.</summary>
/// <remarks>Checking and Migration are not listed, because they build nodes from these features and so depend on this
/// list.</remarks>
internal static class FeatureList
{
    public static Feature[] Create(NodeTies ties) =>
    [
        new ConfigurationFeature(),
        new RemoteConfigFeature(ties.Facts),
        ties.Broker.CreateFeature(),

        new FilesFeature(ties.Alloy, ties.FileSystem),
        new FileLogFeature(ties.Alloy),
        new JournalFeature(ties.Alloy),
        new SyslogFeature(),
        new GelfFeature(),
        new PushFeature(),
        new HerokuFeature(),
        new FirehoseFeature(),
        new FaroFeature(),
        new KafkaFeature(ties.IsTrial),
        new StdinFeature(ties.Stop),
        new DockerFeature(ties.Alloy, ties.IsBuiltIn),
        new KubernetesFeature(ties.Alloy, ties.FileSystem),
        new DiscoveryFeature(),
        new ProcessingFeature(),
        new MetricsFeature(ties.HostNameForm),
        new TelemetryFeature(),
        new DestinationsFeature(),

        new StatusFeature(ties.MeasureStore),
        new AlertingFeature(ties.GetAlerts),
        new ServicesFeature(ties.GetAlerts),
        new NodesFeature(),
        new TenantsFeature(),
        new LedgerFeature(),
        new DeadLettersFeature(),
        new SearchFeature(),
        new ErrorsFeature(() => ties.GetAlerts()?.ListSilences(), FleetDeploys.ReadAsync),
        new PatternsFeature(),
        new SeriesFeature(),
        new PlanningFeature(),
        new LiveTailFeature(),
        new MonitoringFeature(),
        new ViewsFeature(),
    ];
}
