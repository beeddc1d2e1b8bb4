using Weir.Node.Kubernetes.Api;
using Weir.Node.Kubernetes.Attributes;
using Weir.Node.Kubernetes.Events;
using Weir.Node.Kubernetes.Logs;
using Weir.Node.Kubernetes.Targets;
using Weir.Node.Sources;
using Weir.Routing.Delivery;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Kubernetes;

/// <summary>Makes the components that ask a Kubernetes cluster.</summary>
/// <param name="sharing">Who does the work of clustered components; null: this node does it all.</param>
/// <param name="alloy">What sources go on from where they have no positions yet.</param>
internal sealed class KubernetesComponents(
    NodeDelivery delivery, TimeProvider time, Func<IWorkSharing?> sharing, Func<AlloyStorage> alloy)
{
    /// <summary>Every block's name and what stands behind it.</summary>
    public IReadOnlyDictionary<string, Func<IComponentHost, IComponent>> Makers =>
        new Dictionary<string, Func<IComponentHost, IComponent>>(StringComparer.Ordinal)
        {
            ["discovery.kubernetes"] = host => new KubernetesTargets(host, Open),
            ["loki.source.kubernetes"] = host => new PodLogSource(host, delivery.Positions, Open, sharing),
            ["loki.source.kubernetes_events"] = host => new EventSource(host, delivery.Positions, Open, sharing)
            {
                Alloy = alloy,
            },
            ["loki.source.podlogs"] = host => new PodLogsSource(host, delivery.Positions, Open, sharing),
            ["otelcol.processor.k8sattributes"] = host => new KubernetesAttributes(host, Open),
        };

    private KubernetesApi Open(KubernetesClientOptions options) =>
        new(KubernetesServer.Of(options, Environment.GetEnvironmentVariable), time);
}
