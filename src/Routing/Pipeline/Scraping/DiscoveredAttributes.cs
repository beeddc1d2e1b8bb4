using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>Derives OpenTelemetry resource attributes from the labels of Kubernetes service discovery.</summary>
internal static class DiscoveredAttributes
{
    private const string Prefix = "__meta_kubernetes_";

    public static LabelSet Create(IReadOnlyDictionary<string, string> target, LabelSets sets)
    {
        var attributes = new List<Label>();
        Add("k8s.namespace.name", "namespace");
        Add("k8s.pod.name", "pod_name");
        Add("k8s.pod.uid", "pod_uid");
        Add("k8s.container.name", "pod_container_name");
        Add("k8s.node.name", "node_name");
        Add("k8s.node.name", "endpoint_node_name");
        Add("k8s.node.name", "pod_node_name");
        var controller = target.GetValueOrDefault(Prefix + "pod_controller_kind");
        if (controller is "ReplicaSet" or "DaemonSet" or "StatefulSet" or "Job" or "CronJob")
            Add($"k8s.{controller.ToLowerInvariant()}.name", "pod_controller_name");
        return sets.Of([.. attributes]);

        void Add(string attribute, string label)
        {
            var value = target.GetValueOrDefault(Prefix + label, "");
            if (value.Length > 0) attributes.Add(new Label(attribute, value));
        }
    }
}
