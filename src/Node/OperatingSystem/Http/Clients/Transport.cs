using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The parts of a <see cref="Transport"/> in which clients, probes and connection tests differ.</summary>
internal interface IConnector
{
    /// <summary>Sets how connections are kept and responses are read.</summary>
    void Configure(SocketsHttpHandler sockets)
    {
    }

    Task<IPAddress[]> ResolveAsync(DnsEndPoint target, CancellationToken cancel) =>
        AddressRace.ResolveAsync(target.Host, cancel);

    /// <exception cref="SocketException">No address accepts a connection.</exception>
    Task<Stream> ConnectAsync(DnsEndPoint target, IPAddress[] addresses, CancellationToken cancel);

    /// <summary>The connection is ready for requests.</summary>
    /// <param name="secure">The TLS stream; null without TLS.</param>
    void NoteReady(SslStream? secure)
    {
    }
}

/// <summary>A pool of connections, opened step by step: name lookup, TCP, the proxy's tunnel and TLS. A failure names
/// its step. All configured HTTP and gRPC clients use it, and so do probes.</summary>
internal sealed class Transport : HttpMessageHandler
{
    /// <summary>A description of the client certificate, set on a request that got a 400, which is how nginx rejects
    /// such a certificate.</summary>
    public static readonly HttpRequestOptionsKey<string> ClientCertificate = new("weir.client_certificate");

    /// <summary>Set on a request that got a 403 through a proxy without a tunnel: the proxy's host and port.</summary>
    public static readonly HttpRequestOptionsKey<string> ForwardingProxy = new("weir.forwarding_proxy");

    private readonly ProxyOptions _options;
    private readonly ConfiguredProxy? _proxy;
    private readonly TlsMaterial _tls;
    private readonly IConnector _connector;

    // Each pool is created for its first request, because TLS settings initialize OpenSSL.
    private readonly Lazy<HttpMessageInvoker> _plain;
    private readonly Lazy<HttpMessageInvoker> _secure;

    /// <summary>The pool in which the runtime handles the proxy itself: for requests without a tunnel, SOCKS 4, Digest
    /// and NTLM.</summary>
    private readonly Lazy<HttpMessageInvoker> _proxied;

    private volatile bool _isChallenged;

    public Transport(ProxyOptions options, TlsMaterial tls, IConnector connector)
    {
        _options = options;
        _proxy = ConfiguredProxy.From(options);
        _tls = tls;
        _connector = connector;
        _plain = new(() => CreatePool(proxy: null, usesTls: false));
        _secure = new(() => CreatePool(proxy: null, usesTls: true));
        _proxied = new(() => CreatePool(_proxy, usesTls: true));
    }

    /// <summary>The name that the runtime uses for TLS: the <c>Host</c> header, or else the URL's host.</summary>
    public static string GetDefaultName(HttpRequestMessage request) =>
        request.Headers.Host is { } host && Uri.TryCreate($"https://{host}", UriKind.Absolute, out var named)
            ? named.IdnHost : request.RequestUri!.IdnHost;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var attempt = ConnectionAttempt.Get(request);
        var proxy = FindProxy(request);
        var isProxied = proxy is not null && IsLeftToRuntime(request, attempt, proxy);
        _proxy?.Authorize(request, isProxied);
        var ownPool = IsSecure(request) ? _secure : _plain;
        var pool = isProxied ? _proxied : ownPool;
        try
        {
            var response = await pool.Value.SendAsync(request, cancel);
            if (response.StatusCode == HttpStatusCode.Forbidden && isProxied && !IsSecure(request))
                request.Options.Set(ForwardingProxy, proxy!.Authority);
            if (response.StatusCode == HttpStatusCode.BadRequest && IsSecure(request) && _tls.OwnCertificate is { } own)
                request.Options.Set(ClientCertificate, CertificateText.Describe(own));
            return response;
        }
        catch (OperationCanceledException cancelled) when (attempt.Step != ConnectionStep.None)
        {
            throw new TaskCanceledException(cancelled.Message, new UnconnectedException(attempt.Step, proxy), cancel);
        }
        catch (HttpRequestException failure) when (failure.InnerException is ProxyException refused)
        {
            if (!refused.IsChallenge) throw refused;
            // Only the runtime can answer a Digest, NTLM or Negotiate challenge, so send the request again through it.
            _isChallenged = true;
            if (!IsLeftToRuntime(request, attempt, proxy!)) throw refused;
            attempt.Step = ConnectionStep.None;
            return await SendAsync(request, cancel);
        }
        catch (HttpRequestException failure) when (Explain(failure, attempt, proxy) is { } explained)
        {
            throw explained;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (_plain.IsValueCreated) _plain.Value.Dispose();
        if (_secure.IsValueCreated) _secure.Value.Dispose();
        if (_proxied.IsValueCreated) _proxied.Value.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsSecure(HttpRequestMessage request) => request.RequestUri!.Scheme == Uri.UriSchemeHttps;

    private static bool HasOtherName(HttpRequestMessage request, ConnectionAttempt attempt) =>
        IsSecure(request) && attempt.ServerName.Length > 0 && attempt.ServerName != GetDefaultName(request);

    private Uri? FindProxy(HttpRequestMessage request) =>
        _proxy is null || _proxy.IsBypassed(request.RequestUri!) ? null : _proxy.GetProxy(request.RequestUri!);

    private bool IsLeftToRuntime(HttpRequestMessage request, ConnectionAttempt attempt, Uri proxy)
    {
        if (proxy.Scheme == SocksTunnel.Scheme || HasOtherName(request, attempt)) return false;
        if (proxy.Scheme is "socks4" or "socks4a") return true;
        if (proxy.Scheme is not ("http" or "https")) return false;
        if (!IsSecure(request)) return !_options.IsForGrpc; // as in Go, only gRPC tunnels without TLS
        // The runtime can answer the proxy's challenge, but it cannot add headers to CONNECT.
        return _isChallenged && _options.ConnectHeaders.Count == 0;
    }

    /// <returns>Null if the failure already names its step.</returns>
    private HttpRequestException? Explain(HttpRequestException failure, ConnectionAttempt attempt, Uri? proxy)
    {
        var error = failure.HttpRequestError;
        var hasProxyFailed = error == HttpRequestError.ProxyTunnelError || attempt.Step == ConnectionStep.Proxy;
        if (proxy is not null && hasProxyFailed) return new ProxyException(proxy, failure);
        // The runtime reports a handshake that fails inside the connect callback as a connection error.
        if (error == HttpRequestError.ConnectionError && attempt.Step == ConnectionStep.Handshake)
            error = HttpRequestError.SecureConnectionError;
        // After a rejection, the runtime may only report that it has disposed of the connection.
        var rejection = attempt.Rejection ?? ClientCertificateException.FromAlert(failure, _tls.OwnCertificate);
        if (rejection is not null) return new HttpRequestException(error, rejection.Message, rejection);
        if (error == failure.HttpRequestError) return null;
        return new HttpRequestException(error, failure.Message, failure.InnerException);
    }

    private HttpMessageInvoker CreatePool(ConfiguredProxy? proxy, bool usesTls)
    {
        var sockets = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            UseProxy = proxy is not null,
            Proxy = proxy,
            ConnectCallback = proxy is null ? ConnectAsync : ConnectToProxyAsync,
            PlaintextStreamFilter = (context, _) => new(Finish(context.PlaintextStream, context.InitialRequestMessage)),
        };
        if (usesTls) sockets.SslOptions = ClientCiphers.AddTo(_tls.ToClientOptions());
        _connector.Configure(sockets);
        return new HttpMessageInvoker(sockets);
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var request = context.InitialRequestMessage;
        var attempt = ConnectionAttempt.Get(request);
        var target = new DnsEndPoint(context.DnsEndPoint.Host.Trim('[', ']'), context.DnsEndPoint.Port);
        Stream stream;
        var proxy = FindProxy(request);
        if (proxy is not null)
        {
            attempt.Step = ConnectionStep.Proxy;
            stream = await OpenTunnelAsync(proxy, target, request, cancel);
        }
        else
        {
            attempt.Step = ConnectionStep.NameLookup;
            var addresses = await _connector.ResolveAsync(target, cancel);
            attempt.Step = ConnectionStep.Connection;
            stream = await _connector.ConnectAsync(target, addresses, cancel);
        }

        if (!IsSecure(request)) return stream;
        attempt.Step = ConnectionStep.Handshake;
        // The runtime does the handshake unless it gets an SslStream, so the TLS stream to a proxy must not be returned
        // as if it were the server's.
        if (!HasOtherName(request, attempt) && stream is not SslStream) return stream;
        var tls = _tls.ToClientOptions();
        tls.TargetHost = attempt.ServerName.Length > 0 ? attempt.ServerName : GetDefaultName(request);
        tls.ApplicationProtocols = request.Version.Major >= 2
            ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http11];
        return await Dialer.SecureAsync(stream, tls, cancel);
    }

    private ValueTask<Stream> ConnectToProxyAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var request = context.InitialRequestMessage;
        _proxy!.AuthorizeTunnel(request);
        if (!IsSecure(request)) ConnectionAttempt.Get(request).Step = ConnectionStep.Proxy;
        var proxy = new UriBuilder("tcp", context.DnsEndPoint.Host, context.DnsEndPoint.Port).Uri;
        return new(DialProxyAsync(proxy, cancel));
    }

    private async Task<Stream> DialProxyAsync(Uri proxy, CancellationToken cancel)
    {
        var address = new DnsEndPoint(proxy.IdnHost, proxy.Port < 0 ? SocksTunnel.Port : proxy.Port);
        try
        {
            var addresses = await _connector.ResolveAsync(address, cancel);
            return await _connector.ConnectAsync(address, addresses, cancel);
        }
        catch (SocketException failure)
        {
            throw new ProxyException(proxy, failure);
        }
    }

    private async Task<Stream> OpenTunnelAsync(
        Uri proxy, DnsEndPoint target, HttpRequestMessage request, CancellationToken cancel)
    {
        var userAgent = request.Headers.NonValidated.TryGetValues("User-Agent", out var given)
            ? given.ToString() : HttpClients.UserAgent;
        var stream = await DialProxyAsync(proxy, cancel);
        var isOpen = false;
        try
        {
            if (proxy.Scheme == Uri.UriSchemeHttps)
                stream = await Dialer.SecureAsync(stream, _tls.ToProxyOptions(proxy.IdnHost), cancel);
            if (proxy.Scheme == SocksTunnel.Scheme)
            {
                var user = _proxy!.Credentials?.GetCredential(proxy, "Basic");
                await SocksTunnel.OpenAsync(stream, target, user, cancel);
            }
            else
            {
                var head = HttpTunnel.CreateRequest(target, _options, _proxy!.BasicOf(proxy), userAgent);
                await HttpTunnel.OpenAsync(stream, proxy, head, cancel);
            }

            isOpen = true;
            return stream;
        }
        catch (Exception failure)
            when (failure is (HttpRequestException and not ProxyException) or IOException or AuthenticationException)
        {
            throw new ProxyException(proxy, failure);
        }
        finally
        {
            if (!isOpen) await stream.DisposeAsync();
        }
    }

    private Stream Finish(Stream stream, HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Connect) return stream;
        var attempt = ConnectionAttempt.Get(request);
        attempt.Step = ConnectionStep.None;
        var secure = IsSecure(request) ? stream as SslStream : null;
        _connector.NoteReady(secure);
        return secure is null ? stream : new HandshakeResultStream(secure, _tls.OwnCertificate, attempt);
    }
}
