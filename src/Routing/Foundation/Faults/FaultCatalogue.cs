using System.Diagnostics.CodeAnalysis;

namespace Weir.Routing.Foundation.Faults;

/// <summary>Every kind of fault: the public fields of the classes listed here.
/// <c>docs/reference/problems.md</c> is generated from it.</summary>
internal static class FaultCatalogue
{
    public static IReadOnlyList<FaultKind> All { get; } =
    [
        .. ReadKinds(typeof(ComponentFaults)),
        .. ReadKinds(typeof(ConfigurationFaults)),
        .. ReadKinds(typeof(VariableFaults)),
        .. ReadKinds(typeof(NodeFaults)),
        .. ReadKinds(typeof(FleetFaults)),
        .. ReadKinds(typeof(BrokerFaults)),
        .. ReadKinds(typeof(DestinationFaults)),
        .. ReadKinds(typeof(LaneFaults)),
        .. ReadKinds(typeof(EndpointFaults)),
        .. ReadKinds(typeof(RejectionFaults)),
        .. ReadKinds(typeof(LinkFaults)),
        .. ReadKinds(typeof(SpoolFaults)),
        .. ReadKinds(typeof(LossFaults)),
        .. ReadKinds(typeof(FileFaults)),
        .. ReadKinds(typeof(JournalFaults)),
        .. ReadKinds(typeof(DockerFaults)),
        .. ReadKinds(typeof(KubernetesFaults)),
        .. ReadKinds(typeof(DiscoveryFaults)),
        .. ReadKinds(typeof(ListenerFaults)),
        .. ReadKinds(typeof(KafkaFaults)),
        .. ReadKinds(typeof(ScrapeFaults)),
        .. ReadKinds(typeof(ExporterFaults)),
        .. ReadKinds(typeof(TelemetryFaults)),
        .. ReadKinds(typeof(RolloutFaults)),
        .. ReadKinds(typeof(AlertFaults)),
        .. ReadKinds(typeof(NotificationFaults)),
    ];

    private static readonly Dictionary<string, FaultKind> ByCode = All.ToDictionary(kind => kind.Code);

    /// <returns>Null for an unknown code, such as one from a later release.</returns>
    public static FaultKind? Find(string code) => ByCode.GetValueOrDefault(code);

    private static IEnumerable<FaultKind> ReadKinds(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicFields)] Type area) =>
        area.GetFields().Select(field => field.GetValue(null)).OfType<FaultKind>();
}
