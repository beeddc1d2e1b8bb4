namespace Weir.Node.Collect.Kubernetes.Api;

// These models keep only the fields that Weir uses. A cluster has tens of thousands of objects, and most of their bytes
// are irrelevant here.

internal enum ChangeKind : byte
{
    /// <summary>A bookmark: only the resource version has advanced.</summary>
    None,
    Present,
    Deleted,
}

/// <param name="Version">The resource version from which the watch can resume.</param>
internal readonly record struct ObjectChange<T>(ChangeKind Kind, T Object, string Version);

internal readonly record struct ObjectList<T>(ListMetadata? Metadata, IReadOnlyList<T>? Items);

internal sealed record ListMetadata(string? ResourceVersion, string? Continue);

/// <summary>The base type of all Kubernetes objects.</summary>
internal abstract record KubernetesObject
{
    public ObjectMetadata Metadata { get; init; } = new();

    /// <summary>Unique among the objects of its resource.</summary>
    public string Key => KeyOf(Metadata.Namespace, Metadata.Name);

    public static string KeyOf(string @namespace, string name) => $"{@namespace}/{name}";
}

internal sealed record ObjectMetadata
{
    public string Name { get; init; } = "";

    public string Namespace { get; init; } = "";

    public string Uid { get; init; } = "";

    /// <summary>In RFC 3339 and UTC, so the strings sort in chronological order.</summary>
    public string? CreationTimestamp { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    public IReadOnlyList<OwnerReference>? OwnerReferences { get; init; }
}

internal sealed record OwnerReference(string? Kind, string? Name, string? Uid, bool Controller);

internal sealed record Namespace : KubernetesObject;

/// <summary>An owner of pods: a Deployment, ReplicaSet, StatefulSet, DaemonSet or Job.</summary>
internal sealed record PodOwner : KubernetesObject;

internal sealed record ClusterNode : KubernetesObject
{
    public NodeSpec? Spec { get; init; }

    public NodeStatus? Status { get; init; }
}

internal sealed record NodeSpec(string? ProviderId);

internal sealed record NodeStatus(
    IReadOnlyList<NodeAddress>? Addresses, DaemonEndpoints? DaemonEndpoints, IReadOnlyList<NodeCondition>? Conditions);

internal sealed record NodeCondition(string Type, string Status);

internal sealed record NodeAddress(string Type, string Address);

internal sealed record DaemonEndpoints(DaemonEndpoint? KubeletEndpoint);

internal sealed record DaemonEndpoint(int Port);

internal sealed record Pod : KubernetesObject
{
    public PodSpec? Spec { get; init; }

    public PodStatus? Status { get; init; }
}

internal sealed record PodSpec(
    string? NodeName, string? RestartPolicy, IReadOnlyList<Container>? Containers,
    IReadOnlyList<Container>? InitContainers, string? Hostname, bool HostNetwork);

/// <param name="RestartPolicy">Null if the pod's policy applies. <c>Always</c> makes an init container a
/// sidecar.</param>
/// <param name="RestartPolicyRules">Rules that restart the container after certain exit codes, regardless of the
/// policy.</param>
internal sealed record Container(
    string Name, string? Image, IReadOnlyList<PodPort>? Ports, string? RestartPolicy,
    IReadOnlyList<RestartRule>? RestartPolicyRules);

internal sealed record RestartRule(string? Action);

internal sealed record PodPort(string? Name, int ContainerPort, string? Protocol);

internal sealed record PodStatus(
    string? Phase, string? PodIp, string? HostIp, IReadOnlyList<PodCondition>? Conditions,
    IReadOnlyList<ContainerStatus>? ContainerStatuses, IReadOnlyList<ContainerStatus>? InitContainerStatuses,
    IReadOnlyList<PodAddress>? PodIps);

internal sealed record PodAddress(string? Ip);

internal sealed record PodCondition(string Type, string Status);

/// <param name="ImageId">The image reference with its digest.</param>
internal sealed record ContainerStatus(
    string Name, string? ContainerId, ContainerState? State, string? ImageId, int RestartCount,
    ContainerState? LastState);

internal sealed record ContainerState(ContainerEnd? Terminated, ContainerWait? Waiting);

internal sealed record ContainerWait(string? Reason);

internal sealed record ContainerEnd(int ExitCode, DateTimeOffset? FinishedAt, DateTimeOffset? StartedAt);

internal sealed record Service : KubernetesObject
{
    public ServiceSpec? Spec { get; init; }
}

/// <param name="IpFamilies">The primary family comes first.</param>
internal sealed record ServiceSpec(
    string? Type, string? ClusterIp, string? ExternalName, string? LoadBalancerIp, IReadOnlyList<ServicePort>? Ports,
    string? IpFamilyPolicy, IReadOnlyList<string>? IpFamilies);

internal sealed record ServicePort(string? Name, int Port, string? Protocol);

internal sealed record Endpoints : KubernetesObject
{
    public IReadOnlyList<EndpointSubset>? Subsets { get; init; }
}

internal sealed record EndpointSubset(
    IReadOnlyList<EndpointAddress>? Addresses, IReadOnlyList<EndpointAddress>? NotReadyAddresses,
    IReadOnlyList<EndpointPort>? Ports);

internal sealed record EndpointAddress(string Ip, string? Hostname, string? NodeName, ObjectReference? TargetRef);

/// <param name="AppProtocol">Weir uses it only for the ports of an EndpointSlice.</param>
internal sealed record EndpointPort(string? Name, int? Port, string? Protocol, string? AppProtocol);

internal sealed record ObjectReference(string? Kind, string? Namespace, string? Name);

internal sealed record EndpointSlice : KubernetesObject
{
    public string AddressType { get; init; } = "";

    public IReadOnlyList<SliceEndpoint>? Endpoints { get; init; }

    public IReadOnlyList<EndpointPort>? Ports { get; init; }

    public string? ServiceName() => Metadata.Labels?.GetValueOrDefault("kubernetes.io/service-name");
}

internal sealed record SliceEndpoint(
    IReadOnlyList<string>? Addresses, EndpointConditions? Conditions, string? Hostname, string? NodeName, string? Zone,
    ObjectReference? TargetRef, IReadOnlyDictionary<string, string>? DeprecatedTopology);

internal sealed record EndpointConditions(bool? Ready, bool? Serving, bool? Terminating);

internal sealed record Ingress : KubernetesObject
{
    public IngressSpec? Spec { get; init; }
}

internal sealed record IngressSpec(
    string? IngressClassName, IReadOnlyList<IngressTls>? Tls, IReadOnlyList<IngressRule>? Rules);

internal sealed record IngressTls(IReadOnlyList<string>? Hosts);

internal sealed record IngressRule(string? Host, IngressPaths? Http);

internal sealed record IngressPaths(IReadOnlyList<IngressPath>? Paths);

internal sealed record IngressPath(string? Path);
