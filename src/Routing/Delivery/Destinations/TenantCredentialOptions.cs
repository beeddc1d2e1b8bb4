using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The credentials of one tenant.</summary>
public sealed record TenantCredentialOptions : IValidated
{
    private const string TenantHeader = "X-Scope-OrgID";

    /// <summary>User and password. Only one authentication method is allowed.</summary>
    [Block("basic_auth")]
    public BasicAuthOptions? BasicAuth { get; init; }

    /// <summary>An <c>Authorization</c> header of any type.</summary>
    [Block("authorization")]
    public AuthorizationOptions? Authorization { get; init; }

    /// <summary>OAuth 2.0 client credentials.</summary>
    [Block("oauth2")]
    public OAuth2Options? OAuth2 { get; init; }

    /// <summary>The client certificate. Settings that verify the server default to the endpoint's.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    /// <summary>Token for the header <c>Authorization: Bearer</c>.</summary>
    [Argument("bearer_token")]
    public Secret? BearerToken { get; init; }

    /// <summary>File with the bearer token. It is read for each request.</summary>
    [Argument("bearer_token_file")]
    public string BearerTokenFile { get; init; } = "";

    /// <summary>Headers of each request. Their values are treated as secrets.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, Secret> Headers { get; init; } = new Dictionary<string, Secret>();

    /// <summary>Whether no credentials are set. An empty token counts as set, so that an unset variable does not select
    /// the endpoint's credentials.</summary>
    internal bool IsEmpty => this is
    {
        BasicAuth: null, Authorization: null, OAuth2: null, Tls: null, BearerToken: null, BearerTokenFile: "",
        Headers.Count: 0,
    };

    internal IEnumerable<string> SecretFiles => new[]
    {
        BasicAuth?.PasswordFile, Authorization?.CredentialsFile, OAuth2?.ClientSecretFile, BearerTokenFile,
        BasicAuth?.UsernameFile, Tls?.CertificateFile, Tls?.KeyFile,
    }.OfType<string>().Where(path => path.Length > 0);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var plain = new HttpClientOptions();
        (ApplyTo(plain) with { HttpHeaders = plain.HttpHeaders }).Validate(problems);
        // A missing OAuth 2.0 secret is an error in a tenant block, which Alloy does not have. In an endpoint it is
        // only a warning, because Alloy runs without the secret.
        if (OAuth2 is { HasSecret: false }) problems.Add("oauth2", "client_secret or client_secret_file is required");
        foreach (var name in Headers.Keys)
        {
            // Do not show an invalid header name in the message: it often contains the secret value too.
            if (!HeaderNames.IsValid(name)) problems.Add("headers", "a key is not a valid header name");
            else if (HeaderNames.IsReserved(name) || IsTenantHeader(name))
                problems.Add("headers", $"Weir sets the header {name} itself", "use id, basic_auth or authorization");
        }
    }

    /// <summary>Rejects a tenant header in <c>http_headers</c>, which would override the tenant of every
    /// request.</summary>
    internal static void CheckTenantHeader(HttpClientOptions endpoint, OptionProblems problems)
    {
        if (!endpoint.HttpHeaders.Keys.Concat(endpoint.HttpHeaderFiles.Keys).Any(IsTenantHeader)) return;
        problems.Add(
            "endpoint", $"{TenantHeader} in http_headers would send all tenants as one", "use tenant_id instead");
    }

    internal static Uri RemoveUser(Uri url) => new UriBuilder(url) { UserName = "", Password = "" }.Uri;

    /// <summary>Combines these credentials with the transport settings of an endpoint. It copies only settings that
    /// are known not to identify the client.</summary>
    internal HttpClientOptions ApplyTo(HttpClientOptions endpoint) => new()
    {
        BasicAuth = BasicAuth,
        Authorization = Authorization,
        OAuth2 = OAuth2,
        BearerToken = BearerToken,
        BearerTokenFile = BearerTokenFile,
        HttpHeaders = Headers.ToDictionary(header => header.Key, IReadOnlyList<Secret> (header) => [header.Value]),
        Tls = endpoint.Tls is { } trust ? InheritTrust(Tls ?? new TlsOptions(), trust) : Tls,
        EnableHttp2 = endpoint.EnableHttp2,
        FollowRedirects = endpoint.FollowRedirects,
        Proxy = endpoint.Proxy,
    };

    /// <summary>Names the kinds of credentials, never a value.</summary>
    internal string Describe() => string.Join(", ", new[]
    {
        BasicAuth is null ? null : "basic_auth",
        Authorization is null ? null : "authorization",
        OAuth2 is null ? null : "oauth2",
        BearerToken is null && BearerTokenFile.Length == 0 ? null : "bearer_token",
        Tls is null ? null : "tls_config",
        Headers.Count == 0 ? null : "headers",
    }.OfType<string>());

    private static bool IsTenantHeader(string name) => name.Equals(TenantHeader, StringComparison.OrdinalIgnoreCase);

    private static TlsOptions InheritTrust(TlsOptions own, TlsOptions endpoint)
    {
        var authority = own is { CaPem: "", CaFile: "" } ? endpoint : own;
        return own with
        {
            CaPem = authority.CaPem,
            CaFile = authority.CaFile,
            InsecureSkipVerify = own.InsecureSkipVerify || authority.InsecureSkipVerify,
            ServerName = own.ServerName.Length > 0 ? own.ServerName : endpoint.ServerName,
            VersionMin = own.VersionMin == TlsVersion.Default ? endpoint.VersionMin : own.VersionMin,
        };
    }
}
