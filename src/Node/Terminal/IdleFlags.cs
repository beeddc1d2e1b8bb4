using System.CommandLine;

namespace Weir.Node.Terminal;

/// <summary>Flags of Alloy and Promtail that mean nothing to Weir, taken so that a unit file or compose file starts it
/// unchanged.</summary>
/// <param name="further">Flags with a value that mean nothing to this command alone.</param>
internal sealed class IdleFlags(params string[] further)
{
    private const string Description = "Taken for compatibility; without effect.";

    private readonly Option[] _flags =
    [
        .. Values(further),
        .. Switches(
            "--server.http.enable-pprof", "--server.http.disable-support-bundle", "--disable-reporting",
            "--feature.community-components.enabled", "--cluster.enabled", "--cluster.enable-tls",
            "--print-config-stderr", "--log-config-reverse-order", "--positions.ignore-invalid-yaml",
            "--server.register-instrumentation"),
        .. Values(
            "--server.http.ui-path-prefix", "--server.http.memory-addr",
            "--feature.component-shutdown-deadline", "--feature.prometheus.metric-validation-scheme",
            "--windows.priority", "--cluster.join-addresses", "--cluster.discover-peers",
            "--cluster.rejoin-interval", "--cluster.advertise-address", "--cluster.advertise-interfaces",
            "--cluster.max-join-peers", "--cluster.tls-ca-path", "--cluster.tls-cert-path", "--cluster.tls-key-path",
            "--cluster.tls-server-name", "--cluster.wait-for-size", "--cluster.wait-timeout",
            "--positions.sync-period", "--server.grpc-listen-address", "--server.grpc-listen-port",
            "--server.graceful-shutdown-timeout"),
    ];

    public void AddTo(Command command)
    {
        foreach (var flag in _flags) command.Add(flag);
    }

    /// <returns>Those that were given: nobody should believe that they do something.</returns>
    public IReadOnlyList<string> Given(ParseResult parsed) =>
        [.. _flags.Where(flag => parsed.GetResult(flag) is { Implicit: false }).Select(flag => flag.Name)];

    private static IEnumerable<Option> Switches(params string[] names) =>
        names.Select(name => new Option<bool>(name) { Description = Description, Hidden = true });

    private static IEnumerable<Option> Values(params string[] names) =>
        names.Select(name => new Option<string>(name) { Description = Description, Hidden = true });
}
