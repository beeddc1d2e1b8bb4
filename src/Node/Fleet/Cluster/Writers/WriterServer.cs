using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The port of a writer that hosts and other writers call: gRPC over TLS.</summary>
internal sealed class WriterServer : IAsyncDisposable
{
    /// <summary>The limit on connections. A host needs one, or more if it has over 1,000 active lanes.</summary>
    private const int ConnectionsMax = 200_000;

    private const int CallsPerConnectionMax = 1000;

    /// <summary>The HTTP/2 flow-control window of one call. It limits an offer to 10 MB per second at a round trip of
    /// 50 ms.</summary>
    private const int CallWindowBytes = 512 * 1024;

    // HTTP/2 keep-alive. The link of a host that has vanished ends after PingAfter plus PongWithin. The host then has
    // six more seconds to connect to another writer before it is shown as gone.
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PongWithin = TimeSpan.FromSeconds(10);

    private readonly IHost _host;
    private readonly IPEndPoint _address;

    /// <param name="operators">The API routes that are served to operator and reader tokens.</param>
    public WriterServer(
        IPEndPoint address, WriterKeys keys, WriterDoor door, OfferService offers, LinkService links,
        EnrolmentService enrolments, PeerService peers, TokenAccess access, IEnumerable<IAdminRoutes> operators,
        RevisionService revisions)
    {
        _address = address;
        _host = KestrelHost.Create(kestrel => Configure(kestrel, address, keys), AddServices, Serve);

        void AddServices(IServiceCollection services)
        {
            // Connection processing never blocks, so run it inline: each thread switch would wake a thread.
            services.Configure<SocketTransportOptions>(sockets => sockets.UnsafePreferInlineScheduling = true);
            ReceiveBuffers.AddTo(services);
            // Replace the default lifetime, which would stop the server on a signal while hosts await their outcomes.
            services.AddSingleton<IHostLifetime, NodeLifetime>();
            services.AddSingleton(offers).AddSingleton(links).AddSingleton(enrolments).AddSingleton(peers);
            services.AddSingleton(revisions).AddSingleton<IServiceMethodProvider<OfferService>>(offers);
            services.AddGrpc(all => all.MaxReceiveMessageSize = 2 * OfferLimits.ChunkBytesMax)
                .AddServiceOptions<RevisionService>(files =>
                    files.MaxReceiveMessageSize = RevisionService.MessageBytesMax)
                .AddServiceOptions<LinkService>(link =>
                    link.MaxReceiveMessageSize = MembershipLimits.MessageBytesMax + 4096);
        }

        void Serve(IApplicationBuilder application)
        {
            application.UseRouting();
            application.Use(door.HoldUntilReadyAsync);
            application.Use((HttpContext context, RequestDelegate next) =>
                context.Request.Path.StartsWithSegments(OperatorProxy.Prefix, StringComparison.OrdinalIgnoreCase)
                    ? access.CheckForwardedAsync(context, next) : next(context));
            application.Use(AdminServer.ExplainUnknownRouteAsync);
            application.UseEndpoints(Map);
        }

        void Map(IEndpointRouteBuilder routes)
        {
            routes.MapGrpcService<PeerService>();
            routes.MapGrpcService<RevisionService>();
            routes.MapGrpcService<OfferService>();
            routes.MapGrpcService<LinkService>();
            routes.MapGrpcService<EnrolmentService>();
            var group = routes.MapGroup(OperatorProxy.Prefix);
            foreach (var part in operators) part.Map(group);
        }
    }

    /// <exception cref="IOException">The address is in use, or does not belong to this host.</exception>
    public async Task StartAsync(CancellationToken cancel)
    {
        try
        {
            await _host.StartAsync(cancel);
        }
        catch (Exception taken) when (taken is IOException or System.Net.Sockets.SocketException)
        {
            throw new IOException(
                $"the writer cannot listen on {_address}: {taken.GetBaseException().Message.TrimEnd('.')}: stop the "
                + "process that uses it, or set another address (--cluster.listen-addr)", taken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _host.StopAsync(deadline.Token);
        _host.Dispose();
    }

    private static void Configure(KestrelServerOptions kestrel, IPEndPoint address, WriterKeys keys)
    {
        kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
        kestrel.Limits.Http2.MaxStreamsPerConnection = CallsPerConnectionMax;
        kestrel.Limits.Http2.InitialStreamWindowSize = CallWindowBytes;
        // Leave room for heartbeats beside the offers that are being uploaded.
        kestrel.Limits.Http2.InitialConnectionWindowSize = (OfferLimits.UploadsMax + 1) * CallWindowBytes;
        (kestrel.Limits.Http2.KeepAlivePingDelay, kestrel.Limits.Http2.KeepAlivePingTimeout) = (PingAfter, PongWithin);
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(new HttpsConnectionAdapterOptions
            {
                ServerCertificate = keys.Certificate.TargetCertificate,
                ClientCertificateMode = ClientCertificateMode.AllowCertificate,
                ClientCertificateValidation = (_, _, _) => true, // WriterDoor validates it
                OnAuthenticate = (_, handshake) =>
                {
                    handshake.CertificateChainPolicy = NodeCertificates.NoChain;
                    // Otherwise .NET creates an OpenSSL context of 12 KiB for each connection. Nodes never resume a
                    // session, and WriterDoor checks the certificate of a resumed one like any other.
                    handshake.AllowTlsResume = true;
                    handshake.ServerCertificateContext = keys.Certificate; // a key rotation replaces it
                },
            });
        });
    }

    private sealed class NodeLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
