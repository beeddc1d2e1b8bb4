using Weir.Node.Kubernetes.Api;
using Weir.Protocol.Otlp;

namespace Weir.Node.Kubernetes.Attributes;

/// <summary>What is known of a cluster at a time. Never changes.</summary>
/// <param name="Pods">By uid; those that are gone stay for a while.</param>
/// <param name="Others">Objects that pods belong to, with the attributes that they give them.</param>
/// <param name="ClusterUid">"" where nobody wants it.</param>
internal sealed record ClusterMetadata(
    PodFinder Finder,
    IReadOnlyDictionary<string, KnownPod> Pods,
    IReadOnlyDictionary<(MetadataOwner Kind, string Key), KnownOwner> Others,
    string ClusterUid)
{
    public static readonly ClusterMetadata None = new(
        new PodFinder([], []), new Dictionary<string, KnownPod>(),
        new Dictionary<(MetadataOwner Kind, string Key), KnownOwner>(), "");

    /// <summary>Adds to a resource what is known of its pod. What it has stays.</summary>
    /// <param name="sender">Address that the request came from; "" where there is none.</param>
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
            // Whoever names its namespace or node itself can still be told about that.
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
