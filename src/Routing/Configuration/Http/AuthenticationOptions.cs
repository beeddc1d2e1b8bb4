using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary><c>basic_auth</c> sends a username and a password.</summary>
public sealed record BasicAuthOptions : IValidated
{
    /// <summary>The username.</summary>
    [Argument("username")]
    public string Username { get; init; } = "";

    /// <summary>The password.</summary>
    [Argument("password")]
    public Secret? Password { get; init; }

    /// <summary>File with the password. It is read for each request.</summary>
    [Argument("password_file")]
    public string PasswordFile { get; init; } = "";

    /// <summary>File with the username. It is read for each request.</summary>
    [Argument("username_file")]
    public string UsernameFile { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Username.Length > 0 && UsernameFile.Length > 0)
            problems.Add("username_file", "username and username_file are mutually exclusive");
        if (Password is { IsEmpty: false } && PasswordFile.Length > 0)
            problems.Add("password_file", "password and password_file are mutually exclusive");
    }
}

/// <summary><c>authorization</c> sends an <c>Authorization</c> header.</summary>
public sealed record AuthorizationOptions : IValidated
{
    /// <summary>Scheme in front of the credentials. When it is empty, <c>Bearer</c>.</summary>
    [Argument("type")]
    public string Type { get; init; } = "Bearer";

    /// <summary>The credentials.</summary>
    [Argument("credentials")]
    public Secret? Credentials { get; init; }

    /// <summary>File with the credentials. It is read for each request.</summary>
    [Argument("credentials_file")]
    public string CredentialsFile { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Credentials is { IsEmpty: false } && CredentialsFile.Length > 0)
            problems.Add("credentials_file", "credentials and credentials_file are mutually exclusive");
        if (Type.Equals("basic", StringComparison.OrdinalIgnoreCase))
            problems.Add("type", "\"Basic\" is not allowed here", "use a basic_auth block");
    }
}

/// <summary><c>oauth2</c> gets tokens with the client credentials grant.</summary>
public sealed record OAuth2Options : IValidated
{
    /// <summary>The client ID.</summary>
    [Argument("client_id")]
    public string ClientId { get; init; } = "";

    /// <summary>The client secret.</summary>
    [Argument("client_secret")]
    public Secret? ClientSecret { get; init; }

    /// <summary>File with the secret. It is read for each token.</summary>
    [Argument("client_secret_file")]
    public string ClientSecretFile { get; init; } = "";

    /// <summary>URL that issues tokens.</summary>
    [Argument("token_url")]
    public string TokenUrl { get; init; } = "";

    /// <summary>Scopes to request.</summary>
    [Argument("scopes")]
    public IReadOnlyList<string> Scopes { get; init; } = [];

    /// <summary>Additional token request parameters. They can override <c>grant_type</c>.</summary>
    [Argument("endpoint_params")]
    public IReadOnlyDictionary<string, string> EndpointParameters { get; init; } = new Dictionary<string, string>();

    /// <summary>The proxy for token requests.</summary>
    [Inline]
    public ProxyOptions Proxy { get; init; } = new();

    /// <summary>TLS settings for token requests.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    /// <summary>File with the client ID. Only some components have an argument for it.</summary>
    public string ClientIdFile { get; init; } = "";

    /// <summary>The timeout of a token request; zero for the default.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>How long before its expiry a token is renewed; zero for the default.</summary>
    internal TimeSpan ExpiryBuffer { get; init; }

    /// <summary>Token request parameters whose names may be repeated.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> RepeatedParameters { get; init; } = [];

    internal bool HasSecret => ClientSecret is { IsEmpty: false } || ClientSecretFile.Length > 0;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (ClientId.Length == 0 && ClientIdFile.Length == 0) problems.Add("client_id", "it must not be empty");
        if (!HasSecret) problems.Warn("client_secret", "it is empty", "set client_secret or client_secret_file");
        if (ClientSecret is { IsEmpty: false } && ClientSecretFile.Length > 0)
            problems.Add("client_secret_file", "client_secret and client_secret_file are mutually exclusive");
        if (!HttpAddress.TryParse(TokenUrl, out _, out var problem)) problems.Add("token_url", problem);
    }
}
