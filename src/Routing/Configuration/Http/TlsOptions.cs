using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary>A TLS protocol version.</summary>
public enum TlsVersion : byte
{
    /// <summary>TLS 1.2 or newer.</summary>
    [Spelling("")]
    Default,

    [Spelling("TLS10")]
    Tls10,

    [Spelling("TLS11")]
    Tls11,

    [Spelling("TLS12")]
    Tls12,

    [Spelling("TLS13")]
    Tls13,
}

/// <summary><c>tls_config</c> sets certificates and trust. Files are read again when they change.</summary>
public sealed record TlsOptions : IValidated
{
    /// <summary>Trusted certificate authorities in PEM format. Only these are trusted.</summary>
    [Argument("ca_pem")]
    public string CaPem { get; init; } = "";

    /// <summary>File with the trusted certificate authorities.</summary>
    [Argument("ca_file")]
    public string CaFile { get; init; } = "";

    /// <summary>The certificate in PEM format.</summary>
    [Argument("cert_pem")]
    public string CertificatePem { get; init; } = "";

    /// <summary>File with the certificate.</summary>
    [Argument("cert_file")]
    public string CertificateFile { get; init; } = "";

    /// <summary>The key in PEM format.</summary>
    [Argument("key_pem")]
    public Secret? KeyPem { get; init; }

    /// <summary>File with the key.</summary>
    [Argument("key_file")]
    public string KeyFile { get; init; } = "";

    /// <summary>Name that the server's certificate must have. When it is empty, the host in the URL.</summary>
    [Argument("server_name")]
    public string ServerName { get; init; } = "";

    /// <summary>Disables verification of the server's certificate.</summary>
    [Argument("insecure_skip_verify")]
    public bool InsecureSkipVerify { get; init; }

    /// <summary>Minimum TLS version.</summary>
    [Argument("min_version")]
    public TlsVersion VersionMin { get; init; }

    /// <summary>The maximum TLS version. Only some components have an argument for it.</summary>
    public TlsVersion VersionMax { get; init; }

    /// <summary>Whether the system's certificate authorities are trusted in addition to the configured ones.</summary>
    public bool TrustsSystemToo { get; init; }

    /// <summary>Whether a certificate is configured: a client certificate for outgoing connections, or the server
    /// certificate for a listener.</summary>
    public bool HasCertificate => CertificatePem.Length > 0 || CertificateFile.Length > 0;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var keyPem = KeyPem is { IsEmpty: false };
        if (CaPem.Length > 0 && CaFile.Length > 0) problems.Add("ca_file", "ca_pem and ca_file are mutually exclusive");
        if (CertificatePem.Length > 0 && CertificateFile.Length > 0)
            problems.Add("cert_file", "cert_pem and cert_file are mutually exclusive");
        if (keyPem && KeyFile.Length > 0) problems.Add("key_file", "key_pem and key_file are mutually exclusive");
        var hasKey = keyPem || KeyFile.Length > 0;
        if (HasCertificate && !hasKey) problems.AddToBlock("a certificate needs its key: key_file or key_pem");
        if (hasKey && !HasCertificate) problems.AddToBlock("a key needs its certificate: cert_file or cert_pem");
    }
}
