using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Makes targets of the objects of a cluster, with the labels that Prometheus gives them.</summary>
internal sealed class ObjectTargets(ClusterObjects objects, AttachMetadataOptions attached)
{
    // A node's target uses the first of these address types that the node has.
    private static readonly string[] NodeAddresses =
        ["InternalIP", "InternalDNS", "ExternalIP", "ExternalDNS", "LegacyHostIP", "Hostname"];

    /// <param name="selector">Selects objects by their labels. Endpoints are selected by the labels of their
    /// Service.</param>
    public IEnumerable<MetaLabels> Of(KubernetesRole role, LabelSelector selector)
    {
        return role switch
        {
            KubernetesRole.Node => Selected(objects.Nodes).SelectMany(OfNode),
            KubernetesRole.Pod => Selected(objects.Pods).Where(HasAddress).SelectMany(OfPod),
            KubernetesRole.Service => Selected(objects.Services).SelectMany(OfService),
            KubernetesRole.Endpoints => objects.Endpoints.All.Where(one => SelectsService(one, one.Metadata.Name))
                .SelectMany(one => new EndpointTargets(objects, this).Of(one)),
            KubernetesRole.EndpointSlice => objects.Slices.All.Where(one => SelectsService(one, one.ServiceName()))
                .SelectMany(one => new EndpointTargets(objects, this).Of(one)),
            _ => Selected(objects.Ingresses).SelectMany(OfIngress),
        };

        IEnumerable<T> Selected<T>(WatchedObjects<T> watched)
            where T : KubernetesObject => watched.All.Where(one => selector.Matches(one.Metadata.Labels));

        bool SelectsService(KubernetesObject endpoints, string? name) =>
            selector.Matches(objects.Services.Find(endpoints.Metadata.Namespace, name)?.Metadata.Labels);
    }

    /// <summary>Whether the pod has an IP address. It has none while it starts, and after an eviction.</summary>
    public static bool HasAddress(Pod pod) => !string.IsNullOrEmpty(pod.Status?.PodIp);

    public IEnumerable<MetaLabels> OfPod(Pod pod)
    {
        var ip = pod.Status?.PodIp ?? "";
        // Skip pods on unwatched nodes, so that a node selector also selects the pods.
        if (attached.Node && objects.Nodes.Find("", pod.Spec?.NodeName) is null) yield break;
        var common = AddNamespace(PodLabels.AddTo(new MetaLabels(), pod), pod.Metadata.Namespace);
        AddNode(common, pod.Spec?.NodeName);
        foreach (var (container, isInit) in PodLabels.ContainersOf(pod))
        {
            var labels = PodLabels.AddContainer(common.Copy(), pod, container, isInit);
            if (container.Ports is not { Count: > 0 }) yield return labels.SetAddress(ip, port: null);
            foreach (var port in container.Ports ?? [])
                yield return PodLabels.AddPort(labels.Copy(), port).SetAddress(ip, port.ContainerPort);
        }
    }

    /// <summary>Adds the namespace's labels if <c>attach_metadata</c> enables them.</summary>
    public MetaLabels AddNamespace(MetaLabels labels, string name)
    {
        if (attached.Namespace && objects.Namespaces.Find("", name) is { } found)
            labels.SetMaps("namespace", found.Metadata);
        return labels;
    }

    /// <summary>Adds the node's labels if <c>attach_metadata</c> enables them.</summary>
    public MetaLabels AddNode(MetaLabels labels, string? name)
    {
        if (attached.Node && objects.Nodes.Find("", name) is { } found) labels.SetObject("node", found.Metadata);
        return labels;
    }

    private static IEnumerable<MetaLabels> OfNode(ClusterNode node)
    {
        var addresses = node.Status?.Addresses ?? [];
        var first = NodeAddresses.Select(type => addresses.FirstOrDefault(one => one.Type == type))
            .FirstOrDefault(one => one is not null);
        if (first is null) yield break;
        var labels = new MetaLabels().SetObject("node", node.Metadata)
            .Set("node_provider_id", node.Spec?.ProviderId)
            .SetAddress(first.Address, node.Status?.DaemonEndpoints?.KubeletEndpoint?.Port ?? 0)
            .SetPlain("instance", node.Metadata.Name);
        foreach (var same in addresses.GroupBy(one => one.Type))
            labels.Set($"node_address_{same.Key}", same.First().Address);
        foreach (var (type, status) in node.Status?.Conditions ?? [])
            labels.Set($"node_condition_{ForeignNames.Sanitise(type.ToLowerInvariant())}", status.ToLowerInvariant());
        yield return labels;
    }

    private IEnumerable<MetaLabels> OfService(Service service)
    {
        var isElsewhere = service.Spec?.Type == "ExternalName";
        var (name, @namespace) = (service.Metadata.Name, service.Metadata.Namespace);
        var common = AddNamespace(new MetaLabels().SetObject("service", service.Metadata), @namespace)
            .Set("service_type", service.Spec?.Type)
            .Set("service_external_name", isElsewhere ? service.Spec?.ExternalName : null)
            .Set("service_cluster_ip", isElsewhere ? null : service.Spec?.ClusterIp)
            .Set("service_loadbalancer_ip", service.Spec?.Type == "LoadBalancer" ? service.Spec.LoadBalancerIp : null);
        foreach (var port in service.Spec?.Ports ?? [])
        {
            yield return common.Copy().SetAddress($"{name}.{@namespace}.svc", port.Port)
                .Set("service_port_name", port.Name).Set("service_port_number", port.Port)
                .Set("service_port_protocol", port.Protocol);
        }
    }

    private IEnumerable<MetaLabels> OfIngress(Ingress ingress)
    {
        var common = AddNamespace(new MetaLabels().SetObject("ingress", ingress.Metadata), ingress.Metadata.Namespace)
            .Set("ingress_class_name", ingress.Spec?.IngressClassName);
        var secured = (ingress.Spec?.Tls ?? []).SelectMany(tls => tls.Hosts ?? []).ToHashSet(StringComparer.Ordinal);
        foreach (var rule in ingress.Spec?.Rules ?? [])
        {
            var host = rule.Host ?? "";
            var parent = host.IndexOf('.', StringComparison.Ordinal) is var dot and > 0 ? $"*{host[dot..]}" : host;
            var scheme = secured.Contains(host) || secured.Contains(parent) ? "https" : "http";
            foreach (var path in rule.Http?.Paths?.Select(one => one.Path) ?? ["/"])
            {
                yield return common.Copy().SetPlain("__address__", host).Set("ingress_host", host)
                    .Set("ingress_scheme", scheme).Set("ingress_path", string.IsNullOrEmpty(path) ? "/" : path);
            }
        }
    }
}
