using System.Net;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>Tells which sockets of this network namespace would get a connection, without making one.</summary>
internal static class TcpListeners
{
    /// <param name="url">A URL with an IP address, or with <c>localhost</c>.</param>
    public static IPEndPoint GetEndpoint(Uri url) =>
        new(IPAddress.TryParse(url.Host, out var address) ? address : IPAddress.Loopback, url.Port);

    /// <remarks>A wildcard counts only for loopback, because any other address may be another host's.</remarks>
    public static bool Accepts(IPEndPoint bound, IPEndPoint target)
    {
        if (bound.Port != target.Port) return false;
        if (bound.Address.MapToIPv6().Equals(target.Address.MapToIPv6())) return true;
        var isWildcard = bound.Address.Equals(IPAddress.IPv6Any)
            || (bound.Address.Equals(IPAddress.Any) && bound.AddressFamily == target.AddressFamily);
        return isWildcard && IPAddress.IsLoopback(target.Address);
    }

    /// <returns>The sockets as <c>/proc/PID/fd</c> names them.</returns>
    public static List<string> Find(IPEndPoint target) =>
    [
        .. from socket in TcpSocket.ReadAll()
           where socket.State == TcpState.Listening && Accepts(socket.Local, target)
           select $"socket:[{socket.Inode}]",
    ];
}
