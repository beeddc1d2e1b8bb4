using System.Security.Cryptography;
using System.Text;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>Signs and verifies configurations. The signature is a comment in the last line: <c>// weir-signature:
/// …</c>, or with <c>#</c> in YAML. So any server can serve the file, the signature cannot be separated from it, and
/// other programs ignore it.</summary>
/// <remarks>ECDSA with SHA-256 over all bytes before that line; the signature is DER in Base64, as openssl makes
/// it.</remarks>
internal static class SignedText
{
    private const string Mark = " weir-signature: ";
    private const string Changed = "it was changed since it was signed, or signed with a key that this node does not "
        + "trust; sign it again with `weir sign-config --key-file=KEY FILE`";

    private const DSASignatureFormat Format = DSASignatureFormat.Rfc3279DerSequence;

    /// <summary>Signs a text, and replaces any existing signature.</summary>
    /// <param name="comment">The characters that start a comment in the file's syntax.</param>
    public static string Sign(string text, string comment, ECDsa key)
    {
        var content = Part(text).Content;
        if (content.Length > 0 && !content.EndsWith('\n')) content += "\n";
        var signature = key.SignData(Encoding.UTF8.GetBytes(content), HashAlgorithmName.SHA256, Format);
        return $"{content}{comment}{Mark}{Convert.ToBase64String(signature)}\n";
    }

    public static bool IsSigned(string text) => Part(text).Signature is not null;

    /// <summary>Returns why a text cannot be trusted, or null if one of the keys has signed it.</summary>
    /// <param name="keyFile">The file with the public keys. It is read each time, because keys can be rotated. If it is
    /// "", every text is trusted.</param>
    public static string? ProblemOf(string text, string keyFile)
    {
        if (keyFile.Length == 0) return null;
        var (content, signature) = Part(text);
        if (signature is null) return "it is not signed; sign it with `weir sign-config --key-file=KEY FILE`";
        var (data, bytes) = (Encoding.UTF8.GetBytes(content), new byte[signature.Length]);
        if (!Convert.TryFromBase64String(signature, bytes, out var length)) return Changed;
        try
        {
            return KeyFile.ReadPublic(keyFile).Any(key =>
                key.VerifyData(data, bytes.AsSpan(0, length), HashAlgorithmName.SHA256, Format)) ? null : Changed;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return unusable.Message;
        }
    }

    /// <returns>The content and the signature, which is null if the last line is not a signature.</returns>
    private static (string Content, string? Signature) Part(string text)
    {
        var end = text.AsSpan().TrimEnd("\r\n");
        var start = end.LastIndexOf('\n') + 1;
        var line = end[start..];
        foreach (var comment in (string[])["//", "#"])
            if (line.StartsWith(comment + Mark, StringComparison.Ordinal))
                return (text[..start], line[(comment.Length + Mark.Length)..].ToString());
        return (text, null);
    }
}
