using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary><c>loki.source.kubernetes</c> reads the logs of pods through the API of a Kubernetes cluster.</summary>
[Component("loki.source.kubernetes")]
public sealed record PodLogOptions : IClusteredOptions
{
    /// <summary>Containers from <c>discovery.kubernetes</c> with the role pod. A target is ignored if it lacks the
    /// namespace, the pod name, the container name or the pod UID.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Address and credentials of the cluster.</summary>
    [Block("client")]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <summary>Distributes the containers across Weir nodes.</summary>
    [Block("clustering")]
    public PodClusteringOptions? Clustering { get; init; }

    /// <inheritdoc/>
    public bool IsClustered => Clustering is { Enabled: true };
}

/// <summary><c>clustering</c> distributes the containers across the nodes that have this component.</summary>
public sealed record PodClusteringOptions
{
    /// <summary>Enables clustering.</summary>
    [Argument("enabled", Required = true)]
    public bool Enabled { get; init; }
}
