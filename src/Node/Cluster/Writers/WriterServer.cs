using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Cluster.Hosts;
using Weir.Node.Platform.Http.Server;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Cluster.Writers;

/// <summary>The port of a writer that hosts and other writers call: gRPC over TLS.</summary>
internal sealed class WriterServer : IAsyncDisposable
{
    /// <summary>One for each host, and more for those with over 1,000 lanes that have work.</summary>
    private const int ConnectionsMax = 200_000;

    private const int CallsPerConnectionMax = 1000;

    /// <summary>What a caller can send of a call before the writer reads it. It bounds the speed of one offer: 10 MB a
    /// second at 50 ms there and back.</summary>
    private const int CallWindowBytes = 512 * 1024;

    // A host that has vanished is shown as gone after these two, and six seconds more.
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PongWithin = TimeSpan.FromSeconds(10);

    private readonly WebApplication _application;
    private readonly IPEndPoint _address;

    /// <param name="operators">Reached with an operator or reader token.</param>
    public WriterServer(
        IPEndPoint address, WriterKeys keys, WriterDoor door, OfferService offers, LinkService links,
        EnrolmentService enrolments, PeerService peers, TokenAccess access, IEnumerable<IAdminRoutes> operators,
        RevisionService revisions)
    {
        _address = address;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, address, keys));
        builder.WebHost.UseKestrelHttpsConfiguration();
        // A connection's own work never blocks, and each change of thread wakes one.
        builder.WebHost.UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true);
        ReceiveBuffers.AddTo(builder.Services);
        // Otherwise it would end by itself at a signal, while hosts wait for their outcomes.
        builder.Services.AddSingleton<IHostLifetime, NodeLifetime>();
        builder.Services.AddSingleton(offers).AddSingleton(links).AddSingleton(enrolments).AddSingleton(peers);
        builder.Services.AddSingleton(revisions).AddRoutingCore();
        builder.Services.AddSingleton<IServiceMethodProvider<OfferService>>(offers);
        builder.Services.AddGrpc(all => all.MaxReceiveMessageSize = 2 * OfferLimits.ChunkBytesMax)
            .AddServiceOptions<RevisionService>(files => files.MaxReceiveMessageSize = RevisionService.MessageBytesMax)
            .AddServiceOptions<LinkService>(link =>
                link.MaxReceiveMessageSize = MembershipLimits.MessageBytesMax + 4096);
        _application = builder.Build();
        _application.Use(door.HoldUntilReadyAsync);
        _application.Use((HttpContext context, RequestDelegate next) =>
            context.Request.Path.StartsWithSegments(OperatorProxy.Prefix, StringComparison.OrdinalIgnoreCase)
                ? access.CheckForwardedAsync(context, next) : next(context));
        _application.MapGrpcService<PeerService>();
        _application.MapGrpcService<RevisionService>();
        _application.MapGrpcService<OfferService>();
        _application.MapGrpcService<LinkService>();
        _application.MapGrpcService<EnrolmentService>();
        var group = _application.MapGroup(OperatorProxy.Prefix);
        foreach (var routes in operators) routes.Map(group);
    }

    /// <exception cref="IOException">The address is taken, or not of this host.</exception>
    public async Task StartAsync(CancellationToken cancel)
    {
        try
        {
            await _application.StartAsync(cancel);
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
        await _application.StopAsync(deadline.Token);
        await _application.DisposeAsync();
    }

    private static void Configure(KestrelServerOptions kestrel, IPEndPoint address, WriterKeys keys)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
        kestrel.Limits.Http2.MaxStreamsPerConnection = CallsPerConnectionMax;
        kestrel.Limits.Http2.InitialStreamWindowSize = CallWindowBytes;
        // Room for heartbeats beside the offers that are on their way.
        kestrel.Limits.Http2.InitialConnectionWindowSize = (OfferLimits.UploadsMax + 1) * CallWindowBytes;
        (kestrel.Limits.Http2.KeepAlivePingDelay, kestrel.Limits.Http2.KeepAlivePingTimeout) = (PingAfter, PongWithin);
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(new HttpsConnectionAdapterOptions
            {
                ServerCertificate = keys.Certificate.TargetCertificate,
                ClientCertificateMode = ClientCertificateMode.AllowCertificate,
                ClientCertificateValidation = (_, _, _) => true, // WriterDoor does it
                OnAuthenticate = (_, handshake) =>
                {
                    (handshake.CertificateChainPolicy, handshake.AllowTlsResume) = (NodeCertificates.NoChain, false);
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
