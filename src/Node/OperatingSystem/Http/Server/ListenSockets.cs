using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Binds the socket of the admin listener, or takes over the one that systemd holds.</summary>
internal static class ListenSockets
{
    public static void AddTo(IServiceCollection services) => services.Configure<SocketTransportOptions>(sockets =>
        sockets.CreateBoundListenSocket = static address =>
            (address is IPEndPoint endpoint ? HandedSockets.OfProcess.Find(endpoint, SocketType.Stream) : null)
            ?? SocketTransportOptions.CreateDefaultBoundListenSocket(
                address is IPEndPoint configured ? HostAddresses.OfProcess.Resolve(configured) : address));
}
