using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes;
using Weir.Node.Collect.Metrics;
using Weir.Node.Collect.OpenTelemetry;
using Weir.Node.Collect.Sources.Faro;
using Weir.Node.Collect.Sources.FileLog;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Firehose;
using Weir.Node.Collect.Sources.Gelf;
using Weir.Node.Collect.Sources.Heroku;
using Weir.Node.Collect.Sources.Journal.Native;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Collect.Sources.Stdin;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.Deliver.Destinations;
using Weir.Node.Features;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Fleet.RemoteConfig.Server;
using Weir.Node.Operate;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.LiveTail;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Series;
using Weir.Node.Operate.Status;
using Weir.Node.Operate.Tenants;
using Weir.Node.Watch.Alerting;
using Weir.Node.Watch.Services;

namespace Weir.Node.Application.Wiring;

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
