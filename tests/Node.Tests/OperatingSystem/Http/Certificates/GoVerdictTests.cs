using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Certificates;

/// <summary>Compares Weir's verdict on a server's chain with the recorded verdict of Go 1.25.10.</summary>
/// <remarks>To get Go's verdict for a new row, call <c>Certificate.Verify</c> of <c>crypto/x509</c> on the first
/// certificate, with the others as <c>Intermediates</c>, the anchors as <c>Roots</c>, and the host as
/// <c>DNSName</c>.</remarks>
/// <seealso href="docs/decisions/0091-certificates-and-proxies.md"/>
public sealed class GoVerdictTests
{
    private const bool Accepts = true;
    private const bool Rejects = false;

    private const string TrustedRoot = "The operator trusts this root, and its key usage allows it to issue";
    private const string HarmlessSerial = "The sign of a serial number does not help to forge a certificate";
    private const string AllowedHost = "The wildcard also covers an excluded name, but this host is allowed";

    private static readonly string Pem = File.ReadAllText(
        Path.Combine(Repository.Root, "tests/Node.Tests/OperatingSystem/Http/Certificates/chains.txt"));

    /// <param name="chain">The certificates that the server sends, by their names in chains.txt.</param>
    /// <param name="difference">Why Weir's verdict is the opposite of Go's. Null if they agree.</param>
    [Theory]
    // Anchors
    [InlineData("leaf+issuing", "root", Accepts, null)]
    [InlineData("leaf+root+stranger+issuing", "root", Accepts, null)]
    [InlineData("leaf", "issuing", Accepts, null)]
    [InlineData("leaf+issuing", "leaf", Accepts, null)]
    [InlineData("self", "self", Accepts, null)]
    [InlineData("self", "root", Rejects, null)]
    [InlineData("leaf", "root", Rejects, null)]
    [InlineData("leaf+issuing+root", "stranger", Rejects, null)]
    [InlineData("forged-leaf+forged", "root", Rejects, null)]
    [InlineData("forged-leaf+forged", "issuing", Rejects, null)]
    // Dates
    [InlineData("expired+issuing", "root", Rejects, null)]
    [InlineData("expired", "expired", Rejects, null)]
    [InlineData("early+issuing", "root", Rejects, null)]
    [InlineData("old-leaf+old", "root", Rejects, null)]
    [InlineData("old-leaf", "old", Rejects, null)]
    // Who may issue
    [InlineData("child+leaf+issuing", "root", Rejects, null)]
    [InlineData("child", "leaf", Rejects, null)]
    [InlineData("deep-leaf+deep+issuing", "root", Rejects, null)]
    [InlineData("deep-leaf+deep", "issuing", Rejects, null)]
    [InlineData("deep-leaf", "deep", Accepts, null)]
    [InlineData("unsigning-leaf+unsigning", "root", Rejects, null)]
    [InlineData("unsigning-leaf", "unsigning", Rejects, null)]
    [InlineData("flagless-leaf+flagless", "root", Rejects, null)]
    [InlineData("flagless-leaf", "flagless", Rejects, null)]
    [InlineData("flagless-root-leaf", "flagless-root", Rejects, TrustedRoot)]
    // Purposes, extensions and encoding
    [InlineData("client+issuing", "root", Rejects, null)]
    [InlineData("client-ca-leaf+client-ca", "root", Rejects, null)]
    [InlineData("client-ca-leaf", "client-ca", Rejects, null)]
    [InlineData("critical+issuing", "root", Rejects, null)]
    [InlineData("critical", "critical", Rejects, null)]
    [InlineData("critical-ca-leaf+critical-ca", "root", Rejects, null)]
    [InlineData("critical-ca-leaf", "critical-ca", Rejects, null)]
    [InlineData("negative", "md5-root", Rejects, HarmlessSerial)]
    // Hashes and keys
    [InlineData("md5", "md5-root", Rejects, null)]
    [InlineData("md5-root-leaf", "md5-root", Accepts, null)]
    [InlineData("sha1+issuing", "root", Rejects, null)]
    [InlineData("sha1-ca-leaf+sha1-ca", "root", Rejects, null)]
    [InlineData("sha1-ca-leaf", "sha1-ca", Accepts, null)]
    [InlineData("rsa1024-leaf+rsa1024", "root", Accepts, null)]
    [InlineData("rsa512-leaf+rsa512", "root", Rejects, null)]
    [InlineData("rsa512-root-leaf", "rsa512-root", Rejects, null)]
    // Names
    [InlineData("unnamed+issuing", "root", Rejects, null)]
    [InlineData("limited-leaf+limited", "root", Accepts, null)]
    [InlineData("outside+limited", "root", Rejects, null)]
    [InlineData("outside", "limited", Rejects, null)]
    [InlineData("address+limited", "root", Rejects, null)]
    [InlineData("excluded+limited", "root", Rejects, null, "secret.logs.test")]
    [InlineData("eu-wildcard+limited", "root", Accepts, null, "loki.eu.logs.test")]
    [InlineData("wildcard+limited", "root", Rejects, AllowedHost)]
    [InlineData("wildcard+limited", "root", Rejects, null, "secret.logs.test")]
    [InlineData("wildcard", "limited", Rejects, null, "secret.logs.test")]
    public void A_chain_gets_the_verdict_of_Go_unless_its_row_has_a_reason(
        string chain, string anchors, bool goAccepts, string? difference, string host = "eu.logs.test")
    {
        var rejection = Verify(Load(chain), Load(anchors), host);

        var weirAccepts = difference is null ? goAccepts : !goAccepts;
        if (weirAccepts) Assert.Null(rejection);
        else Assert.IsType<UntrustedCertificateException>(rejection);
    }

    [Theory]
    [InlineData("sha1+issuing", "with SHA-256")]
    [InlineData("unnamed+issuing", "with that subject alternative name")]
    [InlineData("client+issuing", "with the usage serverAuth")]
    [InlineData("leaf", "to the server's chain or to ca_file")]
    [Trait("Kind", "Wording")]
    public void A_rejection_says_what_to_change(string chain, string advice) =>
        Assert.EndsWith(advice, Verify(Load(chain), Load("root"), "eu.logs.test")?.Message, StringComparison.Ordinal);

    /// <param name="identifier">The signature's algorithm, in DER.</param>
    [Theory]
    [InlineData("300D06092A864886F70D0101050500", "SHA1", false, Rejects)]
    [InlineData("300D06092A864886F70D01010A3000", "SHA1", true, Rejects)]
    [InlineData(null, "SHA256", true, Accepts)]
    public void An_RSA_signature_is_judged_by_its_hash(string? identifier, string hash, bool isPss, bool accepts)
    {
        var padding = isPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;
        var from = TimeProvider.System.GetUtcNow().AddDays(-1);
        using var key = RSA.Create(2048);
        var authority = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        authority.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var root = authority.CreateSelfSigned(from, from.AddDays(9));
        using var leafKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=leaf", leafKey, new HashAlgorithmName(hash));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("loki_1");
        request.CertificateExtensions.Add(names.Build());
        var signer = identifier is null
            ? X509SignatureGenerator.CreateForRSA(key, padding) : new Sha1Signer(key, padding, identifier);
        using var leaf = request.Create(root.SubjectName, signer, from, from.AddDays(8), [1]);

        var rejection = Verify([leaf], [root], "loki_1");

        if (accepts) Assert.Null(rejection);
        else Assert.Contains("SHA-1", rejection?.Message, StringComparison.Ordinal);
    }

    private static Exception? Verify(X509Certificate2Collection sent, X509Certificate2Collection anchors, string host)
    {
        using var handshake = new X509Chain();
        handshake.ChainPolicy.ExtraStore.AddRange(sent);
        var server = new PeerCertificate(sent[0], handshake) { Host = host };
        var trust = new CertificateTrust(anchors, CertificateTrust.ServerPurpose);
        return Record.Exception(() => CertificateTrust.VerifyServer([trust], server));
    }

    private static X509Certificate2Collection Load(string names) => [.. names.Split('+').Select(LoadCertificate)];

    private static X509Certificate2 LoadCertificate(string name) =>
        X509Certificate2.CreateFromPem(Pem.AsSpan(Pem.IndexOf($"\n{name}: ", StringComparison.Ordinal)));

    /// <summary>The runtime's own generator refuses SHA-1.</summary>
    private sealed class Sha1Signer(RSA key, RSASignaturePadding padding, string identifier) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            Convert.FromHexString(identifier);

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) =>
            key.SignData(data, hashAlgorithm, padding);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
