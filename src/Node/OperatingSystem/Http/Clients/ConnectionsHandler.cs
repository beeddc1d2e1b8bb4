using System.Net;
using System.Net.Sockets;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Holds the connection pools of a client, and replaces connections that are suspect: a file of
/// <c>tls_config</c> has changed, a request to their server got no response, or the server keeps responding with
/// 5xx.</summary>
/// <remarks>HTTP/2 keeps a connection when a request on it times out, so a dead connection would be reused
/// indefinitely. Pings would detect that too, but gRPC servers disconnect a client that pings more often than every
/// five minutes.</remarks>
internal sealed class ConnectionsHandler : HttpMessageHandler, IConnector
{
    /// <summary>The limit on servers with a pool of their own. If it is exceeded, all pools are replaced.</summary>
    private const int ServersApartMax = 256;

    /// <summary>The number of consecutive 5xx responses after which a server gets new connections, so that its name is
    /// looked up again. A retired load balancer can keep its connections open after DNS has moved on.</summary>
    private const int ServerErrorsMax = 3;

    private static readonly AsyncLocal<bool> IsFresh = new();

    /// <summary>How long a connection is used before it is replaced, so that DNS is queried again.</summary>
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(15);

    /// <summary>The idle timeout. It is long enough that a client that polls once a minute finds its connection
    /// open.</summary>
    private static readonly TimeSpan ConnectionIdleMax = TimeSpan.FromMinutes(5);

    // The same values as in Kubernetes' clients.
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Set on a request that got a 5xx: the IP address of the latest connection to its server's name.
    /// </summary>
    public static readonly HttpRequestOptionsKey<string> RemoteAddress = new("weir.remote_address");

    private readonly Lock _gate = new();
    private readonly HttpClientOptions _options;
    private readonly TlsOptions _tls;
    private readonly bool _pings;
    private readonly WatchedFiles _files;

    // The runtime cannot close the connections to just one server of a pool. So a suspect server moves to its own pool,
    // and the others, such as the targets of a scrape, keep their connections. A null pool is created at the server's
    // next request.
    private readonly Dictionary<(string Host, int Port), Pool?> _apart = [];
    private readonly Dictionary<(string Host, int Port), int> _serverErrors = [];
    private Pool? _shared;
    private TlsMaterial? _material;
    private volatile Dialled? _dialled;
    private bool _isDisposed;

    /// <param name="pings">Whether HTTP/2 connections are pinged while they carry streams.</param>
    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public ConnectionsHandler(HttpClientOptions options, bool pings)
    {
        (_options, _tls, _pings) = (options, options.Tls ?? new TlsOptions(), pings);
        _files = TlsMaterial.Watch(_tls);
        _material = new TlsMaterial(_tls);
    }

    /// <summary>Paces the reads of all connections; null if they are not paced.</summary>
    public ReadTick? Tick { get; init; }

    /// <summary>Runs the work so that each of its requests, with any client, gets a new connection. An open connection
    /// can outlive a change of the firewall or of DNS.</summary>
    public static async Task<T> UseFreshAsync<T>(Func<Task<T>> work)
    {
        IsFresh.Value = true;
        return await work();
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var server = (request.RequestUri!.IdnHost, request.RequestUri.Port);
        ConnectionAttempt.Create(_options, request.RequestUri).AttachTo(request);
        var pool = Enter(server);
        try
        {
            var response = await pool.Connections.SendAsync(request, cancel);
            NoteResponse(server, pool, response);
            return response;
        }
        catch (OperationCanceledException) when (!_pings && MayBeHttp2(request))
        {
            SetApart(server, pool); // only HTTP/2 needs this: HTTP/1.1 closes the connection of a cancelled request
            throw;
        }
        finally
        {
            lock (_gate) pool.Leave();
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_gate)
        {
            _isDisposed = true;
            LeaveAll();
        }

        base.Dispose(disposing);
    }

    private static bool MayBeHttp2(HttpRequestMessage request) =>
        request.Version.Major >= 2 && (request.RequestUri!.Scheme == Uri.UriSchemeHttps
            || request.VersionPolicy != HttpVersionPolicy.RequestVersionOrLower);

    /// <exception cref="CredentialException">The TLS files have changed, and cannot be used.</exception>
    private Pool Enter((string Host, int Port) server)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_files.HaveChanged())
            {
                _material = null;
                LeaveAll();
            }

            try
            {
                _material ??= new TlsMaterial(_tls);
            }
            catch (ComponentException unusable)
            {
                throw new CredentialException(unusable.Message);
            }

            if (IsFresh.Value) return CreatePool(_material); // the request is its only user
            var pool = _apart.ContainsKey(server)
                ? _apart[server] ??= CreatePool(_material)
                : _shared ??= CreatePool(_material);
            pool.Enter();
            return pool;
        }
    }

    private void NoteResponse((string Host, int Port) server, Pool pool, HttpResponseMessage response)
    {
        var isError = response.StatusCode >= HttpStatusCode.InternalServerError || IsGrpcUnavailable(response);
        lock (_gate)
        {
            _serverErrors.Remove(server, out var errors);
            if (!isError || IPAddress.TryParse(server.Host, out _)) return;
            if (_dialled is { } last && last.Host == server.Host)
                response.RequestMessage?.Options.Set(RemoteAddress, last.Address);
            if (errors + 1 >= ServerErrorsMax) SetApart(server, pool);
            else if (_serverErrors.Count < ServersApartMax) _serverErrors[server] = errors + 1;
        }
    }

    private static bool IsGrpcUnavailable(HttpResponseMessage response) =>
        response.Headers.NonValidated.TryGetValues("grpc-status", out var status) && status.ToString() == "14";

    /// <param name="doubted">The pool that the failed request used.</param>
    private void SetApart((string Host, int Port) server, Pool doubted)
    {
        lock (_gate)
        {
            var isApart = _apart.TryGetValue(server, out var own);
            if (doubted != (isApart ? own : _shared)) return; // an earlier failure has already replaced that pool
            own?.Leave();
            _apart[server] = null;
            if (_apart.Count > ServersApartMax) LeaveAll();
        }
    }

    private void LeaveAll()
    {
        foreach (var pool in _apart.Values) pool?.Leave();
        _apart.Clear();
        _shared?.Leave();
        _shared = null;
    }

    private Pool CreatePool(TlsMaterial material) => new(new Transport(_options.Proxy, material, this));

    void IConnector.Configure(SocketsHttpHandler sockets)
    {
        // servers limit the streams of one connection, and following logs holds streams open
        sockets.EnableMultipleHttp2Connections = true;
        sockets.PooledConnectionLifetime = ConnectionLifetime;
        sockets.PooledConnectionIdleTimeout = ConnectionIdleMax;
        sockets.KeepAlivePingDelay = _pings ? PingDelay : Timeout.InfiniteTimeSpan;
        sockets.KeepAlivePingTimeout = PingTimeout;
        sockets.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        if (_options.Connections is not { } own) return;

        sockets.UseCookies = own.KeepsCookies;
        if (own.CountMax > 0) sockets.MaxConnectionsPerServer = own.CountMax;
        if (own.IdleMax > TimeSpan.Zero) sockets.PooledConnectionIdleTimeout = own.IdleMax;
        if (own.AreUsedOnce) sockets.PooledConnectionLifetime = TimeSpan.Zero;
        if (own.PingDelay > TimeSpan.Zero) sockets.KeepAlivePingDelay = PingTimes.Round(own.PingDelay);
        if (own.PingTimeout > TimeSpan.Zero) sockets.KeepAlivePingTimeout = PingTimes.Round(own.PingTimeout);
        if (own.PingsIdle) sockets.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.Always;
    }

    async Task<Stream> IConnector.ConnectAsync(DnsEndPoint target, IPAddress[] addresses, CancellationToken cancel)
    {
        var stream = await Dialer.DialAsync(addresses, target.Port, Tick, cancel);
        if (stream is NetworkStream { Socket.RemoteEndPoint: IPEndPoint remote })
            _dialled = new Dialled(target.Host, remote.Address.ToString());
        return stream;
    }

    private sealed record Dialled(string Host, string Address);

    /// <summary>A connection pool that is closed when its last user has left. Responses that have begun
    /// continue.</summary>
    private sealed class Pool(Transport transport)
    {
        // The handler counts as one user, and so does each request that waits for its response. Guarded by the
        // handler's lock.
        private int _users = 1;

        public HttpMessageInvoker Connections { get; } = new(transport);

        public void Enter() => _users++;

        public void Leave()
        {
            if (--_users == 0) Connections.Dispose();
        }
    }
}
