using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Docker;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary><c>prometheus.exporter.cadvisor</c> exposes metrics of containers and cgroups with the names
/// that cAdvisor uses.</summary>
[Component("prometheus.exporter.cadvisor", Exports = typeof(DiscoveredTargets))]
public sealed record ContainerExporterOptions : IValidated
{
    private const string ContainerdHostDefault = "/run/containerd/containerd.sock";
    private const string ContainerdNamespaceDefault = "k8s.io";

    /// <summary>Whether all labels of a container become labels of its metrics. Otherwise only those in
    /// <c>allowlisted_container_labels</c> do.</summary>
    [Argument("store_container_labels")]
    public bool StoreLabels { get; init; } = true;

    /// <summary>Labels of containers that become labels of their metrics.</summary>
    [Argument("allowlisted_container_labels")]
    public IReadOnlyList<string> AllowedLabels { get; init; } = [];

    /// <summary>Prefixes of environment variables that become labels.</summary>
    [Argument("env_metadata_allowlist")]
    public IReadOnlyList<string> AllowedVariables { get; init; } = [];

    /// <summary>Kinds of metrics to expose. Defaults to all that are not disabled.</summary>
    [Argument("enabled_metrics")]
    public IReadOnlyList<string> EnabledMetrics { get; init; } = [];

    /// <summary>Kinds of metrics to disable. If not set, <c>tcp</c>, <c>udp</c> and <c>process</c> are disabled, as in
    /// cAdvisor. Ignored if <c>enabled_metrics</c> is not empty.</summary>
    [Argument("disabled_metrics")]
    public IReadOnlyList<string>? DisabledMetrics { get; init; }

    /// <summary>Excludes cgroups that are not containers, except the root and those in
    /// <c>raw_cgroup_prefix_allowlist</c>.</summary>
    [Argument("docker_only")]
    public bool DockerOnly { get; init; }

    /// <summary>Path prefixes of the non-container cgroups to expose. If empty, all are exposed unless
    /// <c>docker_only</c> is set. The cgroups of systemd's mount units are never exposed.</summary>
    [Argument("raw_cgroup_prefix_allowlist")]
    public IReadOnlyList<string> AllowedCgroups { get; init; } = [];

    /// <summary>Excludes the root cgroup, which is the whole host.</summary>
    [Argument("disable_root_cgroup_stats")]
    public bool DisableRoot { get; init; }

    /// <summary>Address of the Docker engine.</summary>
    [Argument("docker_host")]
    public string DockerHost { get; init; } = "unix:///var/run/docker.sock";

    /// <summary>Whether to use TLS for the Docker engine.</summary>
    [Argument("use_docker_tls")]
    public bool UseDockerTls { get; init; }

    /// <summary>File with the certificate authority of the Docker engine.</summary>
    [Argument("docker_tls_ca")]
    public string DockerTlsCa { get; init; } = "ca.pem";

    /// <summary>File with the client's certificate.</summary>
    [Argument("docker_tls_cert")]
    public string DockerTlsCertificate { get; init; } = "cert.pem";

    /// <summary>File with the client's key.</summary>
    [Argument("docker_tls_key")]
    public string DockerTlsKey { get; init; } = "key.pem";

    /// <summary>Has no effect: values are read when they are scraped.</summary>
    [Argument("storage_duration")]
    public TimeSpan StorageDuration { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Has no effect.</summary>
    [Argument("containerd_host")]
    public string ContainerdHost { get; init; } = ContainerdHostDefault;

    /// <summary>Has no effect.</summary>
    [Argument("containerd_namespace")]
    public string ContainerdNamespace { get; init; } = ContainerdNamespaceDefault;

    /// <summary>Has no effect.</summary>
    [Argument("perf_events_config")]
    public string PerfEventsConfig { get; init; } = "";

    /// <summary>Has no effect.</summary>
    [Argument("resctrl_interval")]
    public TimeSpan ResctrlInterval { get; init; }

    internal ContainerMetricKinds Kinds => ContainerMetricKindNames.Choose(EnabledMetrics, DisabledMetrics);

    /// <summary>The HTTP client options for an engine at a network address.</summary>
    internal HttpClientOptions DockerClient => new()
    {
        Tls = UseDockerTls
            ? new TlsOptions
            {
                CaFile = DockerTlsCa, CertificateFile = DockerTlsCertificate, KeyFile = DockerTlsKey,
            }
            : null,
    };

    /// <summary>Arguments that are set and have no effect.</summary>
    internal IEnumerable<string> Unused
    {
        get
        {
            if (ContainerdHost != ContainerdHostDefault) yield return "containerd_host";
            if (ContainerdNamespace != ContainerdNamespaceDefault) yield return "containerd_namespace";
            if (PerfEventsConfig.Length > 0) yield return "perf_events_config";
            if (ResctrlInterval > TimeSpan.Zero) yield return "resctrl_interval";
            foreach (var kind in EnabledMetrics.Where(kind => !ContainerMetricKindNames.IsWritten(kind)))
                yield return $"\"{kind}\" in enabled_metrics";
        }
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        CheckKinds("enabled_metrics", EnabledMetrics, problems);
        CheckKinds("disabled_metrics", DisabledMetrics ?? [], problems);
        if (Docker.DockerHost.ProblemOf(DockerHost) is { } problem)
            problems.Add("docker_host", problem, Docker.DockerHost.Hint);
    }

    private static void CheckKinds(string argument, IReadOnlyList<string> kinds, OptionProblems problems)
    {
        foreach (var kind in kinds.Where(kind => !ContainerMetricKindNames.IsKnown(kind)))
        {
            problems.Add(argument, $"\"{kind}\" is not a known metric kind",
                "one of " + string.Join(", ", ContainerMetricKindNames.All.Order(StringComparer.Ordinal)));
        }
    }
}
