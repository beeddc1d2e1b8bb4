using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary>Settings for requests to an HTTP server: authentication, TLS and proxy.</summary>
public sealed record HttpClientOptions : IValidated
{
    /// <summary>Username and password. Only one authentication method is allowed.</summary>
    [Block("basic_auth")]
    public BasicAuthOptions? BasicAuth { get; init; }

    /// <summary>An <c>Authorization</c> header of any type.</summary>
    [Block("authorization")]
    public AuthorizationOptions? Authorization { get; init; }

    /// <summary>OAuth 2.0 authentication.</summary>
    [Block("oauth2")]
    public OAuth2Options? OAuth2 { get; init; }

    /// <summary>Certificates, and which servers are trusted.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    /// <summary>Token for the header <c>Authorization: Bearer</c>.</summary>
    [Argument("bearer_token")]
    public Secret? BearerToken { get; init; }

    /// <summary>File with the bearer token. It is read for each request.</summary>
    [Argument("bearer_token_file")]
    public string BearerTokenFile { get; init; } = "";

    /// <summary>Whether HTTP/2 is offered over TLS.</summary>
    [Argument("enable_http2")]
    public bool EnableHttp2 { get; init; } = true;

    /// <summary>Whether redirects are followed.</summary>
    [Argument("follow_redirects")]
    public bool FollowRedirects { get; init; } = true;

    /// <summary>Headers sent with each request to the configured server.</summary>
    [Argument("http_headers")]
    public IReadOnlyDictionary<string, IReadOnlyList<Secret>> HttpHeaders { get; init; } =
        new Dictionary<string, IReadOnlyList<Secret>>();

    /// <summary>Files with further values for <c>http_headers</c>. They are read for each request.</summary>
    [Argument("http_header_files")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>> HttpHeaderFiles { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>AWS request signing. Only some components have a block for it.</summary>
    public SigV4Options? SigV4 { get; init; }

    /// <summary>Azure authentication. Only some components have a block for it.</summary>
    public AzureAdOptions? AzureAd { get; init; }

    /// <summary>Connection pool settings; null for the defaults.</summary>
    public ConnectionOptions? Connections { get; init; }

    /// <summary>The proxy that requests go through.</summary>
    [Inline]
    public ProxyOptions Proxy { get; init; } = new();

    /// <summary>Whether one of the authentication methods that all components support is configured.</summary>
    public bool IsAuthenticated => WaysToAuthenticate().Any();

    /// <summary>Whether a configured <c>Host</c> header is also sent over TLS without a server name. OpenTelemetry's
    /// clients always send the header, while Promtail's ignore it.</summary>
    internal bool AlwaysSendsHost { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var ways = WaysToAuthenticate().ToList();
        if (ways.Count > 1)
            problems.AddToBlock($"only one authentication method is allowed, found {string.Join(" and ", ways)}");
        CheckHeaderNames("http_headers", HttpHeaders.Keys, problems);
        CheckHeaderNames("http_header_files", HttpHeaderFiles.Keys, problems);
    }

    private static void CheckHeaderNames(string argument, IEnumerable<string> names, OptionProblems problems)
    {
        foreach (var name in names)
        {
            if (HeaderNames.IsReserved(name))
                problems.Add(argument, $"Weir sets the header {name} itself", "use the dedicated argument");
            else if (!HeaderNames.IsValid(name)) problems.Add(argument, $"\"{name}\" is not a valid header name");
        }
    }

    private IEnumerable<string> WaysToAuthenticate()
    {
        if (Authorization is not null) yield return "authorization";
        if (BasicAuth is not null) yield return "basic_auth";
        if (BearerToken is { IsEmpty: false }) yield return "bearer_token";
        if (BearerTokenFile.Length > 0) yield return "bearer_token_file";
        if (OAuth2 is not null) yield return "oauth2";
    }
}
