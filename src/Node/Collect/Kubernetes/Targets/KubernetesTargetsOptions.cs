using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Kinds of objects that targets are made of.</summary>
public enum KubernetesRole : byte
{
    Node,
    Pod,
    Service,
    Endpoints,

    [Spelling("endpointslice")]
    EndpointSlice,
    Ingress,
}

/// <summary><c>discovery.kubernetes</c> discovers targets from the objects of a Kubernetes cluster.</summary>
[Component("discovery.kubernetes", Exports = typeof(DiscoveredTargets))]
public sealed record KubernetesTargetsOptions : IValidated
{
    /// <summary>Kind of the objects.</summary>
    [Argument("role", Required = true)]
    public KubernetesRole Role { get; init; }

    /// <summary>Address and credentials of the cluster.</summary>
    [Inline]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <summary>Namespaces to search. Without this block, all namespaces are searched.</summary>
    [Block("namespaces")]
    public NamespacesOptions Namespaces { get; init; } = new();

    /// <summary>Filters the objects of a role. If a role has several blocks, the last one is used.</summary>
    [Block("selectors")]
    public IReadOnlyList<SelectorOptions> Selectors { get; init; } = [];

    /// <summary>Adds labels of the node and of the namespace.</summary>
    [Block("attach_metadata")]
    public AttachMetadataOptions AttachMetadata { get; init; } = new();

    /// <summary>Makes pods that have logs on this node targets, even if they have no IP address or were deleted. A pod
    /// that was deleted before Weir saw it also needs <c>read_unknown</c>. Only in Weir.</summary>
    [Block("pod_logs")]
    public PodLogFolderOptions? PodLogs { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (PodLogs is not null && !ListsAllPodsOfNode())
        {
            problems.Add("pod_logs", "pod_logs requires the role pod, and no filter other than spec.nodeName",
                "choose pods with discovery.relabel instead of namespaces and selectors");
        }

        foreach (var selector in Selectors.Where(selector => !Reads(selector.Role)))
        {
            problems.Warn("selectors", $"the role {Word(Role)} ignores {Word(selector.Role)} selectors",
                selector.Role == KubernetesRole.Node && Role == KubernetesRole.Pod
                    ? "set node = true in attach_metadata" : $"select by the role {Word(Role)}");
        }
    }

    /// <summary>Whether objects of a role are read.</summary>
    internal bool Reads(KubernetesRole role) => role == Role
        || (role is KubernetesRole.Pod or KubernetesRole.Service
            && Role is KubernetesRole.Endpoints or KubernetesRole.EndpointSlice)
        || (role == KubernetesRole.Node && AttachMetadata.Node
            && Role is KubernetesRole.Pod or KubernetesRole.Endpoints or KubernetesRole.EndpointSlice);

    /// <summary>Whether no selector excludes a pod of this node. An excluded pod would look deleted.</summary>
    private bool ListsAllPodsOfNode() =>
        Role == KubernetesRole.Pod && Namespaces.Names.Count == 0 && !Namespaces.OwnNamespace
        && Selectors.All(selector => selector.Label.Length == 0 && !selector.Field.Contains(',')
            && (selector.Field.Length == 0 || selector.Field.StartsWith("spec.nodeName=", StringComparison.Ordinal)));

    private static string Word(KubernetesRole role) => role.ToString().ToLowerInvariant();
}

/// <summary><c>pod_logs</c> compares the pods that the Kubernetes API lists with the kubelet's log folders, and adds
/// targets for pods that have no IP address or were deleted. Use it only to discover log files, because the added
/// targets may have no address to scrape.</summary>
public sealed record PodLogFolderOptions
{
    /// <summary>The folder in which the kubelet keeps the logs of pods.</summary>
    [Argument("directory")]
    public string Directory { get; init; } = "/var/log/pods";

    /// <summary>Whether a pod that was deleted before Weir saw it becomes a target. Its labels and annotations are
    /// unknown, so set this only if no relabel rule selects pods by them. If false, Weir does not read such a pod's
    /// logs, and reports them as a gap.</summary>
    [Argument("read_unknown")]
    public bool ReadUnknown { get; init; }

    /// <summary>Namespaces in which Weir ignores pods that were deleted before it saw them. Their logs are neither read
    /// nor reported as a gap.</summary>
    [Argument("exclude_namespaces")]
    public IReadOnlyList<string> ExcludeNamespaces { get; init; } = [];
}

/// <summary><c>namespaces</c> names the namespaces to look in.</summary>
public sealed record NamespacesOptions
{
    /// <summary>Names of namespaces.</summary>
    [Argument("names")]
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Whether to include the namespace of Weir's own pod.</summary>
    [Argument("own_namespace")]
    public bool OwnNamespace { get; init; }
}

/// <summary><c>selectors</c> filters the objects of a role.</summary>
public sealed record SelectorOptions
{
    /// <summary>Role of the objects.</summary>
    [Argument("role", Required = true)]
    public KubernetesRole Role { get; init; }

    /// <summary>Label selector, in the syntax of <c>kubectl -l</c>.</summary>
    [Argument("label")]
    public string Label { get; init; } = "";

    /// <summary>Field selector, in the syntax of <c>kubectl --field-selector</c>, such as
    /// <c>spec.nodeName=a</c>.</summary>
    [Argument("field")]
    public string Field { get; init; } = "";
}

/// <summary><c>attach_metadata</c> adds labels of related objects.</summary>
public sealed record AttachMetadataOptions
{
    /// <summary>Whether targets get labels and annotations of their node. For the roles pod, endpoints and
    /// endpointslice. With the role pod, pods on nodes that <c>selectors</c> excludes are skipped.</summary>
    [Argument("node")]
    public bool Node { get; init; }

    /// <summary>Whether targets get labels and annotations of their namespace.</summary>
    [Argument("namespace")]
    public bool Namespace { get; init; }
}
