using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Lets Kestrel accept connections from a <see cref="ListenSocket"/>, which must stay open for the next
/// listener. Kestrel's default transport would close the socket when the server stops.</summary>
internal sealed class LeasedTransport(SocketTransportFactory sockets, ListenSocket socket) : IConnectionListenerFactory
{
    public static void AddTo(IServiceCollection services, ListenSocket socket)
    {
        services.Configure<SocketTransportOptions>(options => options.CreateBoundListenSocket = _ => socket.Socket);
        services.RemoveAll<IConnectionListenerFactory>();
        services.AddSingleton<IConnectionListenerFactory>(provider => new LeasedTransport(
            new SocketTransportFactory(
                provider.GetRequiredService<IOptions<SocketTransportOptions>>(),
                provider.GetRequiredService<ILoggerFactory>()),
            socket));
    }

    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), socket);

    /// <param name="inner">Kestrel's own listener. It is never disposed, because that would close the socket. This
    /// leaks no buffers, because they belong to the shared pool.</param>
    private sealed class Listener(IConnectionListener inner, ListenSocket socket) : IConnectionListener
    {
        private readonly CancellationTokenSource _unbound =
            CancellationTokenSource.CreateLinkedTokenSource(socket.Token);

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                return await inner.AcceptAsync(_unbound.Token);
            }
            catch (OperationCanceledException)
            {
                socket.Release();
                return null;
            }
        }

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            await _unbound.CancelAsync();

        public ValueTask DisposeAsync()
        {
            _unbound.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
