using System.Security.Cryptography;
using Weir.Node.Fleet.RemoteConfig;

namespace Weir.Node.Tests.Fleet.RemoteConfig;

public sealed class SignedTextTests : IDisposable
{
    private const string Text = "logging { }\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-keys-");
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ECDsa _next = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    [Fact]
    public void A_signed_text_is_trusted_and_begins_as_it_was()
    {
        var keys = Write(_key.ExportSubjectPublicKeyInfoPem());

        var signed = SignedText.Sign(Text, "//", _key);
        var again = SignedText.Sign(signed, "#", _key);

        Assert.StartsWith(Text + "// weir-signature: ", signed, StringComparison.Ordinal);
        Assert.StartsWith(Text + "# weir-signature: ", again, StringComparison.Ordinal);
        Assert.Null(SignedText.ProblemOf(signed, keys));
        Assert.Null(SignedText.ProblemOf(again, keys));
    }

    [Fact]
    public void What_is_unsigned_changed_or_signed_by_others_is_not_trusted()
    {
        var keys = Write(_key.ExportSubjectPublicKeyInfoPem());
        var signed = SignedText.Sign(Text, "//", _key);

        Assert.Contains("not signed", SignedText.ProblemOf(Text, keys), StringComparison.Ordinal);
        foreach (var changed in (string[])
            [signed.Replace("logging", "tracing", StringComparison.Ordinal), SignedText.Sign(Text, "//", _next),
                Text + "// weir-signature: nonsense"])
            Assert.Contains("it was changed", SignedText.ProblemOf(changed, keys), StringComparison.Ordinal);
        Assert.Contains(
            "not signed", SignedText.ProblemOf(signed + "tracing { }\n", keys), StringComparison.Ordinal);
    }

    [Fact]
    public void While_a_key_is_replaced_both_count()
    {
        var keys = Write(_key.ExportSubjectPublicKeyInfoPem() + "\n" + _next.ExportSubjectPublicKeyInfoPem());

        Assert.Null(SignedText.ProblemOf(SignedText.Sign(Text, "//", _key), keys));
        Assert.Null(SignedText.ProblemOf(SignedText.Sign(Text, "//", _next), keys));
    }

    [Fact]
    public void A_file_without_public_keys_trusts_nobody()
    {
        var secret = Write(_key.ExportPkcs8PrivateKeyPem());

        Assert.Contains("it contains a PRIVATE KEY", KeyFile.ProblemOf(secret), StringComparison.Ordinal);
        Assert.Contains("no key was found", KeyFile.ProblemOf(Write("")), StringComparison.Ordinal);
        Assert.NotNull(SignedText.ProblemOf(SignedText.Sign(Text, "//", _key), secret + ".gone"));
    }

    public void Dispose()
    {
        _folder.Delete(recursive: true);
        _key.Dispose();
        _next.Dispose();
    }

    private string Write(string text)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllText(path, text);
        return path;
    }
}
