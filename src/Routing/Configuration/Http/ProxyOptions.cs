using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary>Proxy settings for outgoing requests.</summary>
public sealed record ProxyOptions : IValidated
{
    /// <summary>URL of the proxy. It may contain a user and a password.</summary>
    [Argument("proxy_url")]
    public string Url { get; init; } = "";

    /// <summary>Hosts, domains, addresses and CIDR ranges that do not use the proxy, separated by commas.</summary>
    [Argument("no_proxy")]
    public string NoProxy { get; init; } = "";

    /// <summary>Whether the proxy is read from <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and <c>NO_PROXY</c>.</summary>
    [Argument("proxy_from_environment")]
    public bool FromEnvironment { get; init; }

    /// <summary>Headers sent to the proxy in CONNECT requests.</summary>
    [Argument("proxy_connect_header")]
    public IReadOnlyDictionary<string, IReadOnlyList<Secret>> ConnectHeaders { get; init; } =
        new Dictionary<string, IReadOnlyList<Secret>>();

    /// <summary>Whether the proxy is used as in gRPC: every connection, with or without TLS, is a tunnel through
    /// <c>HTTPS_PROXY</c>.</summary>
    internal bool IsForGrpc { get; init; }

    /// <summary>Parses a proxy URL. As in Go, the password ends at the last <c>@</c> before the path, and
    /// <c>socks5h</c> means <c>socks5</c>.</summary>
    /// <returns>Null if the text is not a URL.</returns>
    internal static Uri? ParseUrl(string text)
    {
        if (text.Split("://", 2) is not [var scheme, var rest]) return null;
        if (scheme.Equals("socks5h", StringComparison.OrdinalIgnoreCase)) scheme = "socks5";
        var authority = rest.Split('/', '?', '#')[0];
        var userLength = Math.Max(0, authority.LastIndexOf('@'));
        var user = rest[..userLength].Replace("@", "%40", StringComparison.Ordinal);
        return Uri.TryCreate($"{scheme}://{user}{rest[userLength..]}", UriKind.Absolute, out var url) ? url : null;
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var isProxy = ParseUrl(Url)?.Scheme is "http" or "https" or "socks5";
        if (Url.Length > 0 && !isProxy)
        {
            problems.Add("proxy_url", "it must be an http://, https:// or socks5:// address",
                Url.Contains('@') ? "in a password, write / as %2F, ? as %3F and # as %23" : null);
        }
        if (FromEnvironment && Url.Length > 0)
            problems.Add("proxy_from_environment", "proxy_from_environment and proxy_url are mutually exclusive");
        if (FromEnvironment && NoProxy.Length > 0)
            problems.Add("no_proxy", "it is mutually exclusive with proxy_from_environment", "set NO_PROXY instead");
        if (NoProxy.Length > 0 && Url.Length == 0) problems.Warn("no_proxy", "it has no effect without a proxy_url");
        if (ConnectHeaders.Count > 0 && Url.Length == 0 && !FromEnvironment)
            problems.Add("proxy_connect_header", "proxy_connect_header needs a proxy_url or proxy_from_environment");
    }
}
