using System.Net;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Authenticates the requests of <c>loki.write</c> to the store of the same process, so that setting an admin
/// token does not lock the node out of its own store.</summary>
internal static class OwnStore
{
    private const string ApiPath = "/loki/api/v1/";
    private const string Header = "Authorization";

    /// <param name="listeners">The addresses on which this process's admin endpoint listens.</param>
    /// <param name="token">The process's own token; null if the admin endpoint needs none.</param>
    /// <returns>The options, with the token added only if the URL points to one of these listeners over loopback and no
    /// proxy is set, so that no other process can receive the token. Configured credentials take precedence over
    /// it.</returns>
    public static LokiServerOptions Authorize(
        LokiServerOptions server, ProxyOptions proxy, IEnumerable<IPEndPoint> listeners, string? token)
    {
        // Replace [::] with 127.0.0.1: the built-in configuration pushes to the listen address, and Kestrel rejects the
        // header "Host: [::]".
        if (server.Url.Host == "[::]" && listeners.Contains(new IPEndPoint(IPAddress.IPv6Any, server.Url.Port)))
            server = server with { Url = new UriBuilder(server.Url) { Host = "127.0.0.1" }.Uri };

        var url = server.Url;
        // Use 127.0.0.1 for localhost, which could also resolve to ::1, where the port can belong to another process.
        var host = url.Host == "localhost" && url.Scheme == Uri.UriSchemeHttp ? "127.0.0.1" : url.Host;
        if (token is null || proxy.Url.Length > 0 || !url.AbsolutePath.StartsWith(ApiPath, StringComparison.Ordinal)
            || server.Headers.Keys.Contains(Header, StringComparer.OrdinalIgnoreCase)
            || !IPAddress.TryParse(host, out var address) || !IPAddress.IsLoopback(address)
            || !listeners.Any(listener => listener.Port == url.Port && Covers(listener.Address, address)))
        {
            return server;
        }

        return server with
        {
            Url = new UriBuilder(url) { Host = host }.Uri,
            Headers = new Dictionary<string, string>(server.Headers) { [Header] = $"Bearer {token}" },
        };
    }

    private static bool Covers(IPAddress listener, IPAddress address) =>
        listener.Equals(address) || listener.Equals(IPAddress.IPv6Any)
        || (listener.Equals(IPAddress.Any) && address.AddressFamily == listener.AddressFamily);
}
