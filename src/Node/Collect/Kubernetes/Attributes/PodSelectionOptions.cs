using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary><c>filter</c> restricts the pods that are watched.</summary>
public sealed record PodFilterOptions : IValidated
{
    /// <summary>Only pods on this node.</summary>
    [Argument("node")]
    public string Node { get; init; } = "";

    /// <summary>Only pods in this namespace.</summary>
    [Argument("namespace")]
    public string Namespace { get; init; } = "";

    /// <summary>Only pods with matching fields.</summary>
    [Block("field")]
    public IReadOnlyList<FilterFieldOptions> Fields { get; init; } = [];

    /// <summary>Only pods with matching labels.</summary>
    [Block("label")]
    public IReadOnlyList<FilterFieldOptions> Labels { get; init; } = [];

    /// <summary>The selectors as query parameters for the Kubernetes API, each starting with an ampersand.</summary>
    internal string Query
    {
        get
        {
            var fields = Fields.Select(one => one.Selector);
            if (Node.Length > 0) fields = fields.Append($"spec.nodeName={Node}");
            return Part("labelSelector", Labels.Select(one => one.Selector)) + Part("fieldSelector", fields);
        }
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Fields.Any(field => field.Operation is FilterOperation.Exists or FilterOperation.DoesNotExist))
            problems.Add("field", "fields support only comparisons", "set op to equals or not-equals");
    }

    private static string Part(string name, IEnumerable<string> selectors) =>
        string.Join(',', selectors) is { Length: > 0 } all ? $"&{name}={Uri.EscapeDataString(all)}" : "";
}

/// <summary>How a field or label is compared.</summary>
public enum FilterOperation : byte
{
    [Spelling("equals")] Equal,
    [Spelling("not-equals")] NotEqual,

    /// <summary>Matches if the label is present. Like <see cref="DoesNotExist"/>, it is not valid for fields.</summary>
    Exists,
    [Spelling("does-not-exist")] DoesNotExist,
}

/// <summary>A condition for pods.</summary>
public sealed record FilterFieldOptions
{
    /// <summary>Name of the field or label.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>Value to compare with.</summary>
    [Argument("value")]
    public string Value { get; init; } = "";

    /// <summary>Comparison operator. Fields support only <c>equals</c> and <c>not-equals</c>.</summary>
    [EmptyIsDefault]
    [Argument("op")]
    public FilterOperation Operation { get; init; }

    internal string Selector => Operation switch
    {
        FilterOperation.Exists => Key,
        FilterOperation.DoesNotExist => $"!{Key}",
        FilterOperation.NotEqual => $"{Key}!={Value}",
        _ => $"{Key}={Value}",
    };
}

/// <summary><c>pod_association</c> is a rule that finds the pod of a resource. All its sources must match.</summary>
public sealed record PodAssociationOptions
{
    /// <summary>The values that must match between a resource and its pod.</summary>
    [Block("source")]
    public IReadOnlyList<PodSourceOptions> Sources { get; init; } = [];
}

/// <summary>The origin of a value that is used to find a pod.</summary>
public enum PodSourceKind : byte
{
    /// <summary>An attribute of the resource.</summary>
    ResourceAttribute,

    /// <summary>The address that the request came from.</summary>
    Connection,
}

/// <summary><c>source</c> specifies a value that must match between a resource and its pod.</summary>
public sealed record PodSourceOptions : IValidated
{
    /// <summary>Where the value comes from. <c>resource_attribute</c> is the attribute given by <c>name</c>, and
    /// <c>connection</c> is the address that the request came from.</summary>
    [Argument("from", Required = true)]
    public PodSourceKind From { get; init; }

    /// <summary>Name of the attribute, for example <c>k8s.pod.ip</c>.</summary>
    [Argument("name")]
    public string Name { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (From == PodSourceKind.ResourceAttribute && Name.Length == 0)
            problems.Add("name", "the attribute name is required", "set name = \"k8s.pod.ip\"");
    }
}

/// <summary><c>exclude</c> lists pods whose metadata is not added.</summary>
public sealed record ExcludeOptions
{
    private static readonly ExcludedPodOptions[] Defaults =
        [new() { Name = "jaeger-agent" }, new() { Name = "jaeger-collector" }];

    /// <summary>Pods to ignore. Defaults to <c>jaeger-agent</c> and <c>jaeger-collector</c>.</summary>
    [Block("pod")]
    public IReadOnlyList<ExcludedPodOptions> Pods { get; init; } = [];

    internal IReadOnlyList<ExcludedPodOptions> Excluded => Pods.Count > 0 ? Pods : Defaults;
}

/// <summary>Selects pods by name.</summary>
public sealed record ExcludedPodOptions : IValidated
{
    /// <summary>Regular expression that matches any part of the pod name.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!GoRegex.TryCompile(Name, out _, out var error)) problems.Add("name", error);
    }
}
