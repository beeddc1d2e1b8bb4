using System.Formats.Asn1;
using System.Security.Cryptography;

namespace Weir.Node.Platform.Http.Certificates;

/// <summary>Reads a file of certificates or a key, and explains the binary formats that are mistaken for PEM.</summary>
internal static class PemFile
{
    /// <exception cref="CryptographicException">The file is DER or PKCS #12.</exception>
    public static string Read(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var isEncoded = AsnDecoder.TryReadEncodedValue(
            bytes, AsnEncodingRules.BER, out var tag, out _, out _, out var length);
        if (isEncoded && tag == Asn1Tag.Sequence && length == bytes.Length)
        {
            throw new CryptographicException($"{Path.GetFileName(path)} is binary (DER or PKCS #12), but must be PEM: "
                + "convert it with openssl x509 -inform der, openssl pkey -inform der or openssl pkcs12 -nodes");
        }

        // The reader follows a byte order mark.
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }
}
