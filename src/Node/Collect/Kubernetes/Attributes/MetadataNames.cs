using Weir.Node.Collect.Kubernetes.Api;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>The attribute names that <c>metadata</c> accepts, and the functions that read their values.</summary>
/// <seealso href="https://opentelemetry.io/docs/specs/semconv/non-normative/k8s-attributes/"/>
internal static class MetadataNames
{
    public const string PodIp = "k8s.pod.ip";
    public const string Namespace = "k8s.namespace.name";
    public const string Node = "k8s.node.name";
    public const string ContainerName = "k8s.container.name";
    public const string ContainerId = "container.id";
    public const string ClusterUid = "k8s.cluster.uid";

    /// <summary>Reads each pod-level attribute. A function returns null or "" if the pod has no such value.</summary>
    public static readonly IReadOnlyDictionary<string, Func<Pod, string?>> OfPod =
        new Dictionary<string, Func<Pod, string?>>(StringComparer.Ordinal)
        {
            [Namespace] = pod => pod.Metadata.Namespace,
            ["service.namespace"] = pod => pod.Metadata.Namespace,
            ["k8s.pod.name"] = pod => pod.Metadata.Name,
            ["k8s.pod.uid"] = pod => pod.Metadata.Uid,
            ["k8s.pod.hostname"] = pod => pod.Spec?.Hostname,
            [PodIp] = pod => pod.Status?.PodIp,
            ["k8s.pod.start_time"] = pod => pod.Metadata.CreationTimestamp,
            [Node] = pod => pod.Spec?.NodeName,
            ["k8s.replicaset.name"] = pod => OwnerOf(pod, "ReplicaSet")?.Name,
            ["k8s.replicaset.uid"] = pod => OwnerOf(pod, "ReplicaSet")?.Uid,
            ["k8s.deployment.name"] = DeploymentOf,
            ["k8s.statefulset.name"] = pod => OwnerOf(pod, "StatefulSet")?.Name,
            ["k8s.statefulset.uid"] = pod => OwnerOf(pod, "StatefulSet")?.Uid,
            ["k8s.daemonset.name"] = pod => OwnerOf(pod, "DaemonSet")?.Name,
            ["k8s.daemonset.uid"] = pod => OwnerOf(pod, "DaemonSet")?.Uid,
            ["k8s.job.name"] = pod => OwnerOf(pod, "Job")?.Name,
            ["k8s.job.uid"] = pod => OwnerOf(pod, "Job")?.Uid,
            ["k8s.cronjob.name"] = CronJobOf,
            ["service.name"] = pod => LabelOf(pod, "app.kubernetes.io/instance")
                ?? LabelOf(pod, "app.kubernetes.io/name") ?? DeploymentOf(pod) ?? CronJobOf(pod)
                ?? pod.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller)?.Name ?? pod.Metadata.Name,
        };

    /// <summary>Reads each container-level attribute. A value is a string, a list of strings or null.</summary>
    public static readonly IReadOnlyDictionary<string, Func<Pod, Container, ContainerStatus?, object?>> OfContainer =
        new Dictionary<string, Func<Pod, Container, ContainerStatus?, object?>>(StringComparer.Ordinal)
        {
            [ContainerName] = (_, container, _) => container.Name,
            [ContainerId] = (_, _, status) => IdOf(status),
            ["container.image.name"] = (_, container, _) => ImageName.Parse(container.Image).Repository,
            ["container.image.tag"] = (_, container, _) => ImageName.Parse(container.Image).Tag,
            ["container.image.tags"] = (_, container, _) => ImageName.Parse(container.Image).Tag is { } tag
                ? new List<object?> { tag } : null,
            ["container.image.repo_digests"] = (_, _, status) => DigestOf(status) is { } digest
                ? new List<object?> { digest } : null,
            ["service.version"] = (pod, container, _) =>
                LabelOf(pod, "app.kubernetes.io/version") ?? ImageName.Parse(container.Image).Version,
            ["service.instance.id"] = (pod, container, _) =>
                $"{pod.Metadata.Namespace}.{pod.Metadata.Name}.{container.Name}",
        };

    /// <summary>The attributes that require watching another kind of object, with that kind.</summary>
    public static readonly IReadOnlyDictionary<string, MetadataOwner> OfOthers =
        new Dictionary<string, MetadataOwner>(StringComparer.Ordinal)
        {
            [ClusterUid] = MetadataOwner.Namespace,
            ["k8s.node.uid"] = MetadataOwner.Node,
            ["k8s.deployment.uid"] = MetadataOwner.ReplicaSet,
            ["k8s.cronjob.uid"] = MetadataOwner.Job,
        };

    public static readonly IReadOnlySet<string> All =
        OfPod.Keys.Concat(OfContainer.Keys).Concat(OfOthers.Keys).ToHashSet(StringComparer.Ordinal);

    /// <summary>All attribute names, separated by commas, for error messages.</summary>
    public static string Listed => string.Join(", ", All.Order(StringComparer.Ordinal));

    /// <returns>The container id without a runtime prefix such as <c>containerd://</c>.</returns>
    public static string? IdOf(ContainerStatus? status) => status?.ContainerId is { } id
        ? id[(id.IndexOf("://", StringComparison.Ordinal) is var at and >= 0 ? at + 3 : 0)..] : null;

    public static OwnerReference? OwnerOf(Pod pod, string kind) =>
        pod.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Kind == kind);

    /// <summary>Derives the Deployment's name by removing the <c>pod-template-hash</c> suffix from the name of the
    /// pod's ReplicaSet.</summary>
    public static string? DeploymentOf(Pod pod) =>
        OwnerOf(pod, "ReplicaSet")?.Name is { } set && LabelOf(pod, "pod-template-hash") is { } hash
            && set.EndsWith($"-{hash}", StringComparison.Ordinal) ? set[..^(hash.Length + 1)] : null;

    /// <summary>Derives the CronJob's name by removing the numeric time suffix from the name of the pod's
    /// Job.</summary>
    private static string? CronJobOf(Pod pod)
    {
        if (OwnerOf(pod, "Job")?.Name is not { } job) return null;
        var name = job.AsSpan().TrimEnd("0123456789");
        return name.Length < job.Length && name.Length > 1 && name[^1] == '-' ? name[..^1].ToString() : null;
    }

    private static string? LabelOf(Pod pod, string name) => pod.Metadata.Labels?.GetValueOrDefault(name);

    private static string? DigestOf(ContainerStatus? status)
    {
        if (status?.ImageId is not { } id || !id.Contains('@', StringComparison.Ordinal)) return null;
        return id[(id.IndexOf("://", StringComparison.Ordinal) is var at and >= 0 ? at + 3 : 0)..];
    }
}

/// <summary>The parts of an image's name: <c>registry:5000/shop/pay:1.2@sha256:…</c>.</summary>
/// <param name="Tag">Null if the image has only a digest.</param>
/// <param name="Version">The tag and the digest, whichever are given, or null if there is neither.</param>
internal readonly record struct ImageName(string? Repository, string? Tag, string? Version)
{
    public static ImageName Parse(string? image)
    {
        if (string.IsNullOrEmpty(image)) return default;
        var at = image.IndexOf('@', StringComparison.Ordinal);
        var (name, digest) = at < 0 ? (image, null) : (image[..at], image[(at + 1)..]);
        var colon = name.LastIndexOf(':');
        if (colon <= name.LastIndexOf('/')) return new ImageName(name, digest is null ? "latest" : null, digest);
        var tag = name[(colon + 1)..];
        return new ImageName(name[..colon], tag, digest is null ? tag : $"{tag}@{digest}");
    }
}
