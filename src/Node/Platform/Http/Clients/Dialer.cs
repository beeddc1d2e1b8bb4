using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Weir.Node.Platform.Sockets;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>
/// Connects where the runtime's own way cannot: through a proxy's CONNECT with headers of the configuration's own,
/// and to
/// servers that are asked for by another name than the URL's.
/// </summary>
/// <param name="tick">Paces the connections; null if they are not paced.</param>
internal sealed class Dialer(
    ConfiguredProxy? proxy, HttpClientOptions options, SslClientAuthenticationOptions tls, ReadTick? tick)
{
    private const int AnswerBytesMax = 16 * 1024;

    // The kernel probes a quiet connection, and ends it about a minute after the last sign of its peer.
    private const int QuietSeconds = 30;
    private const int ProbeIntervalSeconds = 10;
    private const int ProbesMax = 3;

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    /// <returns>To a server of https, a stream that has its TLS already.</returns>
    /// <exception cref="ProxyException">The proxy refused.</exception>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var request = context.InitialRequestMessage;
        var server = request.RequestUri!;
        var through = proxy is null || proxy.IsBypassed(server) ? null : proxy.GetProxy(server);
        var stream = await (through is null
            ? DialAsync(context.DnsEndPoint, tick, cancel) : DialProxyAsync(through, tick, cancel));
        var isOpen = false;
        var isTunnelOpen = false;
        try
        {
            if (through is { Scheme: SocksTunnel.Scheme })
            {
                var user = proxy!.Credentials?.GetCredential(through, "Basic");
                await SocksTunnel.OpenAsync(stream, context.DnsEndPoint, user, cancel);
            }
            else if (through is not null)
            {
                if (through.Scheme == Uri.UriSchemeHttps)
                    stream = await SecureAsync(stream, new() { TargetHost = through.IdnHost }, cancel);
                // To a server without TLS a tunnel is asked for too: the headers are the proxy's either way.
                await stream.WriteAsync(Request(context.DnsEndPoint, through), cancel);
                await ReadAnswerAsync(stream, cancel);
            }

            isTunnelOpen = true;
            if (server.Scheme == Uri.UriSchemeHttps)
                stream = await SecureAsync(stream, TlsTo(NameOf(request), request.Version), cancel);
            isOpen = true;
            return stream;
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or AuthenticationException && !isTunnelOpen)
        {
            throw new ProxyException(through!, failure);
        }
        finally
        {
            if (!isOpen) await stream.DisposeAsync();
        }
    }

    /// <exception cref="ProxyException">The proxy cannot be reached.</exception>
    public static async Task<Stream> DialProxyAsync(Uri proxy, ReadTick? tick, CancellationToken cancel)
    {
        try
        {
            var port = proxy.Port < 0 ? SocksTunnel.Port : proxy.Port;
            return await DialAsync(new DnsEndPoint(proxy.IdnHost, port), tick, cancel);
        }
        catch (SocketException failure)
        {
            throw new ProxyException(proxy, failure);
        }
    }

    /// <summary>gRPC verifies the certificate against its <c>authority</c>, which is sent as the Host header.</summary>
    private string NameOf(HttpRequestMessage request) =>
        options.Proxy.IsForGrpc && Uri.TryCreate($"https://{request.Headers.Host}", UriKind.Absolute, out var authority)
            ? authority.IdnHost : request.RequestUri!.IdnHost;

    private SslClientAuthenticationOptions TlsTo(string server, Version version) => new()
    {
        TargetHost = string.IsNullOrEmpty(tls.TargetHost) ? server : tls.TargetHost,
        EnabledSslProtocols = tls.EnabledSslProtocols,
        RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback,
        ClientCertificateContext = tls.ClientCertificateContext,
        ApplicationProtocols = version.Major >= 2
            ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http11],
    };

    private static async Task<Stream> SecureAsync(
        Stream stream, SslClientAuthenticationOptions tls, CancellationToken cancel)
    {
        var secure = new SslStream(stream);
        await secure.AuthenticateAsClientAsync(tls, cancel);
        return secure;
    }

    private byte[] Request(DnsEndPoint target, Uri through)
    {
        var host = target.Host.Contains(':', StringComparison.Ordinal) ? $"[{target.Host}]" : target.Host;
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"CONNECT {host}:{target.Port} HTTP/1.1\r\n");
        text.Append(CultureInfo.InvariantCulture, $"Host: {host}:{target.Port}\r\n");
        if (proxy?.BasicOf(through) is { } basic)
            text.Append(CultureInfo.InvariantCulture, $"Proxy-Authorization: {basic}\r\n");
        foreach (var (name, values) in options.Proxy.ConnectHeaders)
        {
            foreach (var value in values)
                text.Append(name).Append(": ").Append(HeaderValues.Trim(name, value.Reveal())).Append("\r\n");
        }

        return Encoding.UTF8.GetBytes(text.Append("\r\n").ToString());
    }

    /// <summary>The <see cref="SocketsHttpHandler.ConnectCallback"/> of clients without HTTP options.</summary>
    public static ValueTask<Stream> DialAsync(SocketsHttpConnectionContext context, CancellationToken cancel) =>
        new(DialAsync(context.DnsEndPoint, tick: null, cancel));

    /// <summary>The runtime's default handler, except that it races the addresses of a host.</summary>
    public static SocketsHttpHandler CreateHandler() => new() { ConnectCallback = DialAsync };

    /// <summary>Opens a TCP connection with keep-alive.</summary>
    /// <param name="tick">Paces the connection; null if it is not paced.</param>
    public static async Task<Stream> DialAsync(DnsEndPoint target, ReadTick? tick, CancellationToken cancel)
    {
        var addresses = await AddressRace.ResolveAsync(target.Host, cancel);
        if (tick is not null)
        {
            return await AddressRace.RunAsync(
                addresses, (address, lost) => OpenPacedAsync(address, target.Port, tick, lost), TimeProvider.System,
                cancel);
        }

        var socket = await AddressRace.ConnectAsync(addresses, target.Port, cancel);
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

    private static async Task ReadAnswerAsync(Stream stream, CancellationToken cancel)
    {
        var answer = new byte[AnswerBytesMax];
        for (var length = 0; length < answer.Length;)
        {
            // Byte by byte: what follows the empty line belongs to the server behind the proxy.
            if (await stream.ReadAsync(answer.AsMemory(length, 1), cancel) == 0) break;
            length++;
            if (!answer.AsSpan(0, length).EndsWith("\r\n\r\n"u8)) continue;
            var status = Encoding.Latin1.GetString(answer, 0, answer.AsSpan().IndexOf("\r\n"u8)).Split(' ', 3);
            if (status.Length > 1 && status[1] == "200") return;
            throw new HttpRequestException($"the proxy refused to connect: {string.Join(' ', status.Skip(1))}");
        }

        throw new HttpRequestException("the proxy closed the connection without a response");
    }
}
