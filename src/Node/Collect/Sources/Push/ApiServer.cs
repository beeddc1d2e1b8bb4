using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The settings of an HTTP listener that receives pushes.</summary>
internal sealed record ListenerSettings
{
    /// <summary>The leased socket to accept from. If null, the server binds its own.</summary>
    public ListenSocket? Socket { get; init; }

    /// <summary>Maximum size of a request body before decompression. If null, the code that reads the body must limit
    /// it.</summary>
    public long? BodyBytesMax { get; init; }

    public int ConnectionsMax { get; init; } = ApiServer.ConnectionsMax;

    /// <summary>Timeout for receiving the request headers.</summary>
    public TimeSpan HeadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A connection without a request for this long is closed.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How long requests in flight may take to finish at a stop. <see cref="ApiServer"/> caps it at 5
    /// s.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock of <see cref="StopTimeout"/>.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public HttpTlsOptions? Tls { get; init; }

    /// <summary>All routes are also served under this path.</summary>
    public string PathPrefix { get; init; } = "";

    public HttpProtocols Protocols { get; init; } = HttpProtocols.Http1;

    /// <summary>Configures HTTP/2 streams and pings. If null, Kestrel's defaults apply.</summary>
    public Action<Http2Limits>? SetHttp2 { get; init; }

    /// <summary>Optional middleware that wraps each connection.</summary>
    public Func<ConnectionDelegate, ConnectionDelegate>? AroundConnection { get; init; }

    /// <summary>Limits the connections by the heap. If null, only <see cref="ConnectionsMax"/> applies.</summary>
    public ConnectionLimiter? Limiter { get; init; }

    /// <summary>Records the failures of senders.</summary>
    public ListenerProgress? Progress { get; init; }

    /// <summary>The log for rejected client certificates.</summary>
    public IProcessLog? Log { get; init; }

    public static ListenerSettings Of(IPushListenerOptions options) => new()
    {
        BodyBytesMax = options.MessageSizeMax.Bytes,
        ConnectionsMax = options.Http.ConnectionsMax > 0 ? options.Http.ConnectionsMax : ApiServer.ConnectionsMax,
        HeadTimeout = options.Http.ReadTimeout,
        IdleTimeout = options.Http.IdleTimeout,
        StopTimeout = options.GracefulShutdownTimeout,
        Tls = options.Http.Tls,
        PathPrefix = options.Http.PathPrefix,
        Protocols = options.Http.Http2 is { IsEnabled: true } ? HttpProtocols.Http1AndHttp2 : HttpProtocols.Http1,
        SetHttp2 = options.Http.Http2 is { } http2 ? http2.SetLimits : null,
    };
}

/// <summary>The HTTP server of a source that receives pushes.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    /// <summary>Maximum number of concurrent connections, unless <c>conn_limit</c> is set.</summary>
    public const int ConnectionsMax = 1024;

    /// <summary>The cap on <c>graceful_shutdown_timeout</c>, when the process exits and when a reload replaces the
    /// server. A short wait is enough, because senders retry requests that got no response.</summary>
    private static readonly TimeSpan StopTimeoutMax = TimeSpan.FromSeconds(5);

    private readonly IHost _host;
    private readonly TimeSpan _stopTimeout;
    private readonly TimeProvider _time;

    /// <exception cref="IOException">Certificate or key cannot be used.</exception>
    public ApiServer(IPEndPoint address, ListenerSettings settings, Action<IEndpointRouteBuilder> map)
    {
        _stopTimeout = settings.StopTimeout < StopTimeoutMax ? settings.StopTimeout : StopTimeoutMax;
        _time = settings.Time;
        var tls = settings.Tls is null ? null : AdminTls.Load(settings.Tls, settings.Log);
        _host = KestrelHost.Create(Listen, AddServices, Serve);

        void Listen(KestrelServerOptions kestrel)
        {
            // PriorKnowledge makes an HTTP/2 connection without TLS look like a TLS connection to Kestrel, but its
            // requests still have the scheme http.
            kestrel.AllowAlternateSchemes = true;
            kestrel.Limits.MaxRequestBodySize = settings.BodyBytesMax;
            kestrel.Limits.MaxConcurrentConnections = settings.ConnectionsMax;
            kestrel.Limits.RequestHeadersTimeout = settings.HeadTimeout;
            kestrel.Limits.KeepAliveTimeout = settings.IdleTimeout;
            settings.SetHttp2?.Invoke(kestrel.Limits.Http2);
            kestrel.Listen(address, listen =>
            {
                listen.Protocols = settings.Protocols;
                if (settings.Limiter is { } limiter) listen.Use(limiter.Wrap);
                if (settings.AroundConnection is { } around) listen.Use(around);
                if (settings.Progress is { } senders)
                    listen.Use(next => connection => SenderObserver.ConnectAsync(connection, next, settings, senders));
                if (tls is not null) listen.UseHttps(tls).Use(SenderObserver.MarkEstablished);
                else if (settings.Protocols == HttpProtocols.Http1AndHttp2)
                    listen.Use(next => connection => PriorKnowledge.ServeAsync(connection, next, settings.IdleTimeout));
            });
        }

        void AddServices(IServiceCollection services)
        {
            if (settings.Socket is { } socket) LeasedTransport.AddTo(services, socket);
            ReceiveBuffers.AddTo(services);
        }

        void Serve(IApplicationBuilder application)
        {
            application.UseRouting();
            if (settings.Progress is { } progress)
                application.Use(next => context => SenderObserver.ServeAsync(context, next, progress));
            application.UseEndpoints(routes => MapRoutes(routes, map, settings.PathPrefix));
        }
    }

    /// <summary>The listen address, including the port that the system chose for port 0.</summary>
    public Uri Address => new(_host.GetUrls().First());

    /// <exception cref="IOException">The address is in use, or does not belong to this host.</exception>
    public Task StartAsync(CancellationToken cancel) => _host.StartAsync(cancel);

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(_stopTimeout, _time);
        await _host.StopAsync(deadline.Token);
        _host.Dispose();
    }

    private static void MapRoutes(IEndpointRouteBuilder routes, Action<IEndpointRouteBuilder> map, string pathPrefix)
    {
        map(routes);
        var prefix = pathPrefix.Split(['/', '?'], StringSplitOptions.RemoveEmptyEntries)
            .Select(name => RoutePatternFactory.Segment(RoutePatternFactory.LiteralPart(name))).ToList();
        // Serve the routes under the prefix too, with lower precedence. With the prefix /loki, the prefixed
        // /api/v1/push collides with the regular /loki/api/v1/push.
        if (prefix.Count > 0) map(routes.MapGroup(RoutePatternFactory.Pattern(prefix)).WithOrder(1));
    }
}
