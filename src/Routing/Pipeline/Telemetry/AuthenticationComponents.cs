using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>The arguments of an <c>otelcol.auth</c> component, from which its handler is created.</summary>
public interface IAuthenticationOptions
{
    IAuthenticationHandler ToHandler();
}

/// <summary>A component of <c>otelcol.auth</c>: exports how clients and listeners authenticate.</summary>
public sealed class AuthenticationComponent<TOptions>(IComponentHost host) : Component<TOptions>(host)
    where TOptions : class, IAuthenticationOptions
{
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        Host.Export(new AuthenticationExports { Handler = options.ToHandler() });
        return ValueTask.CompletedTask;
    }
}

/// <summary><c>otelcol.auth.basic</c> holds a user name and a password for exporters and receivers.</summary>
[Component("otelcol.auth.basic", Exports = typeof(AuthenticationExports))]
public sealed record BasicHandlerOptions : IAuthenticationOptions, IValidated
{
    /// <summary>User name for clients and listeners. Alloy recommends <c>client_auth</c> instead.</summary>
    [Argument("username")]
    public string Username { get; init; } = "";

    /// <summary>The password for <c>username</c>.</summary>
    [Argument("password")]
    public Secret Password { get; init; } = new("");

    [Block("client_auth")]
    public BasicClientOptions? Client { get; init; }

    [Block("htpasswd")]
    public HtpasswdOptions? Htpasswd { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public IAuthenticationHandler ToHandler()
    {
        var client = Client is null
            ? new BasicAuthOptions { Username = Username, Password = Password }
            : new BasicAuthOptions
            {
                Username = Client.Username,
                UsernameFile = Client.UsernameFile,
                Password = Client.Password,
                PasswordFile = Client.PasswordFile,
            };
        var server = Username.Length > 0 ? new ServerAuthentication(Username, Password, new Secret("")) : null;
        return new AuthenticationHandler(new ClientAuthentication { Basic = client }, server);
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Htpasswd is not null)
            problems.Add("htpasswd", "Apache htpasswd files are not supported", "use username and password");
        else if (Username.Length == 0 && Client is null)
            problems.Add("username", "it is empty", "if it comes from an environment variable, check that it is set");
        else if (Username.Length > 0 && Password.IsEmpty)
            problems.Warn("password", "it is empty", "if it comes from an environment variable, check that it is set");
    }
}

/// <summary>Block <c>client_auth</c> of <c>otelcol.auth.basic</c>.</summary>
public sealed record BasicClientOptions
{
    /// <summary>The user name that exporters send.</summary>
    [Argument("username")]
    public string Username { get; init; } = "";

    /// <summary>The password that exporters send.</summary>
    [Argument("password")]
    public Secret Password { get; init; } = new("");

    /// <summary>A file with the user name, read for each request. It overrides <c>username</c>.</summary>
    [Argument("username_file")]
    public string UsernameFile { get; init; } = "";

    /// <summary>A file with the password, read for each request. It overrides <c>password</c>.</summary>
    [Argument("password_file")]
    public string PasswordFile { get; init; } = "";
}

/// <summary>The block has no effect: it is rejected, because Apache htpasswd files are not supported.</summary>
public sealed record HtpasswdOptions
{
    [Argument("file")]
    public string File { get; init; } = "";

    [Argument("inline")]
    public Secret Inline { get; init; } = new("");
}

/// <summary><c>otelcol.auth.bearer</c> holds a token for exporters and receivers.</summary>
[Component("otelcol.auth.bearer", Exports = typeof(AuthenticationExports))]
public sealed record BearerHandlerOptions : IAuthenticationOptions, IValidated
{
    private const string AuthorizationHeader = "Authorization";

    /// <summary>The token. With an empty one, a receiver does not listen.</summary>
    [Argument("token", Required = true)]
    public Secret Token { get; init; } = new("");

    /// <summary>The word before the token; "" for none.</summary>
    [Argument("scheme")]
    public string Scheme { get; init; } = "Bearer";

    /// <summary>The header that carries the token.</summary>
    [Argument("header")]
    public string Header { get; init; } = AuthorizationHeader;

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public IAuthenticationHandler ToHandler()
    {
        var value = Scheme.Length > 0 ? new Secret($"{Scheme} {Token.Reveal()}") : Token;
        var client = new ClientAuthentication
        {
            Headers = new Dictionary<string, IReadOnlyList<Secret>> { [Header] = [value] },
        };
        var server = new ServerAuthentication("", new Secret(""), Token) { Header = Header, Scheme = Scheme };
        return new AuthenticationHandler(client, server);
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!HeaderNames.IsValid(Header)) problems.Add("header", $"\"{Header}\" is not a valid header name");
        if (Token.IsEmpty)
        {
            problems.Warn("token", "it is empty, so a receiver that uses it will not listen",
                "if it comes from an environment variable, check that it is set");
        }
    }
}

/// <summary><c>otelcol.auth.headers</c> adds headers to the requests of exporters.</summary>
[Component("otelcol.auth.headers", Exports = typeof(AuthenticationExports))]
public sealed record HeadersHandlerOptions : IAuthenticationOptions, IValidated
{
    [Block("header", Required = true)]
    public IReadOnlyList<HeaderHandlerOptions> Headers { get; init; } = [];

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public IAuthenticationHandler ToHandler() => new AuthenticationHandler(
        new ClientAuthentication { Headers = ClientAuthentication.Apply(Headers, []).Set, Actions = Headers }, null);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var passed = Headers.Select(header => header.Passed).OfType<PassedValue>().Distinct().ToList();
        if (passed.Count < 2) return;
        problems.AddToBlock($"it forwards {passed[0]} and {passed[1]}, but only one value is stored with a request",
            "give the other header a value");
    }
}

/// <summary>The action to apply to a request header.</summary>
[AnyCase]
public enum HeaderAction
{
    Upsert,
    Insert,
    Update,
    Delete,
}

/// <summary>Block <c>header</c> of <c>otelcol.auth.headers</c>.</summary>
public sealed record HeaderHandlerOptions : IValidated
{
    private const string UsernameAttribute = "username";

    /// <summary>Name of the header.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>A fixed value for the header.</summary>
    [Argument("value")]
    public Secret? Value { get; init; }

    /// <summary>Name of a header of the received request, whose value is forwarded in this header. The receiver needs
    /// <c>include_metadata</c>.</summary>
    [Argument("from_context")]
    public string FromContext { get; init; } = "";

    /// <summary>Set it to <c>username</c>, the only supported value, to forward the name of the user that the
    /// receiver's <c>otelcol.auth.basic</c> authenticated.</summary>
    [Argument("from_attribute")]
    public string FromAttribute { get; init; } = "";

    /// <summary><c>insert</c> sets the header only if the client's <c>headers</c> argument lacks it, <c>update</c> only
    /// if that argument has it, and <c>upsert</c> in both cases. <c>delete</c> removes the header.</summary>
    [Argument("action")]
    public HeaderAction Action { get; init; }

    /// <summary>The value of the received request that this header forwards. Null if the value is fixed, or the header
    /// is deleted.</summary>
    internal PassedValue? Passed => Action == HeaderAction.Delete || FromContext.Length + FromAttribute.Length == 0
        ? null : new PassedValue(FromContext.ToLowerInvariant());

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!HeaderNames.IsValid(Key)) problems.Add("key", $"\"{Key}\" is not a valid header name");
        bool[] given = [Value is not null, FromContext.Length > 0, FromAttribute.Length > 0];
        if (given.Count(isGiven => isGiven) > 1)
            problems.AddToBlock("only one of value, from_context and from_attribute may be given");
        else if (Passed is not null) CheckPassed(problems);
        else if (Value is null && Action != HeaderAction.Delete) problems.Add("value", "it is missing");
    }

    private void CheckPassed(OptionProblems problems)
    {
        var argument = FromContext.Length > 0 ? "from_context" : "from_attribute";
        if (FromContext.Length > 0 && !HeaderNames.IsValid(FromContext))
            problems.Add(argument, $"\"{FromContext}\" is not a valid header name");
        else if (FromContext.Length == 0 && FromAttribute != UsernameAttribute)
            problems.Add(argument, $"only \"{UsernameAttribute}\" is forwarded: the other attributes are credentials");
        else if (Array.Find([FromContext, Key], RequestMetadata.IsSecret) is { } secret)
        {
            problems.Add(argument,
                $"{secret} may hold a secret, and a forwarded value is stored in the spool and shown as the tenant",
                "give the exporter its own credentials, and forward only the tenant");
        }
    }
}

/// <summary><c>otelcol.auth.oauth2</c> gets tokens from an OAuth 2.0 server for exporters.</summary>
[Component("otelcol.auth.oauth2", Exports = typeof(AuthenticationExports))]
public sealed record OAuth2HandlerOptions : IAuthenticationOptions, IValidated
{
    private const string ClientCredentials = "client_credentials";

    /// <summary>The OAuth 2.0 client ID.</summary>
    [Argument("client_id")]
    public string ClientId { get; init; } = "";

    /// <summary>A file with the id, read for each token. It overrides <c>client_id</c>.</summary>
    [Argument("client_id_file")]
    public string ClientIdFile { get; init; } = "";

    /// <summary>The OAuth 2.0 client secret.</summary>
    [Argument("client_secret")]
    public Secret ClientSecret { get; init; } = new("");

    /// <summary>A file with the secret, read for each token. It overrides <c>client_secret</c>.</summary>
    [Argument("client_secret_file")]
    public string ClientSecretFile { get; init; } = "";

    /// <summary>URL of the token endpoint.</summary>
    [Argument("token_url", Required = true)]
    public string TokenUrl { get; init; } = "";

    /// <summary>The OAuth 2.0 grant. Only <c>client_credentials</c> is supported.</summary>
    [Argument("grant_type")]
    public string GrantType { get; init; } = ClientCredentials;

    /// <summary>Scopes to request.</summary>
    [Argument("scopes")]
    public IReadOnlyList<string> Scopes { get; init; } = [];

    /// <summary>Additional parameters for token requests.</summary>
    [Argument("endpoint_params")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>> EndpointParameters { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Timeout for token requests; 0 means 30 s.</summary>
    [Argument("timeout")]
    [Wait]
    public TimeSpan Timeout { get; init; }

    /// <summary>How long before its expiry a token is renewed; 0 means 10 s.</summary>
    [Argument("expiry_buffer")]
    [Range(Min = "0s")]
    public TimeSpan ExpiryBuffer { get; init; }

    [Block("tls")]
    public ClientTlsOptions? Tls { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public IAuthenticationHandler ToHandler() =>
        new AuthenticationHandler(new ClientAuthentication { OAuth2 = ToOptions() }, null);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (GrantType is "" or ClientCredentials) ToOptions().Validate(problems);
        else problems.Add("grant_type", $"\"{GrantType}\" is not supported", $"use \"{ClientCredentials}\"");
    }

    private OAuth2Options ToOptions() => new()
    {
        ClientId = ClientId,
        ClientIdFile = ClientIdFile,
        ClientSecret = ClientSecretFile.Length > 0 ? null : ClientSecret,
        ClientSecretFile = ClientSecretFile,
        TokenUrl = TokenUrl,
        Scopes = Scopes,
        RepeatedParameters =
            [.. EndpointParameters.SelectMany(pair => pair.Value, (pair, one) => KeyValuePair.Create(pair.Key, one))],
        Timeout = Timeout,
        ExpiryBuffer = ExpiryBuffer,
        Tls = Tls?.ToOptions(),
    };
}
