using Weir.Node.Collect.Kubernetes.Api;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Labels of pods and their containers.</summary>
internal static class PodLabels
{
    public static MetaLabels AddTo(MetaLabels labels, Pod pod)
    {
        var controller = pod.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller);
        var ready = pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready")?.Status;
        return labels.SetObject("pod", pod.Metadata)
            .Set("pod_ip", pod.Status?.PodIp)
            .Set("pod_ready", ready?.ToLowerInvariant() ?? "unknown")
            .Set("pod_phase", pod.Status?.Phase)
            .Set("pod_node_name", pod.Spec?.NodeName)
            .Set("pod_host_ip", pod.Status?.HostIp)
            .Set("pod_uid", pod.Metadata.Uid)
            .Set("pod_controller_kind", controller?.Kind)
            .Set("pod_controller_name", controller?.Name);
    }

    public static IEnumerable<(Container Container, bool IsInit)> ContainersOf(Pod pod) =>
        (pod.Spec?.InitContainers ?? []).Select(one => (one, true))
            .Concat((pod.Spec?.Containers ?? []).Select(one => (one, false)));

    /// <summary>Adds the labels of a container, including its id.</summary>
    public static MetaLabels AddContainer(MetaLabels labels, Pod pod, Container container, bool isInit)
    {
        var states = isInit ? pod.Status?.InitContainerStatuses : pod.Status?.ContainerStatuses;
        return AddContainerSpec(labels, container, isInit)
            .Set("pod_container_id", states?.FirstOrDefault(one => one.Name == container.Name)?.ContainerId);
    }

    /// <summary>Adds the labels of a container without its id, which Prometheus omits for endpoints.</summary>
    public static MetaLabels AddContainerSpec(MetaLabels labels, Container container, bool isInit) => labels
        .Set("pod_container_name", container.Name)
        .Set("pod_container_image", container.Image)
        .Set("pod_container_init", isInit);

    public static MetaLabels AddPort(MetaLabels labels, PodPort port) => labels
        .Set("pod_container_port_name", port.Name)
        .Set("pod_container_port_number", port.ContainerPort)
        .Set("pod_container_port_protocol", port.Protocol);
}
