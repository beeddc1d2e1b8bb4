using System.Net;
using System.Net.Http.Headers;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The proxy that a client's options or the environment configure, with its exceptions and
/// credentials.</summary>
internal sealed class ConfiguredProxy : IWebProxy
{
    private readonly Uri? _forHttp;
    private readonly Uri? _forHttps;
    private readonly NoProxyList _noProxy;
    private readonly bool _bypassesLoopback;

    private ConfiguredProxy(string forHttp, string forHttps, string noProxy, bool bypassLoopback)
    {
        _forHttp = ParseAddress(forHttp, out var httpUser);
        _forHttps = ParseAddress(forHttps, out var httpsUser);
        _noProxy = new NoProxyList(noProxy);
        _bypassesLoopback = bypassLoopback;
        Credentials = new UrlCredentials((_forHttp, httpUser), (_forHttps, httpsUser));
    }

    public ICredentials? Credentials { get; set; }

    /// <summary>Returns the proxy's user and password as a Basic authorization header; null if it has none.</summary>
    public AuthenticationHeaderValue? BasicOf(Uri proxy) => Credentials?.GetCredential(proxy, "Basic") is { } user
        ? Clients.Credentials.Basic(user.UserName, user.Password) : null;

    /// <summary>Adds the proxy's credentials to a plain HTTP request in advance, because after a 407 the body would be
    /// sent twice.</summary>
    /// <param name="isProxied">False if the request goes directly, or through a tunnel of Weir's own.</param>
    public void Authorize(HttpRequestMessage request, bool isProxied)
    {
        var server = request.RequestUri!;
        var isReadByProxy = isProxied && server.Scheme == Uri.UriSchemeHttp && _forHttp!.Scheme is "http" or "https";
        // After a redirect, the request still has the Proxy-Authorization header. Clear it unless a proxy will read and
        // remove it, so that the proxy's password does not reach the server.
        if (_forHttp is not null && BasicOf(_forHttp) is { } basic)
            request.Headers.ProxyAuthorization = isReadByProxy ? basic : null;
    }

    /// <summary>Adds the proxy's credentials to the runtime's own CONNECT request, which is visible only while a
    /// connection is opened for it.</summary>
    public void AuthorizeTunnel(HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Connect) request.Headers.ProxyAuthorization ??= BasicOf(request.RequestUri!);
    }

    /// <returns>Null if the options configure no proxy.</returns>
    /// <param name="variable">Reads an environment variable.</param>
    public static ConfiguredProxy? From(ProxyOptions options, Func<string, string?>? variable = null)
    {
        variable ??= Environment.GetEnvironmentVariable;

        // As in Go, loopback bypasses the proxy if there is a no_proxy list, or if the proxy comes from the
        // environment.
        if (options.Url.Length > 0)
            return new ConfiguredProxy(options.Url, options.Url, options.NoProxy, options.NoProxy.Length > 0);
        if (!options.FromEnvironment) return null;
        var forHttps = Read("HTTPS_PROXY");
        var noProxy = Read("NO_PROXY");
        if (!options.IsForGrpc) return new ConfiguredProxy(Read("HTTP_PROXY"), forHttps, noProxy, bypassLoopback: true);
        // gRPC uses HTTPS_PROXY for every connection, also without TLS.
        return forHttps.Length > 0 ? new ConfiguredProxy(forHttps, forHttps, noProxy, bypassLoopback: true) : null;

        string Read(string name)
        {
            // An empty HTTP_PROXY must not hide http_proxy.
            var value = variable(name);
            if (!string.IsNullOrEmpty(value)) return value;
            return variable(name.ToLowerInvariant()) ?? "";
        }
    }

    /// <summary>Explains why a failed connection did not use the proxy of the environment, as curl would have.
    /// </summary>
    /// <returns>Null if the environment names no proxy for this server, or if a proxy was used.</returns>
    public static string? DescribeIgnored(ProxyOptions options, Uri server, Func<string, string?>? variable = null)
    {
        if (options.Url.Length > 0) return null;
        var environment = From(new ProxyOptions { FromEnvironment = true }, variable)!;
        if (server.IsLoopback || environment._noProxy.Contains(server)) return null;
        var needsHttps = options.IsForGrpc || server.Scheme == Uri.UriSchemeHttps;
        if (needsHttps && environment._forHttps is null)
            return environment._forHttp is null ? null : "HTTP_PROXY is ignored: this endpoint needs HTTPS_PROXY";
        if (options.FromEnvironment || environment.GetProxy(server) is null) return null;
        return $"{(needsHttps ? "HTTPS_PROXY" : "HTTP_PROXY")} is ignored unless proxy_from_environment is true";
    }

    public Uri? GetProxy(Uri destination) => destination.Scheme == Uri.UriSchemeHttps ? _forHttps : _forHttp;

    public bool IsBypassed(Uri host) =>
        GetProxy(host) is null || (_bypassesLoopback && host.IsLoopback) || _noProxy.Contains(host);

    /// <returns>The proxy's URL without its credentials, because the runtime shows the URL in error messages.</returns>
    private static Uri? ParseAddress(string text, out NetworkCredential? user)
    {
        user = null;
        if (text.Length == 0) return null;
        if (!text.Contains("://", StringComparison.Ordinal)) text = "http://" + text;
        var address = ProxyOptions.ParseUrl(text);
        if (address is null) return null;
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
