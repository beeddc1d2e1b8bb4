using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>A listener's lease on a socket of the <see cref="PortTable"/>. Every source that listens opens its port
/// here, so that a reload can move the port to any other source.</summary>
internal sealed class ListenSocket : IDisposable
{
    private readonly PortTable.Lease _lease;
    private readonly Bound _bound;
    private readonly SocketType _type;

    private ListenSocket(PortTable.Lease lease)
    {
        _lease = lease;
        _bound = (Bound)lease.Socket;
        _type = _bound.Socket.SocketType;
    }

    /// <summary>The socket. Callers must not dispose it, because the next listener may need it.</summary>
    public Socket Socket => _bound.Socket;

    /// <summary>The counter of dropped datagrams. It belongs to the socket, so that each drop is counted
    /// once.</summary>
    public SocketDrops Drops => _bound.Drops;

    /// <summary>The configured address, with its name resolved.</summary>
    public IPEndPoint Endpoint => _lease.Endpoint;

    /// <inheritdoc cref="PortTable.Lease.Token"/>
    public CancellationToken Token => _lease.Token;

    /// <summary>Whether the port accepts connections after this listener has stopped, because another listener takes it
    /// over or systemd holds it.</summary>
    public bool StaysOpen => _lease.HasSuccessor || HandedSockets.OfProcess.Holds(Endpoint, _type);

    /// <exception cref="SocketException">The address is in use, or does not belong to this host.</exception>
    /// <exception cref="ComponentException">The port is in use by a socket that systemd holds for a different IP
    /// address.</exception>
    public static async Task<ListenSocket> OpenAsync(
        IComponentHost host, ListenAddress address, ProtocolType protocol, CancellationToken cancel)
    {
        try
        {
            return await AcquireAsync(host, address, protocol, cancel);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            // Another component may be about to release the port, because components whose addresses come from exports
            // are updated one after the other. Wait until that update is done, and try once more.
            await host.ListComponentsAsync(cancel);
            return await AcquireAsync(host, address, protocol, cancel);
        }
    }

    /// <inheritdoc cref="PortTable.GiveUp"/>
    public static void GiveUp(IComponentHost host, ListenAddress address, ProtocolType protocol) =>
        host.Ports.GiveUp(CreateClaim(host, address, protocol));

    /// <inheritdoc cref="PortTable.Lease.Stop"/>
    public void Stop() => _lease.Stop();

    /// <inheritdoc cref="PortTable.Lease.Release"/>
    public void Release() => _lease.Release();

    public void Dispose() => _lease.Dispose();

    private static PortClaim CreateClaim(IComponentHost host, ListenAddress address, ProtocolType protocol) =>
        new(host.Id, protocol == ProtocolType.Udp, address.Host.Trim('[', ']'), address.Port);

    private static async Task<ListenSocket> AcquireAsync(
        IComponentHost host, ListenAddress address, ProtocolType protocol, CancellationToken cancel)
    {
        IPEndPoint endpoint;
        try
        {
            endpoint = await address.ResolveAsync(cancel);
        }
        catch (SocketException)
        {
            GiveUp(host, address, protocol);
            throw;
        }

        var type = protocol == ProtocolType.Udp ? SocketType.Dgram : SocketType.Stream;
        return new ListenSocket(await host.Ports.AcquireAsync(
            CreateClaim(host, address, protocol), endpoint,
            () => new Bound(ListenAddress.Bind(endpoint, type, protocol)), cancel));
    }

    private sealed class Bound(Socket socket) : IDisposable
    {
        public Socket Socket => socket;

        public SocketDrops Drops { get; } = new(socket);

        public void Dispose()
        {
            // Read the kernel's drop count before the socket closes. The listener may still be draining, and collects
            // the count later.
            Drops.Update();
            socket.Dispose();
        }
    }
}
