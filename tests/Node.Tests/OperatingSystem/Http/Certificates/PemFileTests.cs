using System.Security.Cryptography;
using System.Text;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Certificates;

public sealed class PemFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-pem-").FullName;

    public PemFileTests() => Issue();

    private TlsOptions Options =>
        new() { CaFile = $"{_folder}/own.crt", CertificateFile = $"{_folder}/own.crt", KeyFile = $"{_folder}/own.key" };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Kind", "Wording")]
    public void A_DER_file_is_named_as_the_cause()
    {
        Assert.Matches("own.der .*DER.* PEM", Refuse(Options with { CaFile = $"{_folder}/own.der" }));
        Assert.Matches("own.der .*DER.* PEM", Refuse(Options with { CertificateFile = $"{_folder}/own.der" }));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void An_encrypted_key_is_named_as_the_cause()
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(Options.KeyFile));
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        File.WriteAllText(Options.KeyFile, key.ExportEncryptedPkcs8PrivateKeyPem("word", encryption));

        Assert.Matches("own.key.*passphrase", Refuse(Options));
    }

    [Theory]
    [InlineData("utf-16", "")]
    [InlineData("us-ascii", "0 s:CN=own\n")] // this digit is also the first byte of DER
    public void Text_around_PEM_is_no_binary_file(string encoding, string heading)
    {
        File.WriteAllText(Options.CaFile, heading + File.ReadAllText(Options.CaFile), Encoding.GetEncoding(encoding));

        Assert.Equal("CN=own", new TlsMaterial(Options).OwnCertificate?.Subject);
    }

    [Fact]
    public void Probes_parse_their_files_again_only_after_a_change()
    {
        var module = Options;
        var first = ModuleTls.Load(module);
        Assert.Same(first, ModuleTls.Load(module));

        File.WriteAllText(module.CaFile, "");
        Assert.Throws<ComponentException>(() => ModuleTls.Load(module));
        Assert.Throws<ComponentException>(() => ModuleTls.Load(module));
        Issue();

        Assert.NotEqual(first.OwnCertificate!.Thumbprint, ModuleTls.Load(module).OwnCertificate!.Thumbprint);
    }

    private static string Refuse(TlsOptions options) =>
        Assert.Throws<ComponentException>(() => new TlsMaterial(options)).Message;

    private void Issue() => new CompanyCertificates(_folder).Issue("own", "own");
}
