using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Docker;

/// <summary>Where an engine listens: <c>unix://</c>, <c>tcp://</c>, <c>http://</c> or <c>https://</c>.</summary>
/// <param name="Address">The base URL of requests.</param>
/// <param name="SocketPath">The path of the Unix socket, or null for a network address.</param>
public sealed record DockerHost(Uri Address, string? SocketPath)
{
    private const string UnixScheme = "unix://";

    /// <summary>The hint about valid addresses for error messages.</summary>
    public const string Hint =
        "use unix:///var/run/docker.sock, tcp://HOST:PORT, http://HOST:PORT or https://HOST:PORT";

    /// <returns>An error message, or null if the address is valid.</returns>
    public static string? ProblemOf(string host) =>
        TryParse(host, secure: false) is null ? $"{new DisplayUrl(host)} is not a valid Docker engine address" : null;

    /// <param name="host">The address as it is written in the configuration.</param>
    /// <param name="secure">Whether TLS is configured. If so, <c>tcp://</c> means HTTPS, as in Docker's own
    /// clients.</param>
    /// <exception cref="ComponentException">The address is invalid.</exception>
    public static DockerHost Parse(string host, bool secure) =>
        TryParse(host, secure) ?? throw new ComponentException($"{ProblemOf(host)}: {Hint}");

    /// <summary>Opens the unix socket, whatever host and port the request names.</summary>
    /// <exception cref="IOException">The socket cannot be opened. For a known cause, the message includes the
    /// remedy.</exception>
    /// <param name="tick">The timer that delays reads on this connection to batch them, or null to read without
    /// delay.</param>
    internal async ValueTask<Stream> OpenSocketAsync(ReadTick? tick, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        var connected = false;
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath!), cancel);
            connected = true;
            return tick is null ? new NetworkStream(socket, ownsSocket: true) : new PacedSocketStream(socket, tick);
        }
        catch (SocketException fault)
        {
            var known = Classify(fault) is { } kind ? CreateFault(kind, SocketPath!) : null;
            throw new DockerException(known?.Message ?? fault.Message, cause: fault) { SocketFault = known };
        }
        finally
        {
            if (!connected) socket.Dispose();
        }
    }

    /// <summary>Creates the fault for a socket error. If access is denied, it names the socket's group, which is not
    /// <c>docker</c> for every engine.</summary>
    internal static Fault CreateFault(FaultKind kind, string socket)
    {
        var fault = OwnInstallation.Fit(kind.Create(socket));
        var file = kind == DockerFaults.SocketDenied ? FileOwnership.Find(socket) : null;
        // The root group grants far more than the socket, so never suggest joining it.
        if (file is null or { Group: 0 }) return fault;
        var groups = new UserNames("/etc/group");
        groups.Refresh();
        return fault.With("group", groups.Find(file.Value.Group)).With("gid", file.Value.Group);
    }

    internal static FaultKind? Classify(SocketException fault) => fault.SocketErrorCode switch
    {
        // .NET reports a missing socket path with this error.
        SocketError.AddressNotAvailable => DockerFaults.SocketMissing,
        SocketError.AccessDenied => DockerFaults.SocketDenied,
        SocketError.ConnectionRefused => DockerFaults.NotRunning,
        _ => null,
    };

    private static DockerHost? TryParse(string host, bool secure)
    {
        if (host.StartsWith(UnixScheme, StringComparison.Ordinal))
        {
            // 108 bytes with the final zero: the kernel's limit for the name of a socket.
            var path = host[UnixScheme.Length..];
            return path.Length is > 0 and < 108 ? new DockerHost(new Uri("http://docker/"), path) : null;
        }

        if (!Uri.TryCreate(host, UriKind.Absolute, out var address) || address.Host.Length == 0) return null;
        if (address.Scheme is "http" or "https") return new DockerHost(WithSlash(address), null);
        if (address.Scheme != "tcp") return null;
        // Docker's default ports: 2375 without TLS, and 2376 with TLS.
        var port = address.Port > 0 ? address.Port : secure ? 2376 : 2375;
        var scheme = secure ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        return new DockerHost(WithSlash(new UriBuilder(scheme, address.Host, port, address.AbsolutePath).Uri), null);
    }

    private static Uri WithSlash(Uri address) => address.AbsolutePath.EndsWith('/')
        ? address
        : new UriBuilder(address) { Path = address.AbsolutePath + "/" }.Uri;
}
