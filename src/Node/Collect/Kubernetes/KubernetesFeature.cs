using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Attributes;
using Weir.Node.Collect.Kubernetes.Data;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Features;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes;

/// <summary>Registers the components that use the Kubernetes API.</summary>
internal sealed class KubernetesFeature(AlloyStorage alloy, LogFileSystem files) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node)
    {
        return new()
        {
            ["discovery.kubernetes"] = host => new KubernetesTargets(host, node.Positions, Open)
            {
                FileSystem = files, Watches = node.Watches,
            },
            ["loki.source.kubernetes"] = host => new PodLogSource(host, node.Positions, Open, Sharing),
            ["loki.source.kubernetes_events"] = host => new EventSource(host, node.Positions, Open, Sharing)
            {
                Alloy = () => alloy,
            },
            ["loki.source.podlogs"] = host => new PodLogsSource(host, node.Positions, Open, Sharing),
            ["otelcol.processor.k8sattributes"] = host => new KubernetesAttributes(host, Open),
            ["remote.kubernetes.configmap"] = host => new ObjectData(host, Open),
            ["remote.kubernetes.secret"] = host => new ObjectData(host, Open),
        };

        IWorkSharing? Sharing() => node.Sharing;

        KubernetesApi Open(KubernetesClientOptions options) => KubernetesApi.Open(options, node.Time);
    }
}
