using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary><c>authentication</c> configures TLS and SASL for connections to the brokers.</summary>
public sealed record KafkaAuthenticationOptions : IValidated
{
    /// <summary><c>none</c>; <c>ssl</c> for TLS with <c>tls_config</c>; <c>sasl</c> for <c>sasl_config</c>.</summary>
    [Argument("type")]
    public string Type { get; init; } = "none";

    /// <summary>Certificates for the type <c>ssl</c>.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    /// <summary>Credentials for the type <c>sasl</c>.</summary>
    [Block("sasl_config")]
    public KafkaSaslOptions? Sasl { get; init; }

    /// <summary>The TLS options in effect, or null if connections are not encrypted.</summary>
    internal TlsOptions? UsedTls => Type == "ssl" ? Tls ?? new() : UsedSasl is { UseTls: true } sasl
        ? sasl.Tls ?? new() : null;

    /// <summary>The SASL options in effect, or null if SASL is not used.</summary>
    internal KafkaSaslOptions? UsedSasl => Type == "sasl" ? Sasl ?? new() : null;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Type is not ("" or "none" or "ssl" or "sasl"))
            problems.Add("type", $"\"{Type}\" is not supported", "use none, ssl or sasl");
        if (Sasl is not null && Type != "sasl") problems.Warn("sasl_config", "it is ignored", "set type = \"sasl\"");
        if (Tls is not null && Type != "ssl")
        {
            problems.Warn("tls_config", "it is ignored",
                "set type = \"ssl\"; with SASL, put it into sasl_config and set use_tls = true there");
        }
    }
}

/// <summary><c>sasl_config</c> configures SASL authentication.</summary>
public sealed record KafkaSaslOptions : IValidated
{
    internal const string Bearer = "OAUTHBEARER";

    /// <summary><c>PLAIN</c>, <c>SCRAM-SHA-256</c>, <c>SCRAM-SHA-512</c> or <c>OAUTHBEARER</c>.</summary>
    [Argument("mechanism")]
    public string Mechanism { get; init; } = "PLAIN";

    /// <summary>The user, for <c>PLAIN</c> and SCRAM.</summary>
    [Argument("user")]
    public string User { get; init; } = "";

    /// <summary>The user's password.</summary>
    [Argument("password")]
    public Secret? Password { get; init; }

    /// <summary>Whether connections are encrypted with TLS.</summary>
    [Argument("use_tls")]
    public bool UseTls { get; init; }

    /// <summary>Certificates for <c>use_tls</c>.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    /// <summary>Where tokens for <c>OAUTHBEARER</c> come from.</summary>
    [Block("oauth_config")]
    public KafkaOAuthOptions? OAuth { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Mechanism is not ("" or "PLAIN" or "SCRAM-SHA-256" or "SCRAM-SHA-512" or Bearer))
        {
            problems.Add("mechanism", $"\"{Mechanism}\" is not supported",
                "use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
        }

        if (Mechanism == Bearer && OAuth is null) problems.AddToBlock("OAUTHBEARER requires an oauth_config block");
        if (Tls is not null && !UseTls)
            problems.Warn("tls_config", "it is ignored, and connections are not encrypted", "set use_tls = true");
    }
}

/// <summary><c>oauth_config</c> fetches Microsoft Entra ID tokens for Azure Event Hubs.</summary>
public sealed record KafkaOAuthOptions : IValidated
{
    /// <summary>OAuth token provider. Only <c>azure</c> is supported.</summary>
    [Argument("token_provider", Required = true)]
    public string TokenProvider { get; init; } = "";

    /// <summary>OAuth scopes to request, such as <c>https://NAMESPACE.servicebus.windows.net/.default</c>.</summary>
    [Argument("scopes", Required = true)]
    public IReadOnlyList<string> Scopes { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (TokenProvider != "azure") problems.Add("token_provider", $"\"{TokenProvider}\" is unknown", "use azure");
        if (Scopes.Count == 0) problems.Add("scopes", "must not be empty", "specify at least one OAuth scope");
    }
}
