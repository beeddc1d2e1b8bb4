using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>How Weir identifies itself to the API of the cluster.</summary>
public enum KubernetesAuthentication : byte
{
    /// <summary>With the service account of the pod that Weir runs in.</summary>
    [Spelling("serviceAccount")] ServiceAccount,

    /// <summary>With the kubeconfig file that <c>KUBECONFIG</c> names, or else <c>~/.kube/config</c>.</summary>
    [Spelling("kubeConfig")] KubeConfig,
    None,
    Tls,
}

/// <summary><c>otelcol.processor.k8sattributes</c> adds Kubernetes metadata about the originating pod to
/// resources.</summary>
[Component("otelcol.processor.k8sattributes", Exports = typeof(TelemetryExports))]
public sealed record KubernetesAttributesOptions : IValidated
{
    /// <summary>Credentials for the API of the cluster.</summary>
    [EmptyIsDefault]
    [Argument("auth_type")]
    public KubernetesAuthentication Authentication { get; init; }

    /// <summary>Only adds <c>k8s.pod.ip</c>, the address of the sender, and does not query the Kubernetes
    /// API.</summary>
    [Argument("passthrough")]
    public bool IsPassthrough { get; init; }

    /// <summary>Whether to hold telemetry until pod metadata has loaded. Otherwise, early telemetry is forwarded
    /// without metadata.</summary>
    [Argument("wait_for_metadata")]
    public bool WaitsForMetadata { get; init; }

    /// <summary>Maximum time to wait for metadata. After that, telemetry is forwarded without it.</summary>
    [Argument("wait_for_metadata_timeout")]
    [Range(Min = "0s", Max = "1h"), Clamped]
    public TimeSpan MetadataTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Accepted for compatibility, and has no effect. Weir watches the cluster for changes instead of
    /// resyncing periodically.</summary>
    [Argument("watch_sync_period")]
    public TimeSpan SyncPeriod { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long the metadata of a deleted pod is kept for late telemetry.</summary>
    [Argument("pod_delete_grace_period")]
    [Range(Min = "0s", Max = "1h")]
    public TimeSpan DeletedFor { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Metadata to add.</summary>
    [Block("extract")]
    public ExtractOptions Extract { get; init; } = new();

    /// <summary>Restricts the pods that are watched. When Weir runs on every node, each instance needs only its node's
    /// pods.</summary>
    [Block("filter")]
    public PodFilterOptions Filter { get; init; } = new();

    /// <summary>Rules that associate a resource with a pod. The first match is used. Without this block, pods are
    /// matched by IP address.</summary>
    [Block("pod_association")]
    public IReadOnlyList<PodAssociationOptions> Associations { get; init; } = [];

    /// <summary>Pods to ignore.</summary>
    [Block("exclude")]
    public ExcludeOptions Exclude { get; init; } = new();

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Authentication == KubernetesAuthentication.Tls)
        {
            problems.Add("auth_type", "tls is not supported, because it does not specify a certificate",
                "specify the certificate in a kubeconfig file and use kubeConfig");
        }
    }

    /// <param name="environment">Reads an environment variable, and returns null if it is unset.</param>
    internal KubernetesClientOptions ClientOf(Func<string, string?> environment)
    {
        if (Authentication == KubernetesAuthentication.KubeConfig)
        {
            return new KubernetesClientOptions
            {
                KubeconfigFile = environment("KUBECONFIG") is { Length: > 0 } file
                    ? file : Path.Combine(environment("HOME") ?? "/root", ".kube", "config"),
            };
        }

        var host = environment("KUBERNETES_SERVICE_HOST");
        if (Authentication != KubernetesAuthentication.None || string.IsNullOrEmpty(host)) return new();
        var address = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return new KubernetesClientOptions
        {
            ApiServer = $"https://{address}:{environment("KUBERNETES_SERVICE_PORT")}",
            Http = new HttpClientOptions { Tls = new TlsOptions { InsecureSkipVerify = true } },
        };
    }
}
