using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Collect.Kubernetes.Data;

/// <summary><c>remote.kubernetes.secret</c> exports the data of a Secret and keeps it current.</summary>
[Component("remote.kubernetes.secret", Exports = typeof(ObjectDataExports))]
public sealed record SecretDataOptions : ObjectDataOptions;

/// <summary><c>remote.kubernetes.configmap</c> exports the data of a ConfigMap and keeps it current.</summary>
[Component("remote.kubernetes.configmap", Exports = typeof(ObjectDataExports))]
public sealed record ConfigMapDataOptions : ObjectDataOptions;

/// <summary>Which object is read, and how often.</summary>
public abstract record ObjectDataOptions : IValidated
{
    /// <summary>Namespace of the object.</summary>
    [Argument("namespace", Required = true)]
    public string Namespace { get; init; } = "";

    /// <summary>Name of the object.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>How often the object is polled.</summary>
    [Argument("poll_frequency")]
    [Wait]
    [Range(Min = "10ms")]
    public TimeSpan PollFrequency { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Request timeout, capped at 30 seconds.</summary>
    [Argument("poll_timeout")]
    [Wait]
    [Range(Min = "1ms")]
    public TimeSpan PollTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How to reach the cluster.</summary>
    [Block("client")]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        // Reject values that are invalid as segments of a URL path.
        foreach (var (argument, value) in new[] { ("namespace", Namespace), ("name", Name) })
            if (value is "" or "." or "..") problems.Add(argument, $"\"{value}\" is not a valid Kubernetes name");
    }
}

/// <summary>Exports of <c>remote.kubernetes.secret</c> and <c>remote.kubernetes.configmap</c>.</summary>
public sealed record ObjectDataExports
{
    /// <summary>The values by key: secrets for a Secret, strings for a ConfigMap.</summary>
    [Export("data")]
    public required IReadOnlyDictionary<string, Value> Data { get; init; }
}
