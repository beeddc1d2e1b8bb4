using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Loads the TLS settings of the admin listener, from the <c>http.tls</c> block, and those of the listeners of
/// push sources.</summary>
internal static class AdminTls
{
    /// <summary>The key in a connection's items for the reason why its client certificate was rejected.</summary>
    public static readonly object Rejection = new();

    private static readonly string[] VersionNames = ["TLS10", "TLS11", "TLS12", "TLS13"];

#pragma warning disable SYSLIB0039, CA5397, CA5398 // the operator's file asks for these versions by name
    private static readonly SslProtocols[] Versions =
        [SslProtocols.Tls, SslProtocols.Tls11, SslProtocols.Tls12, SslProtocols.Tls13];
#pragma warning restore SYSLIB0039, CA5397, CA5398

    /// <summary>Loads the listener's TLS settings. Changed files are read again at the next handshake. While they are
    /// unusable, as in the middle of a renewal, the previous certificates stay in use.</summary>
    /// <exception cref="IOException">A certificate or key cannot be read, is malformed, or they do not
    /// match.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read a file.</exception>
    /// <param name="log">Receives rejected client certificates, rate-limited.</param>
    public static HttpsConnectionAdapterOptions Load(HttpTlsOptions options, IProcessLog? log = null)
    {
        _ = TryParseClientAuth(options.ClientAuthType, out var mode, out var verify);
        _ = TryParseVersions(options.MinVersion, options.MaxVersion, out var protocols);
        var (gate, files) = (new Lock(), new WatchedFiles(options.CertFile, options.KeyFile, options.ClientCaFile));
        var current = Read(options);
        var ciphers = CipherSuites.CreatePolicy(options.CipherSuites);
        var logged = new RequestRate(perSecond: 1.0 / 60, burst: 5, TimeProvider.System);
        return new HttpsConnectionAdapterOptions
        {
            // Kestrel requires a certificate or a selector. If it were given the certificate, it would download its
            // issuers. So it gets a dummy selector, and OnAuthenticate sets the real certificate.
            ServerCertificateSelector = (_, _) => null,
            OnAuthenticate = (connection, handshake) =>
            {
                lock (gate) current = files.HaveChanged() ? TryRead(options) ?? current : current;
                handshake.ServerCertificateSelectionCallback = null;
                handshake.ServerCertificateContext = current.Own;
                // Disable session resumption if clients are verified, because a resumed session lacks their
                // intermediate certificates.
                handshake.AllowTlsResume = !verify;
                handshake.CipherSuitesPolicy = ciphers;
                handshake.ClientCertificateRequired = mode != ClientCertificateMode.NoCertificate;
                handshake.CertificateChainPolicy = current.Trust.CreatePolicy();
                handshake.RemoteCertificateValidationCallback = (_, client, chain, _) =>
                    Admit(connection, client, chain);
            },
            SslProtocols = protocols,
        };

        bool Admit(ConnectionContext connection, X509Certificate? client, X509Chain? chain)
        {
            var isChecked = client is null ? mode == ClientCertificateMode.RequireCertificate : verify;
            if (!isChecked || current.Trust.FindClientProblem(client, chain) is not { } problem) return true;
            connection.Items[Rejection] = problem;
            // Do not log a missing certificate, because health checks and port scans present none.
            if (client is not null && logged.TryTake())
            {
                log?.Write(LogSeverity.Warn, "tls", "rejected a client certificate",
                    new("listener", $"{connection.LocalEndPoint}"), new("client", $"{connection.RemoteEndPoint}"),
                    new("reason", problem));
            }

            return false;
        }
    }

    public static bool TryParseClientAuth(string name, out ClientCertificateMode mode, out bool verify)
    {
        (mode, verify, var known) = name switch
        {
            "" or "NoClientCert" => (ClientCertificateMode.NoCertificate, false, true),
            "RequestClientCert" => (ClientCertificateMode.AllowCertificate, false, true),
            "RequireAnyClientCert" => (ClientCertificateMode.RequireCertificate, false, true),
            "VerifyClientCertIfGiven" => (ClientCertificateMode.AllowCertificate, true, true),
            "RequireAndVerifyClientCert" => (ClientCertificateMode.RequireCertificate, true, true),
            _ => (ClientCertificateMode.NoCertificate, false, false),
        };
        return known;
    }

    public static bool TryParseVersions(string least, string most, out SslProtocols protocols)
    {
        protocols = SslProtocols.None;
        var first = IndexOf(least.Length == 0 ? "TLS12" : least);
        var last = most.Length == 0 ? VersionNames.Length - 1 : IndexOf(most);
        if (first < 0 || last < first) return false;
        for (var i = first; i <= last; i++) protocols |= Versions[i];
        return true;
    }

    /// <param name="version">A name such as <c>TLS12</c>, or Go's <c>VersionTLS12</c>, which Alloy's
    /// <c>loki.source.api</c> uses.</param>
    private static int IndexOf(string version) =>
        Array.FindIndex(VersionNames, name => name == version || $"Version{name}" == version);

    private static Material Read(HttpTlsOptions options)
    {
        try
        {
            var pem = options.CertPem.Length > 0 ? options.CertPem : PemFile.Read(options.CertFile);
            var key = options.KeyPem.IsEmpty ? PemFile.Read(options.KeyFile) : options.KeyPem.Reveal();
            var authorities = Authorities(options);
            var trust = new CertificateTrust(
                authorities.Count > 0 ? authorities : null, CertificateTrust.ClientPurpose);
            return new Material(CertificateChain.Of(pem, key), trust);
        }
        catch (CryptographicException unusable)
        {
            throw new IOException($"http.tls: certificate and key cannot be used: {unusable.Message}", unusable);
        }
    }

    private static Material? TryRead(HttpTlsOptions options)
    {
        try
        {
            return Read(options);
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static X509Certificate2Collection Authorities(HttpTlsOptions options)
    {
        var authorities = new X509Certificate2Collection();
        if (options.ClientAuthorities.Length > 0) authorities.ImportFromPem(options.ClientAuthorities);
        else if (options.ClientCaFile.Length > 0) authorities.ImportFromPem(ReadAuthorities(options));
        // An empty list must be an error, because all CAs of the host would then be trusted.
        if (authorities.Count > 0 || !options.HasClientAuthorities || !options.VerifiesClients) return authorities;
        var place = options.ClientAuthorities.Length > 0 ? "client_ca_pem" : options.ClientCaFile;
        throw new IOException(
            $"http.tls: {place} contains no certificate: expected the client CA in PEM format");
    }

    /// <summary>Reads the client CA file. Its format is checked only if clients are verified, so that other listeners
    /// start with any file.</summary>
    private static string ReadAuthorities(HttpTlsOptions options) =>
        options.VerifiesClients ? PemFile.Read(options.ClientCaFile) : File.ReadAllText(options.ClientCaFile);

    private sealed record Material(SslStreamCertificateContext Own, CertificateTrust Trust);
}
