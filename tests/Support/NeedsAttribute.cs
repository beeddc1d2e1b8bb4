namespace Weir.Support;

/// <summary>Skips a test, or all tests of a class, on a machine that lacks one of these. The skip says what lacks.
/// </summary>
/// <remarks>xunit makes the fixtures of skipped tests too: a fixture that starts a server asks <see cref="Has"/>.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class NeedsAttribute(params Need[] needs) : Attribute
{
    /// <summary>All of them must be met.</summary>
    public IReadOnlyList<Need> Needs { get; } = needs;

    /// <summary>The reason for a skip, as in "needs root"; null when the test can run.</summary>
    public string? SkipReason =>
        Needs.Select(FindLacking).FirstOrDefault(lacking => lacking is not null) is { } first ? $"needs {first}" : null;

    /// <summary>Whether this machine and this user meet a need.</summary>
    public static bool Has(Need need) => FindLacking(need) is null;

    /// <summary>Looks in PATH, and in the folder that WEIR_KUBERNETES names.</summary>
    /// <returns>Null: there is no such program.</returns>
    public static string? FindProgram(string program) =>
        $"{Environment.GetEnvironmentVariable("WEIR_KUBERNETES")}:{Environment.GetEnvironmentVariable("PATH")}"
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(Path.Exists);

    private static string? FindLacking(Need need) => need switch
    {
        Need.Root => Environment.IsPrivilegedProcess ? null : "root",
        Need.Alertmanager => Package("prometheus-alertmanager", "prometheus-alertmanager"),
        Need.Caddy => Package("caddy", "caddy"),
        Need.Chromium => Package("chromium", "/usr/bin/chromium"),
        Need.Curl => Package("curl", "curl"),
        Need.Docker => FindLacking(Need.Root) ?? Package("docker.io", "dockerd") ?? Package("busybox-static", "busybox")
            ?? Package("curl", "curl"),
        Need.Docker26 => FindLacking(Need.Docker) ?? (Path.Exists(Environment.GetEnvironmentVariable("WEIR_DOCKER_26"))
            ? null : "Docker 26: WEIR_DOCKER_26 names its folder, and ./test.sh unpacks it on Debian"),
        Need.Faketime => Package("faketime", "faketime"),
        Need.FormerRelease => Environment.GetEnvironmentVariable("WEIR_OLD") is { Length: > 0 }
            ? null : "the former release: WEIR_OLD names its program, and ./test.sh builds it from the git history",
        Need.Java => Package("default-jdk-headless", "javac"),
        Need.Journald => FindLacking(Need.Root) ?? Package("systemd", "/lib/systemd/systemd-journald"),
        Need.JournalRemote => Package("systemd-journal-remote", "/lib/systemd/systemd-journal-remote"),
        Need.Kcat => Package("kcat", "kcat"),
        Need.Kubernetes => FindProgram("kube-apiserver") is not null && FindProgram("etcd") is not null
            ? null : "kube-apiserver and etcd: ./test.sh installs them where micromamba is",
        Need.Logrotate => Package("logrotate", "/usr/sbin/logrotate"),
        Need.Loki => Environment.GetEnvironmentVariable("WEIR_LOKI") is { Length: > 0 }
            ? null : "Loki: WEIR_LOKI names its binary",
        Need.MkDocs => Package("mkdocs-material", "/usr/share/mkdocs/themes/material"),
        Need.Namespaces => FindLacking(Need.Root) ?? Package("iproute2", "ip") ?? Package("nftables", "nft"),
        Need.NativeBuild => Environment.GetEnvironmentVariable("WEIR_BINARY") is { Length: > 0 }
            ? null : "the native build: WEIR_BINARY names it, and ./test.sh builds it",
        Need.Haproxy => Package("haproxy", "/usr/sbin/haproxy"),
        Need.Nginx => Package("nginx", "/usr/sbin/nginx"),
        Need.BlackboxExporter => Package("prometheus-blackbox-exporter", "prometheus-blackbox-exporter"),
        Need.Pushgateway => Package("prometheus-pushgateway", "prometheus-pushgateway"),
        Need.NodeExporter => Package("prometheus-node-exporter", "prometheus-node-exporter"),
        Need.Npm => Package("npm", "npm"),
        Need.Podman => FindLacking(Need.Docker) ?? Package("podman", "podman"),
        Need.Postgres => FindLacking(Need.Root) ?? Package("postgresql", "pg_ctlcluster"),
        Need.ProcessExporter => Package("prometheus-process-exporter", "prometheus-process-exporter"),
        Need.Prometheus => Package("prometheus", "promtool"),
        Need.RabbitMq => Package("rabbitmq-server", "/usr/lib/rabbitmq/lib"),
        Need.Promtail => Environment.GetEnvironmentVariable("WEIR_PROMTAIL") is { Length: > 0 }
            ? null : "Promtail: WEIR_PROMTAIL names its binary",
        Need.Tinyproxy => Package("tinyproxy-bin", "tinyproxy"),
        Need.Tmux => Package("tmux", "tmux"),
        _ => throw new ArgumentOutOfRangeException(nameof(need)),
    };

    private static string? Package(string package, string programOrPath) =>
        FindProgram(programOrPath) is null ? $"the package {package}" : null;
}
