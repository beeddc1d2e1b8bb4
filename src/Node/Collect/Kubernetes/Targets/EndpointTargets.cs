using Weir.Node.Collect.Kubernetes.Api;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Creates the targets of one Endpoints or EndpointSlice object, one for each address and port. The backing
/// pods also get a target for each of their other ports.</summary>
internal sealed class EndpointTargets(ClusterObjects objects, ObjectTargets related)
{
    private readonly Dictionary<string, (Pod Pod, HashSet<int> Ports)> _pods = new(StringComparer.Ordinal);

    public IEnumerable<MetaLabels> Of(Endpoints endpoints)
    {
        var common = CommonOf("endpoints", endpoints.Metadata, endpoints.Metadata.Name);
        foreach (var subset in endpoints.Subsets ?? [])
        {
            foreach (var port in subset.Ports ?? [])
            {
                foreach (var address in subset.Addresses ?? []) yield return OfAddress(address, port, isReady: true);
                foreach (var address in subset.NotReadyAddresses ?? [])
                    yield return OfAddress(address, port, isReady: false);
            }
        }

        foreach (var other in OtherPorts(common)) yield return other;

        MetaLabels OfAddress(EndpointAddress address, EndpointPort port, bool isReady)
        {
            var labels = common.Copy().SetAddress(address.Ip, port.Port)
                .Set("endpoint_port_name", port.Name).Set("endpoint_port_protocol", port.Protocol)
                .Set("endpoint_ready", isReady)
                .Set("endpoint_address_target_kind", address.TargetRef?.Kind)
                .Set("endpoint_address_target_name", address.TargetRef?.Name)
                .Set("endpoint_node_name", address.NodeName).Set("endpoint_hostname", address.Hostname);
            related.AddNode(labels, address.NodeName ?? NodeOf(address.TargetRef));
            return AddPod(labels, address.TargetRef, port.Port, port.Protocol);
        }
    }

    public IEnumerable<MetaLabels> Of(EndpointSlice slice)
    {
        if (IsOfSecondFamily(slice)) yield break;
        var common = CommonOf("endpointslice", slice.Metadata, slice.ServiceName())
            .Set("endpointslice_address_type", slice.AddressType);
        foreach (var endpoint in slice.Endpoints ?? [])
            foreach (var port in slice.Ports ?? [])
                foreach (var address in endpoint.Addresses ?? []) yield return OfAddress(address, endpoint, port);
        foreach (var other in OtherPorts(common)) yield return other;

        MetaLabels OfAddress(string address, SliceEndpoint endpoint, EndpointPort port)
        {
            var labels = common.Copy().SetAddress(address, port.Port)
                .Set("endpointslice_port", port.Port).Set("endpointslice_port_name", port.Name)
                .Set("endpointslice_port_protocol", port.Protocol)
                .Set("endpointslice_port_app_protocol", port.AppProtocol)
                .Set("endpointslice_endpoint_conditions_ready", endpoint.Conditions?.Ready)
                .Set("endpointslice_endpoint_conditions_serving", endpoint.Conditions?.Serving)
                .Set("endpointslice_endpoint_conditions_terminating", endpoint.Conditions?.Terminating)
                .Set("endpointslice_endpoint_hostname", endpoint.Hostname)
                .Set("endpointslice_endpoint_node_name", endpoint.NodeName)
                .Set("endpointslice_endpoint_zone", endpoint.Zone)
                .Set("endpointslice_address_target_kind", endpoint.TargetRef?.Kind)
                .Set("endpointslice_address_target_name", endpoint.TargetRef?.Name)
                .SetMap("endpointslice_endpoint_topology", "endpointslice_endpoint_topology_present",
                    endpoint.DeprecatedTopology);
            related.AddNode(labels, NodeOf(endpoint.TargetRef) ?? endpoint.NodeName);
            return AddPod(labels, endpoint.TargetRef, port.Port, protocol: null);
        }
    }

    private static string? NodeOf(ObjectReference? reference) => reference?.Kind == "Node" ? reference.Name : null;

    /// <summary>A dual-stack Service lists each pod in a slice for IPv4 and in one for IPv6. Only its primary family
    /// gives targets, so that no pod is scraped twice.</summary>
    private bool IsOfSecondFamily(EndpointSlice slice)
    {
        var service = objects.Services.Find(slice.Metadata.Namespace, slice.ServiceName())?.Spec;
        var isDualStack = service?.IpFamilyPolicy is "PreferDualStack" or "RequireDualStack";
        return isDualStack && service?.IpFamilies is [var primary, ..] && primary != slice.AddressType;
    }

    private MetaLabels CommonOf(string kind, ObjectMetadata about, string? service)
    {
        var labels = new MetaLabels().SetObject(kind, about);
        if (objects.Services.Find(about.Namespace, service) is { } found) labels.SetObject("service", found.Metadata);
        return related.AddNamespace(labels, about.Namespace);
    }

    /// <param name="protocol">Replaces the protocol of the container's port, unless it is null.</param>
    private MetaLabels AddPod(MetaLabels labels, ObjectReference? reference, int? port, string? protocol)
    {
        if (reference?.Kind != "Pod" || objects.Pods.Find(reference.Namespace, reference.Name) is not { } pod)
            return labels;
        if (!_pods.TryGetValue(pod.Key, out var known)) _pods[pod.Key] = known = (pod, []);
        PodLabels.AddTo(labels, pod);
        if (port is not { } number) return labels;
        known.Ports.Add(number);
        // If several containers declare the port, Prometheus takes the last one, and counts init containers last.
        foreach (var (container, isInit) in PodLabels.ContainersOf(pod).OrderBy(entry => entry.IsInit).Reverse())
        {
            if (container.Ports?.FirstOrDefault(one => one.ContainerPort == number) is not { } bound) continue;
            PodLabels.AddContainerSpec(labels, container, isInit);
            return PodLabels.AddPort(labels, bound with { Protocol = protocol ?? bound.Protocol });
        }

        return labels;
    }

    private IEnumerable<MetaLabels> OtherPorts(MetaLabels common) =>
        from known in _pods.Values
        where !string.IsNullOrEmpty(known.Pod.Status?.PodIp)
        from entry in PodLabels.ContainersOf(known.Pod)
        from port in entry.Container.Ports ?? []
        where !known.Ports.Contains(port.ContainerPort)
        select PodLabels.AddPort(
            PodLabels.AddContainerSpec(PodLabels.AddTo(common.Copy(), known.Pod), entry.Container, entry.IsInit),
            port).SetAddress(known.Pod.Status!.PodIp!, port.ContainerPort);
}
