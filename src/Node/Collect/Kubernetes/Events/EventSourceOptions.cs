using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Events;

/// <summary>How an event becomes a line.</summary>
public enum EventFormat : byte
{
    /// <summary>Pairs like <c>reason=BackOff</c>.</summary>
    Logfmt,

    /// <summary>A JSON object with the same fields as the logfmt format.</summary>
    Json,
}

/// <summary><c>loki.source.kubernetes_events</c> collects Kubernetes events as log lines.</summary>
[Component("loki.source.kubernetes_events")]
public sealed record EventSourceOptions : IClusteredOptions, IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Value of the <c>job</c> label.</summary>
    [Argument("job_name")]
    public string JobName { get; init; } = "loki.source.kubernetes_events";

    /// <summary>Format of the log lines.</summary>
    [Argument("log_format")]
    public EventFormat Format { get; init; }

    /// <summary>Namespaces to watch for events. If empty, all namespaces are watched.</summary>
    [Argument("namespaces")]
    public IReadOnlyList<string> Namespaces { get; init; } = [];

    /// <summary>Address and credentials of the cluster.</summary>
    [Block("client")]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <summary>Makes only one Weir node read the events of each namespace.</summary>
    [Block("clustering")]
    public EventClusteringOptions? Clustering { get; init; }

    /// <summary>Also watches the workloads of these namespaces, for <c>weir services</c> and its findings.</summary>
    [Block("workloads")]
    public WorkloadOptions? Workloads { get; init; }

    /// <inheritdoc/>
    public bool IsClustered => Clustering is { Enabled: true };

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (JobName.Length == 0)
            problems.Add("job_name", "must not be empty", "to remove the label, send the lines through a loki.relabel");
        var agentNamespace = Workloads?.Agents.Split('/')[0] ?? "";
        if (agentNamespace.Length > 0 && Namespaces.Count > 0 && !Namespaces.Contains(agentNamespace))
            problems.Add("namespaces", "must include the namespace of the agents", "add it, or remove agents");
    }
}

/// <summary><c>workloads</c> reports crash loops, stuck pods, failed Jobs and rollouts. Use it on one node for each
/// cluster.</summary>
public sealed record WorkloadOptions : IValidated
{
    /// <summary>The DaemonSet that collects pod logs, as <c>NAMESPACE/NAME</c>. If this is set, Weir reports a problem
    /// for each ready Kubernetes node on which the DaemonSet should have a working pod but has none.</summary>
    [Argument("agents")]
    public string Agents { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Agents.Length > 0 && Agents.Split('/') is not [{ Length: > 0 }, { Length: > 0 }])
            problems.Add("agents", "must be NAMESPACE/NAME", "for example, write \"weir/weir-agent\"");
    }
}

/// <summary><c>clustering</c> lets one of the nodes that have this component read the events.</summary>
public sealed record EventClusteringOptions
{
    /// <summary>Enables clustering. Otherwise every node reads all events.</summary>
    [Argument("enabled", Required = true)]
    public bool Enabled { get; init; }
}
