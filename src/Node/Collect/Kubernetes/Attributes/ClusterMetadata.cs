using Weir.Node.Collect.Kubernetes.Api;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>An immutable snapshot of the cluster metadata for <c>otelcol.processor.k8sattributes</c>.</summary>
/// <param name="Pods">The pods by UID. Deleted pods are kept for a grace period.</param>
/// <param name="Others">The objects that pods belong to, with the attributes that each contributes.</param>
/// <param name="ClusterUid">The cluster's UID, or "" if that attribute is not configured.</param>
internal sealed record ClusterMetadata(
    PodFinder Finder,
    IReadOnlyDictionary<string, KnownPod> Pods,
    IReadOnlyDictionary<(MetadataOwner Kind, string Key), KnownOwner> Others,
    string ClusterUid)
{
    public static readonly ClusterMetadata None = new(
        new PodFinder([], []), new Dictionary<string, KnownPod>(),
        new Dictionary<(MetadataOwner Kind, string Key), KnownOwner>(), "");

    /// <summary>Adds the metadata of its pod to a resource. Existing attributes are not overwritten.</summary>
    /// <param name="sender">The address that the request came from, or "" if it is unknown.</param>
    public void Describe(OtlpAttributes resource, string sender)
    {
        var pod = Finder.Find(resource, sender);
        if (pod is not null)
        {
            Add(resource, pod.Attributes);
            if (pod.ContainerOf(resource) is { } container) Add(resource, container);
            foreach (var owner in pod.Owners)
                if (Others.TryGetValue(owner, out var known)) Add(resource, known.Attributes);
        }
        else if (Others.Count > 0)
        {
            // Without a pod, a resource that names its namespace or node still gets their metadata.
            AddNamed(resource, MetadataOwner.Namespace, MetadataNames.Namespace);
            AddNamed(resource, MetadataOwner.Node, MetadataNames.Node);
        }

        if (ClusterUid.Length > 0) Add(resource, MetadataNames.ClusterUid, ClusterUid);
    }

    private static void Add<T>(OtlpAttributes resource, IReadOnlyDictionary<string, T> attributes)
    {
        foreach (var (name, value) in attributes) Add(resource, name, value);
    }

    private static void Add(OtlpAttributes resource, string name, object? value)
    {
        if (resource.Get(name) is null or "") resource.Set(name, value);
    }

    private void AddNamed(OtlpAttributes resource, MetadataOwner kind, string attribute)
    {
        if (resource.Get(attribute) is string name
            && Others.TryGetValue((kind, KubernetesObject.KeyOf("", name)), out var known))
            Add(resource, known.Attributes);
    }
}

/// <summary>An object that pods belong to.</summary>
internal sealed record KnownOwner(KubernetesObject Object, IReadOnlyDictionary<string, string> Attributes);
