using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>Block <c>tls</c> of an OpenTelemetry client.</summary>
public sealed record ClientTlsOptions : IValidated
{
    /// <summary>File with the trusted certificate authorities.</summary>
    [Argument("ca_file")]
    public string CaFile { get; init; } = "";

    /// <summary>The trusted certificate authorities in PEM format.</summary>
    [Argument("ca_pem")]
    public string CaPem { get; init; } = "";

    /// <summary>File with the client certificate.</summary>
    [Argument("cert_file")]
    public string CertificateFile { get; init; } = "";

    /// <summary>The certificate in PEM format.</summary>
    [Argument("cert_pem")]
    public string CertificatePem { get; init; } = "";

    /// <summary>File with the key of the client certificate.</summary>
    [Argument("key_file")]
    public string KeyFile { get; init; } = "";

    /// <summary>The key in PEM format.</summary>
    [Argument("key_pem")]
    public Secret? KeyPem { get; init; }

    /// <summary>Disables TLS for a gRPC client. For an HTTP client, the URL scheme decides.</summary>
    [Argument("insecure")]
    public bool IsInsecure { get; init; }

    /// <summary>Accepts any certificate of the server.</summary>
    [Argument("insecure_skip_verify")]
    public bool InsecureSkipVerify { get; init; }

    /// <summary>Name that the server's certificate must have. When it is empty, the host of the endpoint.</summary>
    [Argument("server_name")]
    public string ServerName { get; init; } = "";

    /// <summary>Oldest TLS version, <c>1.0</c> to <c>1.3</c>. When it is empty, 1.2.</summary>
    [Argument("min_version")]
    public string VersionMin { get; init; } = "";

    /// <summary>Newest TLS version.</summary>
    [Argument("max_version")]
    public string VersionMax { get; init; } = "";

    /// <summary>
    /// Has no effect and causes a warning: the system's OpenSSL configuration chooses the cipher suites.
    /// </summary>
    [Argument("cipher_suites")]
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Has no effect and causes a warning: the system's OpenSSL configuration chooses the curves.</summary>
    [Argument("curve_preferences")]
    public IReadOnlyList<string> CurvePreferences { get; init; } = [];

    /// <summary>Has no effect: in Alloy, it only allows more names in <c>cipher_suites</c>.</summary>
    [Argument("include_insecure_cipher_suites")]
    public bool IncludesInsecureSuites { get; init; }

    /// <summary>Has no effect: files are read again when they change.</summary>
    [Argument("reload_interval")]
    public TimeSpan ReloadInterval { get; init; }

    /// <summary>Whether to trust the system CAs in addition to <c>ca_file</c> or <c>ca_pem</c>.</summary>
    [Argument("include_system_ca_certs_pool")]
    public bool IncludeSystemAuthorities { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        ToOptions().Validate(problems);
        if (!TlsArguments.TryParseVersion(VersionMin, out _))
            problems.Add("min_version", $"\"{VersionMin}\" is not a TLS version", "use \"1.2\" or \"1.3\"");
        else TlsArguments.WarnOfVersions(problems, VersionMin, VersionMax);
        TlsArguments.WarnOfAlgorithms(problems, CipherSuites, CurvePreferences);
    }

    public TlsOptions ToOptions() =>
        new()
        {
            CaFile = CaFile,
            CaPem = CaPem,
            CertificateFile = CertificateFile,
            CertificatePem = CertificatePem,
            KeyFile = KeyFile,
            KeyPem = KeyPem,
            InsecureSkipVerify = InsecureSkipVerify,
            ServerName = ServerName,
            VersionMin = TlsArguments.ParseVersions(VersionMin, VersionMax).Min,
        VersionMax = TlsArguments.ParseVersions(VersionMin, VersionMax).Max,
        TrustsSystemToo = IncludeSystemAuthorities,
    };
}
