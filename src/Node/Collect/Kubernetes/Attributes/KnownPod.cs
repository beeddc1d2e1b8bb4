using Weir.Node.Collect.Kubernetes.Api;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>A pod with its precomputed telemetry attributes. A new instance is created whenever the pod
/// changes.</summary>
internal sealed class KnownPod
{
    private readonly List<KnownContainer> _containers = [];

    public KnownPod(Pod pod, MetadataRules rules)
    {
        Pod = pod;
        Attributes = rules.Of(pod);
        Add(pod.Spec?.Containers, pod.Status?.ContainerStatuses, rules);
        Add(pod.Spec?.InitContainers, pod.Status?.InitContainerStatuses, rules);
        Owners = [.. rules.Owners.Select(kind => (kind, KeyOf(kind))).Where(owner => owner.Item2.Length > 0)];
    }

    public Pod Pod { get; }

    public IReadOnlyDictionary<string, string> Attributes { get; }

    /// <summary>Other objects that attributes come from, by kind and key.</summary>
    public IReadOnlyList<(MetadataOwner Kind, string Key)> Owners { get; }

    /// <summary>When the pod was found to be deleted, or null while it exists.</summary>
    public DateTimeOffset? GoneSince { get; set; }

    /// <summary>The pod's own IP addresses. Empty for a pod in the host's network, because it shares the host's
    /// addresses.</summary>
    public IEnumerable<string> Addresses => Pod.Spec?.HostNetwork == true || Pod.Status is not { } status ? []
        : (status.PodIps ?? []).Select(address => address.Ip).Append(status.PodIp).OfType<string>().Distinct();

    public IEnumerable<string> ContainerIds => _containers.Select(container => container.Id).OfType<string>();

    /// <summary>Returns the attributes of the container that a resource comes from, or null if the container cannot be
    /// identified.</summary>
    public IReadOnlyDictionary<string, object>? ContainerOf(OtlpAttributes resource)
    {
        var name = resource.Get(MetadataNames.ContainerName) as string;
        var id = string.IsNullOrEmpty(name) ? resource.Get(MetadataNames.ContainerId) as string : null;
        var isNamed = !string.IsNullOrEmpty(name) || !string.IsNullOrEmpty(id);
        if (!isNamed) return _containers.Count == 1 ? _containers[0].Attributes : null;
        foreach (var container in _containers)
            if (container.Name == name || (id is not null && container.Id == id)) return container.Attributes;
        return null;
    }

    private void Add(IReadOnlyList<Container>? containers, IReadOnlyList<ContainerStatus>? states, MetadataRules rules)
    {
        foreach (var container in containers ?? [])
        {
            var status = states?.FirstOrDefault(one => one.Name == container.Name);
            _containers.Add(new KnownContainer(
                container.Name, MetadataNames.IdOf(status), rules.Of(Pod, container, status)));
        }
    }

    private string KeyOf(MetadataOwner kind)
    {
        var name = kind switch
        {
            MetadataOwner.Namespace => Pod.Metadata.Namespace,
            MetadataOwner.Node => Pod.Spec?.NodeName,
            MetadataOwner.Deployment => MetadataNames.DeploymentOf(Pod),
            _ => MetadataNames.OwnerOf(Pod, kind.ToString())?.Name,
        };
        if (string.IsNullOrEmpty(name)) return "";
        var isInNamespace = kind is not (MetadataOwner.Namespace or MetadataOwner.Node);
        return KubernetesObject.KeyOf(isInNamespace ? Pod.Metadata.Namespace : "", name);
    }

    private sealed record KnownContainer(string Name, string? Id, IReadOnlyDictionary<string, object> Attributes);
}
