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
}

/// <summary>Writes NAME.crt, NAME.der and NAME.key into a folder, also for certificates that no CA would issue.
/// </summary>
public sealed class CompanyCertificates(string folder)
{
    public static readonly CertificateTraits Authority = new() { IsAuthority = true };

    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly Dictionary<string, string> _subjects = [];

    /// <param name="issuer">The same name for a self-signed certificate.</param>
    public void Issue(string name, string issuer, CertificateTraits? traits = null)
    {
        traits ??= new CertificateTraits();
        _subjects[name] = $"CN={traits.Imitates ?? name}";
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText($"{folder}/{name}.key", key.ExportPkcs8PrivateKeyPem());
        var request = new CertificateRequest(_subjects[name], key, HashAlgorithmName.SHA256);
        foreach (var extension in CreateExtensions(name, issuer, traits)) request.CertificateExtensions.Add(extension);

        using var signer = ECDsa.Create();
        signer.ImportFromPem(File.ReadAllText($"{folder}/{issuer}.key"));
        using var certificate = request.Create(
            new X500DistinguishedName(_subjects[issuer]), X509SignatureGenerator.CreateForECDsa(signer),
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
        if (traits.IsAuthority != false) yield break;

        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(traits.Host ?? "localhost");
        if (traits.Host is null) names.AddIpAddress(IPAddress.Loopback);
        yield return names.Build();
    }
}
