using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Certificates and trust of one client or listener, as they were when this was made.</summary>
internal sealed class TlsMaterial
{
    private const string ServerPurpose = "1.3.6.1.5.5.7.3.1";
    private const string ClientPurpose = "1.3.6.1.5.5.7.3.2";

    private readonly TlsOptions _options;
    private readonly SslStreamCertificateContext? _own;
    private readonly X509Certificate2Collection? _authorities;

    /// <exception cref="ComponentException">A file or a PEM text cannot be read.</exception>
    public TlsMaterial(TlsOptions options)
    {
        _options = options;
        if (options.HasCertificate) _own = Load(ReadCertificate, options.CertificateFile, options.KeyFile);
        if (options.CaPem.Length > 0 || options.CaFile.Length > 0) _authorities = Load(ReadAuthorities, options.CaFile);
    }

    /// <summary>Tells when it is time for new material. Call it before the first one is made.</summary>
    public static WatchedFiles Watch(TlsOptions options) =>
        new(options.CaFile, options.CertificateFile, options.KeyFile);

    public SslClientAuthenticationOptions ToClientOptions() => new()
    {
        TargetHost = _options.ServerName.Length > 0 ? _options.ServerName : null,
        EnabledSslProtocols = Protocols(_options.VersionMin) & ~NewerThan(_options.VersionMax),
        RemoteCertificateValidationCallback = IsTrusted,
        ClientCertificateContext = _own,
        // For the broker's client library, which takes a certificate and no chain.
        LocalCertificateSelectionCallback = _own is null ? null : (_, _, _, _, _) => _own.TargetCertificate,
    };

    /// <summary>For a listener: its certificate and, with authorities, the proof of clients.</summary>
    public SslServerAuthenticationOptions ToServerOptions() => new()
    {
        EnabledSslProtocols = Protocols(_options.VersionMin),
        ServerCertificateContext = _own,
        ClientCertificateRequired = _authorities is not null,
        AllowTlsResume = _authorities is null, // a resumed session has forgotten the client's intermediate authorities
        RemoteCertificateValidationCallback = _authorities is null ? null : IsClientTrusted,
    };

    /// <inheritdoc cref="IsTrusted"/>
    private bool IsClientTrusted(
        object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        ProblemOf(certificate, chain, ClientPurpose) is not { } problem ? true
            : throw new AuthenticationException($"the client's certificate is not trusted: {problem}");

    /// <exception cref="AuthenticationException">It is not, and why: for a false .NET would say no more than that this
    /// method was asked.</exception>
    private bool IsTrusted(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (_options.InsecureSkipVerify) return true;
        if (certificate is null) throw new AuthenticationException("the server presented no certificate");
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            throw new AuthenticationException($"the server's certificate is for other names: {NamesOf(certificate)}");
        if (_options.TrustsSystemToo && errors == SslPolicyErrors.None) return true;
        var problem = _authorities is not null ? ProblemOf(certificate, chain, ServerPurpose)
            : errors == SslPolicyErrors.None ? null : TextOf(chain);
        return problem is null ? true
            : throw new AuthenticationException($"the server's certificate is not trusted: {problem}");
    }

    private static string NamesOf(X509Certificate certificate)
    {
        using var leaf = new X509Certificate2(certificate);
        var names = leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        return names is null ? leaf.Subject : string.Join(", ",
            names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString())));
    }

    /// <param name="purpose">Server or client authentication.</param>
    /// <returns>Null where one of our authorities has issued it.</returns>
    private string? ProblemOf(X509Certificate? certificate, X509Chain? chain, string purpose)
    {
        if (certificate is null) return "none was presented";
        using var own = new X509Chain();
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.CustomTrustStore.AddRange(_authorities!);
        own.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        own.ChainPolicy.ApplicationPolicy.Add(new Oid(purpose));
        if (chain is not null) own.ChainPolicy.ExtraStore.AddRange(chain.ChainPolicy.ExtraStore);
        using var presented = new X509Certificate2(certificate);
        return own.Build(presented) ? null : TextOf(own);
    }

    private static string TextOf(X509Chain? chain) =>
        chain?.ChainStatus is [var first, ..] ? first.StatusInformation.TrimEnd('.') : "its issuer is not known";

    /// <param name="files">Named where their contents are of no use.</param>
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
        _options.CertificateFile.Length > 0 ? File.ReadAllText(_options.CertificateFile) : _options.CertificatePem,
        _options.KeyFile.Length > 0 ? File.ReadAllText(_options.KeyFile) : _options.KeyPem?.Reveal());

    private X509Certificate2Collection ReadAuthorities()
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(_options.CaFile.Length > 0 ? File.ReadAllText(_options.CaFile) : _options.CaPem);
        return authorities.Count > 0
            ? authorities : throw new CryptographicException("the CA PEM contains no certificate");
    }

    private static SslProtocols NewerThan(TlsVersion most) =>
        most is TlsVersion.Default or TlsVersion.Tls13 ? SslProtocols.None : Protocols(most + 1);

    private static SslProtocols Protocols(TlsVersion least)
    {
        const SslProtocols modern = SslProtocols.Tls12 | SslProtocols.Tls13;
#pragma warning disable SYSLIB0039, CA5397 // the operator asks for an old server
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
