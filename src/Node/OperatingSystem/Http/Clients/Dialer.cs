using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Opens TCP and TLS connections.</summary>
internal static class Dialer
{
    // TCP keep-alive: the kernel probes an idle connection, and closes it about a minute after it last heard from the
    // peer.
    private const int QuietSeconds = 30;
    private const int ProbeIntervalSeconds = 10;
    private const int ProbesMax = 3;

    /// <summary>Does the client's handshake, and closes the stream if that fails.</summary>
    public static async Task<SslStream> SecureAsync(
        Stream stream, SslClientAuthenticationOptions tls, CancellationToken cancel)
    {
        var secure = new SslStream(stream);
        var isOpen = false;
        try
        {
            await secure.AuthenticateAsClientAsync(ClientCiphers.AddTo(tls), cancel);
            isOpen = true;
            return secure;
        }
        finally
        {
            if (!isOpen) await secure.DisposeAsync();
        }
    }

    /// <summary>The <see cref="SocketsHttpHandler.ConnectCallback"/> of clients without HTTP options.</summary>
    public static ValueTask<Stream> DialAsync(SocketsHttpConnectionContext context, CancellationToken cancel) =>
        new(DialAsync(context.DnsEndPoint, tick: null, cancel));

    /// <summary>Creates the handler for CLI commands. It uses the environment's proxy for other hosts, and the system's
    /// trusted certificates.</summary>
    public static SocketsHttpHandler CreateHandler() => new()
    {
        ConnectCallback = DialAsync,
        Proxy = new CommandProxy(IssuerDownloads.EnvironmentProxy),
        SslOptions = new TlsMaterial(new TlsOptions()).ToClientOptions(),
    };

    /// <summary>Opens a TCP connection with keep-alive.</summary>
    /// <param name="tick">Paces the reads of the connection; null if they are not paced.</param>
    public static async Task<Stream> DialAsync(DnsEndPoint target, ReadTick? tick, CancellationToken cancel) =>
        await DialAsync(await AddressRace.ResolveAsync(target.Host, cancel), target.Port, tick, cancel);

    /// <inheritdoc cref="DialAsync(DnsEndPoint, ReadTick?, CancellationToken)"/>
    public static async Task<Stream> DialAsync(
        IPAddress[] addresses, int port, ReadTick? tick, CancellationToken cancel)
    {
        if (tick is not null)
        {
            return await AddressRace.RunAsync(
                addresses, (address, lost) => OpenPacedAsync(address, port, tick, lost), TimeProvider.System, cancel);
        }

        var socket = await AddressRace.ConnectAsync(addresses, port, cancel);
        KeepAlive(socket);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<PacedSocketStream> OpenPacedAsync(
        IPAddress address, int port, ReadTick tick, CancellationToken cancel)
    {
        var socket = AddressRace.CreateSocket(address, port, out var target);
        KeepAlive(socket);
        return await PacedSocketStream.ConnectAsync(socket, target, tick, cancel);
    }

    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, QuietSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeIntervalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, ProbesMax);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
    }
}
