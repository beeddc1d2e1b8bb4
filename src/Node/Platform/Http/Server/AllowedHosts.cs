using System.Net;

namespace Weir.Node.Platform.Http.Server;

/// <summary>The names and addresses by which the admin listener may be asked.</summary>
/// <remarks>
/// The owner of a name may let it resolve to this host (DNS rebinding). Then a browser takes this listener for a part
/// of that owner's page, but it sends the page's own name as <c>Host</c>.
/// </remarks>
/// <param name="address">Where the node listens.</param>
/// <param name="names">Further names and addresses, without a port.</param>
public sealed class AllowedHosts(IPAddress address, IEnumerable<string> names)
{
    private const string Localhost = "localhost";

    private readonly HashSet<string> _names = new(
        [Localhost, HostName.Short, HostName.Full, .. names.Select(NameOf)],
        StringComparer.OrdinalIgnoreCase);

    public AllowedHosts(IPAddress address)
        : this(address, [])
    {
    }

    /// <summary>Whether a host may be allowed: a name or an address, without a port.</summary>
    public static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    /// <param name="local">The address that the client has connected to.</param>
    public bool Contains(HostString host, IPAddress? local)
    {
        var name = NameOf(host.Host);
        // A browser resolves what ends in .localhost by itself, to loopback.
        if (_names.Contains(name) || name.EndsWith($".{Localhost}", StringComparison.OrdinalIgnoreCase)) return true;
        // Programs write an address as it is printed; what is written in another way is no address here.
        return IPAddress.TryParse(name, out var asked)
            && asked.ToString().Equals(name, StringComparison.OrdinalIgnoreCase)
            && (IPAddress.IsLoopback(asked) || asked.Equals(address)
                || (local is not null && asked.Equals(Plain(local))));
    }

    /// <summary>Without the brackets of an IPv6 address, and without the dot that ends a complete name.</summary>
    private static string NameOf(string host) =>
        host.StartsWith('[') && host.EndsWith(']') ? host[1..^1] : host.EndsWith('.') ? host[..^1] : host;

    private static IPAddress Plain(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
