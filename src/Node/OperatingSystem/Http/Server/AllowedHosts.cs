using System.Net;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The names and addresses that the admin listener accepts in the <c>Host</c> header.</summary>
/// <remarks>This prevents DNS rebinding, in which the owner of a name makes it resolve to this host. A browser then
/// treats the listener as part of that owner's site, but it still sends the site's name as <c>Host</c>.</remarks>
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

    /// <summary>Whether the text is a valid entry: a host name or an address, without a port.</summary>
    public static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    /// <param name="local">The address that the client has connected to.</param>
    public bool Contains(HostString host, IPAddress? local)
    {
        var name = NameOf(host.Host);
        // Browsers resolve names that end in .localhost to loopback by themselves.
        if (_names.Contains(name) || name.EndsWith($".{Localhost}", StringComparison.OrdinalIgnoreCase)) return true;
        // Only the canonical spelling of an address is accepted, which is how programs write it.
        return IPAddress.TryParse(name, out var asked)
            && asked.ToString().Equals(name, StringComparison.OrdinalIgnoreCase)
            && (IPAddress.IsLoopback(asked) || asked.Equals(address)
                || (local is not null && asked.Equals(Plain(local))));
    }

    /// <summary>Removes the brackets of an IPv6 address, and the trailing dot of a fully qualified name.</summary>
    private static string NameOf(string host) =>
        host.StartsWith('[') && host.EndsWith(']') ? host[1..^1] : host.EndsWith('.') ? host[..^1] : host;

    private static IPAddress Plain(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
