using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary><c>http</c> protects the admin API and the web UI of the node with a password and TLS.</summary>
[ConfigurationBlock("http")]
public sealed record HttpBlockOptions
{
    /// <summary>Requires a password for requests.</summary>
    [Block("auth")]
    public HttpAuthOptions? Auth { get; init; }

    /// <summary>Serves HTTPS. Changed files are read again. The block itself is read at the start, so it cannot refer
    /// to components.</summary>
    [Block("tls")]
    public HttpTlsOptions? Tls { get; init; }
}

/// <summary><c>auth</c> sets who may send requests.</summary>
public sealed record HttpAuthOptions
{
    /// <summary>User and password.</summary>
    [Block("basic")]
    public HttpBasicOptions? Basic { get; init; }

    /// <summary>Paths that need the password.</summary>
    [Block("filter")]
    public HttpFilterOptions Filter { get; init; } = new();
}

/// <summary><c>basic</c> is a user with a password.</summary>
public sealed record HttpBasicOptions
{
    /// <summary>Name of the user.</summary>
    [Argument("username", Required = true)]
    public string Username { get; init; } = "";

    /// <summary>Password of the user.</summary>
    [Argument("password", Required = true)]
    public Secret Password { get; init; } = new("");
}

/// <summary><c>filter</c> limits the password to some paths.</summary>
public sealed record HttpFilterOptions
{
    /// <summary>Prefixes of paths. When it is empty, every path needs the password.</summary>
    [Argument("paths")]
    public IReadOnlyList<string> Paths { get; init; } = [];

    /// <summary>True: the listed paths need the password. False: all other paths do.</summary>
    [Argument("authenticate_matching_paths")]
    public bool AuthenticateMatchingPaths { get; init; } = true;
}

/// <summary><c>tls</c> configures the certificate of a listener.</summary>
public sealed record HttpTlsOptions : IValidated
{
    /// <summary>The <c>client_auth_type</c> that requires a client certificate issued by a configured CA.</summary>
    public const string VerifiedClients = "RequireAndVerifyClientCert";

    /// <summary>File with the certificate.</summary>
    [Argument("cert_file")]
    public string CertFile { get; init; } = "";

    /// <summary>The certificate in PEM format.</summary>
    [Argument("cert_pem")]
    public string CertPem { get; init; } = "";

    /// <summary>File with the key.</summary>
    [Argument("key_file")]
    public string KeyFile { get; init; } = "";

    /// <summary>The key in PEM format.</summary>
    [Argument("key_pem")]
    public Secret KeyPem { get; init; } = new("");

    /// <summary>File with the certificate authorities of clients.</summary>
    [Argument("client_ca_file")]
    public string ClientCaFile { get; init; } = "";

    /// <summary>Certificate authorities of clients in PEM format.</summary>
    [Argument("client_ca_pem")]
    public string ClientCaPem { get; init; } = "";

    /// <summary>The same as <c>client_ca_pem</c>.</summary>
    [Argument("client_ca")]
    public string ClientCa { get; init; } = "";

    internal string ClientAuthorities => ClientCaPem.Length > 0 ? ClientCaPem : ClientCa;

    internal bool HasClientAuthorities => ClientAuthorities.Length > 0 || ClientCaFile.Length > 0;

    /// <summary>False while a certificate, key or authority may still have to come from a component.</summary>
    internal bool IsComplete => CertFile.Length + CertPem.Length > 0 && (KeyFile.Length > 0 || !KeyPem.IsEmpty)
        && (HasClientAuthorities || !VerifiesClients);

    internal bool VerifiesClients => AdminTls.TryParseClientAuth(ClientAuthType, out _, out var verify) && verify;

    /// <summary>Whether clients need a certificate: <c>NoClientCert</c>, <c>RequestClientCert</c>,
    /// <c>RequireAnyClientCert</c>, <c>VerifyClientCertIfGiven</c> or <c>RequireAndVerifyClientCert</c>.</summary>
    [Argument("client_auth_type")]
    public string ClientAuthType { get; init; } = "NoClientCert";

    /// <summary>Oldest TLS version, <c>TLS10</c> to <c>TLS13</c>. When it is empty, TLS 1.2.</summary>
    [Argument("min_version")]
    public string MinVersion { get; init; } = "";

    /// <summary>Newest TLS version.</summary>
    [Argument("max_version")]
    public string MaxVersion { get; init; } = "";

    /// <summary>
    /// Cipher suites for TLS 1.2 and older, by their IANA names: a list, or a comma-separated string. When it is empty,
    /// the system's OpenSSL configuration chooses them.
    /// </summary>
    [Argument("cipher_suites")]
    public Value? CipherSuites { get; init; }

    /// <summary>Has no effect: the system's OpenSSL configuration chooses the curves. Setting it gives a
    /// warning.</summary>
    [Argument("curve_preferences")]
    public IReadOnlyList<string> CurvePreferences { get; init; } = [];

    public void Validate(OptionProblems problems)
    {
        if (CertFile.Length == 0 == (CertPem.Length == 0))
            problems.Add("cert_file", "exactly one of cert_file and cert_pem is required");
        if (KeyFile.Length == 0 == KeyPem.IsEmpty)
            problems.Add("key_file", "exactly one of key_file and key_pem is required");
        if (ClientCaPem.Length > 0 && ClientCa.Length > 0)
            problems.Add("client_ca", "is an alias of client_ca_pem, which is also set", "remove one of them");
        if (!AdminTls.TryParseClientAuth(ClientAuthType, out _, out _))
            problems.Add("client_auth_type", $"\"{ClientAuthType}\" is not a client authentication type: use "
                + "NoClientCert, RequestClientCert, RequireAnyClientCert, VerifyClientCertIfGiven or "
                + "RequireAndVerifyClientCert");
        if (!AdminTls.TryParseVersions(MinVersion, MaxVersion, out _))
            problems.Add("min_version", "expected TLS10, TLS11, TLS12 or TLS13, with min_version <= max_version");
        Warn(problems);
    }

    /// <summary>Warns about doubtful settings. Alloy rejects most of them, but Weir has always accepted them.</summary>
    private void Warn(OptionProblems problems)
    {
        if (HasClientAuthorities && !VerifiesClients)
            problems.Warn("client_auth_type", "client certificates are not verified against the CA",
                $"set client_auth_type = \"{VerifiedClients}\"");
        if (ClientAuthorities.Length > 0 && ClientCaFile.Length > 0)
            problems.Warn("client_ca_file", "it is ignored, because client_ca_pem is also set", "remove one of them");
        foreach (var name in Server.CipherSuites.FindUnknown(CipherSuites))
            problems.Warn("cipher_suites", $"unknown cipher suite \"{name}\" is ignored",
                "use names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
        if (CurvePreferences.Count > 0)
            problems.Warn("curve_preferences", "it has no effect", "set Groups in the system's openssl.cnf");
    }
}
