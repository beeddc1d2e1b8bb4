using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary><c>extract</c> selects the metadata to add to resources. Existing attributes are not overwritten.</summary>
public sealed record ExtractOptions : IValidated
{
    private static readonly string[] Defaults =
    [
        "container.image.name", "container.image.tag", "k8s.deployment.name", "k8s.namespace.name", "k8s.node.name",
        "k8s.pod.name", "k8s.pod.start_time", "k8s.pod.uid",
    ];

    /// <summary>Names of the attributes to add. If a pod has several containers, container attributes require
    /// <c>k8s.container.name</c> or <c>container.id</c> in the resource.</summary>
    [Argument("metadata")]
    public IReadOnlyList<string> Metadata { get; init; } = Defaults;

    /// <summary>Accepted for compatibility, and has no effect. Weir always derives a Deployment's name from the name of
    /// the pod's ReplicaSet.</summary>
    [Argument("deployment_name_from_replicaset")]
    public bool DeploymentFromReplicaSet { get; init; } = true;

    /// <summary>Whether annotations <c>resource.opentelemetry.io/NAME</c> of a pod are added as <c>NAME</c>.</summary>
    [Argument("otel_annotations")]
    public bool TakesOtelAnnotations { get; init; }

    /// <summary>Annotations that are added.</summary>
    [Block("annotation")]
    public IReadOnlyList<ExtractFieldOptions> Annotations { get; init; } = [];

    /// <summary>Labels that are added.</summary>
    [Block("label")]
    public IReadOnlyList<ExtractFieldOptions> Labels { get; init; } = [];

    /// <summary>The configured attribute names, or the defaults if the list is empty.</summary>
    internal IReadOnlyList<string> Names => Metadata.Count > 0 ? Metadata : Defaults;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var name in Metadata.Where(name => !MetadataNames.All.Contains(name)))
            problems.Add("metadata", $"\"{name}\" is not a supported pod attribute", $"use {MetadataNames.Listed}");
    }
}

/// <summary>An object that labels and annotations are taken from.</summary>
public enum MetadataOwner : byte
{
    Pod,
    Namespace,
    Node,
    Deployment,
    [Spelling("replicaset")] ReplicaSet,
    [Spelling("statefulset")] StatefulSet,
    [Spelling("daemonset")] DaemonSet,
    Job,
}

/// <summary>Selects one label or annotation by name, or several by a pattern.</summary>
public sealed record ExtractFieldOptions : IValidated
{
    /// <summary>Kind of object to read the label or annotation from.</summary>
    [EmptyIsDefault]
    [Argument("from")]
    public MetadataOwner From { get; init; }

    /// <summary>Name of the label or annotation.</summary>
    [Argument("key")]
    public string Key { get; init; } = "";

    /// <summary>Regular expression that the whole name must match, instead of <c>key</c>.</summary>
    [Argument("key_regex")]
    public string KeyPattern { get; init; } = "";

    /// <summary>Name of the attribute; <c>$1</c> is the first group of <c>key_regex</c>. Defaults to a name such as
    /// <c>k8s.pod.labels.KEY</c>.</summary>
    [Argument("tag_name")]
    public string AttributeName { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Key.Length > 0 && KeyPattern.Length > 0) problems.Add("key", "is mutually exclusive with key_regex");
        if (Key.Length == 0 && KeyPattern.Length == 0)
            problems.Warn("key", "it is not set, so the block extracts nothing", "set key or key_regex");
        if (!GoRegex.TryCompileAnchored(KeyPattern, out _, out var error)) problems.Add("key_regex", error);
    }
}
