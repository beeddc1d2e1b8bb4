using System.CommandLine;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Flags of Alloy and Promtail that have no effect in Weir. They are accepted so that an unchanged unit or
/// Compose file can start it.</summary>
/// <param name="further">Additional flags with a value that have no effect only for this command.</param>
internal sealed class IdleFlags(params string[] further)
{
    private const string Description = "Accepted for compatibility. Has no effect.";

    private readonly Option[] _flags =
    [
        .. Values(further),
        .. Switches(
            "--server.http.enable-pprof", "--server.http.disable-support-bundle", "--disable-reporting",
            "--feature.community-components.enabled", "--cluster.enabled", "--cluster.enable-tls",
            "--print-config-stderr", "--log-config-reverse-order", "--positions.ignore-invalid-yaml",
            "--server.register-instrumentation", "--server.http.enable-graphql",
            "--server.http.enable-graphql-playground", "--feature.prometheus.direct-fanout.enabled",
            "--cluster.use-discovery-v1"),
        .. Values(
            "--server.http.memory-addr",
            "--feature.component-shutdown-deadline", "--feature.prometheus.metric-validation-scheme",
            "--windows.priority", "--cluster.join-addresses", "--cluster.discover-peers",
            "--cluster.rejoin-interval", "--cluster.advertise-address", "--cluster.advertise-interfaces",
            "--cluster.max-join-peers", "--cluster.tls-ca-path", "--cluster.tls-cert-path", "--cluster.tls-key-path",
            "--cluster.tls-server-name", "--cluster.wait-for-size", "--cluster.wait-timeout",
            "--positions.sync-period", "--server.grpc-listen-address", "--server.grpc-listen-port",
            "--server.graceful-shutdown-timeout"),
        // Tuning of Promtail's own HTTP and gRPC servers.
        .. Switches(
            "--server.cluster-validation.grpc.enabled", "--server.cluster-validation.grpc.soft-validation",
            "--server.cluster-validation.http.enabled", "--server.cluster-validation.http.soft-validation",
            "--server.enable-runtime-reload", "--server.grpc-collect-max-streams-by-conn",
            "--server.grpc.keepalive.ping-without-stream-allowed", "--server.grpc.recv-buffer-pools-enabled",
            "--server.grpc.stats-tracking-enabled", "--server.http-log-closed-connections-without-response-enabled",
            "--server.log-request-at-info-level-enabled", "--server.log-request-headers",
            "--server.log-source-ips-enabled", "--server.log-source-ips-full", "--server.profiling_enabled",
            "--server.proxy-protocol-enabled", "--server.report-grpc-codes-in-instrumentation-label-enabled",
            "--server.trace-request-headers", "--tracing.enabled"),
        .. Values(
            "--server.cluster-validation.http.excluded-paths",
            "--server.cluster-validation.http.excluded-user-agents", "--server.cluster-validation.label",
            "--server.grpc-conn-limit", "--server.grpc-listen-network", "--server.grpc-max-concurrent-streams",
            "--server.grpc-max-recv-msg-size-bytes", "--server.grpc-max-send-msg-size-bytes",
            "--server.grpc-tls-ca-path", "--server.grpc-tls-cert-path", "--server.grpc-tls-client-auth",
            "--server.grpc-tls-key-path", "--server.grpc.keepalive.max-connection-age",
            "--server.grpc.keepalive.max-connection-age-grace", "--server.grpc.keepalive.max-connection-idle",
            "--server.grpc.keepalive.min-time-between-pings", "--server.grpc.keepalive.time",
            "--server.grpc.keepalive.timeout", "--server.grpc.num-workers", "--server.http-conn-limit",
            "--server.http-idle-timeout", "--server.http-listen-network", "--server.http-read-header-timeout",
            "--server.http-read-timeout", "--server.http-write-timeout", "--server.log-request-headers-exclude-list",
            "--server.log-source-ips-header", "--server.log-source-ips-regex", "--server.throughput.latency-cutoff",
            "--server.throughput.unit", "--server.tls-cipher-suites", "--server.tls-min-version",
            "--server.trace-request-headers-exclude-list"),
    ];

    public void AddTo(Command command)
    {
        foreach (var flag in _flags) command.Add(flag);
    }

    /// <returns>The flags that were given, so that the user can be warned that they have no effect.</returns>
    public IReadOnlyList<string> Given(ParseResult parsed) =>
        [.. _flags.Where(flag => parsed.GetResult(flag) is { Implicit: false }).Select(flag => flag.Name)];

    private static IEnumerable<Option> Switches(params string[] names) =>
        names.Select(name => new Option<bool>(name) { Description = Description, Hidden = true });

    // Go programs accept a flag several times.
    private static IEnumerable<Option> Values(params string[] names) =>
        names.Select(name => new Option<string[]>(name) { Description = Description, Hidden = true });
}
