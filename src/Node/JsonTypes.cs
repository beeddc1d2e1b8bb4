using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Application.Checking.XRay;
using Weir.Node.Application.Switching.Promtail;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Data;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Collect.Metrics.Monitors;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Collect.Sources.Firehose;
using Weir.Node.Collect.Sources.Gelf;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Fleet.RemoteConfig.Server;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Configuration.Modules;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Series;
using Weir.Node.Operate.Status;
using Weir.Node.Operate.Tenants;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.Alerting;
using Weir.Protocol.Collectors;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node;

/// <summary>Lists every type that is serialised with the options of <see cref="JsonText"/>. The compiler generates the
/// code, because the native build has no reflection. Serialising a type that is missing here throws, in every
/// build.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
// Answers of the admin endpoint.
[JsonSerializable(typeof(ActorStatus))]
[JsonSerializable(typeof(AlertsAnswer))]
[JsonSerializable(typeof(ApiFault))]
[JsonSerializable(typeof(List<NotificationTest>))]
[JsonSerializable(typeof(RulesAnswer))]
[JsonSerializable(typeof(AuditAnswer))]
[JsonSerializable(typeof(AuditProgress))]
[JsonSerializable(typeof(CardinalityAnswer))]
[JsonSerializable(typeof(ClusterAnswer))]
[JsonSerializable(typeof(ClusterOverview))]
[JsonSerializable(typeof(List<ComponentAnswer>))]
[JsonSerializable(typeof(NodeDetails))]
[JsonSerializable(typeof(ConfigurationAnswer))]
[JsonSerializable(typeof(CountsAnswer))]
[JsonSerializable(typeof(LinesAnswer))]
[JsonSerializable(typeof(PatternsAnswer))]
[JsonSerializable(typeof(ErrorsAnswer))]
[JsonSerializable(typeof(StageAnswer))]
[JsonSerializable(typeof(HostRevoked))]
[JsonSerializable(typeof(NodeForgotten))]
[JsonSerializable(typeof(List<EnrolledHost>))]
[JsonSerializable(typeof(HostPage))]
[JsonSerializable(typeof(HostsForgotten))]
[JsonSerializable(typeof(CheckReport))]
[JsonSerializable(typeof(List<HistoryEntry>))]
[JsonSerializable(typeof(TenantLimited))]
[JsonSerializable(typeof(List<ListedToken>))]
[JsonSerializable(typeof(TokenRevoked))]
[JsonSerializable(typeof(IReadOnlyList<DestinationView>))]
[JsonSerializable(typeof(IReadOnlyList<MemberView>))]
[JsonSerializable(typeof(IReadOnlyList<ShardView>))]
[JsonSerializable(typeof(IReadOnlyList<TenantView>))]
[JsonSerializable(typeof(LaneDiscarded))]
[JsonSerializable(typeof(StreamsDiscarded))]
[JsonSerializable(typeof(StreamDiscardResult))]
[JsonSerializable(typeof(TenantMoved))]
[JsonSerializable(typeof(TenantMoveResult))]
[JsonSerializable(typeof(LaneMoved))]
[JsonSerializable(typeof(LanePaused))]
[JsonSerializable(typeof(LaneRetried))]
[JsonSerializable(typeof(LanesAnswer))]
[JsonSerializable(typeof(TenantsAnswer))]
[JsonSerializable(typeof(LedgerAnswer))]
[JsonSerializable(typeof(List<DestinationView>))]
[JsonSerializable(typeof(List<MemberView>))]
[JsonSerializable(typeof(List<ShardView>))]
[JsonSerializable(typeof(List<WriterRebalanced>))]
[JsonSerializable(typeof(RolloutView))]
[JsonSerializable(typeof(SeriesAnswer))]
[JsonSerializable(typeof(SeriesProgress))]
[JsonSerializable(typeof(ServicesAnswer))]
[JsonSerializable(typeof(Watch.Services.ServiceList))]
[JsonSerializable(typeof(BuiltInAnswer))]
[JsonSerializable(typeof(KnownServices))]
[JsonSerializable(typeof(MatchingLines))]
[JsonSerializable(typeof(KnownLabels))]
[JsonSerializable(typeof(Watch.Services.FilterAdviceAnswer))]
[JsonSerializable(typeof(StoreUsageAnswer))]
[JsonSerializable(typeof(FiringAlerts))]
[JsonSerializable(typeof(ValidationAnswer))]
[JsonSerializable(typeof(XRayAnswer))]
[JsonSerializable(typeof(HostPlan))]
[JsonSerializable(typeof(NodePlanSetup))]
[JsonSerializable(typeof(PlanReport))]
// Responses in the formats of Alloy, Promtail and Loki.
[JsonSerializable(typeof(IEnumerable<AlloyComponent>))]
[JsonSerializable(typeof(List<AlloyField>))]
[JsonSerializable(typeof(List<AlloyValue>))]
[JsonSerializable(typeof(IEnumerable<PromtailJob>))]
[JsonSerializable(typeof(JsonObject))]
// Responses between nodes.
[JsonSerializable(typeof(DeadLetterContent))]
[JsonSerializable(typeof(DiscardAnswer))]
[JsonSerializable(typeof(DrainAnswer))]
[JsonSerializable(typeof(ReceiversAnswer))]
[JsonSerializable(typeof(FileRestartAnswer))]
[JsonSerializable(typeof(LaneDiscardAnswer))]
[JsonSerializable(typeof(LaneMoveAnswer))]
[JsonSerializable(typeof(LaneRetryAnswer))]
[JsonSerializable(typeof(LedgerPart))]
[JsonSerializable(typeof(List<DeadLetterAnswer>))]
[JsonSerializable(typeof(IReadOnlyList<HandoverKey>))]
[JsonSerializable(typeof(RebalanceAnswer))]
[JsonSerializable(typeof(ResendAnswer))]
[JsonSerializable(typeof(SearchPart))]
[JsonSerializable(typeof(StreamCounts))]
// Requests, and state that is stored in files.
[JsonSerializable(typeof(ChosenLetters))]
[JsonSerializable(typeof(PlanRequest))]
[JsonSerializable(typeof(FileRestartRequest))]
[JsonSerializable(typeof(FleetState))]
[JsonSerializable(typeof(ManagedSettings))]
[JsonSerializable(typeof(ConfigChange))]
[JsonSerializable(typeof(ConfigChanged))]
[JsonSerializable(typeof(ConfigStatus))]
[JsonSerializable(typeof(List<RolloutEntry>))]
[JsonSerializable(typeof(StoredRevision))]
[JsonSerializable(typeof(XRayRequest))]
// The statuses of components.
[JsonSerializable(typeof(object))]
[JsonSerializable(typeof(ApiStatus))]
[JsonSerializable(typeof(ConfigurationStatus))]
[JsonSerializable(typeof(DiscoveryStatus))]
[JsonSerializable(typeof(GelfStatus))]
[JsonSerializable(typeof(KafkaStatus))]
[JsonSerializable(typeof(IReadOnlyList<FileTailState>))]
[JsonSerializable(typeof(IReadOnlyList<IReadOnlyDictionary<string, string>>))]
[JsonSerializable(typeof(IReadOnlyList<ProbeStatus>))]
[JsonSerializable(typeof(IReadOnlyList<TailStatus>))]
[JsonSerializable(typeof(JournalStatus))]
[JsonSerializable(typeof(List<LaneStatus>))]
[JsonSerializable(typeof(ModuleStatus))]
[JsonSerializable(typeof(MonitorStatus))]
[JsonSerializable(typeof(OtlpStatus))]
[JsonSerializable(typeof(RemotecfgStatus))]
[JsonSerializable(typeof(ScrapeStatus))]
[JsonSerializable(typeof(SyslogStatus))]
[JsonSerializable(typeof(UnixStatus))]
// Data that other programs send.
[JsonSerializable(typeof(CloudWatchMessage))]
[JsonSerializable(typeof(DataObject))]
[JsonSerializable(typeof(FirehoseRequest))]
[JsonSerializable(typeof(ObjectList<ClusterEvent>))]
[JsonSerializable(typeof(ObjectList<ClusterNode>))]
[JsonSerializable(typeof(ObjectList<Endpoints>))]
[JsonSerializable(typeof(ObjectList<EndpointSlice>))]
[JsonSerializable(typeof(ObjectList<System.Text.Json.JsonElement>))]
[JsonSerializable(typeof(ObjectList<Ingress>))]
[JsonSerializable(typeof(ObjectList<MonitorObject>))]
[JsonSerializable(typeof(ObjectList<Collect.Kubernetes.Api.Namespace>))]
[JsonSerializable(typeof(ObjectList<Pod>))]
[JsonSerializable(typeof(ObjectList<PodLogsObject>))]
[JsonSerializable(typeof(ObjectList<Service>))]
[JsonSerializable(typeof(ObjectList<PodOwner>))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    // This runs before any other code, because serializer options cannot be changed after their first use.
    [ModuleInitializer]
    internal static void Register()
    {
        foreach (var options in (JsonSerializerOptions[])[JsonText.Answers, JsonText.PageAnswers, JsonText.Foreign])
        {
            options.TypeInfoResolverChain.Add(Default);
            WriteAsText<ActorState>(options);
            WriteAsText<CardinalityAction>(options);
            WriteAsText<CheckVerdict>(options);
            WriteAsText<ConfigurationOutcome>(options);
            WriteAsText<HostResult>(options);
            WriteAsText<LaneState>(options);
            WriteAsText<LedgerGrouping>(options);
            WriteAsText<LedgerKind>(options);
            WriteAsText<LineLevel>(options);
            WriteAsText<MemberCondition>(options);
            WriteAsText<Protocol.Cluster.PathKind>(options);
            WriteAsText<Protocol.Cluster.PathState>(options);
            WriteAsText<PlanOutcome>(options);
            WriteAsText<ProblemLevel>(options);
        }
    }

    /// <summary>Serialises an enum by name. Enums that are not registered with this method are written as
    /// numbers.</summary>
    private static void WriteAsText<T>(JsonSerializerOptions options)
        where T : struct, Enum => options.Converters.Add(new JsonStringEnumConverter<T>(options.PropertyNamingPolicy));
}
