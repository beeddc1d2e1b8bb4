using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>Collects the details of a probe's TLS handshake, such as the certificate's expiry.</summary>
internal sealed class TlsFacts : IHandshakeObserver
{
    private const string AlternativeNames = "2.5.29.17";

    private static readonly Family EarliestExpiry = Family.Gauge(
        "probe_ssl_earliest_cert_expiry", "Returns last SSL chain expiry in unixtime");

    private static readonly Family ChainExpiry = Family.Gauge("probe_ssl_last_chain_expiry_timestamp_seconds",
        "Returns last SSL chain expiry in timestamp");

    private static readonly Family ChainInfo = Family.Gauge(
        "probe_ssl_last_chain_info", "Contains SSL leaf certificate information");

    private static readonly Family Version = Family.Gauge(
        "probe_tls_version_info", "Returns the TLS version used or NaN when unknown");

    private static readonly Family Cipher = Family.Gauge(
        "probe_tls_cipher_info", "Returns the TLS cipher negotiated during handshake");

    private DateTime _earliest;
    private TimeSpan _lifetime;
    private DateTime? _chain;
    private (string Name, string Value)[] _leaf = [];
    private SslProtocols _protocol;
    private TlsCipherSuite _cipher;

    /// <summary>Whether a handshake has completed.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>Records the protocol and cipher of a completed handshake.</summary>
    public void Note(SslStream stream) =>
        (IsKnown, _protocol, _cipher) = (true, stream.SslProtocol, stream.NegotiatedCipherSuite);

    public void AddTo(Probe probe)
    {
        // Record the certificate's expiry even if the handshake did not complete, because an expired certificate makes
        // the handshake fail.
        if (_earliest != default) probe.ExpiresAt = new DateTimeOffset(_earliest.ToUniversalTime());
        if (_earliest != default) probe.Lifetime = _lifetime;
        if (!IsKnown) return;
        var page = probe.Page;
        page.Add(EarliestExpiry, SecondsOf(_earliest));
        if (_chain is { } chain) page.Add(ChainExpiry, SecondsOf(chain));
        page.Add(Version, 1, ("version", NameOf(_protocol)));
        page.Add(Cipher, 1, ("cipher", _cipher.ToString()));
        if (_leaf.Length > 0) page.Add(ChainInfo, 1, _leaf);
    }

    public void NoteVerified(DateTime chainExpiry) => _chain = chainExpiry;

    public void NotePresented(X509Certificate2 leaf, X509Certificate2Collection others)
    {
        var first = others.Append(leaf).MinBy(certificate => certificate.NotAfter)!;
        _earliest = first.NotAfter;
        _lifetime = first.NotAfter - first.NotBefore;
        _chain = null;
        var names = leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault()
            ?? (leaf.Extensions[AlternativeNames] is { } raw
                ? new X509SubjectAlternativeNameExtension(raw.RawData, raw.Critical) : null);
        _leaf =
        [
            ("fingerprint_sha256", leaf.GetCertHashString(HashAlgorithmName.SHA256).ToLowerInvariant()),
            ("issuer", leaf.Issuer.Replace(", ", ",", StringComparison.Ordinal)),
            ("serialnumber", leaf.SerialNumber.TrimStart('0').ToLowerInvariant()),
            ("subject", leaf.Subject.Replace(", ", ",", StringComparison.Ordinal)),
            ("subjectalternative", string.Join(',', names?.EnumerateDnsNames() ?? [])),
        ];
    }

    private static double SecondsOf(DateTime local) => new DateTimeOffset(local.ToUniversalTime()).ToUnixTimeSeconds();

    private static string NameOf(SslProtocols protocol) => protocol switch
    {
        SslProtocols.Tls12 => "TLS 1.2",
        SslProtocols.Tls13 => "TLS 1.3",
        _ => protocol.ToString(),
    };
}
