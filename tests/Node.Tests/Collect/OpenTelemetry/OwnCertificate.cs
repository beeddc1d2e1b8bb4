using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>A certificate that is its own authority, in files and as strings of a configuration.</summary>
internal sealed class OwnCertificate : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-otlp-").FullName;

    public OwnCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        Certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        File.WriteAllText(CertificateFile, Certificate.ExportCertificatePem());
        File.WriteAllText(KeyFile, key.ExportPkcs8PrivateKeyPem());
    }

    public X509Certificate2 Certificate { get; }

    public string CertificateFile => Path.Combine(_folder, "cert.pem");

    public string KeyFile => Path.Combine(_folder, "key.pem");

    /// <summary>Puts files and texts in the place of <c>CERT_FILE</c>, <c>KEY_PEM</c> and so on.</summary>
    public string FillIn(string text) => text
        .Replace("CERT_FILE", $"'{CertificateFile}'").Replace("KEY_FILE", $"'{KeyFile}'")
        .Replace("CERT_PEM", $"`{File.ReadAllText(CertificateFile)}`")
        .Replace("KEY_PEM", $"`{File.ReadAllText(KeyFile)}`");

    public void Dispose()
    {
        Certificate.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
