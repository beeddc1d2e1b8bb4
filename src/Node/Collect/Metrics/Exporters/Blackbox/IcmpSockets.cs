using System.Net.Sockets;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>Opens the sockets of ICMP probes, and remembers whether the kernel permits that.</summary>
/// <remarks>A raw socket needs CAP_NET_RAW, and a datagram socket a group in <c>net.ipv4.ping_group_range</c>.
/// </remarks>
/// <param name="create">Creates a socket.</param>
/// <param name="changed">Called when <see cref="IsDenied"/> has changed.</param>
internal sealed class IcmpSockets(Func<AddressFamily, SocketType, ProtocolType, Socket> create, Action changed)
{
    private volatile bool _isDenied;

    /// <summary>Whether the last attempt failed for lack of permission, so that its probe says nothing about the
    /// target.</summary>
    public bool IsDenied => _isDenied;

    /// <exception cref="SocketException">Neither kind of socket can be opened.</exception>
    public Socket Open(AddressFamily family)
    {
        var protocol = family == AddressFamily.InterNetwork ? ProtocolType.Icmp : ProtocolType.IcmpV6;
        try
        {
            var socket = CreateEither(family, protocol);
            SetDenied(false);
            return socket;
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.AccessDenied)
        {
            SetDenied(true);
            throw;
        }
    }

    private Socket CreateEither(AddressFamily family, ProtocolType protocol)
    {
        try
        {
            return create(family, SocketType.Raw, protocol);
        }
        catch (SocketException)
        {
            return create(family, SocketType.Dgram, protocol);
        }
    }

    private void SetDenied(bool isDenied)
    {
        if (Interlocked.Exchange(ref _isDenied, isDenied) != isDenied) changed();
    }
}
