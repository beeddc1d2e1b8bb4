using System.Net;
using System.Net.Http.Headers;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>The proxy of a client, if its server is to be reached through one.</summary>
internal sealed class ConfiguredProxy : IWebProxy
{
    private readonly Uri? _forHttp;
    private readonly Uri? _forHttps;
    private readonly NoProxyList _without;
    private readonly bool _spareLoopback;

    private ConfiguredProxy(string forHttp, string forHttps, string without, bool spareLoopback)
    {
        _forHttp = AddressOf(forHttp, out var httpUser);
        _forHttps = AddressOf(forHttps, out var httpsUser);
        _without = new NoProxyList(without);
        _spareLoopback = spareLoopback;
        Credentials = new UrlCredentials((_forHttp, httpUser), (_forHttps, httpsUser));
    }

    public ICredentials? Credentials { get; set; }

    /// <summary>The user and password for a proxy, as a header; null for none.</summary>
    public AuthenticationHeaderValue? BasicOf(Uri proxy) => Credentials?.GetCredential(proxy, "Basic") is { } user
        ? Clients.Credentials.Basic(user.UserName, user.Password) : null;

    /// <summary>Gives a request that the proxy reads its password at once: after a 407 the body would travel
    /// twice.</summary>
    /// <param name="isProxied">False if the request goes directly, or through a tunnel of Weir's own.</param>
    public void Authorize(HttpRequestMessage request, bool isProxied)
    {
        var server = request.RequestUri!;
        var isRead = isProxied && server.Scheme == Uri.UriSchemeHttp && _forHttp!.Scheme is "http" or "https";
        // A request that was redirected still has the header, and the proxy may not be there to take it out.
        if (_forHttp is not null && BasicOf(_forHttp) is { } basic)
            request.Headers.ProxyAuthorization = isRead ? basic : null;
    }

    /// <summary>The same for the runtime's own CONNECT, which is seen only when a connection is made for it.</summary>
    public void AuthorizeTunnel(HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Connect) request.Headers.ProxyAuthorization ??= BasicOf(request.RequestUri!);
    }

    /// <returns>Null when the options name none.</returns>
    /// <param name="variable">Reads an environment variable.</param>
    public static ConfiguredProxy? From(ProxyOptions options, Func<string, string?>? variable = null)
    {
        variable ??= Environment.GetEnvironmentVariable;

        // As Go: a list of exceptions, and the environment, spare this machine too.
        if (options.Url.Length > 0)
            return new ConfiguredProxy(options.Url, options.Url, options.NoProxy, options.NoProxy.Length > 0);
        if (!options.FromEnvironment) return null;
        var (forHttps, without) = (Read("HTTPS_PROXY"), Read("NO_PROXY"));
        if (!options.IsForGrpc) return new ConfiguredProxy(Read("HTTP_PROXY"), forHttps, without, spareLoopback: true);
        return forHttps.Length > 0 ? new ConfiguredProxy(forHttps, forHttps, without, spareLoopback: true) : null;

        string Read(string name) =>
            variable(name) is { Length: > 0 } value ? value : variable(name.ToLowerInvariant()) ?? "";
    }

    /// <summary>Explains why a failed connection did not use the proxy of the environment, as curl would have.
    /// </summary>
    /// <returns>Null if the environment names no proxy for this server, or if a proxy was used.</returns>
    public static string? DescribeIgnored(ProxyOptions options, Uri server, Func<string, string?>? variable = null)
    {
        if (options.Url.Length > 0) return null;
        var environment = From(new ProxyOptions { FromEnvironment = true }, variable)!;
        if (server.IsLoopback || environment._without.Contains(server)) return null;
        var needsHttps = options.IsForGrpc || server.Scheme == Uri.UriSchemeHttps;
        if (needsHttps && environment._forHttps is null)
            return environment._forHttp is null ? null : "HTTP_PROXY is ignored: this endpoint needs HTTPS_PROXY";
        if (options.FromEnvironment || environment.GetProxy(server) is null) return null;
        return $"{(needsHttps ? "HTTPS_PROXY" : "HTTP_PROXY")} is ignored unless proxy_from_environment is true";
    }

    public Uri? GetProxy(Uri destination) => destination.Scheme == Uri.UriSchemeHttps ? _forHttps : _forHttp;

    public bool IsBypassed(Uri host) =>
        GetProxy(host) is null || (_spareLoopback && host.IsLoopback) || _without.Contains(host);

    /// <returns>Without its user: the runtime's error messages show it.</returns>
    private static Uri? AddressOf(string text, out NetworkCredential? user)
    {
        user = null;
        if (text.Length == 0) return null;
        if (!text.Contains("://", StringComparison.Ordinal)) text = "http://" + text;
        if (ProxyOptions.ParseUrl(text) is not { } address) return null;
        user = UserInfo.Of(address);
        return UserInfo.Without(address);
    }

    /// <summary>The users and passwords in the proxies' own URLs.</summary>
    private sealed class UrlCredentials(params (Uri? Proxy, NetworkCredential? User)[] known) : ICredentials
    {
        public NetworkCredential? GetCredential(Uri uri, string authType)
        {
            foreach (var (proxy, user) in known)
                if (proxy is not null && proxy.IdnHost == uri.IdnHost && proxy.Port == uri.Port) return user;
            return null;
        }
    }
}
