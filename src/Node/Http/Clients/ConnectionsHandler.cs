using System.Net.Security;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Http.Clients;

/// <summary>Holds the connections of a client, and takes new ones when they are in doubt: a file of
/// <c>tls_config</c> has changed, or a request got no answer.</summary>
/// <remarks>HTTP/2 keeps a connection when a request on it times out, so a silent one would be used again and again.
/// Pings find that too, but servers of gRPC send a client away that pings more often than every five minutes.</remarks>
internal sealed class ConnectionsHandler : HttpMessageHandler
{
    /// <summary>How long a connection serves before a new one asks DNS again.</summary>
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(15);

    /// <summary>Whoever asks a server once a minute finds its connection open.</summary>
    private static readonly TimeSpan ConnectionIdleMax = TimeSpan.FromMinutes(5);

    // As the clients of Kubernetes have them.
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly HttpClientOptions _options;
    private readonly TlsOptions _tls;
    private readonly bool _pings;
    private readonly ConfiguredProxy? _proxy;
    private readonly WatchedFiles _files;
    private TlsMaterial? _material;
    private Pool? _current;
    private bool _isDisposed;

    /// <param name="pings">Whether connections of HTTP/2 are pinged while they carry streams.</param>
    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public ConnectionsHandler(HttpClientOptions options, bool pings)
    {
        (_options, _tls, _pings) = (options, options.Tls ?? new TlsOptions(), pings);
        _proxy = ConfiguredProxy.From(options.Proxy);
        _files = TlsMaterial.Watch(_tls);
        _material = new TlsMaterial(_tls);
    }

    private bool DialsItself => _options.Proxy.ConnectHeaders.Count > 0 || _tls.ServerName.Length > 0;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        if (!DialsItself) _proxy?.Authorize(request);
        var pool = Enter();
        var isAnswered = false;
        try
        {
            var response = await pool.Connections.SendAsync(request, cancel);
            isAnswered = true;
            return response;
        }
        finally
        {
            lock (_gate)
            {
                if (!isAnswered && !_pings && pool == _current) Retire();
                pool.Leave();
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_gate)
        {
            _isDisposed = true;
            Retire();
        }

        base.Dispose(disposing);
    }

    /// <exception cref="CredentialException">The files have changed, and cannot be used.</exception>
    private Pool Enter()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_files.HaveChanged())
            {
                _material = null;
                Retire();
            }

            try
            {
                _material ??= new TlsMaterial(_tls);
            }
            catch (ComponentException unusable)
            {
                throw new CredentialException(unusable.Message);
            }

            _current ??= new Pool(CreateSockets(_material.ToClientOptions()));
            _current.Enter();
            return _current;
        }
    }

    private void Retire()
    {
        _current?.Leave();
        _current = null;
    }

    private SocketsHttpHandler CreateSockets(SslClientAuthenticationOptions tls) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true, // a server allows so many requests on one, and logs are followed
        PooledConnectionLifetime = ConnectionLifetime,
        PooledConnectionIdleTimeout = ConnectionIdleMax,
        KeepAlivePingDelay = _pings ? PingDelay : Timeout.InfiniteTimeSpan,
        KeepAlivePingTimeout = PingTimeout,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        SslOptions = tls,
        ConnectCallback = DialsItself ? new Dialer(_proxy, _options, tls).ConnectAsync : ConnectAsync,
        UseProxy = _proxy is not null && !DialsItself,
        Proxy = DialsItself ? null : _proxy,
    };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        _proxy?.AuthorizeTunnel(context.InitialRequestMessage);
        return await Dialer.DialAsync(context.DnsEndPoint, cancel);
    }

    /// <summary>Connections that are closed when their last user has left. Answers that have begun go on.</summary>
    private sealed class Pool(SocketsHttpHandler sockets)
    {
        // The handler is the first, and each request that waits for its answer is one. Under the handler's gate.
        private int _users = 1;

        public HttpMessageInvoker Connections { get; } = new(sockets);

        public void Enter() => _users++;

        public void Leave()
        {
            if (--_users == 0) Connections.Dispose();
        }
    }
}
