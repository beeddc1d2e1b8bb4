using System.Net;
using System.Net.Sockets;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Chooses the address family of writers' names. Akka.Remote resolves all names to one family, which is
/// fixed for the life of an actor system.</summary>
internal static class NameFamilies
{
    private static readonly TimeSpan ResolveWithin = TimeSpan.FromSeconds(3);

    /// <param name="addresses">Writer addresses as <c>host:port</c>. IP addresses are skipped, because they need no
    /// resolution.</param>
    /// <returns>As <see cref="FindRequired"/>.</returns>
    public static async Task<AddressFamily?> FindRequiredAsync(
        IEnumerable<string> addresses, TimeProvider time, CancellationToken cancel)
    {
        var names = addresses.Select(address => address[..Math.Max(address.LastIndexOf(':'), 0)])
            .Where(host => Uri.CheckHostName(host) == UriHostNameType.Dns).Distinct();
        return FindRequired(await Task.WhenAll(names.Select(name => ResolveAsync(name, time, cancel))));
    }

    /// <param name="resolved">The addresses of each name; none if it cannot be resolved.</param>
    /// <returns>The only family that all resolved names have; null if they share both families or neither.</returns>
    public static AddressFamily? FindRequired(IReadOnlyList<IPAddress[]> resolved)
    {
        AddressFamily[] families = [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];
        var shared = Array.FindAll(families, family => resolved.All(
            name => name.Length == 0 || Array.Exists(name, address => address.AddressFamily == family)));
        return shared is [var only] ? only : null;
    }

    private static async Task<IPAddress[]> ResolveAsync(string name, TimeProvider time, CancellationToken cancel)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(name, cancel).WaitAsync(ResolveWithin, time, cancel);
        }
        catch (Exception unresolved) when (unresolved is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }
}
