using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary><c>loki.source.podlogs</c> reads the logs of the pods that <c>PodLogs</c> objects of a cluster
/// select.</summary>
[Component("loki.source.podlogs")]
public sealed record PodLogsOptions : IClusteredOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Whether lines keep the <c>__meta_kubernetes_…</c> labels for downstream components.</summary>
    [Argument("preserve_discovered_labels")]
    public bool PreservesDiscoveredLabels { get; init; }

    /// <summary>Whether containers without a stored position are read from the end of their log instead of the
    /// beginning.</summary>
    [Argument("tail_from_end")]
    public bool TailFromEnd { get; init; }

    /// <summary>Address and credentials of the cluster.</summary>
    [Block("client")]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <summary>Distributes the containers across Weir nodes.</summary>
    [Block("clustering")]
    public PodClusteringOptions? Clustering { get; init; }

    /// <summary>Selects the <c>PodLogs</c> objects to use.</summary>
    [Block("selector")]
    public LabelSelectorOptions Selector { get; init; } = new();

    /// <summary>Selects the namespaces in which <c>PodLogs</c> objects are discovered.</summary>
    [Block("namespace_selector")]
    public LabelSelectorOptions NamespaceSelector { get; init; } = new();

    /// <summary>Reads only the pods of one node.</summary>
    [Block("node_filter")]
    public NodeFilterOptions NodeFilter { get; init; } = new();

    /// <inheritdoc/>
    public bool IsClustered => Clustering is { Enabled: true };
}

/// <summary><c>node_filter</c> selects the pods of one node.</summary>
public sealed record NodeFilterOptions
{
    /// <summary>Enables the node filter.</summary>
    [Argument("enabled")]
    public bool Enabled { get; init; }

    /// <summary>Name of the node. Defaults to the environment variable <c>NODE_NAME</c>.</summary>
    [Argument("node_name")]
    public string NodeName { get; init; } = "";
}

/// <summary>Selects objects by their labels. All conditions have to match.</summary>
public sealed record LabelSelectorOptions
{
    /// <summary>Labels with their values.</summary>
    [Argument("match_labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>A condition for a label.</summary>
    [Block("match_expression")]
    public IReadOnlyList<MatchExpressionOptions> Expressions { get; init; } = [];

    internal LabelSelector Selector => new(Labels,
        [.. Expressions.Select(one => new LabelCondition(one.Key, one.Operator, one.Values))]);
}

/// <summary><c>match_expression</c> is a condition for a label.</summary>
public sealed record MatchExpressionOptions : IValidated
{
    /// <summary>Name of the label.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary><c>In</c>, <c>NotIn</c>, <c>Exists</c> or <c>DoesNotExist</c>.</summary>
    [Argument("operator", Required = true)]
    public string Operator { get; init; } = "";

    /// <summary>Values for <c>In</c> and <c>NotIn</c>.</summary>
    [Argument("values")]
    public IReadOnlyList<string> Values { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Operator is not ("In" or "NotIn" or "Exists" or "DoesNotExist"))
            problems.Add("operator", $"\"{Operator}\" is not supported", "use In, NotIn, Exists or DoesNotExist");
        if (Operator is "In" or "NotIn" && Values.Count == 0) problems.Add("values", $"{Operator} requires values");
    }
}
