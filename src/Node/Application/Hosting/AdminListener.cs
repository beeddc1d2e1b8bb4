using System.Net;
using System.Net.Sockets;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Docker;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Hosting;

/// <summary>Decides where the admin endpoint listens and who may use it. Both depend on whether the node replaces
/// Promtail or Alloy.</summary>
/// <param name="early">The configuration as it was at the start; null for the built-in one.</param>
internal sealed class AdminListener(NodeSettings settings, ReadConfiguration? early, IProcessLog log)
{
    public static ProbeWords GetProbeWords(Dialect dialect) => dialect switch
    {
        Dialect.Alloy => ProbeWords.Alloy,
        Dialect.Promtail => ProbeWords.Promtail,
        _ => ProbeWords.None,
    };

    /// <summary>Writes the admin address to a file, so that <c>weir</c> commands in the same container find the node.
    /// Only the container's main node does so, and not a second node that is started beside it.</summary>
    public static void PublishInContainer(Uri address)
    {
        // Under a shell script, or in the host's process namespace, the main node is not process 1. So in Weir's image
        // with its storage volume, a node also counts as the main one if no other has published an address.
        var isWrapped = ImageVolume.Find() is not null && ContainerAddress.Read() is null;
        if (OwnContainer.IsMainProcess() || isWrapped) ContainerAddress.Publish(address);
    }

    public IPEndPoint ChooseEndpoint() =>
        settings.Address ?? FindPromtailEndpoint() ?? FindServerBlockEndpoint() ?? ListenEndpoint.Default;

    public AdminAccess CreateAccess(IPAddress address, MetricRegistry metrics, TimeProvider time)
    {
        var options = early?.FindBlock<HttpBlockOptions>("http") ?? new HttpBlockOptions { Tls = early?.AdminTls };
        var token = AdminToken.Read(settings.TokenFile, Environment.GetEnvironmentVariable(AdminToken.Variable));
        var isPublic = !IPAddress.IsLoopback(address);
        var needsStoredToken = !token.IsSet && (!isPublic || settings.Dialect != Dialect.Weir);
        if (needsStoredToken) Directory.CreateDirectory(settings.SpoolPath); // private, by the process's umask
        return new AdminAccess(options, token, isPublic, time)
        {
            Hosts = new AllowedHosts(address, settings.AllowedHosts),
            MetricsArePublic = settings.MetricsArePublic,
            // If Promtail's file sets a listen address, its targets are expected to be readable remotely.
            TargetsArePublic = settings.Dialect == Dialect.Promtail && early?.ListenAddress is { Length: > 0 },
            AllowsSidecarReload = settings.Dialect == Dialect.Alloy,
            StoredToken = needsStoredToken ? StoredToken.Open(settings.SpoolPath, OwnContainerId.Read(), log) : null,
            Metrics = metrics,
            Log = log,
        };
    }

    /// <summary>Finds the listen address in a Promtail file. If the file gives only a port, Promtail listens on every
    /// address. Weir does so only when it runs with Promtail's command line. Otherwise it listens on loopback, because
    /// Weir's API allows more operations than Promtail's.</summary>
    private IPEndPoint? FindPromtailEndpoint()
    {
        var isInItsPlace = settings.Dialect == Dialect.Promtail;
        // Promtail needs no port if its server is disabled, so use any free port if the default one is taken.
        if (isInItsPlace && early?.ListenAddress is "" && !CanBind(ListenEndpoint.Default))
            return new IPEndPoint(IPAddress.Loopback, 0);
        if ((early?.ListenAddress ?? (isInItsPlace ? NodeSettings.PromtailPort : "")) is not { Length: > 0 } text)
            return null;
        _ = ListenEndpoint.TryParse( // checked when the file was read
            text, isInItsPlace ? IPAddress.Any : IPAddress.Loopback, out var endpoint);
        if (text.StartsWith(':') && !isInItsPlace)
        {
            log.Write(LogSeverity.Warn, "node", "unlike Promtail, this node listens only on loopback: for remote "
                + "access, set server.http_listen_address or --server.http.listen-addr, and --server.http.token-file",
                new LogField("address", endpoint));
        }

        return endpoint;
    }

    /// <summary>Returns 0.0.0.0:12345 if the node runs with Alloy's command line, and its Alloy-syntax file has kept a
    /// Promtail <c>server</c> block that asks for that address. The Compose file usually publishes that port. Returns
    /// null if the port is in use, so that the block cannot prevent the start.</summary>
    private IPEndPoint? FindServerBlockEndpoint()
    {
        if (settings.Dialect != Dialect.Alloy || early is not { OpensDefaultPort: true }) return null;
        var endpoint = new IPEndPoint(IPAddress.Any, ListenEndpoint.Default.Port);
        return CanBind(endpoint) ? endpoint : null;
    }

    private static bool CanBind(IPEndPoint address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
