using System.Net;
using System.Net.Sockets;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The address families that this process's network namespace has, besides loopback.</summary>
/// <remarks>Read from procfs, because the service's sandbox may forbid netlink sockets.</remarks>
/// <param name="folder">The folder with the kernel's network tables.</param>
internal sealed class HostAddresses(string folder)
{
    public static HostAddresses OfProcess { get; } = new("/proc/self/net");

    /// <summary>Whether this host has both IPv4 and global IPv6 addresses. Clients can then reach the host over IPv6,
    /// but an admin endpoint on 0.0.0.0 does not accept their connections.</summary>
    public bool IsDualStack => HasGlobalIPv6() && !HasOnlyLoopbackIPv4();

    /// <summary>The address to bind for the admin endpoint. On a host without IPv4, 0.0.0.0 becomes [::], which accepts
    /// both families. Elsewhere it stays IPv4, so that no port opens where a firewall may cover only IPv4.</summary>
    public IPEndPoint Resolve(IPEndPoint configured) =>
        configured.Address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6 && HasOnlyLoopbackIPv4()
            ? new IPEndPoint(IPAddress.IPv6Any, configured.Port) : configured;

    /// <returns>False also if the kernel does not list its addresses.</returns>
    private bool HasOnlyLoopbackIPv4()
    {
        // A line "|-- 10.0.0.5" is followed by its routes; "/32 host LOCAL" marks an address of this host.
        var (isLoopback, hasLoopback) = (false, false);
        var hasOther = HasLine("fib_trie", line =>
        {
            if (line.Contains("|--", StringComparison.Ordinal))
                isLoopback = line.Contains("|-- 127.", StringComparison.Ordinal);
            if (!line.Contains(" LOCAL", StringComparison.Ordinal)) return false;
            hasLoopback |= isLoopback;
            return !isLoopback;
        });
        return hasLoopback && !hasOther;
    }

    // The columns are address, interface, prefix length, scope, flags and name. Scope 00 is global.
    private bool HasGlobalIPv6() =>
        HasLine("if_inet6", line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, _, "00", ..]);

    private bool HasLine(string file, Func<string, bool> matches)
    {
        try
        {
            return File.ReadLines(Path.Combine(folder, file)).Any(matches);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
