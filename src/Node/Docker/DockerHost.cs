using System.Net.Sockets;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Sockets;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Docker;

/// <summary>Where an engine listens: <c>unix://</c>, <c>tcp://</c>, <c>http://</c> or <c>https://</c>.</summary>
/// <param name="Address">What requests are sent to.</param>
/// <param name="SocketPath">The unix socket behind it; null for a network address.</param>
public sealed record DockerHost(Uri Address, string? SocketPath)
{
    private const string UnixScheme = "unix://";

    /// <summary>What can be written as a host.</summary>
    public const string Hint =
        "use unix:///var/run/docker.sock, tcp://HOST:PORT, http://HOST:PORT or https://HOST:PORT";

    /// <returns>What is wrong with a configured host; null: nothing.</returns>
    public static string? ProblemOf(string host) =>
        TryParse(host, secure: false) is null ? $"{new DisplayUrl(host)} is not a valid Docker engine address" : null;

    /// <param name="host">As configured.</param>
    /// <param name="secure">TLS is configured, which makes <c>tcp://</c> mean HTTPS, as Docker's own clients
    /// do.</param>
    /// <exception cref="ComponentException">No such kind of address.</exception>
    public static DockerHost Parse(string host, bool secure) =>
        TryParse(host, secure) ?? throw new ComponentException($"{ProblemOf(host)}: {Hint}");

    /// <summary>Opens the unix socket, whatever host and port the request names.</summary>
    /// <exception cref="IOException">It cannot be opened; the message says what to do.</exception>
    /// <param name="tick">Paces the connection; null if it is not paced.</param>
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

    /// <summary>A denial names the socket's group, which is not <c>docker</c> for every engine.</summary>
    internal static Fault CreateFault(FaultKind kind, string socket)
    {
        var fault = OwnInstallation.Fit(kind.Create(socket));
        var file = kind == DockerFaults.SocketDenied ? FileOwnership.Find(socket) : null;
        // The group root opens far more than the socket, so nobody is told to join it.
        if (file is null or { Group: 0 }) return fault;
        var groups = new UserNames("/etc/group");
        groups.Refresh();
        return fault.With("group", groups.Find(file.Value.Group)).With("gid", file.Value.Group);
    }

    internal static FaultKind? Classify(SocketException fault) => fault.SocketErrorCode switch
    {
        // What the framework makes of a path that is not there.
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
        // Docker's own ports: 2375 in the clear, 2376 with TLS.
        var port = address.Port > 0 ? address.Port : secure ? 2376 : 2375;
        var scheme = secure ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        return new DockerHost(WithSlash(new UriBuilder(scheme, address.Host, port, address.AbsolutePath).Uri), null);
    }

    private static Uri WithSlash(Uri address) => address.AbsolutePath.EndsWith('/')
        ? address
        : new UriBuilder(address) { Path = address.AbsolutePath + "/" }.Uri;
}
