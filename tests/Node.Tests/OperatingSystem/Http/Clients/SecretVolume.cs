using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>A certificate and its key as the kubelet mounts a Secret: links into a folder that is swapped whole. An
/// intermediate authority issues the certificate, and only the root is trusted.</summary>
internal sealed class SecretVolume : IDisposable
{
    private static readonly DateTimeOffset End = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-secret-").FullName;
    private readonly X509Certificate2 _root = Issue($"root {Guid.NewGuid()}", null, isAuthority: true);
    private readonly X509Certificate2 _middle;

    /// <param name="name">Of the first certificate.</param>
    public SecretVolume(string name)
    {
        _middle = Issue($"middle {Guid.NewGuid()}", _root, isAuthority: true);
        File.WriteAllText(RootFile, _root.ExportCertificatePem());
        Renew(name);
        File.CreateSymbolicLink(CertificateFile, "..data/tls.crt");
        File.CreateSymbolicLink(KeyFile, "..data/tls.key");
    }

    public string RootFile => Path.Combine(_folder, "ca.crt");

    public string CertificateFile => Path.Combine(_folder, "tls.crt");

    public string KeyFile => Path.Combine(_folder, "tls.key");

    public TlsOptions Options => new() { CaFile = RootFile, CertificateFile = CertificateFile, KeyFile = KeyFile };

    /// <summary>The links stay as they are, and lead to another certificate for localhost.</summary>
    public void Renew(string name)
    {
        using var certificate = Issue(name, _middle, isAuthority: false);
        using var key = certificate.GetECDsaPrivateKey()!;
        var folder = Directory.CreateDirectory(Path.Combine(_folder, $"..{name}")).FullName;
        File.WriteAllLines(
            Path.Combine(folder, "tls.crt"), [certificate.ExportCertificatePem(), _middle.ExportCertificatePem()]);
        File.WriteAllText(Path.Combine(folder, "tls.key"), key.ExportPkcs8PrivateKeyPem());
        var data = Path.Combine(_folder, "..data");
        if (Directory.Exists(data)) Directory.Delete(data);
        Directory.CreateSymbolicLink(data, folder);
    }

    public void Dispose()
    {
        _middle.Dispose();
        _root.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isAuthority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        if (issuer is null) return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, End);
        using var issued = request.Create(issuer, DateTimeOffset.UnixEpoch, End, RandomNumberGenerator.GetBytes(8));
        return issued.CopyWithPrivateKey(key);
    }
}
