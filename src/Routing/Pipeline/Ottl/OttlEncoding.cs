using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Checksums;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The functions that encode, decode and hash.</summary>
internal static class OttlEncoding
{
    private const int Base64Unit = 4; // base64 is padded to a multiple of this many characters

    private static readonly string[] Base64Variants = ["base64", "base64-raw", "base64-url", "base64-raw-url"];

    static OttlEncoding() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    public static OttlTable Converters => new()
    {
        ["Base64Decode"] = Of<string>(Text("target"), FromBase64) with { IsBinary = true },
        ["Base64Encode"] = Of<string, string>(Text("target"), Choice("variant", Base64Variants).Or("base64"), ToBase64),
        ["Decode"] = Of<object?, Func<byte[], object>>(
            Any("target|value") with { IsBinary = true }, Text("encoding", FindDecoder), Decode) with
        {
            IsBinary = true,
        },
        ["FNV"] = Of<string>(Text("target"), text => (long)Fnv1a.Add(Fnv1a.Start, Encoding.UTF8.GetBytes(text))),
        ["MD5"] = Hash(HashAlgorithmName.MD5),
        ["SHA1"] = Hash(HashAlgorithmName.SHA1),
        ["SHA256"] = Hash(HashAlgorithmName.SHA256),
        ["SHA512"] = Hash(HashAlgorithmName.SHA512),
    };

    private static OttlFunction Hash(HashAlgorithmName algorithm) => Of<string>(Text("target|value"), text =>
        Convert.ToHexStringLower(CryptographicOperations.HashData(algorithm, Encoding.UTF8.GetBytes(text))));

    private static object Decode(object? value, Func<byte[], object> decode) => value switch
    {
        byte[] bytes => decode(bytes),
        string text => decode(Encoding.UTF8.GetBytes(text)),
        _ => OttlValues.Expected("a string or bytes", value),
    };

    /// <returns>A function that decodes bytes to UTF-8, or a fault if the encoding is unknown.</returns>
    private static object FindDecoder(string name)
    {
        if (Base64Variants.Contains(name)) return (byte[] bytes) => FromBase64(Encoding.UTF8.GetString(bytes));
        try
        {
            var encoding = name.ToLowerInvariant() switch
            {
                "" or "utf8" or "utf8-raw" or "utf-8-raw" or "nop" or "ascii" or "us-ascii" => Encoding.UTF8,
                "utf16" => Encoding.Unicode,
                _ => Encoding.GetEncoding(name),
            };
            return object (byte[] bytes) => Encoding.Convert(encoding, Encoding.UTF8, bytes);
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            return new OttlFault("unsupported encoding");
        }
    }

    /// <summary>Decodes all variants of base64, with or without padding.</summary>
    private static object FromBase64(string text)
    {
        var plain = text.ReplaceLineEndings("").TrimEnd('=').Replace('-', '+').Replace('_', '/');
        var padded = plain.PadRight((plain.Length + Base64Unit - 1) / Base64Unit * Base64Unit, '=');
        var bytes = new byte[padded.Length];
        return Convert.TryFromBase64String(padded, bytes, out var written)
            ? bytes[..written] : new OttlFault("the text is not valid base64");
    }

    private static string ToBase64(string text, string variant)
    {
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        if (variant.Contains("raw", StringComparison.Ordinal)) encoded = encoded.TrimEnd('=');
        return variant.Contains("url", StringComparison.Ordinal)
            ? encoded.Replace('+', '-').Replace('/', '_') : encoded;
    }
}
