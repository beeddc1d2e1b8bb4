using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Receives the certificates that a server presents in a handshake.</summary>
internal interface IHandshakeObserver
{
    /// <summary>Called before the verification.</summary>
    void NotePresented(X509Certificate2 leaf, X509Certificate2Collection others);

    void NoteVerified(DateTime chainExpiry);
}

/// <summary>The certificates and trusted CAs of one client or listener, as loaded when this object was
/// created.</summary>
internal sealed class TlsMaterial
{
    private static readonly CertificateTrust SystemTrust = new(anchors: null, CertificateTrust.ServerPurpose);

    private readonly TlsOptions _options;
    private readonly SslStreamCertificateContext? _own;
    private readonly X509Certificate2Collection? _authorities;

    /// <summary>Null for all clients but probes.</summary>
    private readonly IHandshakeObserver? _probe;

    /// <exception cref="ComponentException">A file or a PEM text cannot be read.</exception>
    public TlsMaterial(TlsOptions options)
    {
        _options = options;
        if (options.HasCertificate) _own = Load(ReadCertificate, options.CertificateFile, options.KeyFile);
        if (options.CaPem.Length > 0 || options.CaFile.Length > 0) _authorities = Load(ReadAuthorities, options.CaFile);
    }

    /// <summary>Creates the material for one probe, which shares the certificates of its blackbox module.</summary>
    public TlsMaterial(TlsMaterial module, IHandshakeObserver probe)
    {
        _options = module._options;
        _own = module._own;
        _authorities = module._authorities;
        _probe = probe;
    }

    public X509Certificate2? OwnCertificate => _own?.TargetCertificate;

    /// <summary>Returns a watcher that detects when the files change. Call this before the material is first
    /// loaded.</summary>
    public static WatchedFiles Watch(TlsOptions options) =>
        new(options.CaFile, options.CertificateFile, options.KeyFile);

    public SslClientAuthenticationOptions ToClientOptions() => new()
    {
        TargetHost = _options.ServerName.Length > 0 ? _options.ServerName : null,
        EnabledSslProtocols = GetProtocolsFrom(_options.VersionMin) & ~GetProtocolsAfter(_options.VersionMax),
        RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            VerifyServer(sender, certificate, chain, errors, _options.TrustsSystemToo, _probe),
        CertificateChainPolicy = SystemTrust.CreatePolicy(),
        AllowTlsResume = _probe is null, // a resumed session would hide a renewed certificate
        ClientCertificateContext = _own,
        // For the RabbitMQ client library, which accepts a certificate but no chain.
        LocalCertificateSelectionCallback = _own is null ? null : (_, _, _, _, _) => _own.TargetCertificate,
    };

    /// <summary>Creates the options for the handshake with an HTTPS proxy, whose certificate may come from the
    /// endpoint's CA or from the system's.</summary>
    public SslClientAuthenticationOptions ToProxyOptions(string host)
    {
        var options = ToClientOptions();
        options.TargetHost = host;
        options.EnabledSslProtocols |= GetProtocolsFrom(TlsVersion.Default);
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            VerifyServer(sender, certificate, chain, errors, trustsSystemToo: true, observer: null);
        return options;
    }

    /// <summary>Creates the options for a listener: its certificate and, if CAs are configured, the verification of
    /// client certificates.</summary>
    public SslServerAuthenticationOptions ToServerOptions()
    {
        var trust = new CertificateTrust(_authorities, CertificateTrust.ClientPurpose);
        return new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = GetProtocolsFrom(_options.VersionMin),
            ServerCertificateContext = _own,
            ClientCertificateRequired = _authorities is not null,
            AllowTlsResume = _authorities is null, // a resumed session lacks the client's intermediates
            CertificateChainPolicy = trust.CreatePolicy(),
            RemoteCertificateValidationCallback = _authorities is null ? null : (_, certificate, chain, _) =>
                VerifyClient(trust, certificate, chain),
        };
    }

    /// <exception cref="UntrustedCertificateException">The client is rejected. Unlike a result of false, the exception
    /// says why.</exception>
    private static bool VerifyClient(CertificateTrust trust, X509Certificate? certificate, X509Chain? chain)
    {
        var problem = trust.FindClientProblem(certificate, chain);
        if (problem is not null) throw new UntrustedCertificateException(problem);
        return true;
    }

    /// <param name="errors">The errors that the runtime found in the name, and in its chain to the system's
    /// roots.</param>
    /// <exception cref="AuthenticationException">The certificate is rejected. An exception carries the reason, which
    /// returning false would not.</exception>
    private bool VerifyServer(
        object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, bool trustsSystemToo,
        IHandshakeObserver? observer)
    {
        if (certificate is not X509Certificate2 leaf)
            throw new AuthenticationException("the server presented no certificate");
        var server = new PeerCertificate(leaf, chain) { Host = ((SslStream)sender).TargetHostName };
        observer?.NotePresented(leaf, server.Sent);
        var trustsSystem = trustsSystemToo || _authorities is null;
        if (trustsSystem && errors == SslPolicyErrors.None)
        {
            // The runtime has already built a valid chain to a root of the system, so no second one is needed.
            var isConfirmed = SystemTrust.TryConfirm(server, out var confirmedUntil);
            if (isConfirmed)
            {
                observer?.NoteVerified(confirmedUntil);
                return true;
            }
        }

        if (_options.InsecureSkipVerify) return true;
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            throw new AuthenticationException($"the server's certificate {CertificateText.Describe(leaf)} is for other "
                + $"names: {CertificateText.ListNames(leaf)}");
        }

        var own = new CertificateTrust(_authorities, CertificateTrust.ServerPurpose);
        CertificateTrust[] trusts = trustsSystem && _authorities is not null ? [own, SystemTrust] : [own];
        var expiry = CertificateTrust.VerifyServer(trusts, server);
        observer?.NoteVerified(expiry);
        return true;
    }

    /// <param name="files">The files that the error message names if their contents are unusable.</param>
    private static T Load<T>(Func<T> read, params string[] files)
    {
        try
        {
            return read();
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"tls_config: {unreadable.Message}");
        }
        catch (CryptographicException malformed)
        {
            var place = string.Join(" and ", files.Where(file => file.Length > 0));
            throw new ComponentException($"tls_config: {place}{(place.Length > 0 ? ": " : "")}{malformed.Message}");
        }
    }

    private SslStreamCertificateContext ReadCertificate() => CertificateChain.Of(
        _options.CertificateFile.Length > 0 ? PemFile.Read(_options.CertificateFile) : _options.CertificatePem,
        _options.KeyFile.Length > 0 ? PemFile.Read(_options.KeyFile) : _options.KeyPem?.Reveal());

    private X509Certificate2Collection ReadAuthorities()
    {
        var pem = _options.CaFile.Length > 0 ? PemFile.Read(_options.CaFile) : _options.CaPem;
        var authorities = PemFile.ParseBundle(pem);
        if (authorities.Count > 0) return authorities;
        throw new CryptographicException(
            "the CA PEM contains no certificate: expected an intact block that begins with BEGIN CERTIFICATE");
    }

    private static SslProtocols GetProtocolsAfter(TlsVersion most) =>
        most is TlsVersion.Default or TlsVersion.Tls13 ? SslProtocols.None : GetProtocolsFrom(most + 1);

    private static SslProtocols GetProtocolsFrom(TlsVersion least)
    {
        const SslProtocols modern = SslProtocols.Tls12 | SslProtocols.Tls13;
#pragma warning disable SYSLIB0039, CA5397 // the operator configured an old TLS version
        return least switch
        {
            TlsVersion.Tls10 => SslProtocols.Tls | SslProtocols.Tls11 | modern,
            TlsVersion.Tls11 => SslProtocols.Tls11 | modern,
            TlsVersion.Tls13 => SslProtocols.Tls13,
            _ => modern,
        };
#pragma warning restore SYSLIB0039, CA5397
    }
}
