using System.Net;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The proxy from the environment, except for addresses of this host. A proxy would resolve those to itself,
/// and would see the request's token.</summary>
/// <remarks>Go's tools make this exception by themselves, so shells often have no <c>no_proxy</c>.</remarks>
internal sealed class CommandProxy(IWebProxy environment) : IWebProxy
{
    public ICredentials? Credentials
    {
        get => environment.Credentials;
        set => environment.Credentials = value;
    }

    public Uri? GetProxy(Uri destination) => IsThisHost(destination) ? null : environment.GetProxy(destination);

    public bool IsBypassed(Uri host) => IsThisHost(host) || environment.IsBypassed(host);

    private static bool IsThisHost(Uri url)
    {
        var host = url.IdnHost.TrimEnd('.');
        if (!IPAddress.TryParse(host, out var address))
        {
            return host is "localhost" or "localhost.localdomain" or "ip6-localhost" or "ip6-loopback"
                || host.EndsWith(".localhost", StringComparison.Ordinal);
        }

        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        // Users copy a listener's wildcard address into --addr, and Linux connects it to loopback.
        return IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }
}
