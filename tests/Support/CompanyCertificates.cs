using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Support;

/// <summary>How a test certificate differs from a valid one for 127.0.0.1 and localhost.</summary>
public sealed record CertificateTraits
{
    /// <summary>Null omits the basic constraints.</summary>
    public bool? IsAuthority { get; init; } = false;

    /// <summary>Copies the subject, serial number and key identifier of this certificate, but not its key.</summary>
    public string? Imitates { get; init; }

    /// <summary>Its only host name.</summary>
    public string? Host { get; init; }

    /// <summary>The OID of its only extended key usage.</summary>
    public string? Purpose { get; init; }

    public string? IssuerUrl { get; init; }

    public double FromDay { get; init; } = -30;

    public double UntilDay { get; init; } = 60;

    public int? PathLength { get; init; }

    /// <summary>Copies the subject and the key of this certificate.</summary>
    public string? Renews { get; init; }

    /// <summary>Its only name: it has no alternative names then.</summary>
    public string? CommonName { get; init; }

    /// <summary>Name constraints: domains, and networks such as <c>10.0.0.0/8</c>.</summary>
    public IReadOnlyList<string> Permits { get; init; } = [];

    public bool HasRsaKey { get; init; }

    /// <summary>The issuer needs an RSA key for this.</summary>
    public bool IsSignedWithMd5 { get; init; }
}

/// <summary>Writes NAME.crt, NAME.der and NAME.key into a folder, also for certificates that no CA would issue.
/// </summary>
public sealed class CompanyCertificates(string folder)
{
    public static readonly CertificateTraits Authority = new() { IsAuthority = true };

    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly Dictionary<string, string> _subjects = [];
    private readonly Dictionary<string, CertificateTraits> _traits = [];

    /// <param name="issuer">The same name for a self-signed certificate.</param>
    public void Issue(string name, string issuer, CertificateTraits? traits = null)
    {
        traits ??= new CertificateTraits();
        _subjects[name] = $"CN={traits.Imitates ?? traits.Renews ?? traits.CommonName ?? name}";
        _traits[name] = traits;
        using var key = CreateKey(traits);
        if (traits.Renews is not null) key.ImportFromPem(File.ReadAllText(GetKey(traits.Renews)));
        File.WriteAllText($"{folder}/{name}.key", key.ExportPkcs8PrivateKeyPem());
        var request = new CertificateRequest(
            new X500DistinguishedName(_subjects[name]), new PublicKey(key), HashAlgorithmName.SHA256);
        foreach (var extension in CreateExtensions(name, issuer, traits)) request.CertificateExtensions.Add(extension);

        using var signer = CreateKey(_traits[issuer]);
        signer.ImportFromPem(File.ReadAllText($"{folder}/{issuer}.key"));
        using var certificate = request.Create(
            new X500DistinguishedName(_subjects[issuer]), CreateGenerator(signer, traits),
            _now.AddDays(traits.FromDay), _now.AddDays(traits.UntilDay), GetId(name));
        File.WriteAllText($"{folder}/{name}.crt", certificate.ExportCertificatePem() + "\n");
        File.WriteAllBytes($"{folder}/{name}.der", certificate.RawData);
    }

    /// <param name="names">Such as <c>leaf+issuing</c>.</param>
    /// <returns>The path of a file with these certificates.</returns>
    public string Join(string names)
    {
        var path = $"{folder}/{names}.crt";
        if (!File.Exists(path))
            File.WriteAllLines(path, names.Split('+').SelectMany(name => File.ReadLines($"{folder}/{name}.crt")));
        return path;
    }

    /// <returns>The path of the first certificate's key.</returns>
    public string GetKey(string names) => $"{folder}/{names.Split('+')[0]}.key";

    /// <summary>The value of the extension for name constraints.</summary>
    public static byte[] EncodeConstraints(IReadOnlyList<string> permitted, IReadOnlyList<string> excluded)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.PushSequence();
        foreach (var (tag, subtrees) in new[] { permitted, excluded }.Index())
        {
            if (subtrees.Count == 0) continue;
            using var list = writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, tag));
            foreach (var subtree in subtrees) WriteSubtree(writer, subtree);
        }

        writer.PopSequence();
        return writer.Encode();
    }

    private static void WriteSubtree(AsnWriter writer, string subtree)
    {
        using var sequence = writer.PushSequence();
        if (!IPNetwork.TryParse(subtree, out var network))
        {
            writer.WriteCharacterString(UniversalTagNumber.IA5String, subtree, new(TagClass.ContextSpecific, 2));
            return;
        }

        var address = network.BaseAddress.GetAddressBytes();
        var mask = address.Select((_, i) => (byte)(0xFF00 >> Math.Clamp(network.PrefixLength - (8 * i), 0, 8)));
        writer.WriteOctetString([.. address, .. mask], new(TagClass.ContextSpecific, 7));
    }

    private static AsymmetricAlgorithm CreateKey(CertificateTraits traits) =>
        traits.HasRsaKey ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static X509SignatureGenerator CreateGenerator(AsymmetricAlgorithm signer, CertificateTraits traits) =>
        signer switch
        {
            _ when traits.IsSignedWithMd5 => new Md5Generator((RSA)signer),
            RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
            _ => X509SignatureGenerator.CreateForECDsa((ECDsa)signer),
        };

    private byte[] GetId(string name) => SHA256.HashData(new X500DistinguishedName(_subjects[name]).RawData)[..8];

    private IEnumerable<X509Extension> CreateExtensions(string name, string issuer, CertificateTraits traits)
    {
        yield return new X509SubjectKeyIdentifierExtension(GetId(name), critical: false);
        yield return X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(GetId(issuer));
        if (traits.IsAuthority is { } isAuthority)
        {
            yield return new X509BasicConstraintsExtension(
                isAuthority, traits.PathLength is not null, traits.PathLength ?? 0, critical: true);
        }

        yield return new X509KeyUsageExtension(
            traits.IsAuthority == false ? X509KeyUsageFlags.DigitalSignature : X509KeyUsageFlags.KeyCertSign, true);
        if (traits.Purpose is { } purpose) yield return new X509EnhancedKeyUsageExtension([new Oid(purpose)], false);
        if (traits.IssuerUrl is { } url) yield return new X509AuthorityInformationAccessExtension(null, [url]);
        if (traits.Permits.Count > 0) yield return new("2.5.29.30", EncodeConstraints(traits.Permits, []), true);
        if (traits.IsAuthority != false || traits.CommonName is not null) yield break;

        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(traits.Host ?? "localhost");
        if (traits.Host is null) names.AddIpAddress(IPAddress.Loopback);
        yield return names.Build();
    }

    /// <summary>The runtime's own generator refuses this hash.</summary>
    private sealed class Md5Generator(RSA key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            Convert.FromHexString("300D06092A864886F70D0101040500"); // md5WithRSAEncryption

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) =>
            key.SignData(data, HashAlgorithmName.MD5, RSASignaturePadding.Pkcs1);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
